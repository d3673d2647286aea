//! The refinement mapping from the model `channel` to Lamport's FIFO. It shows that each sent value
//! is received once, and in order.
//!
//! Accepting a value is `SSend` and `BufRcv`, and delivering one is `BufSend` and `RRcv`. A blocked
//! sender's value is accepted only when it enters the buffer or a receiver takes it. The channel's
//! buffer must equal the FIFO's queue. The FIFO also has the wires `in` and `out`, which a wrapper
//! adds to the channel as history variables, without changing its steps.

use std::convert::Infallible;

use bisim_models::channel::channel::{Action, Channel, Outcome, State as ChannelState, outcome};
use bisim_models::channel::fifo::{self, Fifo, Wire};
use bisim_models::common::{Model, Parameter, Params, Preset, Property, Spec};
use serde::{Deserialize, Serialize};

use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Exception, Refinement};

/// The model `channel`, with the input and output wires of the model `fifo` as history variables.
pub struct Wired {
    channel: Channel,
}

/// A state of the channel, and its history.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// The channel.
    #[serde(flatten)]
    pub channel: ChannelState,
    /// The last accepted value, with handshake bits that flip for each value.
    pub input: Wire,
    /// The last received value, with handshake bits that flip for each value.
    pub output: Wire,
}

/// The initial state of a wire. `InnerFIFO` allows any initial value, so 0 is arbitrary.
const NEW: Wire = Wire { val: 0, rdy: false, ack: false };

/// Records a complete handshake on `wire`: `val` is sent and acknowledged.
fn pass(wire: &mut Wire, val: u8) {
    *wire = Wire { val, rdy: !wire.rdy, ack: !wire.ack };
}

/// The value that the channel accepts in one step, and the value that it delivers.
struct Passed {
    accepted: Option<u8>,
    received: Option<u8>,
}

/// Returns the values that `action` accepts and delivers in the state `before`.
fn passed(before: &ChannelState, action: &Action) -> Passed {
    let own = || Some(before.value_of(action.thread()));
    let waiting = || before.senders.first().map(|sender| before.value_of(*sender));
    let (accepted, received) = match action {
        Action::Put { .. } => (own(), None),
        Action::Hand { .. } => (own(), own()),
        Action::Take { .. } => (waiting(), before.oldest()),
        Action::Meet { .. } => (waiting(), waiting()),
        _ => (None, None),
    };
    Passed { accepted, received }
}

impl Model for Wired {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let initial = self.channel.initial().into_iter();
        initial.map(|channel| State { channel, input: NEW, output: NEW }).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.channel.candidates(&state.channel, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let channel = self.channel.step(&state.channel, &action).ok()?;
        let (mut input, mut output) = (state.input, state.output);
        let passed = passed(&state.channel, &action);
        passed.accepted.into_iter().for_each(|value| pass(&mut input, value));
        passed.received.into_iter().for_each(|value| pass(&mut output, value));
        Some(State { channel, input, output })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        // The value that a receive returns must be the one that is recorded on the output wire.
        vec![Property::always(
            "a received value has passed the wire",
            |wired: &Self, state: &State| {
                let mut actions = Vec::new();
                wired.channel.candidates(&state.channel, &mut actions);
                let enabled = actions
                    .into_iter()
                    .filter(|action| wired.channel.step(&state.channel, action).is_ok());
                enabled.into_iter().all(|action| match (outcome(&state.channel, &action), action) {
                    (_, Action::Return { .. }) => true,
                    (Some(Outcome::Received(value)), action) => {
                        passed(&state.channel, &action).received == Some(value)
                    }
                    _ => true,
                })
            },
        )]
    }
}

/// The check that the model `channel` refines the model `fifo`, within given bounds.
pub struct ChannelRefinesFifo {
    wired: Wired,
    fifo: Fifo,
}

impl BoundedRefinement for ChannelRefinesFifo {
    /// This check has no mutants: the wires are derived from the correct channel's steps.
    type Bug = Infallible;

    const TARGET: &'static str = Channel::NAME;
    const PARAMETERS: &'static [Parameter] = Channel::PARAMETERS;
    const SYSTEM: &'static str = "channel refines fifo";

    fn bounds(options: &ConformOptions) -> Vec<Params> {
        let bounds = [(2, 2, 1), (3, 2, 0), (3, 2, 1)];
        let bounds = if options.quick { &bounds[..1] } else { &bounds };
        let params = bounds.iter().map(|&(threads, rounds, capacity)| {
            let params = Params::preset(Channel::PARAMETERS, Preset::Quick);
            params.with("threads", threads).with("rounds", rounds).with("capacity", capacity)
        });
        params.collect()
    }

    fn within(params: &Params, _: Option<Infallible>) -> Option<Self> {
        let channel = Channel::new(params).ok()?;
        let messages = ChannelState::MOST_ROUNDS * channel.threads();
        // A direct hand-off passes through the FIFO's queue, which therefore needs an extra slot.
        let fifo = Fifo::of(messages, channel.capacity() + 1);
        Some(Self { wired: Wired { channel }, fifo })
    }
}

impl ChannelRefinesFifo {
    fn next_values(state: &State) -> impl Iterator<Item = u8> {
        let threads = (0..).zip(&state.channel.threads);
        threads
            .filter(|(_, thread)| thread.rounds > 0 || thread.pc != Default::default())
            .map(|(number, _)| state.channel.value_of(number))
    }

    fn is_not_offered(&self, state: &State, action: &fifo::Action) -> bool {
        matches!(action, fifo::Action::SSend { msg } if Self::next_values(state).all(|v| v != *msg))
    }

    fn cannot_be_accepted(&self, state: &State, action: &fifo::Action) -> bool {
        matches!(action, fifo::Action::SSend { msg } if Self::next_values(state).any(|v| v == *msg))
    }

    fn no_thread_receives(&self, _: &State, action: &fifo::Action) -> bool {
        matches!(action, fifo::Action::BufSend)
    }
}

impl Refinement for ChannelRefinesFifo {
    type Concrete = Wired;
    type Abstract = Fifo;

    fn name(&self) -> &'static str {
        Self::SYSTEM
    }

    fn concrete(&self) -> &Wired {
        &self.wired
    }

    fn specification(&self) -> &Fifo {
        &self.fifo
    }

    fn map(&self, state: &State) -> fifo::State {
        fifo::State { input: state.input, output: state.output, q: state.channel.buffer.clone() }
    }

    /// Maps an accepted value to `SSend` and `BufRcv`, and a received one to `BufSend` and `RRcv`.
    /// In `Take`, the receive comes first, because it makes room for a blocked sender's value.
    fn label(&self, before: &State, action: &Action, _: &State) -> Vec<fifo::Action> {
        let Passed { accepted, received } = passed(&before.channel, action);
        let accept = accepted.map(|msg| [fifo::Action::SSend { msg }, fifo::Action::BufRcv]);
        let receive = received.map(|_| [fifo::Action::BufSend, fifo::Action::RRcv]);
        let order = match action {
            Action::Take { .. } => [receive, accept],
            _ => [accept, receive],
        };
        order.into_iter().flatten().flatten().collect()
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        let mut classes = vec![
            Exception {
                name: "no thread sends this value next",
                reason: "each value belongs to one call of one thread, whereas the fifo model can \
                         send any value at any time",
                applies: Self::is_not_offered,
            },
            Exception {
                name: "the value cannot be accepted now",
                reason: "the sender is waiting or about to return, or the channel is full or \
                         closed; the fifo model is unbounded and never closes",
                applies: Self::cannot_be_accepted,
            },
        ];
        // An unbuffered channel's queue is always empty, so this exception could never apply.
        if self.wired.channel.capacity() > 0 {
            classes.push(Exception {
                name: "no thread receives",
                reason: "no thread has a call left for a receive, whereas the fifo model's \
                         receiver never stops",
                applies: Self::no_thread_receives,
            });
        }
        classes
    }

    fn lanes(&self) -> Vec<String> {
        self.wired.channel.lanes()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        self.wired.channel.lane_of(action)
    }
}
