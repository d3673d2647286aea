//! The decided entries: a member applies them in order, through one configuration after another.

use super::leadership::Election;
use super::{Member, Server};
use crate::consensus::{Members, Size as _};
use crate::protocol::{Event, NodeId, Out};
use crate::replica::proposals;
use crate::service::{Change, Core, Entry, Machine, Reply, Step, Timer, Work};

impl<C: Core, M: Machine> Server<C, M> {
    /// Returns the next entry to apply, if the consensus core has decided it.
    #[inline]
    fn next_decided(&self) -> Option<&Entry> {
        let next = self.state.index + 1 - self.state.base;
        self.core.as_ref().filter(|core| next <= core.decided())?.command(next)
    }

    /// Returns whether the member holds decided entries, or a snapshot, that it has not applied.
    pub(super) fn has_backlog(&self) -> bool {
        self.fetch.has_backlog() || self.next_decided().is_some()
    }

    /// Applies decided entries while `may` allows it. A stop entry drops the consensus core, which
    /// ends the loop.
    pub(super) fn apply_decided(
        &mut self,
        out: &mut impl Out<Member<C, M>>,
        may: &mut impl FnMut(Work) -> bool,
    ) {
        while let Some(entry) = self.next_decided()
            && may(Work::Apply)
        {
            self.apply(entry.clone(), None, out);
        }
    }

    /// Applies decided entries from the member `donor`, while `may` allows it, and then writes the
    /// applied ones to the journal in one record. `entries` must follow the last applied entry.
    pub(super) fn append(
        &mut self,
        entries: &[Entry],
        donor: NodeId,
        out: &mut impl Out<Member<C, M>>,
        may: &mut impl FnMut(Work) -> bool,
    ) {
        let (after, mut count) = (self.state.index, 0);
        for entry in entries.iter().take_while(|_| may(Work::Apply)) {
            self.apply(entry.clone(), Some(donor), out);
            count += 1;
        }
        if count > 0 {
            let change = Change::Entries(after, entries[..count].into());
            out.write_behind(self.outbox.record(after, change));
        }
    }

    /// Applies the next entry, and replies if its client waits at this member. A stop entry, which
    /// ends the configuration, drops the consensus core.
    #[inline]
    fn apply(&mut self, entry: Entry, donor: Option<NodeId>, out: &mut impl Out<Member<C, M>>) {
        let (configuration, index) = (self.number(), self.state.index + 1);
        out.step(None, || Step::Apply { configuration, index, entry: entry.clone(), donor });
        let output = self.state.apply(&entry);
        match &entry {
            Entry::Call(call) if self.calls.awaits(call) => {
                let name = (call.client, call.sequence);
                if let Some(reply) = proposals::answer(name, output.cloned(), &self.state.sessions)
                {
                    out.reply(out.latest_write(), Reply::Call(reply));
                }
            }
            Entry::Stop(_) => self.core = None,
            _ => {}
        }
        self.calls.undecided = self.calls.undecided.saturating_sub(entry.size());
        self.history.push(entry);
        self.snapshot_if_due();
    }

    /// Starts the current configuration, if the member has just reached it by applying a stop entry
    /// or by installing a snapshot.
    pub(super) fn start_configuration(&mut self, out: &mut impl Out<Member<C, M>>) {
        if self.started != self.number() {
            C::timers().for_each(|(_, timeout)| out.cancel(Timer::Core(timeout)));
            self.start(C::Durable::default(), out);
            self.refuse_calls(out);
        }
    }

    /// Starts the current configuration. Writes a `Start` record and, if the member is a voter,
    /// creates a consensus core that recovers from `durable`. The core's records follow `Start`, so
    /// they are durable only once the configuration's starting state is.
    pub(super) fn start(&mut self, durable: C::Durable, out: &mut impl Out<Member<C, M>>) {
        self.started = self.number();
        let written = out.write(self.outbox.record(self.state.index, Change::Start));
        out.step(written, || Step::Start(self.started));
        self.outbox.of_core.clear();
        self.election = Election::expecting(self.state.configuration.first_leader);
        self.core = self.members().is_voter(self.me).then(|| {
            C::create(self.me, Members::new(self.members().voters()), self.settings.message_bytes)
        });
        self.give_core(Event::Recover(durable), out);
    }
}
