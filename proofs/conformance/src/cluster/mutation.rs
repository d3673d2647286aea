//! Seeded bugs for protocol nodes. Each is a set of hooks between a node and its driver, so the
//! implementation itself contains no code for it.

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken};

use super::Checked;

/// A seeded bug: hooks that alter the inputs and outputs of a node, whose code stays unchanged.
pub struct NodeMutation<P: Checked> {
    /// Replaces an event with the list of events that the node receives instead.
    pub events: fn(&P, Event<P>) -> Vec<Event<P>>,
    /// Changes the durable state that the node reads when it starts.
    pub recovery: fn(&mut P::Durable),
    /// Changes an incoming message, given the receiving node and the sender's id.
    pub arrival: fn(&P, NodeId, &mut P::Message),
    /// Changes an outgoing message, given the node's state before the event.
    pub sending: fn(&P, &mut P::Message),
    /// Returns whether a message is sent at once, without waiting for its write to be durable.
    pub too_early: fn(&P::Message) -> bool,
    /// Changes the effects and recorded steps of an event, given the node's state before it. The
    /// hook must not change the ids of writes.
    pub effects: ChangeEffects<P>,
    /// Returns the duration of a simulated timer, given its usual duration, both in microseconds.
    pub lasting: fn(&P::Timer, u64) -> u64,
    /// Applies a written record to the durable state, in place of `Protocol::apply`.
    pub apply: fn(&mut P::Durable, &P::Record),
    /// Returns the hooks that a correct node has, if some of them only inject faults.
    #[doc(hidden)]
    pub correct: fn() -> Self,
}

/// A hook that edits the effects and recorded steps of an event: see [`NodeMutation::effects`].
pub type ChangeEffects<P> =
    fn(&P, &Event<P>, &mut Vec<Effect<P>>, &mut Vec<Taken<<P as bisim::protocol::Protocol>::Step>>);

impl<P: Checked> NodeMutation<P> {
    /// The mutation that changes nothing. Use it as the base when you set only some hooks.
    pub const NONE: Self = Self {
        events: |_, event| vec![event],
        recovery: |_| (),
        arrival: |_, _, _| (),
        sending: |_, _| (),
        too_early: |_| false,
        effects: |_, _, _, _| (),
        lasting: |_, usual| usual,
        apply: |durable, record| P::apply(durable, record),
        correct: || Self::NONE,
    };

    /// Creates a bug that replaces each event of a node with the events that `events` returns.
    pub fn on_event(events: fn(&P, Event<P>) -> Vec<Event<P>>) -> Self {
        Self { events, ..Self::NONE }
    }

    /// Creates a bug that changes the durable state that a node reads when it starts.
    pub fn on_recovery(recovery: fn(&mut P::Durable)) -> Self {
        Self { recovery, ..Self::NONE }
    }

    /// Creates a bug that changes incoming messages: see [`arrival`](Self::arrival).
    pub fn on_arrival(arrival: fn(&P, NodeId, &mut P::Message)) -> Self {
        Self { arrival, ..Self::NONE }
    }

    /// Creates a bug that changes outgoing messages: see [`sending`](Self::sending).
    pub fn on_sending(sending: fn(&P, &mut P::Message)) -> Self {
        Self { sending, ..Self::NONE }
    }

    /// Creates a bug that changes the effects and steps of events: see [`effects`](Self::effects).
    pub fn on_effects(effects: ChangeEffects<P>) -> Self {
        Self { effects, ..Self::NONE }
    }

    /// Creates a bug in which `apply` decides how each written record changes the disk.
    pub fn on_write(apply: fn(&mut P::Durable, &P::Record)) -> Self {
        Self { apply, ..Self::NONE }
    }

    /// Creates a bug that changes the durations of simulated timers, given in microseconds.
    pub fn lasting(lasting: fn(&P::Timer, u64) -> u64) -> Self {
        Self { lasting, ..Self::NONE }
    }

    /// Creates a bug that sends the messages selected by `too_early` before their write is durable.
    pub fn sends_too_early(too_early: fn(&P::Message) -> bool) -> Self {
        Self { too_early, ..Self::NONE }
    }

    /// Creates a bug that drops all writes, and sends every message without waiting for the disk.
    pub fn never_writes() -> Self {
        let effects: ChangeEffects<P> = |_, _, effects, steps| {
            effects.retain(|effect| !matches!(effect, Effect::Write { .. }));
            steps.iter_mut().for_each(|taken| taken.after = None);
        };
        Self { effects, ..Self::sends_too_early(|_| true) }
    }

    /// Applies the input hooks to `event`, and returns the events that `node` receives instead.
    pub(crate) fn given(&self, node: &P, mut event: Event<P>) -> Vec<Event<P>> {
        match &mut event {
            Event::Message { from, message } => (self.arrival)(node, *from, message),
            Event::Recover(durable) => (self.recovery)(durable),
            _ => {}
        }
        (self.events)(node, event)
    }
}

/// The effects that a node emits for one event, and the steps that it records.
pub(crate) type Reaction<P> = (Vec<Effect<P>>, Vec<Taken<<P as bisim::protocol::Protocol>::Step>>);

/// Passes `event` to `node`. Returns its effects and steps, as changed by `mutation` if given.
pub(crate) fn handle<P: Checked>(
    node: &mut P,
    event: Event<P>,
    mutation: Option<&NodeMutation<P>>,
    buffer: &mut Effects<P, Vec<Taken<P::Step>>>,
) -> Reaction<P> {
    let changed = mutation.map(|mutation| (mutation, node.clone(), event.clone()));
    node.handle(event, buffer);
    let (mut effects, mut steps) = (buffer.drain().collect(), std::mem::take(buffer.steps_mut()));
    if let Some((mutation, before, event)) = changed {
        (mutation.effects)(&before, &event, &mut effects, &mut steps);
        for effect in &mut effects {
            if let Effect::Send { message, after, .. } = effect {
                (mutation.sending)(&before, message);
                *after = after.filter(|_| !(mutation.too_early)(message));
            }
        }
    }
    (effects, steps)
}

/// Applies `record` to `disk`, with the `apply` hook of `mutation` if a bug is seeded.
pub(crate) fn write<P: Checked>(
    disk: &mut P::Durable,
    record: &P::Record,
    mutation: Option<&NodeMutation<P>>,
) {
    match mutation {
        None => P::apply(disk, record),
        Some(mutation) => (mutation.apply)(disk, record),
    }
}

impl<P: Checked> Clone for NodeMutation<P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P: Checked> Copy for NodeMutation<P> {}
