//! The model as the suite sees it: constants, actions, properties.

use super::{Action, Kind, Stage, State, WithFutures, properties};
use crate::channel::channel::{Channel, Pc};
use crate::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};

impl Spec for WithFutures {
    const NAME: &'static str = "channel-futures";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("threads", "threads that use the channel", (1, 4), [2, 3, 3]),
        Parameter::count("rounds", "calls that each thread makes", (1, 4), [1, 1, 2]),
        Parameter::count("capacity", "the greatest capacity of the channel", (0, 16), [1, 2, 2]),
        Parameter::count(
            "endless",
            "1 if only tries and closes count as rounds",
            (0, 1),
            [1, 1, 1],
        ),
    ];

    crate::action_classes! {
        Send: "Go runtime, chan.go: chansend",
        Receive: "Go runtime, chan.go: chanrecv",
        Poll: "Rust, std::future::Future::poll",
        Drop: "own: cancellation",
        Close: "Go runtime, chan.go: closechan",
        Expire: "own: a deadline",
        Return: "Go runtime, chan.go: after gopark",
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self {
            threads: params.byte("threads")?,
            rounds: params.byte("rounds")?,
            capacity: params.byte("capacity")?,
            endless: params.flag("endless"),
        })
    }

    fn initial(&self) -> Vec<State> {
        let channels = (0..=self.capacity).map(|capacity| (capacity, false));
        let lock = (self.capacity > 0).then_some((1, true));
        let state = |(capacity, is_lock)| State {
            capacity,
            is_lock,
            channel: Channel::of(self.threads, self.rounds, capacity).initial_state(),
            futures: vec![None; self.threads.into()],
            overtakes: [0; 2],
            result: None,
        };
        channels.chain(lock).map(state).collect()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        for thread in state.threads() {
            if state.pc(thread) != Pc::Idle {
                actions.extend([Action::Poll { thread }, Action::Return { thread }]);
                actions.extend([Action::Expire { thread }, Action::Drop { thread }]);
                continue;
            }
            for kind in [Kind::Blocking, Kind::Future, Kind::Try, Kind::Timed, Kind::Select] {
                actions.extend([Action::Send { thread, kind }, Action::Receive { thread, kind }]);
            }
            actions.push(Action::Close { thread });
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        if action.thread() >= self.threads {
            return Err(Disabled("there is no such thread"));
        }
        match *action {
            Action::Send { thread, kind } => self.call(state, thread, Pc::Sending, kind),
            Action::Receive { thread, kind } => self.call(state, thread, Pc::Receiving, kind),
            Action::Poll { thread } => self.poll(state, thread),
            Action::Drop { thread } => self.drop_future(state, thread),
            Action::Close { thread } => self.close(state, thread),
            Action::Expire { thread } => self.expire(state, thread),
            Action::Return { thread } => self.return_(state, thread),
        }
    }

    /// Only another thread serves a waiting call, and only a buffer notifies.
    fn has(&self, class: &str) -> bool {
        match class {
            "Poll" => self.threads > 1 && self.capacity > 0,
            "Return" => self.threads > 1,
            _ => true,
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let has_reservation = |_: &Self, state: &State| {
            state.futures.iter().flatten().any(|it| it.stage == Stage::Notified && it.has_lost)
        };
        vec![
            StateProperty::always("no lost wake-up", "own", |_, state: &State| {
                !state.threads().any(|thread| state.is_forgotten(thread))
            }),
            StateProperty::sometimes("a future holds a reservation", "own", has_reservation)
                .applying_if(self.has("Poll") && self.endless),
        ]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        properties::of_steps(self)
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        vec![properties::no_starvation(self.threads)]
    }

    /// A call may wait for ever if no other thread makes the call that it waits for.
    fn is_final(&self, state: &State) -> bool {
        state.threads().all(|thread| state.pc(thread) == Pc::Idle || state.waits(thread))
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.threads).map(|thread| format!("thread {thread}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.thread().into())
    }
}
