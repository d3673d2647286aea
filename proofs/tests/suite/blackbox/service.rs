//! The replies and reads of `service::Member` pass the black-box tests, also while its members
//! change. The page of `bisim-blackbox` quotes its two recipes from this adapter.

use std::collections::BTreeMap;

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::replica;
use bisim::service::{
    Bytes, Core, Journal, Machine, Member, Membership, Message, MultiPaxos, Raft, Reply, Request,
    RequestId, Role, Settings, Timer, Zab,
};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_blackbox::{Outbox, Property, Server, Test, View};
use fastrand::Rng;

fn encode(command: u64) -> Bytes {
    command.to_le_bytes().to_vec().into()
}

fn decode(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(bytes.try_into().expect("a command has eight bytes"))
}

#[derive(Clone, Default)]
struct Applied(Vec<u64>);

impl Machine for Applied {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        self.0.push(decode(command));
        Bytes::new()
    }

    fn query(&self, _: &Bytes) -> Bytes {
        encode(self.0.last().copied().unwrap_or(0))
    }

    fn snapshot(&self) -> Vec<Bytes> {
        vec![self.0.iter().flat_map(|command| command.to_le_bytes()).collect()]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        Some(Self(parts.concat().chunks(8).map(decode).collect()))
    }
}

/// A member with its disk and its timers. If it `CHANGES`, some proposals change the voters.
struct Adapter<C: Core, const CHANGES: bool> {
    member: Member<C, Applied>,
    servers: u32,
    effects: Effects<Member<C, Applied>>,
    disk: Journal<C::Hard>,
    ticks: u32,
    /// The tick at which each armed timer fires.
    deadlines: BTreeMap<Timer, u32>,
    rng: Rng,
}

impl<C: Core, const CHANGES: bool> Adapter<C, CHANGES> {
    /// Starts a member. Its effects wait for the next call.
    fn start(id: NodeId, servers: u32, disk: Journal<C::Hard>, rng: Rng) -> Self {
        let mut settings = Settings::default();
        (settings.snapshot_bytes, settings.message_bytes, settings.undecided_bytes) =
            (128, 256, 256);
        let mut member = Member::founding(id, Membership::of((0..servers).map(NodeId)), settings);
        let mut effects = Effects::new();
        member.handle(Event::Recover(disk.clone()), &mut effects);
        Self { member, servers, effects, disk, ticks: 0, deadlines: BTreeMap::new(), rng }
    }

    fn handle(&mut self, event: Event<Member<C, Applied>>, out: &mut Outbox<Message<C::Message>>) {
        self.member.handle(event, &mut self.effects);
        assert_eq!(self.member.fault(), None);
        self.perform(out);
    }

    fn perform(&mut self, out: &mut Outbox<Message<C::Message>>) {
        let mut written = None;
        for effect in self.effects.drain() {
            match effect {
                Effect::Write { record, .. } => self.disk.push(written.insert(record).clone()),
                Effect::Send { to, message, .. } => out.send(to.0 as usize, message),
                Effect::Disconnect(peer) => out.disconnect(peer.0 as usize),
                Effect::Arm(timer) => {
                    self.deadlines.insert(timer, self.ticks + self.rng.u32(timer.ticks()));
                }
                Effect::Cancel(timer) => _ = self.deadlines.remove(&timer),
                Effect::Reply { reply, .. } => match reply {
                    Reply::Call(replica::Reply::Applied(it)) => out.acknowledge(it.client.0),
                    Reply::Call(replica::Reply::Busy { client, .. }) => out.refuse(client.0),
                    Reply::Read(read, value) => out.answer(read.0, decode(&value)),
                    _ => {}
                },
                Effect::Ignore(_) => {}
            }
        }
        if let Some(record) = written {
            self.handle(Event::Durable(record), out);
        }
    }

    /// Returns the request that makes a voter a learner, or a learner a voter.
    fn toggle_voter(&self, id: NodeId, command: u64) -> Request {
        let old = self.member.configuration();
        let others = old.members.clone().without(id);
        let members = if old.members.is_voter(id) {
            others.with_learner(id, "")
        } else {
            others.with_voter(id, "")
        };
        Request::Reconfigure { id: RequestId(command), from: old.number, members }
    }
}

impl<C: Core + 'static, const CHANGES: bool> Server for Adapter<C, CHANGES> {
    type Message = Message<C::Message>;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        Self::start(NodeId(id as u32), servers as u32, Journal::default(), Rng::with_seed(seed))
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.perform(out);
        self.ticks += 1;
        while let Some((&timer, _)) = self.deadlines.iter().find(|it| *it.1 <= self.ticks) {
            self.deadlines.remove(&timer);
            self.handle(Event::Fired(timer), out);
        }
    }

    fn receive(&mut self, from: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        self.handle(Event::Message { from: NodeId(from as u32), message }, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        let request = if CHANGES && command > 3 && command % 2 == 1 {
            self.toggle_voter(NodeId(command as u32 / 2 % self.servers), command)
        } else {
            let (client, sequence) = (ClientId(command), SequenceNumber(1));
            Request::Call(Command { client, sequence, command: encode(command) })
        };
        self.handle(Event::Request(request), out);
    }

    fn begin_read(&mut self, read: u64, out: &mut Outbox<Self::Message>) {
        self.handle(Event::Request(Request::Read(RequestId(read), Bytes::new())), out);
    }

    fn restart(&mut self, out: &mut Outbox<Self::Message>) {
        *self = Self::start(self.member.id(), self.servers, self.disk.clone(), self.rng.fork());
        self.perform(out);
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<Self::Message>) {
        self.handle(Event::Disconnected(NodeId(peer as u32)), out);
    }

    fn view(&self) -> View {
        let Applied(commands) = self.member.machine();
        View::new(self.member.role() == Role::Leader, commands.iter().copied())
    }
}

fn check_all(seed: u64, runs: u64) {
    let test = Test::new().seed(seed).runs(runs).reads().retries().idle_catch_up();
    let summary = test.run::<Adapter<Raft, false>>().expect("Raft passes");
    println!("{summary}");
    // Members send a status on every tick, which must not keep the tests from changing leaders.
    assert!(summary.elections > 2 * runs);
    test.check::<Adapter<MultiPaxos, false>>();
    test.clone().ordered_links().check::<Adapter<Zab, false>>();
    let test = test.skip(Property::Progress).skip(Property::CandidateCompleteness);
    test.check::<Adapter<Raft, true>>();
}

#[test]
fn every_core_passes() {
    check_all(0, 100);
}

#[test]
fn the_page_quotes_its_recipes_from_this_file() {
    let words = |text: &str| text.split_whitespace().collect::<String>();
    let (page, source) = (include_str!("../../../blackbox/README.md"), include_str!("service.rs"));
    let recipes: Vec<_> =
        page.split("```").filter_map(|it| it.strip_prefix("rust,ignore")).collect();
    assert_eq!(recipes.len(), 2);
    for part in recipes.iter().flat_map(|recipe| recipe.split("\n\n")) {
        assert!(words(source).contains(&words(part)), "{part}");
    }
}

#[test]
#[ignore = "five seeds of 300 runs"]
fn deep_seeds() {
    (1..=5).for_each(|seed| check_all(seed, 300));
}
