//! Files with mutated bytes: a reader returns a result or one plain line, and never panics.

use std::cell::Cell;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use bisim_proofs::checker::Hosts;
use bisim_proofs::checker::log::Reader;
use bisim_proofs::raft::etcd::validate;
use bisim_proofs::report::read_text;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestRunner, contextualize_config};

use super::{RAFT_RS, model, target};

const NUMBERS: &[&str] = &["0", "1", "2", "3", "9", "255", "65535", "18446744073709551615"];
const TEXTS: &[&str] = &["\\u001b[2J", "\u{1b}", "\u{9b}", "\\n", "\r", "\u{feff}", "[", "\"", "-"];

/// Reads mutated copies of a text. Half of the mutations change a number, so that the syntax stays
/// valid. `read` returns the text that a user would see.
pub(super) fn survives(
    name: &str,
    text: &str,
    cases: u32,
    read: impl Fn(&Path) -> Result<String, String>,
) {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("damaged-{name}"));
    let mutation = (0..8, any::<Index>(), any::<u8>(), select(NUMBERS), select(TEXTS));
    let rng_seed = RngSeed::Fixed(1);
    let config = Config { cases, rng_seed, failure_persistence: None, ..Config::default() };
    let config = contextualize_config(config);
    let (errors, chosen) = (Cell::new(0), config.cases);
    let run = TestRunner::new(config).run(&prop::collection::vec(mutation, 1..3), |mutations| {
        let mut bytes = text.as_bytes().to_vec();
        for (kind, at, byte, number, text) in mutations {
            let at = at.index(bytes.len());
            let digit = at + bytes[at..].iter().position(u8::is_ascii_digit).unwrap_or(0);
            match kind {
                0 => bytes[at] = byte,
                1 => bytes.truncate(at + 1),
                2 | 3 => drop(bytes.splice(at..at, text.bytes())),
                _ => drop(bytes.splice(digit..=digit, number.bytes())),
            }
        }
        std::fs::write(&path, bytes).expect("the folder can be written");
        let (Ok(said) | Err(said)) = read(&path).inspect_err(|_| errors.set(errors.get() + 1));
        prop_assert!(!said.contains(char::is_control), "{said:?}");
        Ok(())
    });
    run.unwrap_or_else(|why| panic!("{name}: {why}"));
    // A smaller sample, which `PROPTEST_CASES` may ask for, need not have both kinds.
    let has_both = chosen < cases || (1..chosen).contains(&errors.get());
    assert!(has_both, "{name}: some copies are read, and some are not");
}

#[test]
fn logs() {
    let raft = model(&target("raft"), &Reader::new(RAFT_RS).unwrap().set);
    survives("log", RAFT_RS, 300, |path| {
        let text = read_text(path)?;
        let followed = raft.follow_reader(&Reader::new(&text)?, 2, &AtomicBool::new(false))?;
        Ok(followed.refusal.map(|refusal| refusal.action + &refusal.why).unwrap_or_default())
    });
}

#[test]
fn traces_of_etcd() {
    survives("etcd", super::etcd::THREE, 500, |path| {
        let followed = validate(&read_text(path)?, 2, &AtomicBool::new(false))?.followed;
        Ok(followed.refusal.map(|refusal| refusal.action + &refusal.why).unwrap_or_default())
    });
}

#[test]
fn lists_of_hosts() {
    let text = "127.0.0.1:7001\n[::1]:7002 # second\nlocalhost:7003\n";
    survives("hosts", text, 500, |path| Ok(Hosts::read(path)?.concat()));
}
