//! The specification of sessions. It shares no code with [`bisim::session`], so that a fault there
//! cannot hide by changing the replicas and their specification alike.

use std::collections::BTreeMap;

use bisim::session::{ClientId, Limits, Seen, SequenceNumber};
use bisim::state_machine::{Command, Replicated, StateMachine as _};

use crate::simulation::{Operation, Outcome, Store};

/// A reference state machine that keeps every reply to each client whose session is still open.
pub(super) struct Ledger {
    limits: Limits,
    machine: Store,
    answers: BTreeMap<ClientId, BTreeMap<SequenceNumber, Outcome>>,
    /// The highest id of a client whose session has expired.
    expired: Option<ClientId>,
}

impl Ledger {
    pub(super) fn new(limits: Limits) -> Self {
        Self { limits, machine: Store::default(), answers: BTreeMap::new(), expired: None }
    }

    /// Applies `command` to this reference and to the implementation `shipped`. Compares outputs,
    /// states, and the session entries of nearby sequence numbers and of the last expired client.
    pub(super) fn apply(
        &mut self,
        shipped: &mut Replicated<Store>,
        command: &Command<Operation>,
    ) -> Result<(), String> {
        let Command { client, sequence, .. } = *command;
        let (output, expected) = (shipped.apply(command).copied(), self.execute(command));
        if output != expected || *shipped.machine() != self.machine {
            return Err(format!(
                "Exactly Once: the result or the state after {command:?} is wrong: it returns \
                 {output:?}, and the specification returns {expected:?}"
            ));
        }
        let neighbours = sequence.0.saturating_sub(self.limits.in_flight)..=sequence.0 + 1;
        let neighbours = neighbours.map(|number| (client, SequenceNumber(number)));
        for (client, sequence) in neighbours.chain(self.expired.map(|gone| (gone, sequence))) {
            let seen = shipped.sessions().seen(client, sequence);
            let expected = self.seen(client, sequence);
            if seen != expected {
                return Err(format!(
                    "Exactly Once: the session table reports command {sequence} of client \
                     {client} as {seen:?}, not {expected:?}"
                ));
            }
        }
        Ok(())
    }

    fn execute(&mut self, command: &Command<Operation>) -> Option<Outcome> {
        let Command { client, sequence, ref command } = *command;
        if self.seen(client, sequence) == Seen::NewClient {
            self.answers.insert(client, BTreeMap::new());
            if self.answers.len() > self.limits.clients {
                self.expired = self.answers.pop_first().map(|(least, _)| least);
            }
        }
        match self.seen(client, sequence) {
            Seen::Answered(output) => Some(*output),
            Seen::Old | Seen::Expired => None,
            Seen::New | Seen::NewClient => {
                let output = self.machine.apply(command);
                self.answers.entry(client).or_default().insert(sequence, output);
                Some(output)
            }
        }
    }

    fn seen(&self, client: ClientId, sequence: SequenceNumber) -> Seen<'_, Outcome> {
        let Some(answers) = self.answers.get(&client) else {
            return if Some(client) <= self.expired { Seen::Expired } else { Seen::NewClient };
        };
        match answers.last_key_value() {
            Some((last, _)) if sequence.0 + self.limits.in_flight <= last.0 => Seen::Old,
            _ => answers.get(&sequence).map_or(Seen::New, Seen::Answered),
        }
    }
}
