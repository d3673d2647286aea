//! Remote procedure calls over a network that loses, doubles and reorders messages, between clients
//! and a server that crash.
//!
//! A client gives each call an identifier, and repeats it until it has the answer (Birrell and
//! Nelson 1984, section 3.2). There are three promises of a server, of which the parameter
//! `semantics` chooses one or all:
//!
//! - At least once: the server executes every copy that arrives.
//! - At most once: the server remembers the calls that it has executed, until it crashes. It
//!   refuses the calls that were meant for it before the crash, and their clients never know.
//! - Exactly once: a *completion record* becomes durable together with the effect of its call
//!   (RIFL: Lee et al. 2015, section 3). Each call names the first one that its client still waits
//!   for, and the server forgets the records before that.
//!
//! Messages form a set: each may arrive at any time, any number of times, or never. So a client
//! that repeats a call changes nothing here.

mod state;
mod steps;

use serde::{Deserialize, Serialize};

use crate::common::{
    Disabled, Parameter, ParameterError, Params, SortedSet, Spec, StateProperty, StepProperty,
};
use crate::spec_model;

pub use state::{CallId, Caller, Client, Effect, Epoch, Message, Semantics, State, Waiting};

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// A client makes a call.
    Call(Client),
    /// The server executes a call, remembers it, and answers.
    Execute {
        /// The call.
        id: CallId,
        /// The epoch for which it is meant.
        bound: Epoch,
    },
    /// A client takes the answer to a call.
    Return {
        /// The call.
        id: CallId,
        /// The effect that the answer tells.
        effect: Effect,
    },
    /// The server refuses a call that is meant for another epoch.
    Refuse {
        /// The call.
        id: CallId,
        /// The epoch for which it is meant.
        bound: Epoch,
    },
    /// A client learns the epoch of the server, and sends the call again: nobody can have executed
    /// it before.
    Bind {
        /// The call.
        id: CallId,
        /// The epoch of the server.
        epoch: Epoch,
    },
    /// A client gives a call up: the server has crashed, and may have executed it before that.
    GiveUp {
        /// The call.
        id: CallId,
        /// The new epoch of the server.
        epoch: Epoch,
    },
    /// A client crashes and restarts. It has forgotten its calls.
    CrashClient(Client),
    /// The server crashes and restarts. It has forgotten the calls that it has executed.
    CrashServer,
}

/// The model `rpc`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rpc {
    /// The promise of the server; `None` explores each of them.
    pub semantics: Option<Semantics>,
    /// The number of clients.
    pub clients: Client,
    /// The calls of each client, in each epoch.
    pub calls: u8,
    /// The number of crashes in all.
    pub crashes: u8,
}

spec_model!(Rpc, State, Action, all_invariants);

const CALLS: &str = "Birrell, Nelson 1984, section 3.2";
const RIFL: &str = "Lee et al. 2015, section 3";

impl Rpc {
    fn allows(&self, semantics: Semantics) -> bool {
        self.semantics.is_none_or(|only| only == semantics)
    }
}

impl Spec for Rpc {
    const NAME: &'static str = "rpc";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::choice(
            "semantics",
            "the server's delivery guarantee",
            &["all", "at-least-once", "at-most-once", "exactly-once"],
            [0, 0, 3],
        ),
        Parameter::count("clients", "clients", (1, 4), [1, 1, 2]),
        Parameter::count("calls", "calls of each client between its crashes", (1, 60), [2, 2, 2]),
        Parameter::count("crashes", "total number of crashes", (0, 100), [1, 1, 1]),
    ];

    crate::action_classes! {
        Call: CALLS,
        Execute: RIFL,
        Return: CALLS,
        Refuse: CALLS,
        Bind: CALLS,
        GiveUp: CALLS,
        CrashClient: RIFL,
        CrashServer: CALLS,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let semantics = match params.get("semantics") {
            0 => None,
            1 => Some(Semantics::AtLeastOnce),
            2 => Some(Semantics::AtMostOnce),
            _ => Some(Semantics::ExactlyOnce),
        };
        let (clients, calls, crashes) =
            (params.byte("clients")?, params.byte("calls")?, params.byte("crashes")?);
        Ok(Self { semantics, clients, calls, crashes })
    }

    fn initial(&self) -> Vec<State> {
        let caller = Caller { epoch: 1, last: 0, bound: 0, waiting: Vec::new() };
        let each = Semantics::ALL.into_iter().filter(|&of| self.allows(of));
        let state = |semantics| State {
            semantics,
            clients: vec![caller.clone(); self.clients.into()],
            epoch: 1,
            effects: 0,
            completed: SortedSet::EMPTY,
            first: vec![(0, 0); self.clients.into()],
            msgs: SortedSet::EMPTY,
        };
        each.map(state).collect()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend((0..self.clients).map(Action::Call));
        actions.extend((0..self.clients).map(Action::CrashClient));
        actions.push(Action::CrashServer);
        for message in state.msgs.iter() {
            match *message {
                Message::Call { id, bound, .. } => {
                    actions.extend([Action::Execute { id, bound }, Action::Refuse { id, bound }]);
                }
                Message::Answer { id, effect } => actions.push(Action::Return { id, effect }),
                Message::Refusal { id, epoch, .. } => {
                    actions.extend([Action::Bind { id, epoch }, Action::GiveUp { id, epoch }]);
                }
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        match *action {
            Action::Call(client) | Action::CrashClient(client) if client >= self.clients => {
                Err(Disabled("there is no such client"))
            }
            Action::Call(client) => self.call(state, client),
            Action::Execute { id, bound } => self.execute(state, id, bound),
            Action::Return { id, effect } => Self::give_back(state, id, effect),
            Action::Refuse { id, bound } => Self::refuse(state, id, bound),
            Action::Bind { id, epoch } => Self::take_refusal(state, id, epoch, true),
            Action::GiveUp { id, epoch } => Self::take_refusal(state, id, epoch, false),
            Action::CrashClient(client) => self.crash_client(state, client),
            Action::CrashServer => self.crash_server(state),
        }
    }

    fn has(&self, class: &str) -> bool {
        match class {
            "Refuse" | "Bind" => self.allows(Semantics::AtMostOnce),
            "GiveUp" | "CrashServer" => self.allows(Semantics::AtMostOnce) && self.crashes > 0,
            "CrashClient" => self.crashes > 0,
            _ => true,
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let source = "under at-most-once and exactly-once semantics (Lee et al. 2015, section 3)";
        let mut properties = vec![
            StateProperty::always("a call has its effect at most once", source, |_, s: &State| {
                s.semantics == Semantics::AtLeastOnce || !s.has_double_effect()
            }),
            StateProperty::always("no answer without its effect", RIFL, |_, s: &State| {
                s.executed().len() == usize::from(s.effects)
            }),
        ];
        if self.allows(Semantics::AtLeastOnce) {
            let twice = "a call has its effect twice";
            let has = |_: &Self, s: &State| s.has_double_effect();
            let source = "expected under at-least-once semantics, which executes every duplicate";
            properties.push(StateProperty::sometimes(twice, source, has));
        }
        properties
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![
            StepProperty::always(
                "a call has a new name",
                CALLS,
                |_, s: &State, action, next: &State| {
                    !matches!(action, Action::Call(_)) || next.msgs.len() > s.msgs.len()
                },
            ),
            StepProperty::always(
                "an answer ends its own call",
                CALLS,
                |_, s: &State, action, _| match *action {
                    Action::Return { id, .. } => s.place_of(id).is_ok(),
                    _ => true,
                },
            ),
            StepProperty::always(
                "only a crash of the server leaves a call without an answer",
                CALLS,
                |_, s: &State, action, _| !matches!(action, Action::GiveUp { .. } if s.epoch == 1),
            ),
        ]
    }

    /// Every call has ended, or no more executions are explored.
    fn is_final(&self, state: &State) -> bool {
        state.clients.iter().all(|caller| caller.waiting.is_empty())
            || state.effects == self.most_effects()
    }

    fn lanes(&self) -> Vec<String> {
        let clients = (0..self.clients).map(|client| format!("client {client}"));
        clients.chain(["server".to_owned()]).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(match *action {
            Action::Call(client) | Action::CrashClient(client) => client.into(),
            Action::Return { id, .. } | Action::Bind { id, .. } | Action::GiveUp { id, .. } => {
                id.client.into()
            }
            Action::Execute { .. } | Action::Refuse { .. } | Action::CrashServer => {
                self.clients.into()
            }
        })
    }
}
