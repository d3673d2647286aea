//! The tests of the machinery and of every target: one program, because linking it takes long.

mod blackbox;
mod checker;
mod cli;
mod logs;
mod models;
mod protocols;
mod refinement;
mod stored;
mod theorems;
mod threads;
mod tidy;
