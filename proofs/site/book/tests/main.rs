//! The checks of the site that `cargo book` has built.

mod browser;
mod counterexamples;
mod links;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

/// Returns a file or folder that `cargo book` has written.
fn built(path: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_BIN_EXE_site")).with_file_name(path);
    assert!(path.exists(), "{} is missing: run `cargo book`", path.display());
    path
}

fn main() -> ExitCode {
    let mut trials = vec![
        Trial::test("site::links", links::lead_to_files_of_the_site),
        Trial::test("site::counterexamples", counterexamples::explain_themselves),
    ];
    for width in [400, 1_400] {
        // The narrow browser is a visitor of a hosted site, and the wide one opens it from disk.
        for (name, reader) in browser::READERS {
            let works = move || browser::works(reader, width, width == 400);
            trials.push(Trial::test(format!("site::{name}_{width}"), works));
        }
    }
    // One browser at a time.
    let arguments = Arguments { test_threads: Some(1), ..bisim_test_support::arguments() };
    libtest_mimic::run(&arguments, trials).exit_code()
}
