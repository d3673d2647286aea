//! The server: it executes calls on a state machine, and keeps its promise about copies of them.

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Answers, CallId, Epoch, Ignored, Known, Message, Semantics, ServerStep};
use crate::protocol::{Data, Event, NodeId, Out, Protocol};
use crate::state_machine::StateMachine;

/// A server with its state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(Serialize, Deserialize),
    serde(bound(
        serialize = "M: Serialize, M::Output: Serialize",
        deserialize = "M: Deserialize<'de>, M::Output: Deserialize<'de>"
    ))
)]
pub struct Server<M: StateMachine> {
    semantics: Semantics,
    state: State<M>,
}

/// The state of a server, on its disk and in its memory. Only a server that promises exactly-once
/// has answers on its disk, and only one that promises at-most-once counts its epochs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(Serialize, Deserialize),
    serde(bound(
        serialize = "M: Serialize, M::Output: Serialize",
        deserialize = "M: Deserialize<'de>, M::Output: Deserialize<'de>"
    ))
)]
pub struct State<M: StateMachine> {
    /// The epoch of the server.
    pub epoch: Epoch,
    /// The state machine.
    pub machine: M,
    /// The answers that are remembered.
    pub answers: Answers<M::Output>,
}

/// An atomic change on the disk of a server.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Record<C> {
    /// A new epoch begins.
    Epoch,
    /// A command was carried out. The effect and the answer are one change: a crash loses both or
    /// none.
    Executed {
        /// The call whose answer is to be remembered: the client, the identifier, and the first
        /// call that the client still waits for.
        call: Option<(NodeId, CallId, u64)>,
        /// The command.
        command: C,
    },
}

impl<M: StateMachine + Default> Default for State<M> {
    fn default() -> Self {
        let (epoch, machine, answers) = Default::default();
        Self { epoch, machine, answers }
    }
}

impl<M: StateMachine> State<M> {
    fn execute(&mut self, call: Option<(NodeId, CallId, u64)>, command: &M::Command) -> M::Output {
        let output = self.machine.apply(command);
        if let Some((client, id, first)) = call {
            self.answers.remember(client, id, first, output.clone());
        }
        output
    }
}

impl<M: StateMachine + Data + Default> Server<M> {
    /// A server with this promise. Its state machine begins in its default state.
    pub fn new(semantics: Semantics) -> Self {
        Self { semantics, state: State::default() }
    }
}

impl<M: StateMachine> Server<M> {
    /// The promise of the server.
    pub fn semantics(&self) -> Semantics {
        self.semantics
    }

    /// The state in memory, which is ahead of the disk while writes are under way.
    pub fn state(&self) -> &State<M> {
        &self.state
    }
}

impl<M: StateMachine + Data + Default> Protocol for Server<M> {
    type Durable = State<M>;
    type Record = Record<M::Command>;
    type Message = Message<M::Command, M::Output>;
    type Request = ();
    type Reply = ();
    type Timer = ();
    type Step = ServerStep;
    type Ignored = Ignored;

    fn apply(durable: &mut State<M>, record: &Record<M::Command>) {
        match record {
            Record::Epoch => durable.epoch = durable.epoch.next(),
            // The same state and command give the same output as before.
            Record::Executed { call, command } => drop(durable.execute(*call, command)),
        }
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover(state) => {
                self.state = state;
                if self.semantics == Semantics::AtMostOnce {
                    self.state.epoch = self.state.epoch.next();
                    out.write(Record::Epoch);
                }
            }
            Event::Message {
                from,
                message: Message::Call { id, first: oldest_pending, bound: bound_epoch, command },
            } => {
                // A call that is bound to an earlier epoch may have executed before a crash. An
                // unbound call has never executed, and the refusal tells its client the epoch.
                if self.semantics == Semantics::AtMostOnce && bound_epoch != self.state.epoch {
                    let refusal =
                        Message::Refusal { id, bound: bound_epoch, epoch: self.state.epoch };
                    out.step(out.latest_write(), || ServerStep::Refuse(from, id, bound_epoch));
                    return out.send(out.latest_write(), from, refusal);
                }

                match self.state.answers.known(from, id) {
                    Known::Old => return out.ignore(Ignored::OldCall),
                    // The first execution may not be durable yet, so the response waits.
                    Known::Executed(output) => {
                        let output = output.clone();
                        return out.send(out.latest_write(), from, Message::Answer { id, output });
                    }
                    Known::New => {}
                }

                // To detect duplicates, at-most-once remembers the call in memory, and exactly-once
                // also on disk. At-least-once remembers nothing.
                let call = Some((from, id, oldest_pending));
                let call_in_memory = call.filter(|_| self.semantics != Semantics::AtLeastOnce);
                let call_on_disk = call.filter(|_| self.semantics == Semantics::ExactlyOnce);
                let output = self.state.execute(call_in_memory, &command);
                let write = out.write(Record::Executed { call: call_on_disk, command });
                out.step(write, || ServerStep::Execute(from, id, bound_epoch));
                out.send(write, from, Message::Answer { id, output });
            }
            Event::Message { .. }
            | Event::Request(())
            | Event::Fired(())
            | Event::Durable(_)
            | Event::Disconnected(_) => {
                out.ignore(Ignored::NotForMe);
            }
        }
    }
}
