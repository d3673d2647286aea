//! The arguments and the output of the tour.

use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::PathBuf;
use std::thread;

use crate::programs::{self, Running, Verdict};
use crate::{PAIRS, Pair, seeded_bug};

const USAGE: &str = "\
cargo tour                 checks the small models and their code, and shows a seeded bug
cargo tour NAME...         checks only these algorithms
cargo tour NAME --explore  serves the model in Stateright's Explorer, on loopback
The exit code is 2 if a check fails, 1 if the arguments are wrong, and 101 if the build fails.
PROPTEST_RNG_SEED=7 draws other cases, and PROPTEST_CASES=5000 draws more.";

const BEGINNING: &str =
    "Stateright searches each model. Then proptest runs the code, and the model follows each step.";

const ENDING: &str = "\
The tour has checked the small pairs, within bounds. It has not checked that Paxos makes progress.
These commands check the full models, which cover more algorithms, and the library:
  cargo run --release
  cargo test --release";

/// The pairs whose code has no further test in `proofs/tests/small`.
const WITHOUT_FULL_CHECK: [&str; 4] = ["channel", "lease_lock", "lease_queue", "raft_membership"];

/// The result of the tour, with its exit code.
pub(crate) enum Outcome {
    Passed = 0,
    Failed = 2,
    /// A file does not compile. This is cargo's own exit code for that.
    NotBuilt = 101,
}

/// Runs the tour.
pub(crate) fn run(
    arguments: impl IntoIterator<Item = String>,
    out: &mut dyn Write,
) -> io::Result<Outcome> {
    let names = PAIRS.iter().map(|pair| pair.name).collect::<Vec<_>>().join(", ");
    let (mut chosen, mut explores) = (Vec::new(), false);
    for argument in arguments {
        match argument.as_str() {
            "-h" | "--help" => {
                return writeln!(out, "{USAGE}\nNames: {names}").map(|()| Outcome::Passed);
            }
            "--explore" => explores = true,
            "--" => {}
            name => {
                let pair = PAIRS.iter().find(|pair| pair.name == name.replace('-', "_"));
                let why = format!("unknown argument {name:?}: choose from {names}, or try --help");
                chosen.push(pair.ok_or(io::Error::other(why))?);
            }
        }
    }
    match (&chosen[..], explores) {
        ([pair], true) => explore(pair, out).map(|()| Outcome::Passed),
        (_, true) => Err(io::Error::other("choose one model, as in `cargo tour raft --explore`")),
        ([], false) => whole_tour(out),
        (_, false) => check(&chosen, "", out),
    }
}

fn explore(pair: &Pair, out: &mut dyn Write) -> io::Result<()> {
    // Stateright does not tell which port it has bound, so find a free one first.
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let address = bind(3000).or_else(|_| bind(0))?.local_addr()?;
    let path = format!("models/small/{}.rs", pair.name);
    writeln!(out, "Open http://{address} to explore {path}. Ctrl-C ends it.")?;
    (pair.serve)(address);
    Ok(())
}

fn whole_tour(out: &mut dyn Write) -> io::Result<Outcome> {
    let bug = thread::spawn(seeded_bug::find);
    let outcome = check(&Vec::from_iter(PAIRS), &format!("{BEGINNING}\n\n"), out)?;
    let Outcome::Passed = outcome else { return Ok(outcome) };
    writeln!(
        out,
        "All pairs pass. The same search must fail on a copy of Raft's model with a bug:"
    )?;
    let is_found = show("bug", bug.join().unwrap_or(Err("see the panic above".to_owned())), out)?;
    writeln!(out, "\n{ENDING}")?;
    Ok(if is_found { Outcome::Passed } else { Outcome::Failed })
}

/// Builds the tests of some pairs, runs them side by side, and prints their results in order.
fn check(pairs: &[&Pair], heading: &str, out: &mut dyn Write) -> io::Result<Outcome> {
    let names: Vec<_> = pairs.iter().map(|pair| pair.name).collect();
    let Some(programs) = programs::build(&names)? else { return Ok(Outcome::NotBuilt) };
    let start = |(name, program): (&&str, &PathBuf)| {
        Ok((Running::search(name, program)?, Running::sample(name, program)?))
    };
    let running = names.iter().zip(&programs).map(start).collect::<io::Result<Vec<_>>>()?;

    write!(out, "{heading}")?;
    let mut failed = Vec::new();
    for (name, (model, code)) in names.into_iter().zip(running) {
        writeln!(out, "{name}")?;
        let searched = model.wait(&mut io::stderr())?;
        let model_holds = show("model", searched.map(|it| prefix("holds in ", &it)), out)?;
        // A comparison with a wrong model would say nothing about the code.
        let passes = model_holds && {
            let sampled = code.wait(&mut io::stderr())?;
            show("code", sampled.map(|it| prefix("follows it in ", &it)), out)?
        };
        let folders = ["models/small", "impls/small", "proofs/small"];
        writeln!(out, "  read   {}", folders.map(|it| format!("{it}/{name}.rs")).join("  "))?;
        if model_holds && !passes && !WITHOUT_FULL_CHECK.contains(&name) {
            writeln!(
                out,
                "  next   cargo test --release --test {name}  (a bug, or a safe variant?)"
            )?;
        }
        writeln!(out)?;
        failed.extend((!passes).then_some(name));
    }
    if failed.is_empty() {
        return Ok(Outcome::Passed);
    }
    writeln!(out, "FAILED: {}", failed.join(", ")).map(|()| Outcome::Failed)
}

/// Puts a text before each line that begins with a count.
fn prefix(text: &str, lines: &str) -> String {
    let line = |line: &str| match line.starts_with(char::is_numeric) {
        true => format!("{text}{line}"),
        false => line.to_owned(),
    };
    lines.lines().map(line).collect::<Vec<_>>().join("\n")
}

/// Prints a verdict, and returns whether it passes.
fn show(label: &str, verdict: Verdict, out: &mut dyn Write) -> io::Result<bool> {
    let passes = verdict.is_ok();
    let text = verdict.unwrap_or_else(|why| format!("FAILED\n{why}"));
    writeln!(out, "  {label:<7}{}", text.replace('\n', "\n         ")).map(|()| passes)
}
