//! The client of a replicated counter, for the examples of Raft, Zab and Multi-Paxos.

mod driver;

use std::thread;

use bisim::channel::{Receiver, Sender, unbounded};
use bisim::consensus::Managed;
use bisim::protocol::NodeId;
use bisim::replica::Reply;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Command, Counter, LoggedOf};

use driver::{ELECTION_TIMEOUT, Input, serve};

/// Adds 1 to 10 on three servers of the algorithm `C`.
pub(crate) fn count<C>()
where
    C: Managed<Command = LoggedOf<Counter>, Message: Send> + 'static,
{
    let (replies, answers) = unbounded();
    let (servers, inboxes): (Vec<_>, Vec<_>) = (0..3).map(|_| unbounded()).unzip();
    // The servers end when the client is gone, since they hold weak senders to each other.
    let peers: Vec<_> = servers.iter().map(Sender::downgrade).collect();
    for (inbox, id) in inboxes.into_iter().zip(0..) {
        let (peers, replies) = (peers.clone(), replies.clone());
        thread::spawn(move || serve::<C>(NodeId(id), &inbox, &peers, &replies));
    }
    let (mut leader, mut sum) = (NodeId(0), 0);
    for number in 1..=10 {
        (leader, sum) = add(number, leader, &servers, &answers);
        println!("{leader}: + {number} = {sum}");
        if number % 4 == 0 {
            println!("{leader} crashes, and will restart from its disk");
            servers[leader.0 as usize].send(Input::Crash).expect("the server still runs");
        }
    }
    assert_eq!(sum, 55, "each command has its effect once");
}

/// Adds a number. The client repeats its command until a server answers, first the last leader. The
/// sequence number of the command makes that safe.
fn add<M>(
    number: u64,
    leader: NodeId,
    servers: &[Sender<Input<M>>],
    answers: &Receiver<(NodeId, Reply<u64>)>,
) -> (NodeId, u64) {
    let sequence = SequenceNumber(number);
    let command = Command { client: ClientId(1), sequence, command: number };
    let mut server = leader.0 as usize;
    let request = || Input::Command(command);
    loop {
        servers[server].send(request()).expect("the server still runs");
        while let Ok((from, answer)) = answers.recv_timeout(ELECTION_TIMEOUT) {
            match answer {
                Reply::Applied(answer) if answer.sequence == sequence => {
                    return (from, answer.output);
                }
                Reply::NotLeader { leader: Some(leader), .. } => {
                    server = leader.0 as usize;
                    servers[server].send(request()).expect("the server still runs");
                }
                // There is no leader yet, or this is the second answer to an earlier command.
                _ => {}
            }
        }
        server = (server + 1) % servers.len();
    }
}
