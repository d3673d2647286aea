//! The seeded bugs of `select` and of handles.

use std::marker::PhantomData;
use std::mem;

use bisim_models::channel::select::{
    Action, Case, Cases, Outcome, Patience, Pc, Select, Side, State,
};

use super::scenarios::{ShuttleHandles, Token};
use super::{Call, Capacities, Handles, Selecting, Users};
use crate::checker::step_with;
use crate::evidence::{Bug, Mutant, explored, explored_at, known};
use crate::threads::{Check, SampledMutant, Shuttle};

type Mutation = crate::checker::Mutation<Select>;

const NONE_READY: &str = "a call gives up only while no case is ready";

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        met_while_timing_out(),
        second_case(),
        first_case_only(),
        uncounted_drop(),
        default_beside_ready_case(),
    ]
}

/// A mutant that wraps the calls on the library's channels.
trait Variant: Send + 'static {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome;
}

struct Varied<V>(ShuttleHandles, PhantomData<V>);

impl<V: Variant> Handles for Varied<V> {
    type Runtime = Shuttle;

    fn of_threads(capacities: Capacities, threads: usize) -> Vec<Self> {
        let all = ShuttleHandles::of_threads(capacities, threads).into_iter();
        all.map(|handles| Self(handles, PhantomData)).collect()
    }

    fn held(&self) -> Cases {
        self.0.held()
    }

    fn call(&mut self, call: Call, value: &Token) -> Outcome {
        V::call(&mut self.0, call, value)
    }
}

fn code<V: Variant>() -> Mutant {
    SampledMutant::<Selecting, Users<Varied<V>>>::failing(Check::Divergence)
}

/// Reports the time-out of a `select` that had to wait, whether it was served or not.
struct MetWhileTimingOut;

impl Variant for MetWhileTimingOut {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome {
        let Call::Select(cases, Patience::Timed) = call else { return handles.call(call, value) };
        let at_once = handles.call(Call::Select(cases, Patience::Never), value);
        if at_once == Outcome::Nothing {
            handles.call(call, value);
        }
        at_once
    }
}

/// In the mutant, a thread can time out after it has received a value, which is then lost.
fn met_while_timing_out() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::GiveUp { thread } = *action else { return None };
        let Pc::Done(Outcome::Received { .. }) = state.thread(thread).pc else { return None };
        let mut next = state.clone();
        next.threads[usize::from(thread)].pc = Pc::Done(Outcome::Nothing);
        Some(Ok(next))
    });
    let model = model.offering(|_, state, _, actions| {
        let served = (0..).zip(&state.threads).filter(|(_, of)| matches!(of.pc, Pc::Done(_)));
        actions.extend(served.map(|(thread, _)| Action::GiveUp { thread }));
    });
    known("channel/met-while-timing-out", "own")
        .title(
            "a select reports a time-out although another thread has just completed one of its \
             cases",
        )
        .source("the result of give_up in Select::wait_in_queues")
        .killed_by([explored(model, "a call has one outcome"), code::<MetWhileTimingOut>()])
}

/// A select that completes a send, and then also runs a second case if one is ready.
struct SecondCase;

impl Variant for SecondCase {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome {
        let outcome = handles.call(call, value);
        if let (Call::Select(cases, _), Outcome::Sent { channel }) = (call, outcome) {
            handles.call(Call::Select(cases.without(Case::send(channel)), Patience::Never), value);
        }
        outcome
    }
}

/// In the mutant, a select that is handed a value stays in the wait queues of its send cases.
fn second_case() -> Bug {
    let model = Mutation::new(|model, state, action| match *action {
        Action::Take { case, .. } if case.side == Side::Send => {
            step_with(model, state, action, |next| {
                for (next, before) in next.channels.iter_mut().zip(&state.channels) {
                    next.senders.clone_from(&before.senders);
                }
            })
        }
        _ => None,
    });
    known("channel/second-case", "own")
        .title(
            "a select leaves its other cases active after one completes, so a second case can run",
        )
        .source("Go runtime, select.go: selectDone")
        .killed_by([explored(model, "only a call without an outcome waits"), code::<SecondCase>()])
        .harming("a call has one outcome", &[("rounds", 2)])
}

/// Returns the state after `thread` has taken the default branch.
fn defaulted(state: &State, thread: u8) -> State {
    let mut next = state.clone();
    next.threads[usize::from(thread)].pc = Pc::Done(Outcome::Nothing);
    next
}

/// A non-blocking select that tries only its first case.
struct FirstCaseOnly;

impl Variant for FirstCaseOnly {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome {
        let Call::Select(cases, Patience::Never) = call else { return handles.call(call, value) };
        handles.call(Call::Select(cases.iter().take(1).collect(), Patience::Never), value)
    }
}

fn first_case_only() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::GiveUp { thread } = *action else { return None };
        let Pc::Selecting(call) = state.thread(thread).pc else { return None };
        let has_tried_first = call.cases.iter().skip(1).eq(call.untried.iter());
        (call.patience == Patience::Never && has_tried_first && !call.untried.is_empty())
            .then(|| Ok(defaulted(state, thread)))
    });
    known("channel/first-case-only", "own")
        .title("a non-blocking select takes the default branch after trying only its first case")
        .source("Go specification, Select statements: default")
        .killed_by([explored_at(model, NONE_READY, &[("channels", 2)]), code::<FirstCaseOnly>()])
}

/// A non-blocking select that tries its cases one by one, never all at the same instant.
struct OneCaseAtATime;

impl Variant for OneCaseAtATime {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome {
        let Call::Select(cases, Patience::Never) = call else { return handles.call(call, value) };
        let attempt = |case| handles.call(Call::Plain(case, Patience::Never), value);
        cases.iter().map(attempt).find(|it| *it != Outcome::Nothing).unwrap_or(Outcome::Nothing)
    }
}

/// In the mutant, a non-blocking select gives up even if a case that it tried has become ready.
fn default_beside_ready_case() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::GiveUp { thread } = *action else { return None };
        let Pc::Selecting(call) = state.thread(thread).pc else { return None };
        let has_tried_several = call.cases.iter().count() > 1 && call.untried.is_empty();
        (call.patience == Patience::Never && has_tried_several)
            .then(|| Ok(defaulted(state, thread)))
    });
    known("channel/default-beside-ready-case", "own")
        .title(
            "a non-blocking select tests its cases one at a time, so it can take the default \
             branch although a case is ready",
        )
        .source("Go specification, Select statements: default")
        .killed_by([explored(model, NONE_READY), code::<OneCaseAtATime>()])
}

/// Leaks a sender instead of dropping it.
struct UncountedDrop;

impl Variant for UncountedDrop {
    fn call(handles: &mut ShuttleHandles, call: Call, value: &Token) -> Outcome {
        if let Call::Drop(Case { channel, side: Side::Send, .. }) = call {
            mem::forget(handles.senders[usize::from(channel)].take());
        }
        handles.call(call, value)
    }
}

fn uncounted_drop() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Drop { thread, .. } = *action else { return None };
        step_with(model, state, action, |next| {
            next.threads[usize::from(thread)].pc = Pc::Done(Outcome::Dropped);
        })
    });
    known("channel/uncounted-drop", "own")
        .title("dropping a handle does not decrement the handle count, so the channel never closes")
        .source("the count in Shared::drop_sender")
        .killed_by([
            explored(model, "a channel without a handle is closed"),
            code::<UncountedDrop>(),
        ])
}
