//! The arguments and the output of the tour.

use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::panic;

use crate::{PAIRS, Pair, Verdict, seeded_bug};

const USAGE: &str = "\
cargo tour                 checks six models and their code, and shows a seeded bug
cargo tour NAME...         checks only these algorithms
cargo tour NAME --explore  serves the model in Stateright's Explorer, on loopback
The exit code is 2 if a check fails, and 1 if the arguments are wrong.";

const BEGINNING: &str =
    "Stateright explores each model. Then proptest runs the code, and the model follows each step.";

const ENDING: &str = "\
The tour has used small bounds and samples, and has decided no temporal property (liveness).
The whole suite adds those properties, the other models, and the library's implementations:
  cargo run --release
  cargo test --release";

/// Runs the tour, and returns whether every check has passed.
pub(crate) fn run(
    arguments: impl IntoIterator<Item = String>,
    out: &mut dyn Write,
) -> io::Result<bool> {
    let names = PAIRS.iter().map(|pair| pair.name).collect::<Vec<_>>().join(", ");
    let (mut chosen, mut explores) = (Vec::new(), false);
    for argument in arguments {
        match argument.as_str() {
            "-h" | "--help" => return writeln!(out, "{USAGE}\nNames: {names}").map(|()| true),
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
        ([pair], true) => explore(pair, out).map(|()| true),
        (_, true) => Err(io::Error::other("choose one model, as in `cargo tour raft --explore`")),
        ([], false) => whole_tour(out),
        (_, false) => chosen.iter().try_fold(true, |passed, pair| Ok(passed & row(pair, out)?)),
    }
}

fn explore(pair: &Pair, out: &mut dyn Write) -> io::Result<()> {
    // Stateright does not tell which port it has bound, so find a free one first.
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let address = bind(3000).or_else(|_| bind(0))?.local_addr()?;
    writeln!(out, "Open http://{address} to explore {}. Ctrl-C ends it.", pair.model_path)?;
    (pair.serve)(address);
    Ok(())
}

fn whole_tour(out: &mut dyn Write) -> io::Result<bool> {
    writeln!(out, "{BEGINNING}\n")?;
    let mut failed = Vec::new();
    for pair in PAIRS {
        if !row(pair, out)? {
            failed.push(pair.name);
        }
    }
    if !failed.is_empty() {
        return writeln!(out, "FAILED: {}", failed.join(", ")).map(|()| false);
    }
    writeln!(out, "All six pass. The same test must fail on a copy of Raft with a seeded bug:")?;
    let is_found = show("bug", seeded_bug::find, out)?;
    writeln!(out, "\n{ENDING}").map(|()| is_found)
}

/// Checks one pair, and returns whether it passes.
fn row(pair: &Pair, out: &mut dyn Write) -> io::Result<bool> {
    let Pair { name, model_path, check_model, check_code, .. } = *pair;
    writeln!(out, "{name}")?;
    let model_holds = show("model", check_model, out)?;
    // A comparison with a wrong model would say nothing about the code.
    let passes = model_holds && show("code", check_code, out)?;
    writeln!(out, "  read   {model_path}  impls/small/src/{name}.rs  proofs/tour/src/{name}.rs")?;
    if model_holds && !passes {
        writeln!(out, "  next   cargo test --release --test {name}  (a bug, or a safe variant?)")?;
    }
    writeln!(out).map(|()| passes)
}

/// Runs a check, prints its verdict, and returns whether it passes.
fn show(label: &str, check: fn() -> Verdict, out: &mut dyn Write) -> io::Result<bool> {
    let verdict = panic::catch_unwind(check).unwrap_or_else(|_| Err("see the panic above".into()));
    let text = verdict.clone().unwrap_or_else(|why| format!("FAILED\n{why}"));
    writeln!(out, "  {label:<7}{}", text.replace('\n', "\n         ")).map(|()| verdict.is_ok())
}
