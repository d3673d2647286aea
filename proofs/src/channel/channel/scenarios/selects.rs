//! Selects under loom, checked by their results: no thread hangs, exactly one case takes place on
//! either side, and each value is received, given back or dropped once. The target `select`
//! compares their steps with a model.

use std::pin::pin;
use std::sync::{Arc, Mutex};

use bisim_loom::channel::{Receiver, Select, Sender, bounded, rendezvous};
use bisim_loom::{select, task::block_on};
use bisim_models::channel::channel::Channel;
use serde::{Deserialize, Serialize};

use super::Polls;
use crate::threads::{
    Absent, Algorithm, Check, Compared, Group, Loom, Noted, Samples, Scenario, Setup, Shuttle,
    System, Tell, Unmapped,
};

use Act::{Close, Select as Selects, Send as Sends};

/// A fixed scenario, which determines the channels and what each thread does with them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Case {
    /// Two threads each select between sending to the other and receiving from it.
    #[default]
    TwoMeet,
    /// A thread selects among two channels; two threads send, one into each.
    FirstOfTwo,
    /// A thread selects, and the last receiver closes the channel in which it might send.
    ClosedMeanwhile,
    /// Like `TwoMeet`, for two tasks.
    TwoTasksMeet,
    /// Like `FirstOfTwo`, for a task whose first select is dropped when it is woken.
    TaskRetries,
}

impl Setup for Case {
    fn describe(&self) -> String {
        format!("{self:?}")
    }
}

/// The single operation that a thread performs in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Act {
    /// Select among two channels.
    Select,
    /// Send, if there is room.
    Send,
    /// Drop the last handles of two channels.
    Close,
}

/// The numbers of values that a thread has sent and received.
type Passed = (u8, u8);

/// The check of fixed scenarios in which threads call `select` on the library's channels.
#[derive(Clone, Copy, Debug)]
pub struct SelectAlgorithm;

impl Algorithm for SelectAlgorithm {
    type Model = Channel;
    type Setup = Case;
    type Call = Act;
    type Outcome = Passed;
    type Step = Noted;
    type Mapping = Unmapped;
    type OnLoom = Threads;
    type OnShuttle = Absent<Shuttle>;

    const NAME: &'static str = "select";
    const CALLS: &'static [Act] = &[];

    fn constants(_: &[Scenario<Act, Case>]) -> Vec<(&'static str, usize)> {
        Vec::new()
    }

    fn groups(_quick: bool) -> Vec<Group<Self>> {
        let scenarios = vec![
            Scenario::with(Case::TwoMeet, [&[Selects], &[Selects]]),
            Scenario::with(Case::FirstOfTwo, [&[Selects], &[Sends], &[Sends]]),
            Scenario::with(Case::ClosedMeanwhile, [&[Selects], &[Close]]),
            Scenario::with(Case::TwoTasksMeet, [&[Selects], &[Selects]]),
            Scenario::with(Case::TaskRetries, [&[Selects], &[Sends], &[Sends]]),
        ];
        vec![Group::new("selects", scenarios).bounded(2).compared(Compared::Results)]
    }

    /// `ChannelAlgorithm` weakens the same orderings.
    fn weakened_in() -> Vec<Group<Self>> {
        Vec::new()
    }

    fn sampled() -> Vec<Samples<Self>> {
        Vec::new()
    }
}

/// A value to send. Its reference count reveals leaked values.
type Token = Arc<()>;

type Body = Box<dyn FnOnce() -> Passed + Send>;

/// A system under test with one closure for each thread. The closures own the channels.
pub struct Threads {
    case: Case,
    token: Token,
    bodies: Vec<Mutex<Option<Body>>>,
}

impl System<SelectAlgorithm> for Threads {
    type Runtime = Loom;

    fn new(scenario: &Scenario<Act, Case>, _: &Tell<SelectAlgorithm>) -> Self {
        let (case, token) = (scenario.setup, Token::default());
        let bodies = match case {
            Case::TwoMeet => two_meet(&token, either),
            Case::TwoTasksMeet => two_meet(&token, either_in_task),
            Case::FirstOfTwo => first_of_two(&token, first),
            Case::TaskRetries => first_of_two(&token, first_in_task),
            Case::ClosedMeanwhile => closed_meanwhile(&token),
        };
        let bodies = bodies.into_iter().map(|body| Mutex::new(Some(body))).collect();
        Self { case, token, bodies }
    }

    fn call(&self, thread: usize, _: Act) -> Passed {
        let body = self.bodies[thread].lock().expect("only this thread takes it").take();
        body.expect("each thread acts once")()
    }

    fn end(self, results: &[(Act, Passed)]) -> Result<(), String> {
        let sent: u8 = results.iter().map(|(_, (sent, _))| sent).sum();
        let received: u8 = results.iter().map(|(_, (_, received))| received).sum();
        let right = match self.case {
            Case::TwoMeet | Case::TwoTasksMeet => (sent, received) == (1, 1),
            // One value is received; another one may be left in its buffer.
            Case::FirstOfTwo | Case::TaskRetries => received == 1 && (1..=2).contains(&sent),
            Case::ClosedMeanwhile => (sent, received) == (0, 0),
        };
        if !right {
            return Err(Check::Values.fails(format_args!("sent {sent}, received {received}")));
        }
        if Arc::strong_count(&self.token) != 1 {
            return Err(Check::Values.fails("one was not dropped"));
        }
        Ok(())
    }
}

/// Selects between sending `token` and receiving. Asserts that an unsent token stays in its slot.
fn either(token: &Token, sender: &Sender<Token>, receiver: &Receiver<Token>) -> Passed {
    let mut slot = Some(Arc::clone(token));
    let passed = Select::new()
        .send(sender, &mut slot, |sent| (u8::from(sent.is_ok()), 0))
        .recv(receiver, |received| (0, u8::from(received.is_ok())))
        .wait();
    Check::Values
        .assert(slot.is_none() == (passed.0 == 1), "the slot does not agree with the case");
    passed
}

/// Like `either`, in a task.
fn either_in_task(token: &Token, sender: &Sender<Token>, receiver: &Receiver<Token>) -> Passed {
    let mut slot = Some(Arc::clone(token));
    let received = block_on(async {
        select! {
            send(sender, &mut slot) -> _ => false,
            recv(receiver) -> received => received.is_ok(),
        }
    });
    (slot.is_none().into(), received.into())
}

/// Receives from one of two channels, and returns whether it got a value.
fn first(one: &Receiver<Token>, other: &Receiver<Token>) -> bool {
    Select::new().recv(one, |it| it.is_ok()).recv(other, |it| it.is_ok()).wait()
}

/// Like `first`, in a task that drops its first select instead of polling it after a wake-up.
fn first_in_task(one: &Receiver<Token>, other: &Receiver<Token>) -> bool {
    let first = async || {
        select! {
            recv(one) -> received => received.is_ok(),
            recv(other) -> received => received.is_ok(),
        }
    };
    let at_once = block_on(Polls::DroppedAtWakeUp.of(&mut pin!(first())));
    at_once.unwrap_or_else(|| block_on(first()))
}

type Either = fn(&Token, &Sender<Token>, &Receiver<Token>) -> Passed;
type First = fn(&Receiver<Token>, &Receiver<Token>) -> bool;

fn two_meet(token: &Token, either: Either) -> Vec<Body> {
    let ((ping, from_ping), (pong, from_pong)) = (rendezvous(), rendezvous());
    let (one, other) = (Arc::clone(token), Arc::clone(token));
    vec![
        Box::new(move || either(&one, &ping, &from_pong)),
        Box::new(move || either(&other, &pong, &from_ping)),
    ]
}

fn first_of_two(token: &Token, receive: First) -> Vec<Body> {
    let ((one, from_one), (other, from_other)) = (bounded::<Token>(1), rendezvous::<Token>());
    let (first, second) = (Arc::clone(token), Arc::clone(token));
    // Keep extra senders, so that the channels stay open until the select returns.
    let open = (one.clone(), other.clone());
    let select = move || {
        let _open = open;
        u8::from(receive(&from_one, &from_other))
    };
    vec![
        Box::new(move || (0, select())),
        Box::new(move || (u8::from(one.try_send(first).is_ok()), 0)),
        Box::new(move || (u8::from(other.try_send(second).is_ok()), 0)),
    ]
}

fn closed_meanwhile(token: &Token) -> Vec<Body> {
    let ((sender, receiver), (never, from_never)) = (rendezvous(), rendezvous());
    let token = Arc::clone(token);
    vec![
        Box::new(move || either(&token, &sender, &from_never)),
        Box::new(move || {
            drop(receiver);
            drop(never);
            (0, 0)
        }),
    ]
}
