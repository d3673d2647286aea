//! The picture of the counter's model: three threads, and a count with a limit.

#[path = "../../../../src/counter/shared_counter/bugs/steps.rs"]
mod bugs;

use bisim_models::counter::shared::{self as model, Action, Call, SharedCounter, State};

use super::{Bug, Drawn, Thread, Words};
use crate::game::Game;

const LIMIT: u64 = 3;
const POSITIONS: &[&str] = &["idle", "call has begun", "call took effect", "call was refused"];

pub(crate) fn start(bug: Option<&str>) -> Option<Box<dyn Game>> {
    let bug: Bug<SharedCounter> = match bug {
        None => |_, _, _, _| None,
        Some("check-then-add") => bugs::check_then_add,
        Some(_) => return None,
    };
    super::start(SharedCounter::of(3, LIMIT, false), bug)
}

/// Writes a call as in the small file, such as `add(1)`.
fn code(call: Call) -> String {
    match call {
        Call::Get => "get()".to_owned(),
        _ => format!("{call:?}").to_lowercase(),
    }
}

impl Drawn for SharedCounter {
    fn words(_: &State, action: &Action, next: &State) -> Option<Words> {
        Some(match *action {
            Action::Invoke { thread, call } => {
                let name = code(call).replace(['(', ')'], "");
                (format!("{name}-{thread}"), code(call), format!("calls {}", code(call)))
            }
            Action::Apply { thread } => {
                let (label, says) = match next.threads[usize::from(thread)] {
                    model::Thread::Applied(call, Err(_)) => {
                        let reason = format!("{} would take the count out of range", code(call));
                        ("Be refused", format!("is refused, because {reason}"))
                    }
                    _ => ("Take effect", "applies its call".into()),
                };
                (format!("apply-{thread}"), label.into(), says)
            }
            Action::Return { thread, reply } => {
                (format!("return-{thread}"), "Return".into(), format!("returns {reply:?}"))
            }
            _ => return None,
        })
    }

    fn threads(state: &State) -> Vec<Thread> {
        let threads = state.threads.iter().enumerate().map(|(id, thread)| {
            let (at, note) = match *thread {
                model::Thread::Invoked(call) => (1, code(call)),
                model::Thread::Applied(call, reply) => {
                    (if reply.is_ok() { 2 } else { 3 }, format!("{} → {reply:?}", code(call)))
                }
                _ => (0, String::new()),
            };
            Thread { name: format!("thread {id}"), positions: POSITIONS, at, note }
        });
        threads.collect()
    }

    fn shared(state: &State) -> Vec<(&'static str, Vec<String>)> {
        vec![("count", vec![state.value.to_string()]), ("limit", vec![LIMIT.to_string()])]
    }
}
