//! The unit tests of `bisim-proofs`. This program compiles only the files that have such tests,
//! because a test build of the whole library would compile every target again.
//!
//! The `use` below provides what those files import from `crate` and `super`.

#![allow(dead_code, unreachable_pub, reason = "the files' other users are missing")]

use bisim_proofs::{checker, cli as exit, evidence, lock, report, targets};

#[path = "../../src/cli/example.rs"]
mod example;
#[path = "../../src/catalogue/explanation/difference.rs"]
mod difference;
#[path = "../../src/cli/layout.rs"]
mod layout;
#[path = "../../src/cli/overview.rs"]
mod overview;
#[path = "../../src/cli/screen.rs"]
mod screen;
#[path = "../../src/catalogue/explanation/source.rs"]
mod source;
