//! Runs one test case: gives a node an input, and groups its output by the write it waits for.

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol, Taken, WriteId};

use super::search::{Cases, Labels, Tried};
use super::{Case, Choices, Input, OneStep, Outcome, Released, Stage, State, Write};
use crate::cluster::{Checked, NodeMutation, Reaction, Trial, handle, write};
use crate::panics::caught;
use crate::report::{Annotation, NodeEvent, RunKind, Trace, to_value};
use crate::{annotations, heartbeat};

/// The single-step test cases of the protocol `S`, with an optional seeded bug in its node.
pub(super) struct Typed<S: OneStep>(pub(super) Option<NodeMutation<S::Node>>);

impl<S: OneStep> Typed<S> {
    fn draw(choices: &mut Choices) -> Option<Case<S>> {
        S::draw(choices).filter(|(_, state, input)| {
            let is_assumed = |(from, message)| S::assumption(state, from, message).is_ok();
            input.is_enabled(state)
                && S::invariant(state).is_ok()
                && input.arrival().is_none_or(is_assumed)
        })
    }

    fn check(context: &S::Context, ran: &Result<Outcome<S::Node>, String>) -> Tried {
        let outcome = ran.as_ref().map_err(String::clone)?;
        caught(|| {
            S::invariant(&outcome.after)
                .map_err(|clause| format!("the step violates the local invariant: {clause}"))?;
            S::check(context, outcome)
        })
    }
}

impl<S: OneStep> Cases for Typed<S> {
    fn labels(&self) -> Labels {
        let transitions = S::transitions();
        Labels { name: S::NAME, sampled: S::SAMPLED, enumerated: S::ENUMERATED, transitions }
    }

    /// Runs one case. With a seeded bug, the case fails only if the correct node passes it.
    fn attempt(&self, choices: &mut Choices) -> Option<Tried> {
        heartbeat::beat();
        let (context, state, input) = Self::draw(choices)?;
        let shipped = run::<S>(&state, &input, None);
        let Some(bug) = &self.0 else { return Some(Self::check(&context, &shipped)) };
        let mutated = run::<S>(&state, &input, Some(bug));
        let failure = (mutated != shipped).then(|| Self::check(&context, &mutated).err()).flatten();
        let failure = failure.filter(|_| Self::check(&context, &shipped).is_ok());
        Some(failure.map_or(Ok(Vec::new()), Err))
    }

    fn trace(&self, choices: &mut Choices) -> Option<Trace> {
        let (_, state, input) = Self::draw(choices)?;
        let after = run::<S>(&state, &input, self.0.as_ref()).map(|outcome| outcome.after);
        let action = match &input {
            Input::Event(event) => to_value(event),
            other => to_value(other),
        };
        let step = (action, None, to_value(after.as_ref().unwrap_or(&state)));
        let mut trace = Trace::new(Vec::new(), to_value(&state), vec![step]);
        annotations::attach(&mut trace, &|| {
            let event = node_event(&state, &input, self.0.as_ref());
            (RunKind::Nodes, vec![Annotation { event, ..Annotation::default() }])
        });
        Some(trace)
    }
}

/// Returns `input` as an event of the node, whose writes then become durable.
fn node_event<P: Checked>(
    state: &State<P>,
    input: &Input<P>,
    mutation: Option<&NodeMutation<P>>,
) -> Option<NodeEvent> {
    let event = match input {
        Input::Event(event) => event.clone(),
        Input::Written(record) => Event::Durable(record.clone()),
        Input::WrittenBehind => Event::Durable(state.behind.first()?.record.clone()),
        Input::Restart => Event::Recover(state.disk.clone()),
        Input::Compact { .. } => return None,
    };
    let is_writing = state.waits && !matches!(input, Input::Written(_));
    let written = usize::from(matches!(input, Input::WrittenBehind));
    let pending = state.behind.iter().skip(written).map(|write| &write.record).collect();
    // The disk already has the record for which the node waits.
    let has_disk = !matches!(input, Input::Written(_) | Input::Event(Event::Durable(_)));
    let trial = Trial {
        has_disk,
        pending,
        is_writing,
        settles: true,
        ..Trial::new(&state.node, &state.disk, &event)
    };
    Some(trial.described(mutation))
}

/// Gives a node an input. Fails if it panics, or releases output before a needed write is durable.
fn run<S: OneStep>(
    state: &State<S::Node>,
    input: &Input<S::Node>,
    bug: Option<&NodeMutation<S::Node>>,
) -> Result<Outcome<S::Node>, String> {
    caught(|| {
        let mut driver = Driver::<S> {
            state: state.clone(),
            bug,
            stages: Vec::new(),
            at_once: Released::default(),
            held: 0,
            disconnected: Vec::new(),
        };
        driver.give(input)?;
        Ok(driver.end(state, input))
    })
}

/// The driver of a node during one input. The write that the node waited for before has the id 0,
/// and `state.behind` holds the writes with the ids from 1.
struct Driver<'b, S: OneStep> {
    state: State<S::Node>,
    bug: Option<&'b NodeMutation<S::Node>>,
    stages: Vec<Stage<S::Node>>,
    /// The output that does not wait for any write in `state.behind`.
    at_once: Released<S::Node>,
    /// The id of the node's last foreground write. It is meaningful only if `state.waits` is set.
    held: usize,
    disconnected: Vec<NodeId>,
}

type Buffer<P> = Effects<P, Vec<Taken<<P as Protocol>::Step>>>;

impl<S: OneStep> Driver<'_, S> {
    fn give(&mut self, input: &Input<S::Node>) -> Result<(), String> {
        let event = match input {
            Input::Event(event) => event.clone(),
            Input::Written(record) => {
                self.state.waits = false;
                Event::Durable(record.clone())
            }
            Input::WrittenBehind => Event::Durable(self.make_durable()),
            Input::Restart => {
                self.state.behind.clear();
                Event::Recover(self.state.disk.clone())
            }
            &Input::Compact { last, kept } => {
                let mut buffer = self.buffer();
                S::compact(&mut self.state.node, last, kept, &mut buffer);
                return self.sort(buffer.into_parts());
            }
        };
        for event in self.bug.unwrap_or(&NodeMutation::NONE).given(&self.state.node, event) {
            let mut buffer = self.buffer();
            let reaction = handle(&mut self.state.node, event, self.bug, &mut buffer);
            self.sort(reaction)?;
        }
        Ok(())
    }

    fn latest(&self) -> Option<WriteId> {
        self.state.waits.then_some(WriteId(self.held as u64))
    }

    fn buffer(&self) -> Buffer<S::Node> {
        Effects::naming_from(WriteId(self.state.behind.len() as u64 + 1), self.latest())
    }

    /// Returns the output that waits for the write `id`, or `at_once` if that is not pending.
    fn after(&mut self, id: Option<WriteId>) -> &mut Released<S::Node> {
        let write = id.and_then(|id| self.state.behind.get_mut((id.0 as usize).checked_sub(1)?));
        write.map_or(&mut self.at_once, |write| &mut write.released)
    }

    fn sort(&mut self, (effects, steps): Reaction<S::Node>) -> Result<(), String> {
        for effect in &effects {
            if let Effect::Write { record, behind, .. } = effect {
                let (record, released) = (record.clone(), Released::default());
                self.state.behind.push(Write { record, released });
                if !behind {
                    (self.state.waits, self.held) = (true, self.state.behind.len());
                }
            }
        }
        for effect in effects {
            match effect {
                Effect::Send { to, message, after } => {
                    if after < self.latest() && S::message_waits(&message) {
                        return Err(format!(
                            "{message:?} is sent before the latest write is durable"
                        ));
                    }
                    self.after(after).sent.push((to, message));
                }
                Effect::Reply { reply, after } => self.after(after).replies.push(reply),
                Effect::Disconnect(peer) => {
                    let waiting = self.state.behind.iter_mut().map(|write| &mut write.released);
                    for released in waiting.chain([&mut self.at_once]) {
                        released.sent.retain(|(to, _)| *to != peer);
                    }
                    self.disconnected.push(peer);
                }
                Effect::Write { .. } | Effect::Arm(_) | Effect::Cancel(_) | Effect::Ignore(_) => {}
            }
        }
        for Taken { step, after } in steps {
            if after < self.latest() && S::step_waits(&step) {
                return Err(format!("{step:?} occurs before the latest write is durable"));
            }
            self.after(after).steps.push(step);
        }
        Ok(())
    }

    /// Applies the oldest write, and returns its record.
    fn make_durable(&mut self) -> <S::Node as Protocol>::Record {
        let Write { record, released } = self.state.behind.remove(0);
        write(&mut self.state.disk, &record, self.bug);
        self.stages.push(Stage { disk: self.state.disk.clone(), released });
        record
    }

    fn end(mut self, before: &State<S::Node>, input: &Input<S::Node>) -> Outcome<S::Node> {
        let released = std::mem::take(&mut self.at_once);
        self.stages.push(Stage { disk: self.state.disk.clone(), released });
        for _ in 0..self.held {
            self.make_durable();
        }
        let (stages, after) = (std::mem::take(&mut self.stages), self.state.clone());
        while !self.state.behind.is_empty() {
            self.make_durable();
        }
        let (before, input, later) = (before.clone(), input.clone(), self.stages);
        Outcome { before, input, stages, after, later, disconnected: self.disconnected }
    }
}
