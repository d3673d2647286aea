//! A driver: it performs the effects of a [`Replica`]. Channels are its network, and a variable is
//! its disk.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::thread;
use std::time::{Duration, Instant};

use bisim::channel::{Receiver, RecvTimeoutError, Sender, WeakSender};
use bisim::consensus::{Managed, Members, Request, Timeout};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::replica::{Replica, Reply};
use bisim::state_machine::{Command, Counter, LoggedOf};

pub(super) const ELECTION_TIMEOUT: Duration = Duration::from_millis(100);

/// An input of a server whose messages are `M`.
pub(super) enum Input<M> {
    Command(Command<u64>),
    /// A peer sends a message over the link with this number.
    Message(NodeId, u64, M),
    /// A peer has broken all links before the one with this number.
    Reconnect(NodeId, u64),
    Crash,
}

/// Runs a server until its clients are gone.
pub(super) fn serve<C: Managed<Command = LoggedOf<Counter>>>(
    me: NodeId,
    inbox: &Receiver<Input<C::Message>>,
    peers: &[WeakSender<Input<C::Message>>],
    replies: &Sender<(NodeId, Reply<u64>)>,
) {
    let mut links = Links { me, peers, numbers: [0; 3] };
    let mut disk = C::Durable::default();
    loop {
        // Only the disk of a server survives a crash.
        let mut node = Replica::<C, Counter>::new(C::create(me, Members::first(3), 1 << 20));
        let mut event = Some(Event::Recover(disk.clone()));
        let (mut effects, mut timers): (Effects<_>, _) = (Effects::new(), BTreeMap::new());
        loop {
            while let Some(next) = event.take() {
                node.handle(next, &mut effects);
                for effect in effects.drain() {
                    match effect {
                        // This disk is so fast that a record is durable before the next effect.
                        Effect::Write { record, .. } => {
                            C::apply(&mut disk, &record);
                            event = Some(Event::Durable(record));
                        }
                        Effect::Send { to, message, .. } => links.send(to, message),
                        Effect::Disconnect(peer) => links.reconnect(peer),
                        Effect::Reply { reply, .. } => drop(replies.send((me, reply))),
                        Effect::Arm(timer) => _ = timers.insert(timer.clone(), due::<C>(&timer)),
                        Effect::Cancel(timer) => _ = timers.remove(&timer),
                        Effect::Ignore(_) => {}
                    }
                }
            }
            let next = timers.iter().map(|(timer, at)| (*at, timer.clone())).min();
            let wait = next.as_ref().map_or(ELECTION_TIMEOUT, |(at, _)| *at - Instant::now());
            event = match inbox.recv_timeout(wait) {
                Ok(Input::Command(command)) => Some(Event::Request(Request::Propose(command))),
                Ok(Input::Message(from, link, message)) => {
                    links.is_current(from, link).then_some(Event::Message { from, message })
                }
                Ok(Input::Reconnect(peer, link)) => {
                    (links.adopt(peer, link) && C::LINKS).then_some(Event::Disconnected(peer))
                }
                Ok(Input::Crash) => break,
                Err(RecvTimeoutError::Closed) => return,
                Err(RecvTimeoutError::Timeout) => next.map(|(_, timer)| {
                    timers.remove(&timer);
                    Event::Fired(timer)
                }),
            };
        }
        links.stay_down(3 * ELECTION_TIMEOUT);
    }
}

/// Returns the time at which a timer fires that is armed now.
fn due<C: Managed>(timer: &C::Timer) -> Instant {
    let length = match C::timers().find(|(of, _)| of == timer) {
        Some((_, Timeout::Election)) => {
            // A new `RandomState` is the standard library's source of random numbers.
            let random = RandomState::new().hash_one(0) % 100;
            ELECTION_TIMEOUT + ELECTION_TIMEOUT * random as u32 / 100
        }
        Some((_, Timeout::Heartbeat)) => ELECTION_TIMEOUT / 5,
        _ => ELECTION_TIMEOUT,
    };
    Instant::now() + length
}

/// A server's links. Like a TCP connection, a link loses its messages when it breaks, and the other
/// end notices the break. Only Zab relies on that.
struct Links<'p, M> {
    me: NodeId,
    peers: &'p [WeakSender<Input<M>>],
    /// The number of the current link to each peer.
    numbers: [u64; 3],
}

impl<M> Links<'_, M> {
    fn send(&self, to: NodeId, message: M) {
        self.post(to, Input::Message(self.me, self.numbers[to.0 as usize], message));
    }

    fn reconnect(&mut self, peer: NodeId) {
        self.numbers[peer.0 as usize] += 1;
        self.post(peer, Input::Reconnect(self.me, self.numbers[peer.0 as usize]));
    }

    fn is_current(&self, peer: NodeId, link: u64) -> bool {
        self.numbers[peer.0 as usize] == link
    }

    /// Takes a peer's link if it is newer than the current one, and returns whether it is.
    fn adopt(&mut self, peer: NodeId, link: u64) -> bool {
        let current = &mut self.numbers[peer.0 as usize];
        let is_newer = link > *current;
        *current = link.max(*current);
        is_newer
    }

    /// Breaks all links, and loses the messages that the peers send for a while.
    fn stay_down(&mut self, time: Duration) {
        (0..3).for_each(|peer| self.reconnect(NodeId(peer)));
        thread::sleep(time);
        (0..3).for_each(|peer| self.reconnect(NodeId(peer)));
    }

    fn post(&self, to: NodeId, input: Input<M>) {
        if let Some(peer) = self.peers[to.0 as usize].upgrade() {
            drop(peer.send(input));
        }
    }
}
