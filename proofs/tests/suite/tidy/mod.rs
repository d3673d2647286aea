//! The checks of tidiness that need the catalogue of targets. `bisim-tidy` has the others.

mod book;
mod catalogue;
mod heads;
mod layers;
mod tables;

use bisim_tidy::{files, root, text};
