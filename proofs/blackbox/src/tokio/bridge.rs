//! An async server as a [`Server`]: each call starts a task, and runs until all tasks wait.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;

use super::network::Message;
use super::tasks::Tasks;
use super::{AsyncServer, Network, Reply};
use crate::{Outbox, Server, View, server};

/// The resolution of tokio's timers. A timeout of this length expires only when all tasks wait.
const RESOLUTION: Duration = Duration::from_millis(1);
/// The most ticks that a server may take to start.
const START_TICKS: u32 = 10_000;

pub(super) struct Bridge<S: AsyncServer> {
    /// The server and its runtime. It is `None` only between a crash and the end of the next start.
    running: Option<(Rc<S>, Tasks)>,
    network: Network<S>,
    /// The replies to clients that have yet to be passed on.
    replies: Rc<RefCell<Vec<server::Reply>>>,
    seeds: Rng,
}

impl<S: AsyncServer> Bridge<S> {
    fn start(&mut self, disk: S::Disk) {
        let tasks = Tasks::new();
        let start = S::start(self.network.clone(), disk, self.seeds.u64(..));
        let error =
            "`start` does not return: spawn a task for loops, and for work that needs a peer";
        let server = tasks.finish(start, S::TICK.saturating_mul(START_TICKS), error);
        self.running = Some((Rc::new(server), tasks));
    }

    fn crash(&mut self) {
        if let Some((server, tasks)) = self.running.take() {
            tasks.crash(server);
        }
    }

    fn running(&self) -> &(Rc<S>, Tasks) {
        self.running.as_ref().expect("a failed start ends the run")
    }

    /// Starts a task, and runs the server until it is idle.
    fn spawn(&self, out: &mut Outbox<Message<S>>, task: impl AsyncFnOnce(Rc<S>) + 'static) {
        let (server, tasks) = self.running();
        tasks.spawn(task(Rc::clone(server)));
        self.run_for(Duration::ZERO, out);
    }

    /// Runs the server for `duration` and until it is idle, and passes on its messages and replies.
    fn run_for(&self, duration: Duration, out: &mut Outbox<Message<S>>) {
        self.running().1.run_for(duration);
        self.network.flush(out);
        out.replies.append(&mut self.replies.borrow_mut());
    }
}

impl<S: AsyncServer> Server for Bridge<S> {
    type Message = Message<S>;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        const { assert!(S::TICK.as_millis() >= 1, "set `TICK` to at least one millisecond") };
        let (network, seeds) = (Network::new(id, servers), Rng::with_seed(seed));
        let mut bridge = Self { running: None, network, replies: Rc::default(), seeds };
        bridge.start(S::Disk::default());
        // The first messages leave with the next call, because this one has no outbox.
        bridge.running().1.run_for(Duration::ZERO);
        bridge
    }

    fn tick(&mut self, out: &mut Outbox<Message<S>>) {
        self.run_for(S::TICK, out);
    }

    fn receive(&mut self, from: usize, message: Message<S>, out: &mut Outbox<Message<S>>) {
        let network = self.network.clone();
        self.spawn(out, async move |server| match message {
            Message::Request(call, request) => {
                if let Some((call, response)) = call.zip(server.handle(from, request).await) {
                    network.respond(from, call, response);
                }
            }
            Message::Response(call, response) => network.complete(from, call, &response),
        });
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message<S>>) {
        let replies = Rc::clone(&self.replies);
        self.spawn(out, async move |server| {
            let reply = match server.propose(command).await {
                Reply::Acknowledged => server::Reply::Acknowledge(command),
                Reply::Refused => server::Reply::Refuse(command),
                Reply::Unknown => return,
            };
            replies.borrow_mut().push(reply);
        });
    }

    fn begin_read(&mut self, read: u64, out: &mut Outbox<Message<S>>) {
        let replies = Rc::clone(&self.replies);
        self.spawn(out, async move |server| {
            if let Some(command) = server.read().await {
                replies.borrow_mut().push(server::Reply::Answer { read, command });
            }
        });
    }

    fn restart(&mut self, out: &mut Outbox<Message<S>>) {
        let (server, tasks) = self.running();
        let error = "`disk` waits for a timer or a peer: read the store directly, and not through \
                     a lock or a task that waits for either";
        let disk = tasks.finish(server.disk(), RESOLUTION, error);
        self.crash();
        self.network = self.network.restarted();
        self.start(disk);
        self.run_for(Duration::ZERO, out);
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<Message<S>>) {
        self.network.reset(peer);
        self.spawn(out, async move |server| server.reconnect(peer).await);
    }

    fn view(&self) -> View {
        let (server, tasks) = self.running();
        let error = "`view` waits for a timer or a peer: read the state directly, and not through \
                     a lock or a task that waits for either";
        tasks.finish(server.view(), RESOLUTION, error)
    }
}

impl<S: AsyncServer> Drop for Bridge<S> {
    fn drop(&mut self) {
        self.crash();
    }
}
