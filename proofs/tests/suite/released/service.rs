//! A user of `bisim::service`, which dadb819 added.

use bisim::consensus::Timeout;
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::service::{
    Bytes, Core, Fault, Journal, Machine, Member, Membership, MultiPaxos, Raft, Refusal, Reply,
    Request, RequestId, Role, Settings, Timer, Zab,
};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;

const ME: NodeId = NodeId(1);

#[derive(Clone, Default)]
struct Register(Bytes);

impl Machine for Register {
    fn apply(&mut self, value: &Bytes) -> Bytes {
        std::mem::replace(&mut self.0, value.clone())
    }

    fn query(&self, _: &Bytes) -> Bytes {
        self.0.clone()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        vec![self.0.clone()]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        Some(Self(parts.concat().into()))
    }
}

/// Starts the only member of a cluster from its journal, and returns its replies.
fn serve<C: Core>(journal: &mut Journal<C::Hard>, requests: Vec<Request>) -> Vec<Reply> {
    let mut settings = Settings::default();
    settings.snapshot_bytes = 1 << 10;
    let mut member = Member::<C, Register>::founding(ME, Membership::of([ME]), settings);
    let (mut effects, mut replies) = (Effects::<_>::new(), Vec::new());
    let mut events = Vec::from_iter(requests.into_iter().rev().map(Event::Request));
    events.push(Event::Fired(Timer::Core(Timeout::Election)));
    events.push(Event::Recover(journal.clone()));
    while let Some(event) = events.pop() {
        member.handle(event, &mut effects);
        let mut durable = Vec::new();
        for effect in effects.drain() {
            match effect {
                Effect::Write { record, .. } => {
                    Member::<C, Register>::apply(journal, &record);
                    durable.push(Event::Durable(record));
                }
                Effect::Reply { reply, .. } => replies.push(reply),
                _ => {}
            }
        }
        events.extend(durable.into_iter().rev());
    }
    assert_eq!((member.id(), member.role(), member.leader()), (ME, Role::Leader, Some(ME)));
    assert_eq!(member.fault(), None);
    replies
}

fn a_write_outlives_a_restart<C: Core>() {
    let mut journal = Journal::default();
    let write = Command { client: ClientId(1), sequence: SequenceNumber(1), command: "v".into() };
    assert!(matches!(serve::<C>(&mut journal, vec![Request::Call(write)])[..], [Reply::Call(_)]));
    let (id, members) = (RequestId(1), Membership::default());
    let requests =
        vec![Request::Read(id, Bytes::new()), Request::Reconfigure { id, from: 1, members }];
    let replies = [Reply::Read(id, "v".into()), Reply::Refused(id, Refusal::InvalidMembers)];
    assert_eq!(serve::<C>(&mut journal, requests), replies);
}

#[test]
fn an_own_machine_runs_on_each_core() {
    a_write_outlives_a_restart::<Raft>();
    a_write_outlives_a_restart::<Zab>();
    a_write_outlives_a_restart::<MultiPaxos>();
    super::is_send_and_sync::<(Member<Raft, Register>, Request, Reply, Fault)>();
}
