//! The model as the suite sees it: constants, actions, properties.

use super::{
    Action, Case, Cases, Channel, Next, Outcome, Patience, Pc, Select, State, Thread, Value,
    discard, give_up, join, pass, require, return_, take, turn_away, withdraw,
};
use crate::common::{Parameter, ParameterError, Params, Spec, StateProperty, StepProperty};

const GO: &str = "Go specification, Select statements";
const STEROIDS: &str = "Vyukov 2014, Select";
const CLOSE: &str = "Go runtime, chan.go: closechan";
const HANDLES: &str = "own: the last handle of a kind closes the channel";

impl Spec for Select {
    const NAME: &'static str = "select";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("threads", "threads that use the channels", (2, 4), [2, 2, 3]),
        Parameter::count("rounds", "calls that each thread makes", (1, 9), [1, 1, 1]),
        Parameter::count("channels", "channels", (1, 3), [1, 2, 2]),
        Parameter::count("capacity", "the greatest capacity of a channel", (0, 3), [1, 1, 1]),
        Parameter::count("cases", "the most cases of a call", (1, 6), [2, 2, 2]),
    ];

    crate::action_classes! {
        Begin: GO,
        Take: GO,
        Pass: STEROIDS,
        Join: STEROIDS,
        Withdraw: STEROIDS,
        GiveUp: "Go specification, Select statements: default; own: a deadline",
        Close: CLOSE,
        TurnAway: CLOSE,
        Drop: HANDLES,
        Discard: HANDLES,
        Upgrade: "own: a weak sender",
        Return: GO,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self {
            threads: params.byte("threads")?,
            rounds: params.byte("rounds")?,
            channels: params.set_size("channels")?,
            capacity: params.byte("capacity")?,
            cases: params.byte("cases")?,
        })
    }

    /// One state for each choice of capacities.
    fn initial(&self) -> Vec<State> {
        let thread = Thread { pc: Pc::Idle, calls: 0, handles: Cases::all(self.channels) };
        let kinds = usize::from(self.capacity) + 1;
        let state = |choice: usize| {
            let capacity = |channel| (choice / kinds.pow(channel) % kinds) as u8;
            let channel = |number| Channel { capacity: capacity(number), ..Channel::default() };
            let channels = (0..self.channels.into()).map(channel).collect();
            State { channels, threads: vec![thread; self.threads.into()] }
        };
        (0..kinds.pow(self.channels.into())).map(state).collect()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        for (thread, me) in (0..).zip(&state.threads) {
            match me.pc {
                Pc::Idle if me.calls < self.rounds => self.first_steps(thread, me.handles, actions),
                Pc::Idle => {}
                Pc::Selecting(call) => {
                    for case in call.cases.iter() {
                        actions.push(Action::Take { thread, case });
                        actions.push(Action::Pass { thread, case });
                        actions.push(Action::Join { thread, case });
                    }
                    actions.extend([Action::Withdraw { thread }, Action::GiveUp { thread }]);
                }
                Pc::Abandoning(Case { channel, .. }) => {
                    actions.push(Action::Close { thread, channel });
                }
                Pc::Closing { .. } => actions.extend([
                    Action::TurnAway { thread },
                    Action::Discard { thread },
                    Action::Return { thread },
                ]),
                Pc::Done(_) => actions.push(Action::Return { thread }),
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        require(action.thread() < self.threads, "there is no such thread")?;
        match *action {
            Action::Begin { thread, cases, patience } => self.begin(state, thread, cases, patience),
            Action::Take { thread, case } => take(state, thread, case),
            Action::Pass { thread, case } => pass(state, thread, case),
            Action::Join { thread, case } => join(state, thread, case),
            Action::Withdraw { thread } => withdraw(state, thread),
            Action::GiveUp { thread } => give_up(state, thread),
            Action::Close { thread, channel } => self.close(state, thread, channel),
            Action::TurnAway { thread } => turn_away(state, thread),
            Action::Drop { thread, handle } => self.drop_handle(state, thread, handle),
            Action::Discard { thread } => discard(state, thread),
            Action::Upgrade { thread, channel } => {
                require(channel < self.channels, "there is no such channel")?;
                self.upgrade(state, thread, channel)
            }
            Action::Return { thread } => return_(state, thread),
        }
    }

    /// A thread drops its sender in one call, and upgrades in a later one.
    fn has(&self, class: &str) -> bool {
        class != "Upgrade" || self.rounds > 1
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always("no lost wake-up", STEROIDS, |_, s: &State| {
                s.cases().all(|case| {
                    let is_stuck = |thread: &u8| s.is_ready(*thread, case);
                    is_closing(s, case.channel) || !s.queue(case).iter().any(is_stuck)
                })
            }),
            StateProperty::always("only a call without an outcome waits", GO, |_, s: &State| {
                let selects = |thread: &u8| matches!(s.thread(*thread).pc, Pc::Selecting(_));
                s.cases().all(|case| s.queue(case).iter().all(selects))
            }),
            StateProperty::always(
                "a channel without a handle is closed",
                HANDLES,
                |_, s: &State| {
                    s.cases().all(|handle| {
                        let closes =
                            s.threads.iter().any(|thread| thread.pc == Pc::Abandoning(handle));
                        s.is_held(handle) || closes || s.channel(handle.channel).closed
                    })
                },
            ),
        ]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![
            StepProperty::always("a call has one outcome", GO, |_, s: &State, _, n: &State| {
                s.threads.iter().zip(&n.threads).all(|(was, is)| {
                    !matches!(was.pc, Pc::Done(_)) || is.pc == was.pc || is.pc == Pc::Idle
                })
            }),
            StepProperty::always(
                "each value is received once, in order",
                GO,
                |_, s: &State, a, n| {
                    matches!(a, Action::Discard { .. })
                        || (0..s.channels.len() as u8).all(|channel| conserves(s, n, channel))
                },
            ),
            StepProperty::sometimes(
                "a call with a deadline is served while it waits",
                GO,
                |_, s: &State, a: &Action, n: &State| {
                    (0..).zip(&s.threads).any(|(thread, was)| {
                        let Pc::Selecting(call) = was.pc else { return false };
                        let served = thread != a.thread() && n.outcome(thread).is_some();
                        served && call.patience == Patience::Timed
                    })
                },
            ),
            StepProperty::always(
                "a call gives up only while no case is ready",
                GO,
                |_, s: &State, _, n: &State| {
                    (0..).zip(&s.threads).all(|(thread, was)| {
                        let Pc::Selecting(call) = was.pc else { return true };
                        n.outcome(thread) != Some(Outcome::Nothing)
                            || !call.cases.iter().any(|case| s.is_ready(thread, case))
                    })
                },
            ),
        ]
    }

    /// A thread may wait for ever where no other thread makes the call that it waits for.
    fn is_final(&self, state: &State) -> bool {
        (0..self.threads).all(|thread| state.thread(thread).pc == Pc::Idle || state.waits(thread))
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.threads).map(|thread| format!("thread {thread}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.thread().into())
    }
}

impl Select {
    /// Pushes the steps with which a thread may begin a call.
    fn first_steps(&self, thread: u8, handles: Cases, actions: &mut Vec<Action>) {
        let mut subsets = vec![Cases::NONE];
        for handle in handles.iter() {
            let larger: Vec<_> = subsets.iter().map(|cases| cases.with(handle)).collect();
            subsets.extend(larger);
            actions.push(Action::Drop { thread, handle });
        }
        for patience in [Patience::Never, Patience::Timed, Patience::Forever] {
            actions.extend(subsets.iter().map(|&cases| Action::Begin { thread, cases, patience }));
        }
        for channel in 0..self.channels {
            actions.push(Action::Close { thread, channel });
            actions.push(Action::Upgrade { thread, channel });
        }
    }
}

/// Returns whether a thread still ends the waits in a channel.
fn is_closing(state: &State, number: u8) -> bool {
    let mut threads = state.threads.iter();
    threads.any(|thread| matches!(thread.pc, Pc::Closing { channel, .. } if channel == number))
}

/// Returns whether the values that were in a channel or are sent in a step are those that are
/// received in the step or are in the channel afterwards, in the same order.
fn conserves(before: &State, after: &State, number: u8) -> bool {
    let mut entered = before.channel(number).buffer.clone();
    let mut left: Vec<Value> = Vec::new();
    for (thread, (was, is)) in (0..).zip(before.threads.iter().zip(&after.threads)) {
        match is.pc {
            _ if is.pc == was.pc => {}
            Pc::Done(Outcome::Sent { channel }) if channel == number => {
                entered.push(before.value_of(thread));
            }
            Pc::Done(Outcome::Received { channel, value }) if channel == number => left.push(value),
            _ => {}
        }
    }
    left.extend(&after.channel(number).buffer);
    entered == left
}
