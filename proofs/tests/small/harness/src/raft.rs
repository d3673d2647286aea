//! The properties of the one-file Raft, which `bisim-blackbox` checks.
//!
//! All versions of the file share one [`Server`], which calls them through [`Subject`]. So the
//! generic tests are compiled once, and not again after each edit.

use std::any::Any;
use std::rc::Rc;
use std::sync::{Mutex, PoisonError};

pub use bisim_blackbox::View;
use bisim_blackbox::{Outbox, Server, Test};

use crate::paxos::{Message, Sent};
use crate::{Answer, Sampling};

/// The messages that a call sends, and whether it restarts the election timer.
pub type Output = (Sent, bool);

/// A server under test. [`check_raft!`](crate::check_raft) implements this for a file.
pub trait Subject {
    /// Calls `timeout`.
    fn timeout(&mut self) -> Output;
    /// Calls `heartbeat`.
    fn heartbeat(&mut self) -> Output;
    /// Calls `propose`.
    fn propose(&mut self, command: u64) -> Output;
    /// Calls `receive` with a message that a server of the same file has sent.
    fn receive(&mut self, message: &dyn Any) -> Output;
    /// Replaces the server by a new one with the same durable state.
    fn restart(&mut self);
    /// Returns the server's term, role and log.
    fn view(&self) -> View;
}

/// Starts a server for the first time.
pub type New = fn(id: usize, servers: usize) -> Box<dyn Subject>;

/// Checks the properties of the Raft in a module. Returns an [`Answer`].
#[macro_export]
macro_rules! check_raft {
    ($file:ident, $sampling:expr) => {{
        use $crate::raft::{New, Output, Subject, View};
        use $file::{Durable, Message, Node, Role};

        fn output(output: $file::Output<u64>) -> Output {
            let sent = output.messages.into_iter().map(|it| (it.to, ::std::rc::Rc::new(it) as _));
            (sent.collect(), output.reset_timer)
        }
        struct Adapter(Node<u64>);
        impl Subject for Adapter {
            fn timeout(&mut self) -> Output {
                output(self.0.timeout())
            }
            fn heartbeat(&mut self) -> Output {
                output(self.0.heartbeat())
            }
            fn propose(&mut self, command: u64) -> Output {
                self.0.propose(command).map(output).unwrap_or_default()
            }
            fn receive(&mut self, message: &dyn ::std::any::Any) -> Output {
                let message: &Message<u64> = message.downcast_ref().expect("a server has sent it");
                output(self.0.receive(message.clone()))
            }
            fn restart(&mut self) {
                self.0 = Node::new(self.0.id, self.0.servers, self.0.durable.clone());
            }
            fn view(&self) -> View {
                // The properties must hold for the entries that a caller applies.
                let (committed, durable) = (self.0.committed(), &self.0.durable);
                let log = committed.iter().chain(durable.log.iter().skip(committed.len()));
                let leads = matches!(self.0.role, Role::Leader { .. });
                let log = log.map(|entry| (entry.term, entry.command));
                View::raft(durable.term, leads, log, committed.len() as u64)
            }
        }
        let new: New = |id, servers| Box::new(Adapter(Node::new(id, servers, Durable::default())));
        $crate::raft::check(new, $sampling)
    }};
}

/// The file that is being checked. [`Server::new`] has no argument that could name it.
static NEW: Mutex<Option<New>> = Mutex::new(None);

/// Checks a server at the defaults of `bisim-blackbox`. Concurrent calls take turns.
pub fn check(new: New, sampling: Sampling) -> Answer {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    *NEW.lock().unwrap_or_else(PoisonError::into_inner) = Some(new);

    let test = Test::new().seed(sampling.seed);
    let test = sampling.cases.iter().fold(test, |test, cases| test.runs(cases.get().into()));
    match test.run::<Timed>() {
        Ok(summary) => Answer::Holds(summary.to_string()),
        Err(failure) if failure.property().is_none() => Answer::Undecided(failure.to_string()),
        Err(failure) => {
            // The command to replay would select a package, and cargo would then build it anew.
            let text = failure.to_string();
            let start = text.rsplit_once(" cargo test").map(|(start, _)| start);
            Answer::Violated(start.map_or(text.clone(), |start| format!("{start} cargo test")))
        }
    }
}

/// A server with the timers that its caller must supply.
struct Timed {
    subject: Box<dyn Subject>,
    random: fastrand::Rng,
    /// The ticks until the election timer fires.
    timer: u64,
}

impl Timed {
    fn perform(&mut self, (sent, reset_timer): Output, out: &mut Outbox<Rc<dyn Message>>) {
        if reset_timer {
            self.timer = self.random.u64(10..20);
        }
        sent.into_iter().for_each(|(to, message)| out.send(to, message));
    }
}

impl Server for Timed {
    type Message = Rc<dyn Message>;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let new = NEW.lock().unwrap_or_else(PoisonError::into_inner).expect("`check` has set it");
        let mut random = fastrand::Rng::with_seed(seed);
        Self { subject: new(id, servers), timer: random.u64(10..20), random }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.timer = self.timer.saturating_sub(1);
        let output = match self.timer {
            0 => self.subject.timeout(),
            ticks if ticks % 3 == 1 => self.subject.heartbeat(),
            _ => return,
        };
        self.perform(output, out);
    }

    fn receive(&mut self, _: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        let output = self.subject.receive(&*message as &dyn Any);
        self.perform(output, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        let output = self.subject.propose(command);
        self.perform(output, out);
    }

    fn restart(&mut self, out: &mut Outbox<Self::Message>) {
        self.subject.restart();
        self.perform((Vec::new(), true), out);
    }

    fn view(&self) -> View {
        self.subject.view()
    }
}
