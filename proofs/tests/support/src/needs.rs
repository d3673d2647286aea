//! Tests that need a program which may not be installed.
//!
//! Rust's own harness cannot ignore a test at run time, so such a test would pass without having
//! run. Here it is ignored, with the name of the missing program. With `CI=true` it fails.

use std::env;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Completion, Trial};

/// A program on the `PATH`.
#[derive(Clone, Copy, Debug)]
pub struct Program {
    name: &'static str,
    /// The package of Debian that installs it.
    package: &'static str,
}

/// The server of etcd.
pub const ETCD: Program = Program { name: "etcd", package: "etcd-server" };
/// The command line of etcd.
pub const ETCDCTL: Program = Program { name: "etcdctl", package: "etcd-client" };
/// A browser.
pub const CHROMIUM: Program = Program { name: "chromium", package: "chromium" };

impl Program {
    fn is_missing(&self) -> bool {
        let path = env::var_os("PATH").unwrap_or_default();
        !env::split_paths(&path).any(|folder| folder.join(self.name).is_file())
    }
}

/// A test, which fails by a panic.
#[derive(Clone, Copy, Debug)]
pub struct Test {
    /// The path of its function. If the function's name starts with `long_` or `deep_`, the test is
    /// ignored by default, and `.ci/run` or `.ci/deep` runs it.
    pub name: &'static str,
    /// The programs that it starts.
    pub needs: &'static [Program],
    /// The function.
    pub run: fn(),
}

/// Parses the command line of a test program. libtest-mimic knows `--no-capture` only by its older
/// spelling.
pub fn arguments() -> Arguments {
    let respell = |word| if word == "--no-capture" { "--nocapture".into() } else { word };
    Arguments::from_iter(env::args_os().map(respell))
}

/// Runs the tests that the command line chooses.
pub fn run(tests: impl IntoIterator<Item = Test>) -> ExitCode {
    let arguments = arguments();
    let is_ci = env::var("CI").is_ok_and(|value| !["", "0", "false"].contains(&&*value));
    let trial = |Test { name, needs, run }| {
        let missing = needs.iter().find(|program| program.is_missing());
        let function = name.rsplit("::").next().unwrap_or(name);
        let is_slow = function.starts_with("long_") || function.starts_with("deep_");
        // nextest learns from the list which tests are ignored.
        let is_unlisted = arguments.list && missing.is_some() && !is_ci;
        let trial = Trial::ignorable_test(name, move || match missing {
            Some(Program { name, package }) => {
                let why = format!("needs {name} on the PATH (Debian: {package})");
                if is_ci { Err(why.into()) } else { Ok(Completion::ignored_with(why)) }
            }
            None => {
                run();
                Ok(Completion::Completed)
            }
        });
        trial.with_ignored_flag(is_slow || is_unlisted)
    };
    libtest_mimic::run(&arguments, tests.into_iter().map(trial).collect()).exit_code()
}
