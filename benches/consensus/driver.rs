//! The driver of our nodes. Storage is memory, no timer fires by itself, and no link breaks.

use bisim::consensus::Timeout;
use bisim::protocol::{Effect, Effects, Event, NodeId, Out, Protocol, WriteId};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;

use super::ours::Server;
use super::{CarriedOut, Cluster, Mail, NODES};

/// A node with its storage.
struct Site<P: Protocol> {
    node: P,
    /// The durable records. The position of a record is the id of its write.
    written: Vec<P::Record>,
    effects: Effects<P>,
    /// The effects that wait for a write.
    held: Vec<Effect<P>>,
}

/// The surroundings of a node, which perform each effect at once.
struct Host<'h, P: Protocol> {
    id: NodeId,
    written: &'h mut Vec<P::Record>,
    mail: &'h mut Mail<(NodeId, P::Message)>,
    answers: &'h mut u64,
}

impl<P: Protocol> Host<'_, P> {
    fn perform(&mut self, effect: Effect<P>) {
        match effect {
            Effect::Write { record, .. } => _ = self.write(record),
            Effect::Send { to, message, after } => self.send(after, to, message),
            Effect::Reply { reply, after } => self.reply(after, reply),
            Effect::Arm(_) | Effect::Cancel(_) | Effect::Disconnect(_) | Effect::Ignore(_) => {}
        }
    }
}

impl<P: Protocol> Out<P> for Host<'_, P> {
    fn write(&mut self, record: P::Record) -> WriteId {
        self.written.push(record);
        WriteId(self.written.len() as u64 - 1)
    }

    fn write_behind(&mut self, record: P::Record) -> WriteId {
        self.write(record)
    }

    fn latest_write(&self) -> Option<WriteId> {
        self.written.len().checked_sub(1).map(|latest| WriteId(latest as u64))
    }

    fn send(&mut self, _: impl Into<Option<WriteId>>, to: NodeId, message: P::Message) {
        self.mail.post(to.0 as usize, (self.id, message));
    }

    fn reply(&mut self, _: impl Into<Option<WriteId>>, _: P::Reply) {
        *self.answers += 1;
    }

    fn step(&mut self, _: impl Into<Option<WriteId>>, _: impl FnOnce() -> P::Step) {}

    fn disconnect(&mut self, _: NodeId) {}

    fn arm(&mut self, _: P::Timer) {}

    fn cancel(&mut self, _: P::Timer) {}

    fn ignore(&mut self, _: P::Ignored) {}
}

/// Three of our nodes.
pub(crate) struct Driver<P: Protocol> {
    sites: Vec<Site<P>>,
    mail: Mail<(NodeId, P::Message)>,
    inbox: Vec<(NodeId, P::Message)>,
    batches: u64,
    answers: u64,
    is_direct: bool,
}

impl<P: Server> Driver<P> {
    /// Three nodes, of which the first leads. The driver buffers the effects of each event, and
    /// holds back those that wait for a write until it has reported the write, as a disk requires.
    pub(crate) fn holding() -> Self {
        let site = |id| Site {
            node: P::create(NodeId(id)),
            written: Vec::new(),
            effects: Effects::new(),
            held: Vec::new(),
        };
        let sites = (0..NODES as u32).map(site).collect();
        let (mail, inbox) = (Mail::new(), Vec::new());
        let mut driver = Self { sites, mail, inbox, batches: 0, answers: 0, is_direct: false };
        for node in 0..NODES {
            driver.give(node, Event::Recover(P::Durable::default()));
        }
        driver.deliver();
        if !driver.sites[0].node.leads() {
            driver.give(0, Event::Fired(P::timer(Timeout::Election)));
            driver.deliver();
        }
        driver.give(0, Event::Fired(P::timer(Timeout::Heartbeat)));
        driver.deliver();
        assert!(driver.sites[0].node.leads(), "only the first node asked for votes");
        driver
    }

    /// The same without a buffer. That suits only storage that is durable when a write returns.
    pub(crate) fn direct() -> Self {
        Self { is_direct: true, ..Self::holding() }
    }

    /// Gives a node an event. Its writes then become durable.
    fn give(&mut self, place: usize, mut event: Event<P>) {
        let Self { sites, mail, answers, is_direct, .. } = self;
        let Site { node, written, effects, held } = &mut sites[place];
        let mut host = Host { id: NodeId(place as u32), written, mail, answers };
        loop {
            let durable = host.written.len();
            if *is_direct {
                node.handle(event, &mut host);
            } else {
                node.handle(event, effects);
                if !held.is_empty() {
                    held.drain(..).for_each(|effect| host.perform(effect));
                }
                for effect in effects.drain() {
                    match effect {
                        Effect::Send { after: Some(write), .. }
                        | Effect::Reply { after: Some(write), .. }
                            if write.0 >= durable as u64 =>
                        {
                            held.push(effect)
                        }
                        _ => host.perform(effect),
                    }
                }
            }
            let Some(record) = host.written[durable..].last() else { return };
            event = Event::Durable(record.clone());
        }
    }

    fn deliver(&mut self) {
        while !self.mail.is_empty() {
            for node in 0..NODES {
                let mut inbox = std::mem::take(&mut self.inbox);
                self.mail.collect(node, &mut inbox);
                for (from, message) in inbox.drain(..) {
                    self.give(node, Event::Message { from, message });
                }
                self.inbox = inbox;
            }
        }
    }
}

impl<P: Server> Cluster for Driver<P> {
    fn commit(&mut self, payloads: &[&[u8]]) {
        // Every payload of a batch comes from a client of its own, which waits for the answer
        // before it sends the next.
        let sequence = SequenceNumber(self.batches);
        let command = |(client, payload): (u64, &&[u8])| Command {
            client: ClientId(client),
            sequence,
            command: P::payload(payload),
        };
        let mut commands = (0..).zip(payloads).map(command);
        let request = match payloads.len() {
            1 => commands.next().map(P::one),
            _ => Some(P::all(commands.collect())),
        };
        self.batches += 1;
        self.give(0, Event::Request(request.expect("there is one payload at least")));
        self.deliver();
        assert_eq!(self.answers, self.batches * payloads.len() as u64, "each has its answer");
    }

    fn messages(&self) -> u64 {
        self.mail.delivered()
    }

    fn log(&self, node: usize) -> Vec<Vec<u8>> {
        let mut durable = P::Durable::default();
        self.sites[node].written.iter().for_each(|record| P::apply(&mut durable, record));
        P::payloads(&durable)
    }

    fn carried_out(&self, node: usize) -> CarriedOut {
        self.sites[node].node.applied()
    }
}
