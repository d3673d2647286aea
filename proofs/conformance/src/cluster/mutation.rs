//! Bugs seeded in an implementation: between node and driver, so that the shipped code has no
//! switch for them.

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken};

use super::Checked;

/// A bug of a node. Each function may look at the node.
pub struct NodeMutation<P: Checked> {
    /// The events that the node is given in the place of one.
    pub events: fn(&P, Event<P>) -> Vec<Event<P>>,
    /// Changes the disk that the node finds when it starts.
    pub recovery: fn(&mut P::Durable),
    /// Changes a message that arrives from another node.
    pub arrival: fn(&P, NodeId, &mut P::Message),
    /// Changes a message that the node sends, given the node before the event.
    pub sending: fn(&P, &mut P::Message),
    /// Returns whether a message leaves before the write that it should wait for.
    pub too_early: fn(&P::Message) -> bool,
    /// Changes the effects and steps of an event, given the node before it. Writes must keep the
    /// names that the node has chosen.
    pub effects: ChangeEffects<P>,
    /// The time after which a timer fires in a simulation, given the usual one, in microseconds.
    pub lasting: fn(&P::Timer, u64) -> u64,
    /// Applies a record to the durable state.
    pub apply: fn(&mut P::Durable, &P::Record),
}

/// See [`NodeMutation::effects`].
pub type ChangeEffects<P> =
    fn(&P, &Event<P>, &mut Vec<Effect<P>>, &mut Vec<Taken<<P as bisim::protocol::Protocol>::Step>>);

impl<P: Checked> NodeMutation<P> {
    /// No change at all: the other bugs are built on it.
    pub const NONE: Self = Self {
        events: |_, event| vec![event],
        recovery: |_| (),
        arrival: |_, _, _| (),
        sending: |_, _| (),
        too_early: |_| false,
        effects: |_, _, _, _| (),
        lasting: |_, usual| usual,
        apply: |durable, record| P::apply(durable, record),
    };

    /// See [`events`](Self::events).
    pub fn on_event(events: fn(&P, Event<P>) -> Vec<Event<P>>) -> Self {
        Self { events, ..Self::NONE }
    }

    /// See [`recovery`](Self::recovery).
    pub fn on_recovery(recovery: fn(&mut P::Durable)) -> Self {
        Self { recovery, ..Self::NONE }
    }

    /// See [`arrival`](Self::arrival).
    pub fn on_arrival(arrival: fn(&P, NodeId, &mut P::Message)) -> Self {
        Self { arrival, ..Self::NONE }
    }

    /// See [`sending`](Self::sending).
    pub fn on_sending(sending: fn(&P, &mut P::Message)) -> Self {
        Self { sending, ..Self::NONE }
    }

    /// See [`effects`](Self::effects).
    pub fn on_effects(effects: ChangeEffects<P>) -> Self {
        Self { effects, ..Self::NONE }
    }

    /// See [`apply`](Self::apply).
    pub fn on_write(apply: fn(&mut P::Durable, &P::Record)) -> Self {
        Self { apply, ..Self::NONE }
    }

    /// See [`lasting`](Self::lasting).
    pub fn lasting(lasting: fn(&P::Timer, u64) -> u64) -> Self {
        Self { lasting, ..Self::NONE }
    }

    /// See [`too_early`](Self::too_early).
    pub fn sends_too_early(too_early: fn(&P::Message) -> bool) -> Self {
        Self { too_early, ..Self::NONE }
    }

    /// Nothing is ever written, and nothing waits for a write.
    pub fn never_writes() -> Self {
        let effects: ChangeEffects<P> = |_, _, effects, steps| {
            effects.retain(|effect| !matches!(effect, Effect::Write { .. }));
            steps.iter_mut().for_each(|taken| taken.after = None);
        };
        Self { effects, ..Self::sends_too_early(|_| true) }
    }

    /// The events that a node with the bug is given in the place of one.
    pub(crate) fn given(&self, node: &P, mut event: Event<P>) -> Vec<Event<P>> {
        match &mut event {
            Event::Message { from, message } => (self.arrival)(node, *from, message),
            Event::Recover(durable) => (self.recovery)(durable),
            _ => {}
        }
        (self.events)(node, event)
    }
}

/// The effects and steps of one event.
pub(crate) type Reaction<P> = (Vec<Effect<P>>, Vec<Taken<<P as bisim::protocol::Protocol>::Step>>);

/// Gives a node one event, and changes its effects if there is a bug.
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

/// Applies a record to a disk, in the way of the bug if there is one.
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
