//! Tests of the crate's public API, with plain Stateright models in ordinary tests.

mod calls;
mod choices;
#[cfg(feature = "stand-ins")]
mod futures;
mod healing;
mod leases;
mod one_step;
mod operations;
mod panics;
mod protocols;
mod recovery;
mod sets;
mod shrinking;
mod sizes;
#[cfg(feature = "stand-ins")]
mod threads;
mod traces;
mod vacuity;

// `.ci/deep templates` also builds these templates outside the workspace, and seeds bugs in them.
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/data-structure/src/lib.rs"]
mod data_structure_template;
#[cfg(feature = "stand-ins")]
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/futures/src/lib.rs"]
mod futures_template;
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/protocol/src/lib.rs"]
mod protocol_template;
#[cfg(feature = "stand-ins")]
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/threads/src/lib.rs"]
mod threads_template;

use std::process::Command;
use std::{env, thread};

use bisim_conformance::{Report, Verdict};
use bisim_test_support::output;

/// Runs `body`, a test that depends on its own seeds. If `BISIM_SEED` is set and would override
/// them, reruns the test in a child process without that variable.
fn with_own_seeds(body: impl FnOnce()) {
    if env::var_os("BISIM_SEED").is_none() {
        return body();
    }
    passes_in_a_process(|command| command.env_remove("BISIM_SEED"));
}

/// Runs `body`, a test that uses up or changes something of its process, in a child. A shell runs
/// `set_up` first.
#[cfg(all(unix, feature = "stand-ins"))]
fn in_a_process(set_up: &str, body: impl FnOnce()) {
    if env::var_os("IS_CHILD").is_some() {
        return body();
    }
    let (mut shell, script) = (Command::new("sh"), format!("{set_up}; exec \"$0\" \"$@\""));
    shell.args(["-c", &script]).arg(env::current_exe().expect("a test has a file"));
    passes(shell.env("IS_CHILD", "1"));
}

/// Runs the current test again in a process that `configure` sets up, and asserts that it passes.
fn passes_in_a_process(configure: impl FnOnce(&mut Command) -> &mut Command) {
    passes(configure(&mut Command::new(env::current_exe().expect("a test has a file"))));
}

/// Asserts that the current test passes in `program`.
fn passes(program: &mut Command) {
    let thread = thread::current();
    let name = thread.name().expect("a test's thread has its name");
    let ended = output(program.args(["--exact", name]));
    let said = String::from_utf8_lossy(&ended.stdout);
    assert!(said.contains("ok. 1 passed"), "{said}");
}

/// Asserts the verdict and a part of the text of a report. Returns the counterexample's actions.
#[track_caller]
fn ends(report: &Report, verdict: Verdict, says: &str) -> Vec<String> {
    assert_eq!(report.verdict(), verdict, "{report}");
    let text = report.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(says), "{report}");
    let passes = std::panic::catch_unwind(|| report.assert_holds()).is_ok();
    assert_eq!(passes, verdict == Verdict::Holds);
    report.counterexample().iter().flat_map(|trace| &trace.stem).map(|step| step.title()).collect()
}
