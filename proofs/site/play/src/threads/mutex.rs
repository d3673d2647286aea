//! The picture of the mutex's model: three threads that call `lock` and unlock again.

#[path = "../../../../src/lock/mutex/bugs/steps.rs"]
mod bugs;

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::lock::mutex::{Action, Call, Mutex, Pc, State, Word};

use super::{Bug, Drawn, Thread, Words, forgetful};
use crate::game::Game;

const POSITIONS: &[&str] = &[
    "idle",
    "found it taken",
    "about to sleep",
    "asleep",
    "awake again",
    "holds the lock",
    "must wake one",
];

const SOURCE: &str = include_str!("../../../../../impls/small/mutex.rs");

pub(crate) fn start(bug: Option<&str>) -> Option<Box<dyn Game>> {
    let bug: Bug<Mutex> = match bug {
        None => |_, _, _, _| None,
        Some("late-sleeper") => |m, s, a, _| forgetful(bugs::late_sleeper(m, s, a)),
        Some("skipped-mark") => |m, s, a, _| forgetful(bugs::skipped_mark(m, s, a)),
        Some("forgotten-sleepers") => |m, s, a, _| forgetful(bugs::forgotten_sleepers(m, s, a)),
        Some(_) => return None,
    };
    let params = Params::preset(Mutex::PARAMETERS, Preset::Quick);
    super::start(Mutex::new(&params.with("threads", 3).with("endless", 1)).ok()?, bug)
}

impl Drawn for Mutex {
    /// Leaves out spinning and the calls that give up, as `lock` in the small file does.
    fn words(state: &State, action: &Action, _: &State) -> Option<Words> {
        let thread = action.thread();
        let is_idle = state.thread(thread).pc == Pc::Idle;
        let (name, label, says) = match *action {
            Action::Acquire { .. } if is_idle => ("lock", "Lock", "takes the free lock"),
            Action::Fail { call: Call::Lock, .. } if is_idle => {
                ("lock", "Lock", "finds the lock taken")
            }
            Action::Mark { .. } if state.word == Word::Unlocked => {
                ("swap", "Swap", "finds the word unlocked, and takes the lock")
            }
            Action::Mark { .. } => ("swap", "Swap", "prepares to wait"),
            Action::Sleep { .. } => ("sleep", "Sleep", "falls asleep"),
            Action::Refuse { .. } => ("retry", "Stay awake", "finds another word, and stays awake"),
            Action::Release { .. } => ("unlock", "Unlock", "unlocks"),
            Action::Wake { woken: None, .. } => ("wake", "Wake", "finds no sleeper to wake"),
            Action::Wake { woken: Some(other), .. } => {
                let name = format!("wake-{thread}-{other}");
                return Some((name, format!("Wake {other}"), format!("wakes thread {other}")));
            }
            _ => return None,
        };
        Some((format!("{name}-{thread}"), label.to_owned(), says.to_owned()))
    }

    /// The holder unlocks only once another thread sleeps, so that the slow path shows early.
    fn is_usual(state: &State, action: &Action) -> bool {
        !matches!(action, Action::Release { .. }) || state.sleepers().next().is_some()
    }

    fn threads(state: &State) -> Vec<Thread> {
        let threads = state.threads.iter().enumerate().map(|(id, thread)| {
            let (at, code) = match thread.pc {
                Pc::Idle => (0, "compare_exchange("),
                Pc::Spinning => (1, "swap(CONTENDED"),
                Pc::Waiting => (2, "::wait("),
                Pc::Sleeping => (3, "::wait("),
                Pc::Marking => (4, "swap(CONTENDED"),
                Pc::Holding => (5, "swap(UNLOCKED"),
                Pc::Waking => (6, "::wake_one("),
            };
            // A reader's edit of the file may have removed the line.
            let line = (1..).zip(SOURCE.lines()).find(|(_, line)| line.contains(code));
            let note = line.map_or(String::new(), |(n, line)| format!("{n}: {}", line.trim()));
            Thread { name: format!("thread {id}"), positions: POSITIONS, at, note }
        });
        threads.collect()
    }

    fn shared(state: &State) -> Vec<(&'static str, Vec<String>)> {
        let sleepers = state.sleepers().map(|id| format!("thread {id}")).collect();
        vec![("word", vec![format!("{:?}", state.word).to_uppercase()]), ("sleepers", sleepers)]
    }
}
