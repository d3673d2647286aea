//! The same calls with each promise, over a network that loses messages.
//!
//! `cargo run --example rpc` adds 1 ten times, so that the sum counts the executions.
//! Every fourth message is lost, and the server crashes once before its answer leaves.

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::rpc::{Client, Reply, Retry, Semantics, Server};
use bisim::state_machine::Counter;

fn main() {
    for semantics in [Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce] {
        let (returned, unknown, sum) = ten_calls(semantics);
        println!("{semantics:?}: {returned} calls return, {unknown} are unknown, the sum is {sum}");
    }
}

fn ten_calls(semantics: Semantics) -> (usize, usize, u64) {
    let mut client = Site::start(Client::<Counter>::new(NodeId(1)), Default::default());
    let mut server = Site::start(Server::<Counter>::new(semantics), Default::default());
    let (mut sent, mut crashed) = (0, false);
    let mut arrives = || {
        sent += 1;
        sent % 4 != 0
    };
    for number in 1..=10 {
        let mut calls = client.give(Event::Request(1));
        while client.node.waiting().next().is_some() {
            let calls_now = calls.drain(..).filter(|_| arrives());
            let calls_now = calls_now.map(|message| Event::Message { from: NodeId(0), message });
            let mut answers: Vec<_> = calls_now.flat_map(|call| server.give(call)).collect();
            if number == 5 && !crashed {
                (server, crashed) = (Site::start(Server::new(semantics), server.disk), true);
                answers.clear();
            }
            for message in answers.into_iter().filter(|_| arrives()) {
                calls.extend(client.give(Event::Message { from: NodeId(1), message }));
            }
            calls.extend(client.give(Event::Fired(Retry)));
        }
    }
    let returned = client.replies.iter().filter(|reply| matches!(reply, Reply::Returned { .. }));
    let returned = returned.count();
    (returned, client.replies.len() - returned, server.disk.machine.0)
}

/// A node with its disk. A real driver also has a network, and a clock for the timers.
struct Site<P: Protocol> {
    node: P,
    disk: P::Durable,
    effects: Effects<P>,
    replies: Vec<P::Reply>,
}

impl<P: Protocol> Site<P> {
    fn start(node: P, disk: P::Durable) -> Self {
        let mut site = Self { node, disk, effects: Effects::new(), replies: Vec::new() };
        site.give(Event::Recover(site.disk.clone()));
        site
    }

    /// Gives the node an event, and returns its messages.
    fn give(&mut self, event: Event<P>) -> Vec<P::Message> {
        let mut messages = Vec::new();
        self.node.handle(event, &mut self.effects);
        for effect in self.effects.drain() {
            match effect {
                Effect::Write { record, .. } => P::apply(&mut self.disk, &record),
                Effect::Send { message, .. } => messages.push(message),
                Effect::Reply { reply, .. } => self.replies.push(reply),
                _ => {}
            }
        }
        messages
    }
}

#[test]
fn it_runs() {
    let [least, most, exactly] =
        [Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce].map(ten_calls);
    assert!(least.0 == 10 && least.2 > 10, "{least:?}");
    assert!(most.1 == 1 && most.2 <= 10, "{most:?}");
    assert_eq!(exactly, (10, 0, 10));
}
