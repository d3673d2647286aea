//! Clients and a server, between which the test loses, repeats and delays messages.

use alloc::vec::Vec;

use super::{CallId, Client, Epoch, Ignored, Message, Reply, Retry, Semantics, Server, State};
use crate::protocol::testing::Cluster;
use crate::protocol::{Effect, Effects, Event, NodeId};
use crate::state_machine::Counter;

/// Some clients, and their server beside them.
struct Network {
    clients: Cluster<Client<Counter>>,
    server: Cluster<Server<Counter>>,
}

const SERVER: u32 = 9;

impl Network {
    fn new(semantics: Semantics, clients: usize) -> Self {
        let client = || (Client::new(NodeId(SERVER)), Epoch::default());
        let clients = Cluster::start((0..clients).map(|_| client()), |_, _| ());
        let server = Cluster::start([(Server::new(semantics), State::default())], |_, _| ());
        Self { clients, server }
    }

    fn call(&mut self, client: u32, add: u64) {
        self.clients.give(client, Event::Request(add));
    }

    /// Delivers the calls. Returns the server's messages.
    fn calls_arrive(&mut self) -> Vec<(u32, Message<u64, u64>)> {
        for letter in self.clients.take() {
            self.server.hear(0, letter.from, letter.message);
        }
        self.server.take().into_iter().map(|letter| (letter.to, letter.message)).collect()
    }

    /// Delivers all messages until none is left.
    fn deliver(&mut self) {
        loop {
            let answers = self.calls_arrive();
            if answers.is_empty() {
                return;
            }
            answers.into_iter().for_each(|(to, message)| self.clients.hear(to, SERVER, message));
        }
    }

    fn sum(&self) -> u64 {
        self.server.sites[0].disk.machine.0
    }

    fn outputs(&self) -> Vec<Option<u64>> {
        let output = |reply: &Reply<u64>| match reply {
            Reply::Returned { output, .. } => Some(*output),
            Reply::Unknown { .. } => None,
        };
        self.clients.told.iter().map(output).collect()
    }
}

/// A client that has the answer to one call, and then calls again; the second answer is lost.
fn answer_is_lost(semantics: Semantics) -> Network {
    let mut network = Network::new(semantics, 1);
    network.call(0, 1);
    network.deliver();
    network.call(0, 10);
    assert_eq!(network.calls_arrive().len(), 1);
    assert_eq!(network.sum(), 11);
    network
}

#[test]
fn the_promise_shows_when_an_answer_is_lost() {
    for (semantics, sum) in
        [(Semantics::AtLeastOnce, 21), (Semantics::AtMostOnce, 11), (Semantics::ExactlyOnce, 11)]
    {
        let mut network = answer_is_lost(semantics);
        network.clients.fire(0, Retry);
        network.deliver();
        assert_eq!(network.sum(), sum, "{semantics:?}");
        assert_eq!(network.outputs(), [Some(1), Some(sum)], "{semantics:?}");
        assert!(network.clients.sites[0].armed.is_empty(), "nothing is to be repeated");
    }
}

#[test]
fn the_promise_shows_when_the_server_crashes() {
    for (semantics, sum, output) in [
        (Semantics::AtLeastOnce, 21, Some(21)),
        (Semantics::AtMostOnce, 11, None),
        (Semantics::ExactlyOnce, 11, Some(11)),
    ] {
        let mut network = answer_is_lost(semantics);
        network.server.restart(0);
        network.clients.fire(0, Retry);
        network.deliver();
        assert_eq!((network.sum(), network.outputs()[1]), (sum, output), "{semantics:?}");
        network.call(0, 100);
        network.deliver();
        assert_eq!(network.outputs()[2], Some(sum + 100), "{semantics:?}: the next call returns");
    }
}

#[test]
fn a_used_client_forgets_its_calls_when_it_restarts() {
    for semantics in [Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce] {
        // With `Epoch(0)` on the disk, the client's epoch repeats.
        for (keeps_timer, stored) in [(false, 1), (true, 1), (false, 0), (true, 0)] {
            let mut network = Network::new(semantics, 1);
            network.call(0, 0);
            network.deliver();
            network.call(0, 100);
            let (_, late_answer) = network.calls_arrive().remove(0);

            network.clients.sites[0].disk = Epoch(stored);
            network.clients.restart(0);
            if keeps_timer {
                network.clients.give(0, Event::Fired(Retry));
                assert_eq!(network.clients.take(), [], "the old timer repeats nothing");
            }

            // The new call is lost, so only its retry arrives.
            network.call(0, 1);
            network.clients.take();
            network.clients.hear(0, SERVER, late_answer);
            network.clients.fire(0, Retry);
            network.deliver();
            let case = (semantics, keeps_timer, stored);
            assert_eq!(network.sum(), 101, "{case:?}");
            assert_eq!(network.outputs(), [Some(0), Some(101)], "{case:?}");
            assert_eq!(network.clients.sites[0].node.last().number, 3, "{case:?}");
        }
    }
}

#[test]
fn a_client_that_restarts_takes_no_old_answer() {
    let mut network = Network::new(Semantics::ExactlyOnce, 1);
    network.call(0, 1);
    let late = network.clients.take().remove(0).message;
    let old = network.clients.sites[0].node.last();
    network.clients.restart(0);
    network.call(0, 10);
    assert_ne!(network.clients.sites[0].node.last(), old);
    let answer = Message::Answer { id: old, output: 7 };
    network.clients.hear(0, SERVER, answer);
    assert_eq!(network.clients.ignored, [Ignored::NotWaiting]);
    network.deliver();
    assert_eq!(network.outputs(), [Some(10)]);
    // The server knows that the client has forgotten the call.
    network.server.hear(0, 0, late);
    assert_eq!((network.sum(), &network.server.ignored[..]), (10, &[Ignored::OldCall][..]));
}

#[test]
fn a_server_forgets_acknowledged_answers_only() {
    let mut network = Network::new(Semantics::ExactlyOnce, 2);
    let remembered = |network: &Network| {
        let calls = network.server.sites[0].disk.answers.calls();
        calls.map(|(client, id)| (client.0, id.number)).collect::<Vec<_>>()
    };
    (1..=3).for_each(|add| network.call(0, add));
    network.call(1, 1);
    let first = network.clients.letters.remove(0).expect("there are four calls");
    network.deliver();
    assert_eq!(remembered(&network), [(0, 2), (0, 3), (1, 1)]);
    network.call(0, 4);
    network.deliver();
    assert_eq!(remembered(&network), [(0, 2), (0, 3), (0, 4), (1, 1)], "the first call is open");
    network.server.hear(0, 0, first.message);
    network.deliver();
    network.call(0, 5);
    network.deliver();
    assert_eq!(remembered(&network), [(0, 5), (1, 1)]);
    assert_eq!(network.sum(), 1 + 2 + 3 + 1 + 4 + 5);
}

#[test]
fn calls_do_not_put_off_the_repetition_of_those_before() {
    let mut network = Network::new(Semantics::ExactlyOnce, 1);
    (1..=3).for_each(|add| network.call(0, add));
    assert_eq!(network.clients.sites[0].arms, [Retry]);
}

impl Network {
    /// Gives up a call of the first client. Returns whether it waited for it, and the effects.
    fn give_up(&mut self, id: CallId) -> (bool, Vec<Effect<Client<Counter>>>) {
        let mut effects = Effects::<Client<Counter>>::new();
        let waited = self.clients.sites[0].node.give_up(id, &mut effects);
        (waited, effects.into_parts().0)
    }

    fn remembered(&self) -> usize {
        self.server.sites[0].node.state().answers.calls().count()
    }
}

#[test]
fn a_server_forgets_the_answers_behind_a_call_that_is_given_up() {
    const CALLS: usize = 40_000;
    for semantics in [Semantics::AtMostOnce, Semantics::ExactlyOnce] {
        let mut network = Network::new(semantics, 1);
        network.call(0, 0);
        network.deliver();
        network.call(0, 1 << 32);
        let (lost, id) = (network.clients.take().remove(0), network.clients.sites[0].node.last());
        for _ in 1..CALLS {
            network.call(0, 1);
            network.deliver();
        }
        assert_eq!(network.remembered(), CALLS - 1);
        let unknown = Effect::Reply { reply: Reply::Unknown { id }, after: None };
        assert_eq!(network.give_up(id), (true, [Effect::Cancel(Retry), unknown].into()));
        network.call(0, 1);
        network.deliver();
        assert_eq!(network.remembered(), 1);
        network.server.hear(0, 0, lost.message);
        assert_eq!(network.sum(), CALLS as u64, "the late copy is not executed");
    }
}

#[test]
fn giving_up_ends_one_call_once() {
    let mut network = Network::new(Semantics::ExactlyOnce, 1);
    network.call(0, 1);
    let id = network.clients.sites[0].node.last();
    network.call(0, 10);
    assert_eq!(network.give_up(CallId { epoch: Epoch(0), ..id }), (false, Vec::new()));
    let unknown = Effect::Reply { reply: Reply::Unknown { id }, after: None };
    assert_eq!(network.give_up(id), (true, [unknown].into()), "the other call is still repeated");
    assert_eq!(network.give_up(id), (false, Vec::new()));
    network.deliver();
    assert_eq!((network.sum(), network.outputs()), (11, [Some(11)].into()));
    assert_eq!(network.clients.ignored, [Ignored::NotWaiting]);
}
