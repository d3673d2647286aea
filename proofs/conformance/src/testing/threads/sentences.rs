//! The steps of a run on threads, as the sentences of a report.

use std::collections::HashMap;
use std::fmt::Debug;
use std::mem::discriminant;

use serde_json::Value as Json;

use crate::report::{Trace, counted};
use crate::scheduler::{Event, Line, Object, StandIn, Value, Wake, What};
use crate::testing::Report;
use crate::testing::adapter::shown;

/// The number of times that a report shows one step of a loop between two calls or returns.
const REPEATS: usize = 2;

/// Adds the `events` of a run to its report. `calls` are the model's calls.
pub(super) fn with_steps<S: Debug, C: Debug, R: Debug + 'static>(
    mut report: Report,
    initial: &S,
    calls: &[C],
    events: &[Event],
) -> Report {
    let first = format!("the main thread builds the code for {initial:?}");
    let mut narrator = Narrator { calls, sentences: vec![first], objects: Vec::new() };
    let mut before = None;
    for (event, hidden) in essential(events) {
        narrator.add::<R>(before, event);
        before = Some(event).filter(|_| hidden == 0);
        if hidden > 0 {
            let steps = counted(hidden, "further step");
            narrator.sentences.push(format!("... {steps} of loops"));
        }
    }

    report.notes = narrator.origins();
    let steps = narrator.sentences.into_iter().map(|sentence| (sentence.into(), None, Json::Null));
    report.trace = Some(Trace::new(Vec::new(), shown(initial), steps.collect()));
    report.is_described = true;
    report
}

struct Narrator<'a, C> {
    calls: &'a [C],
    sentences: Vec<String>,
    /// The stand-ins that the sentences have named, each with the line of its first use.
    objects: Vec<(StandIn, Option<Line>)>,
}

impl<C: Debug> Narrator<'_, C> {
    /// Describes `event`, which directly follows `before`.
    fn add<R: Debug + 'static>(&mut self, before: Option<&Event>, event: &Event) {
        let Event { thread, what, line, .. } = event;
        if let Some(Object::StandIn(object)) = what.object()
            && self.objects.iter().all(|(known, _)| *known != object)
        {
            self.objects.push((object, *line));
        }

        let place = line.filter(is_users).map(|line| format!(" ({}:{})", line.file(), line.line()));
        let phrase = self.phrase::<R>(what) + &place.unwrap_or_default();
        let before = before.filter(|it| it.thread == *thread);
        // Most calls begin by locking, and so does each return from a condition variable.
        match (before.map(|it| &it.what), what, self.sentences.last_mut()) {
            (Some(What::Calls(_)), What::Locks(..), Some(last)) => {
                last.push_str(&format!(", and {phrase}"));
            }
            (Some(What::Wakes(_)), What::Locks(..), _)
                if before.map(|it| it.line) == Some(*line) => {}
            (_, What::Drops, _) => self.sentences.push(phrase),
            _ => self.sentences.push(format!("{thread} {phrase}")),
        }
    }

    /// Returns a line for each stand-in that the sentences have named, with its place in the code.
    fn origins(&self) -> Vec<String> {
        let origin = |&(object, first_use): &(StandIn, Option<Line>)| {
            // A derived `Default` creates all fields of a struct at one place.
            let shares = |(other, _): &(StandIn, _)| {
                *other != object && other.origin == object.origin && other.noun == object.noun
            };
            let name = self.name(Object::StandIn(object));
            let created = Some(object.origin).filter(is_users);
            match (created, first_use.filter(is_users)) {
                (Some(at), Some(used)) if self.objects.iter().any(shares) => {
                    Some(format!("{name} is created at {at}, and first used at {used}"))
                }
                (Some(at), _) => Some(format!("{name} is created at {at}")),
                (None, used) => Some(format!("{name} is first used at {}", used?)),
            }
        };
        self.objects.iter().filter_map(origin).collect()
    }

    fn name(&self, object: Object) -> String {
        let object = match object {
            Object::StandIn(object) => object,
            Object::Thread(thread) => return thread.to_string(),
            Object::Time | Object::History => unreachable!("no event names these"),
        };
        let earlier = self.objects.iter().take_while(|(other, _)| *other != object);
        let alike = earlier.filter(|(other, _)| other.noun == object.noun);
        format!("{} {}", object.noun, alike.count() + 1)
    }

    /// Returns the predicate of an event's sentence.
    fn phrase<R: Debug + 'static>(&self, what: &What) -> String {
        match what {
            What::Calls(call) => format!("calls {:?}", self.calls[*call]),
            What::Returns(reply) => match reply.downcast_ref::<R>() {
                Some(reply) => format!("returns {reply:?}"),
                None => "returns".to_owned(),
            },
            What::Skips => "skips its call".to_owned(),
            What::Drops => {
                "all calls have returned, so the guards and the code are dropped".to_owned()
            }
            What::Does(verb, object) | What::Locks(verb, object) | What::Waits(verb, object) => {
                format!("{verb} {}", self.name(*object))
            }
            What::Spawns(thread) => format!("spawns {thread}"),
            What::Parks => "parks".to_owned(),
            What::Sleeps(time) => format!("sleeps for {time:?}"),
            What::Wakes(Wake::Notified) => "wakes".to_owned(),
            What::Wakes(Wake::TimedOut) => "wakes because its timeout has expired".to_owned(),
            What::Wakes(Wake::Spurious) => "wakes spuriously, without a notification".to_owned(),
            What::Notifies(object, woken) => {
                let woken: Vec<_> = woken.iter().map(ToString::to_string).collect();
                let woken =
                    if woken.is_empty() { "nobody".to_owned() } else { woken.join(" and ") };
                format!("notifies {}, which wakes {woken}", self.name(*object))
            }
            What::Loads(object, value) => {
                format!("loads {} from {}", shown_value(*value), self.name(*object))
            }
            What::Writes(object, old, new) if old == new => {
                format!("leaves {} at {}", self.name(*object), shown_value(*old))
            }
            What::Writes(object, old, new) => {
                format!(
                    "changes {} from {} to {}",
                    self.name(*object),
                    shown_value(*old),
                    shown_value(*new)
                )
            }
            What::SeesJump(time) => format!("reads the clock, which has advanced by {time:?}"),
            What::Panics => "panics".to_owned(),
        }
    }
}

/// Returns whether `line` is in the code under test. std calls a stand-in too, as in
/// `Arc::default` or in the adapter of an iterator, and its lines would not help.
fn is_users(line: &Line) -> bool {
    let path = line.file().replace('\\', "/");
    !["core", "alloc", "std"].iter().any(|name| path.contains(&format!("/library/{name}/")))
}

/// Returns the events without skipped calls, and without the later rounds of a loop. Each has the
/// number of hidden events that follow it. A round counts as later only if no call has begun or
/// returned since the earlier ones.
fn essential(events: &[Event]) -> Vec<(&Event, usize)> {
    let (mut kept, mut repeats) = (Vec::<(&Event, usize)>::new(), HashMap::new());
    for event in events {
        if event.line.is_none() {
            repeats.clear();
        }
        let count =
            repeats.entry((event.thread, event.line, discriminant(&event.what))).or_insert(0);
        *count += 1;

        let last = kept.iter().rposition(|(other, _)| other.thread == event.thread);
        let hidden = match (&event.what, last) {
            (What::Skips, Some(last)) if matches!(kept[last].0.what, What::Calls(_)) => {
                kept.remove(last).1
            }
            (what, _) if *count > REPEATS && !matches!(what, What::Spawns(_)) => 1,
            _ => {
                kept.push((event, 0));
                0
            }
        };
        if let Some((_, gap)) = kept.last_mut() {
            *gap += hidden + event.omitted;
        }
    }
    kept
}

/// Formats a value. An address differs from run to run, so it is left out.
fn shown_value(value: Value) -> String {
    match value {
        Value::Bool(value) => value.to_string(),
        Value::Integer(value) => value.to_string(),
        Value::Pointer(0) => "null".to_owned(),
        Value::Pointer(_) => "a pointer".to_owned(),
    }
}
