//! The parts of the command that scripts rely on.

mod command;
