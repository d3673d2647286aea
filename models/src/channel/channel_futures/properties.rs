//! What the channel promises to threads and futures.

use super::{Action, Kind, State, WithFutures};
use crate::channel::channel::{self, Channel, Outcome, Pc, Value};
use crate::common::{Fairness, Spec as _, StepProperty, TemporalProperty};

const GO: &str = "Go specification, Channel types; Send statements; Close";

impl State {
    /// Returns whether the call of `thread` waits for something that the channel has, and that is
    /// not left to a notified future.
    pub fn is_forgotten(&self, thread: u8) -> bool {
        let (pc, buffered) = (self.pc(thread), self.channel.buffer.len());
        let (partner, available, is_over) = match pc {
            _ if !self.waits(thread) => return false,
            Pc::Sending => {
                let room = usize::from(self.capacity).saturating_sub(buffered);
                (Pc::Receiving, room, self.channel.closed)
            }
            _ => (Pc::Sending, buffered, self.is_drained()),
        };
        let has_partner = self.threads().any(|other| self.pc(other) == partner);
        is_over || available > self.notified(pc).count() || self.capacity == 0 && has_partner
    }
}

/// Returns the values whose sends a step makes succeed: that of its own call, and then those of the
/// waiting senders.
fn sent(before: &State, action: &Action, after: &State) -> Vec<Value> {
    let own = action.thread();
    let own = (after.result == Some(Outcome::Sent) && before.pc(own) != Pc::Sent).then_some(own);
    let served = before.channel.senders.iter().copied().filter(|it| after.pc(*it) == Pc::Sent);
    own.into_iter().chain(served).map(|sender| before.channel.value_of(sender)).collect()
}

/// Returns whether the values that leave the channel in a step are the oldest, and all others stay.
/// A value that a dropped future gives back counts as the newest.
fn once_and_in_order(before: &State, action: &Action, after: &State) -> bool {
    let own = action.thread();
    let (returned, given_back) = match (before.pc(own), after.result) {
        (Pc::Received(held), Some(Outcome::Received(value))) if value != held => return false,
        (Pc::Received(_), Some(Outcome::Received(_))) => (None, None),
        (Pc::Received(held), _) => (None, Some(held)),
        (_, Some(Outcome::Received(value))) => (Some(value), None),
        _ => (None, None),
    };
    let handed = before.channel.receivers.iter().filter_map(|it| match after.pc(*it) {
        Pc::Received(value) => Some(value),
        _ => None,
    });
    let others_keep_theirs = before
        .threads()
        .filter(|it| *it != own)
        .all(|it| !matches!(before.pc(it), Pc::Received(_)) || after.pc(it) == before.pc(it));

    let entered = before.channel.buffer.iter().copied().chain(given_back);
    let entered = entered.chain(sent(before, action, after));
    let left_or_stay = returned.into_iter().chain(handed).chain(after.channel.buffer.clone());
    others_keep_theirs && entered.eq(left_or_stay)
}

/// Returns whether a step grows the buffer beyond its capacity only by a value that a rendezvous
/// gets back.
fn within_capacity(before: &State, action: &Action, after: &State) -> bool {
    let gets_back = before.capacity == 0
        && matches!(*action, Action::Drop { thread } if before.lent(thread).is_some());
    let most = usize::from(before.capacity).max(before.channel.buffer.len());
    after.channel.buffer.len() <= most + usize::from(gets_back)
}

/// Returns whether a future that is dropped has neither sent nor taken a value, if there is a
/// buffer.
fn drop_has_no_effect(before: &State, action: &Action) -> bool {
    let Action::Drop { thread } = *action else { return true };
    before.capacity == 0 || !matches!(before.pc(thread), Pc::Sent | Pc::Received(_))
}

/// Returns whether receivers learn of the close only when no value can be received any more.
fn closed_comes_last(before: &State, action: &Action, after: &State) -> bool {
    let is_told = after.result == Some(Outcome::Drained)
        || after.threads().any(|thread| after.pc(thread) == Pc::Ended);
    (!is_told || after.is_drained())
        && (!before.channel.closed || sent(before, action, after).is_empty())
}

/// Returns whether a try fails only at a full or an empty buffer, without a waiting partner on a
/// rendezvous. A lock is exempt.
fn try_is_exact(before: &State, action: &Action, after: &State) -> bool {
    let channel::State { buffer, senders, receivers, .. } = &before.channel;
    let has_buffer = before.capacity > 0;
    match (action, after.result) {
        (Action::Send { .. }, Some(Outcome::Full)) if !before.is_lock => {
            !before.has_room(0) && (has_buffer || receivers.is_empty())
        }
        (Action::Receive { .. }, Some(Outcome::Empty)) => {
            buffer.is_empty() && (has_buffer || senders.is_empty())
        }
        _ => true,
    }
}

/// Returns whether each queue loses calls only at its front, apart from one that gives up. A new
/// call joins at the back, and a future that has lost at the front.
fn first_come(before: &State, action: &Action, after: &State) -> bool {
    let own = action.thread();
    let is_kept = |old: &[u8], new: &[u8]| {
        let mut line = Vec::from_iter(old.iter().copied().filter(|it| *it != own));
        if new.contains(&own) {
            line.insert(if matches!(action, Action::Poll { .. }) { 0 } else { line.len() }, own);
        }
        line.ends_with(new)
    };
    is_kept(&before.channel.senders, &after.channel.senders)
        && is_kept(&before.channel.receivers, &after.channel.receivers)
}

/// Returns whether a new call that can wait takes the turn of a notified future only while those
/// futures have been overtaken less than once each.
fn overtaking_is_bounded(before: &State, action: &Action, after: &State) -> bool {
    let pc = match (action, after.result) {
        (Action::Send { kind: Kind::Try, .. } | Action::Receive { kind: Kind::Try, .. }, _) => {
            return true;
        }
        (Action::Send { .. }, Some(Outcome::Sent)) => Pc::Sending,
        (Action::Receive { .. }, Some(Outcome::Received(_))) => Pc::Receiving,
        _ => return true,
    };
    let notified = before.notified(pc).count();
    notified == 0 || before.can_take(pc, notified) || before.overtakes(pc) < notified
}

/// Returns whether a new call takes a lock only if no other call waits for it.
fn lock_keeps_its_order(before: &State, action: &Action, after: &State) -> bool {
    let takes = matches!(action, Action::Send { .. }) && after.result == Some(Outcome::Sent);
    !before.is_lock || !takes || before.threads().all(|thread| before.pc(thread) != Pc::Sending)
}

/// Returns whether a step among threads alone is one of the model `channel`, with the same result.
fn is_step_of_channel(model: &WithFutures, before: &State, action: &Action, after: &State) -> bool {
    let has_futures = before.futures.iter().chain(&after.futures).any(Option::is_some);
    if has_futures || before.channel.buffer.len() > before.capacity.into() {
        return true;
    }

    let (inner, own) = (Channel::of(model.threads, model.rounds, before.capacity), action.thread());
    let mut steps = Vec::new();
    inner.candidates_of(&before.channel, &mut steps);
    steps.retain(|it| it.thread() == own && channel::outcome(&before.channel, it) == after.result);
    steps.iter().filter_map(|it| inner.step_of(&before.channel, it).ok()).any(|mut next| {
        // With `endless`, the two models count the rounds differently.
        next.thread_mut(own).rounds = after.channel.thread(own).rounds;
        next == after.channel
    })
}

pub(super) fn of_steps(model: &WithFutures) -> Vec<StepProperty<WithFutures>> {
    type Property = StepProperty<WithFutures>;
    vec![
        Property::always("each value is received once, in order", GO, |_, s, a, n| {
            once_and_in_order(s, a, n)
        }),
        Property::always(
            "only a value that is given back exceeds the capacity",
            GO,
            |_, s, a, n| within_capacity(s, a, n),
        ),
        Property::always("with a buffer, a dropped future had no effect", "own", |_, s, a, _| {
            drop_has_no_effect(s, a)
        }),
        Property::always("no receiver sees the close before the last value", GO, |_, s, a, n| {
            closed_comes_last(s, a, n)
        }),
        Property::always("a try fails only on a full or empty channel", GO, |_, s, a, n| {
            try_is_exact(s, a, n)
        }),
        Property::always("waiting calls are served in their order", "own", |_, s, a, n| {
            first_come(s, a, n)
        }),
        Property::always("no loop keeps overtaking an unpolled future", "own", |_, s, a, n| {
            overtaking_is_bounded(s, a, n)
        }),
        Property::always("no call overtakes one that waits for a lock", "own", |_, s, a, n| {
            lock_keeps_its_order(s, a, n)
        }),
        Property::always("without futures, each step is the channel's", "own", is_step_of_channel),
        Property::sometimes("a rendezvous stores a value", "own", |_, _, _, n| {
            n.channel.buffer.len() > n.capacity.into()
        })
        .applying_if(model.threads > 1),
    ]
}

/// A waiting call returns or gives up, unless the other threads stop making calls. The rounds keep
/// the tries finite. The fairness polls each woken future, and keeps values moving: a call whose
/// partners all give up waits for ever without being overtaken.
pub(super) fn no_starvation(threads: u8) -> TemporalProperty<WithFutures> {
    let polls = Fairness::weak("each poll and return", |_, _, action: &Action| match *action {
        Action::Poll { thread } | Action::Return { thread } => Some(thread.into()),
        _ => None,
    });
    let successes = |model: &WithFutures, state: &State, action: &Action| {
        let is_attempt = !matches!(action, Action::Return { .. } | Action::Drop { .. });
        match model.step(state, action).ok()?.result? {
            Outcome::Sent if is_attempt => Some(0),
            Outcome::Received(_) if is_attempt => Some(1),
            _ => None,
        }
    };
    let calls = Fairness::strong("some send and to some receive that succeeds", successes);
    let is_idle = |state: &State, thread: usize| state.channel.threads[thread].pc == Pc::Idle;
    let is_at_rest = |state: &State| {
        let is_done = |it| state.pc(it) == Pc::Idle && state.channel.thread(it).rounds == 0;
        state.threads().all(|thread| state.waits(thread) || is_done(thread))
    };
    TemporalProperty::each_leads_to(
        threads.into(),
        "no call is overtaken for ever",
        "own",
        move |_: &WithFutures, state: &State, thread| !is_idle(state, thread),
        move |_, state, thread| is_idle(state, thread) || is_at_rest(state),
    )
    .under(&polls.and(calls))
}
