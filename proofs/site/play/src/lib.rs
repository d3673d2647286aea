//! The playground's WebAssembly module: the one-file algorithms, their mappings and their models.
//!
//! A link holds a whole run, as in `raft:votes-twice/timeout-0,deliver-requestvote-0-1`. It names
//! the algorithm, a seeded bug if there is one, and the moves. [`view`] replays a link, and returns
//! all that the page draws. The script in `page/` only draws that view, and appends the reader's
//! next move to the link. `puzzles.toml` has the goals of the puzzles and their solutions.
//!
//! In Raft and Paxos, `isolate-N` and `reconnect-N` are moves too. A step includes the loss of the
//! messages that an isolation cuts off, so each prefix of a run's steps is a state of that run.
//! A link may also name the shortcuts `quiet` and `drop-outdated`. The view lists the steps that
//! they stand for, and the page's address gets those steps.
//!
//! The puzzles are in `puzzles.toml`. Each seeded edit of Raft, Paxos or the ring that can break an
//! invariant has one. A test checks that each solution breaks its invariant with the bug, and none
//! without it:
//!
//! ```sh
//! cargo test -p bisim-play
//! ```

#![deny(unsafe_code)]

mod cluster;
#[expect(unsafe_code, reason = "an export needs `no_mangle`")]
mod exports;
mod game;
mod ring;
mod threads;

use std::collections::BTreeMap;

use serde_json::{Value, json};

use game::{Game, Step};

/// The most moves of one run. Each click replays the run, so a longer one would feel slow.
const MAX_MOVES: usize = 500;

/// Replays a link, which is the part of the page's address after `#`.
///
/// If a part of the link is wrong, the view shows the run up to that part, and its `error` says
/// why. `page/types.js` describes the other keys.
pub fn view(link: &str) -> Value {
    let (head, moves) = link.split_once('/').unwrap_or((link, ""));
    let (algorithm, bug) = head.split_once(':').map_or((head, None), |(a, bug)| (a, Some(bug)));
    let Some(game) = start(algorithm, bug) else {
        let (fallback, error) = match bug.filter(|_| start(algorithm, None).is_some()) {
            Some(bug) => (algorithm, damaged("there is no puzzle", bug)),
            None => ("raft", damaged("there is no algorithm", algorithm)),
        };
        let mut view = view(fallback);
        view["error"] = error.into();
        return view;
    };

    let mut replay = Replay { game, steps: Vec::new(), broken_at: BTreeMap::new() };
    let mut names = moves.split(',').filter(|name| !name.is_empty());
    let error = names.try_for_each(|name| replay.play(name)).err();
    let Replay { game, steps, broken_at } = replay;
    let invariant = |(name, _)| {
        let (broken_at, near_miss) = (broken_at.get(name), game.near_miss(name));
        json!({ "name": name, "broken_at": broken_at, "near_miss": near_miss })
    };
    let moves = if steps.len() < MAX_MOVES { game.moves() } else { Vec::new() };
    let end = moves.is_empty().then(|| match steps.len() {
        MAX_MOVES.. => too_long(),
        _ => "The run has ended, because no thread can step. Undo some steps, or reset.".to_owned(),
    });
    json!({
        "algorithm": algorithm,
        "bug": bug,
        "error": error,
        "steps": steps,
        "moves": moves,
        "suggestion": game.suggestion(steps.len()).filter(|_| end.is_none()),
        "end": end,
        "invariants": game.invariants().into_iter().map(invariant).collect::<Value>(),
        "scene": game.scene(),
    })
}

/// A game, and the part of a link that it has played.
struct Replay {
    game: Box<dyn Game>,
    /// The steps so far, with each shortcut replaced by its moves.
    steps: Vec<Step>,
    /// The step, counted from 1, that first broke each broken invariant. Later steps never undo it.
    broken_at: BTreeMap<&'static str, usize>,
}

impl Replay {
    /// Plays a move, or the moves of a shortcut.
    fn play(&mut self, name: &str) -> Result<(), String> {
        if !self.game.is_shortcut(name) {
            return self.step(name);
        }
        while let Some(next) = self.game.next_move_of(name) {
            self.step(&next)?;
        }
        Ok(())
    }

    fn step(&mut self, name: &str) -> Result<(), String> {
        let number = self.steps.len() + 1;
        // A link of version 0.2.0 may list its isolated nodes after the last possible step.
        if number > MAX_MOVES && !name.starts_with("isolate-") {
            return Err(too_long());
        }
        let impossible = || damaged(&format!("step {number} cannot be"), name);
        let mut step = self.game.play(name).ok_or_else(impossible)?;

        // A message can break an invariant, so this check precedes the drops.
        for (invariant, _) in self.game.invariants().into_iter().filter(|(_, holds)| !holds) {
            self.broken_at.entry(invariant).or_insert(number);
        }
        self.game.drop_cut_off(&mut step);
        self.steps.push(step);
        Ok(())
    }
}

/// Starts an algorithm, with a seeded bug or without. Returns `None` if a name is unknown.
fn start(algorithm: &str, bug: Option<&str>) -> Option<Box<dyn Game>> {
    match algorithm {
        "raft" => cluster::raft::start(bug),
        "paxos" => cluster::paxos::start(bug),
        "hash-ring" => ring::start(bug),
        "mutex" => threads::mutex::start(bug),
        "counter" => threads::counter::start(bug),
        "thread-pool" => threads::pool::start(bug),
        _ => None,
    }
}

fn too_long() -> String {
    format!("A run ends after {MAX_MOVES} steps. Undo some, or reset.")
}

fn damaged(fault: &str, text: &str) -> String {
    let text: String = text.chars().take(60).collect();
    format!(
        "This link is damaged, or was made for another version: {fault} “{text}”. You can play on \
         from here, or ask for a new link."
    )
}
