//! Proves safety for any number of nodes and steps, from a specification in the language of
//! [mypyvy](https://github.com/wilcoxjay/mypyvy).
//!
//! [`Specification::read`] parses a specification and checks its sorts (types). A [`Prover`] asks
//! the SMT solver z3 whether the invariants are inductive. A [`Shadow`] needs no solver: it
//! executes the specification on finite sorts, so that a test can compare it with a model or a
//! program after each step.
//!
//! ```
//! use bisim_prover::{Specification, Universe};
//!
//! let lock = Specification::read(
//!     "sort thread
//!      mutable relation holds(thread)
//!      init !holds(T)
//!      transition lock(t: thread)
//!        modifies holds
//!        & !holds(T)
//!        & (new(holds(T)) <-> holds(T) | T = t)
//!      safety [exclusion] holds(A) & holds(B) -> A = B",
//! )?;
//! let mut shadow = Universe::new(&lock, &[("thread", 2)])?.start()?;
//! shadow.fire("lock", &[1])?;
//! shadow.agrees("holds", |[thread]| thread == 1)?;
//! assert_eq!(shadow.fire("lock", &[0]), Err("lock(0): the guard !holds(T) is false".into()));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#![forbid(unsafe_code)]

mod evaluate;
mod logic;
mod read;
mod report;
mod shadow;
mod solve;

pub use logic::{Specification, Statement};
pub use read::ReadError;
pub use report::{ConditionReport, Counterexample, GuardReport, Report, Status, Verdict};
pub use shadow::{Shadow, Universe};
pub use solve::{Options, Progress, Prover, SolverError};
