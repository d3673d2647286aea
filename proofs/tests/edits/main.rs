//! Each rule's edit compiles, and fails the test that the rule names, at that test's defaults.
//!
//! A build for each edit would take hours. So one copy of the repository holds all edits, and the
//! variable `BISIM_EDIT` turns one of them on. A filter such as `lock::,channel::` chooses the
//! edits that run, and so the families that are built.
//!
//! In that copy, each edited function starts with `if is_edited(NAME) { return { BODY }; }`, where
//! `BODY` is the edited body. The rule's test must fail with the edit, and pass without it.

mod copy;
mod switch;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{env, fs};

use bisim_book::{NamedEdit, Program};
use bisim_test_support::Process;
use libtest_mimic::{Failed, Trial};

/// The processor time after which a test counts as hanging.
const WORK: Duration = Duration::from_secs(240);
/// The address space of a test, in KiB. An edit may make a loop allocate for ever.
const MEMORY: u64 = 12 << 20;

fn main() -> ExitCode {
    // Cargo starts a test in the folder of its package.
    let here = env::current_dir().expect("there is a current folder");
    let root =
        here.ancestors().find(|it| it.join("proofs/site/book").is_dir()).expect("it is a clone");
    let mut arguments = bisim_test_support::arguments();
    let filter = arguments.filter.take().unwrap_or_default();
    let is_chosen = |name: &str| filter.split(',').any(|part| name.contains(part));

    let (mut edits, mut trials) = (Vec::new(), Vec::new());
    for edit in bisim_book::edits(root) {
        match edit {
            Ok(edit) => edits.push(edit),
            Err(why) => {
                let name = why.split(": ").next().unwrap_or_default().to_owned();
                trials.extend(is_chosen(&name).then(|| Trial::test(name, || Err(why.into()))));
            }
        }
    }
    let folder = root.join("target/tmp/edits");
    if !arguments.list {
        copy::update(root, &folder, &switch::edited_files(root, &edits));
    }
    edits.retain(|edit| is_chosen(&edit.name));
    let needed = edits.iter().map(|edit| &edit.program).filter(|_| !arguments.list).collect();
    let programs = build(&folder, &needed);
    let unedited = edits.iter().map(|it| (it.edit.fails.clone(), OnceLock::new())).collect();
    let tests = Arc::new(Tests { folder, programs, unedited });
    for edit in edits {
        let tests = Arc::clone(&tests);
        trials.push(Trial::test(edit.name.clone(), move || tests.catch(&edit)));
    }
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Builds test programs in the copy, and returns their paths. All families share one program.
fn build(folder: &Path, programs: &BTreeSet<&Program>) -> BTreeMap<Program, PathBuf> {
    let families = programs.iter().filter_map(|program| match program {
        Program::Family(family) => Some(family.as_str()),
        _ => None,
    });
    let families = families.collect::<Vec<_>>().join(",");
    let built = programs.iter().map(|&program| {
        let mut cargo = Command::new("cargo");
        cargo.args(["test", "--no-run", "--message-format=json-render-diagnostics"]);
        match program {
            Program::Family(_) => cargo.args(["-p", "bisim-family", "-F", &families]),
            Program::Library => cargo.args(["-p", "bisim", "--lib"]),
            Program::Integration(name) => cargo.args(["-p", "bisim", "--test", name]),
        };
        // In a shared folder, cargo would take the edited crates for those of the clone.
        cargo.env("CARGO_TARGET_DIR", folder.join("target")).env_remove("CARGO_BUILD_BUILD_DIR");
        let log = folder.join("target.json");
        let file = fs::File::create(&log).expect("the copy can be written");
        cargo.current_dir(folder).stdin(Stdio::null()).stdout(file);
        // Cargo is idle for minutes while the compiler works, so only processor time bounds this.
        let status = Process::spawn(&mut cargo).wait().expect("it is a child");
        assert!(status.success(), "an edit does not compile: see the errors above");
        let messages = fs::read_to_string(log).expect("cargo has written it");
        let executable = messages.lines().rev().find_map(|line| {
            let message: serde_json::Value = serde_json::from_str(line).ok()?;
            message["executable"].as_str().map(PathBuf::from)
        });
        (program.clone(), executable.expect("cargo names the program"))
    });
    built.collect()
}

/// The test programs of the copy.
struct Tests {
    folder: PathBuf,
    programs: BTreeMap<Program, PathBuf>,
    /// For the name of each test, its run without an edit.
    unedited: BTreeMap<String, OnceLock<Run>>,
}

struct Run {
    outcome: Outcome,
    /// The file that has the test's output.
    log: PathBuf,
}

#[derive(Debug, PartialEq)]
enum Outcome {
    Passed,
    Failed,
    /// The test ran out of memory, was killed, or does not exist.
    NoVerdict,
}

impl Tests {
    /// Checks that a test fails with its edit, and passes without it.
    fn catch(&self, NamedEdit { name, edit, program }: &NamedEdit) -> Result<(), Failed> {
        let test = &edit.fails;
        let Run { outcome, log } = self.run(program, test, name);
        if outcome != Outcome::Failed {
            let (from, to, log) = (&edit.from, &edit.to, log.display());
            return Err(format!("{test} misses `{from}` → `{to}`: {outcome:?}, see {log}").into());
        }
        match self.unedited[test].get_or_init(|| self.run(program, test, "")) {
            Run { outcome: Outcome::Passed, .. } => Ok(()),
            Run { log, .. } => {
                Err(format!("{test} does not pass without the edit: see {}", log.display()).into())
            }
        }
    }

    /// Runs a test with the edit of this name, or with none if the name is empty.
    fn run(&self, program: &Program, test: &str, edit: &str) -> Run {
        let name = if edit.is_empty() { test } else { edit };
        let log = self.folder.join(copy::LOGS).join(name.replace("::", ".") + ".txt");
        let file = fs::File::create(&log).expect("the copy can be written");
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("ulimit -v {MEMORY}; exec \"$0\" \"$@\"")]);
        shell.arg(&self.programs[program]).arg(test).env("BISIM_EDIT", edit);
        shell.env_remove("PROPTEST_CASES").env_remove("BISIM_SEED");
        shell.env_remove("PROPTEST_RNG_SEED");
        match program {
            Program::Family(_) => {
                shell.arg("--exact").current_dir(self.folder.join("proofs/tests/family"))
            }
            _ => shell.current_dir(self.folder.join("impls")),
        };
        shell.stdin(Stdio::null()).stdout(file.try_clone().expect("it is a file")).stderr(file);
        let status = Process::spawn(&mut shell).ends_within(WORK).status;
        let text = String::from_utf8_lossy(&fs::read(&log).expect("it was written")).into_owned();
        // The names of the failed tests end the output.
        let failed = text.rsplit_once("\nfailures:\n").unwrap_or_default().1;
        let outcome = match status.success() {
            true if !text.contains(". 0 passed;") => Outcome::Passed,
            false if failed.lines().any(|line| line.ends_with(test)) => Outcome::Failed,
            _ => Outcome::NoVerdict,
        };
        Run { outcome, log }
    }
}
