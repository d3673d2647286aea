//! The specification of a simulated cluster: one log of chosen commands, and one state machine.

use bisim::consensus::{Log, LogIndex, Term};
use bisim::replica::Replica;
use bisim::session::Limits;
use bisim::state_machine::{Logged, LoggedOf, Replicated};

use super::Core;
use super::ledger::Ledger;
use crate::cluster::Scene;
use crate::simulation::Store;
use crate::simulation::failures::OTHER_DECISION;

type Command = LoggedOf<Store>;

/// The chosen commands, and the state after each prefix of them.
pub(super) struct Decisions {
    chosen: Vec<Command>,
    /// For each command, the term of the node that first decided it.
    terms: Vec<Term>,
    states: Vec<Replicated<Store>>,
    /// An independent implementation of sessions, against which each new state is checked.
    ledger: Ledger,
}

impl Decisions {
    pub(super) fn new(limits: Limits) -> Self {
        let (states, ledger) = (vec![Replicated::new(limits)], Ledger::new(limits));
        Self { chosen: Vec::new(), terms: Vec::new(), states, ledger }
    }

    /// Returns the state after the commands up to an index.
    pub(super) fn state(&self, index: u64) -> Result<&Replicated<Store>, String> {
        self.states.get(index as usize).ok_or_else(|| format!("index {index} is not decided"))
    }

    /// Checks the decisions of a node after index `known`. When an index is first decided, a
    /// majority of the disks must store its command. That command is read from the disks, because
    /// the node may have compacted it away in the same event.
    pub(super) fn decide<C: Core<Command = Command>>(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        known: u64,
    ) -> Result<(), String> {
        let core = scene.node.core();
        for index in (known + 1..=core.decided()).map(LogIndex) {
            if index.0 > self.chosen.len() as u64 {
                // Count only stored entries whose term is at least that of the node's own entry.
                let term = core.memory().and_then(|(_, log)| log.term_at(index));
                let votes = scene.disks().filter_map(|disk| C::stored(disk).1.get(index));
                let votes = votes.filter(|vote| Some(vote.term) >= term);
                let votes: Vec<_> = votes.map(|vote| &vote.command).collect();
                let count = |command| votes.iter().filter(|vote| *vote == command).count();
                let chosen = votes.iter().find(|vote| count(*vote) > scene.disks().count() / 2);
                self.choose(chosen.ok_or_else(|| {
                    format!("Durability: index {} was decided before a majority stored it", index.0)
                })?)?;
                self.terms.push(core.memory().map(|(term, _)| term).unwrap_or_default());
            }
            let chosen = &self.chosen[index.0 as usize - 1];
            let command = core.command(index.0);
            if command.map_or(index.0 > core.snapshot().0, |command| command != chosen) {
                return Err(format!(
                    "the node has {command:?} at {index}, where {chosen:?} {OTHER_DECISION}"
                ));
            }
        }
        Ok(())
    }

    fn choose(&mut self, command: &Command) -> Result<(), String> {
        let mut state = self.states[self.chosen.len()].clone();
        if let Logged::Command(command) = command {
            self.ledger.apply(&mut state, command)?;
        }
        // Also apply an old command again: sessions must detect a duplicate however late it comes.
        if let Some(Logged::Command(old)) = self.chosen.get(self.chosen.len() / 2) {
            self.ledger.apply(&mut state, old)?;
        }
        self.states.push(state);
        self.chosen.push(command.clone());
        Ok(())
    }

    /// Returns whether `log` holds, or has compacted, every command decided before `term`.
    pub(super) fn is_complete(&self, log: &Log<Command>, term: Term) -> bool {
        let mut chosen = (1..).map(LogIndex).zip(self.chosen.iter().zip(&self.terms));
        chosen.all(|(index, (command, decided_in))| {
            *decided_in >= term
                || index <= log.discarded()
                || log.get(index).is_some_and(|entry| entry.command == *command)
        })
    }

    /// Returns whether a log holds the last chosen command, or a snapshot that includes it.
    pub(super) fn is_kept_in(&self, log: &Log<Command>) -> bool {
        let last = LogIndex(self.chosen.len() as u64);
        last <= log.discarded() || log.get(last).map(|entry| &entry.command) == self.chosen.last()
    }
}
