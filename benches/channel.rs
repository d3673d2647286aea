//! The channels under load, beside those of the standard library, crossbeam, tokio and kanal.
//!
//! An operation is one message. [`bisim_benches::load`] explains the tables and the arguments.
//!
//! - *M to N*: M senders and N receivers each work for 5 µs on a message. The wait is the duration
//!   of a send or a receive. The standard library and tokio have no such channel for several
//!   receivers, and tokio has none of capacity 0.
//! - *M to 1, no work*: the threads only send and receive, at capacity 1,024, so only the channel's
//!   own cost counts. The wait is the duration of 1,000 sends, between which no clock is read.
//! - *Request and reply*: a client and a server each work for 5 µs in turn. The wait is the round
//!   trip, which includes the server's work.
//! - *A mostly idle receiver*: the sender sleeps for 200 µs before each message. The wait lasts
//!   from the send until the receiver has the message.

use std::hint::black_box;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{iter, thread};

use bisim::channel::{self, Select};
use bisim_benches::load::{Figures, Subject, Thread, compare, run, work};

/// The microseconds that a thread works on one message.
const WORK: u64 = 5;

/// The receiving end of a bounded channel. A message holds the time of its creation.
trait Channel: Sized + Send {
    type Sender: Clone + Send;

    fn bounded(capacity: usize) -> (Self::Sender, Self);

    fn send(sender: &Self::Sender, message: Instant);

    /// Receives a message, or returns `None` once all senders are dropped.
    fn receive(&mut self) -> Option<Instant>;

    /// Receives with a timeout of zero, and returns whether there was a message.
    fn poll(&mut self) -> bool;
}

/// Implements `Channel` for a library, given its names for a bounded channel and its sender.
macro_rules! channel {
    ($library:ident, $bounded:ident, $sender:ident) => {
        impl Channel for $library::Receiver<Instant> {
            type Sender = $library::$sender<Instant>;

            fn bounded(capacity: usize) -> (Self::Sender, Self) {
                $library::$bounded(capacity)
            }

            fn send(sender: &Self::Sender, message: Instant) {
                sender.send(message).expect("the receivers outlive the senders");
            }

            fn receive(&mut self) -> Option<Instant> {
                self.recv().ok()
            }

            fn poll(&mut self) -> bool {
                self.recv_timeout(Duration::ZERO).is_ok()
            }
        }
    };
}

channel!(channel, bounded, Sender);
channel!(mpsc, sync_channel, SyncSender);
channel!(crossbeam_channel, bounded, Sender);
channel!(kanal, bounded, Sender);

/// tokio's channel between threads, without a runtime.
impl Channel for tokio::sync::mpsc::Receiver<Instant> {
    type Sender = tokio::sync::mpsc::Sender<Instant>;

    fn bounded(capacity: usize) -> (Self::Sender, Self) {
        tokio::sync::mpsc::channel(capacity)
    }

    fn send(sender: &Self::Sender, message: Instant) {
        sender.blocking_send(message).expect("the receiver outlives the senders");
    }

    fn receive(&mut self) -> Option<Instant> {
        self.blocking_recv()
    }

    fn poll(&mut self) -> bool {
        self.try_recv().is_ok()
    }
}

/// Lets `senders` threads send to one thread for each of the `receivers`.
fn stream<C: Channel>(sender: C::Sender, senders: usize, receivers: Vec<C>) -> Figures {
    let senders = iter::repeat_n(sender, senders).map(|sender| -> Thread<'_> {
        Box::new(move |meter| {
            while meter.runs() {
                work(WORK);
                meter.time(|| C::send(&sender, Instant::now()));
            }
        })
    });
    let receivers = receivers.into_iter().map(|mut receiver| -> Thread<'_> {
        Box::new(move |meter| {
            while meter.time(|| receiver.receive()).is_some() {
                work(WORK);
                meter.count(1);
            }
        })
    });
    run(senders.chain(receivers).collect())
}

fn to_one<C: Channel>(senders: usize, capacity: usize) -> Figures {
    let (sender, receiver) = C::bounded(capacity);
    stream(sender, senders, vec![receiver])
}

fn without_work<C: Channel>(senders: usize) -> Figures {
    let ((sender, mut receiver), message) = (C::bounded(1_024), Instant::now());
    let senders = iter::repeat_n(sender, senders).map(|sender| -> Thread<'_> {
        Box::new(move |meter| {
            while meter.runs() {
                meter.time(|| (0..1_000).for_each(|_| C::send(&sender, message)));
            }
        })
    });
    let receiver: Thread<'_> = Box::new(move |meter| {
        meter.count(iter::from_fn(|| receiver.receive()).count() as u64);
    });
    run(senders.chain([receiver]).collect())
}

fn four_to_four<C: Channel + Clone>() -> Figures {
    let (sender, receiver) = C::bounded(64);
    stream(sender, 4, vec![receiver; 4])
}

fn request_and_reply<C: Channel>() -> Figures {
    let ((request, mut requests), (reply, mut replies)) = (C::bounded(1), C::bounded(1));
    let client: Thread<'_> = Box::new(move |meter| {
        while meter.runs() {
            work(WORK);
            C::send(&request, Instant::now());
            meter.waited(replies.receive().expect("the server replies").elapsed());
            meter.count(1);
        }
    });
    let server: Thread<'_> = Box::new(move |_| {
        while let Some(message) = requests.receive() {
            work(WORK);
            C::send(&reply, message);
        }
    });
    run(vec![client, server])
}

fn mostly_idle<C: Channel>() -> Figures {
    let (sender, mut receiver) = C::bounded(64);
    let sender: Thread<'_> = Box::new(move |meter| {
        while meter.runs() {
            thread::sleep(Duration::from_micros(200));
            C::send(&sender, Instant::now());
        }
    });
    let receiver: Thread<'_> = Box::new(move |meter| {
        while let Some(sent) = receiver.receive() {
            meter.waited(sent.elapsed());
            work(WORK);
            meter.count(1);
        }
    });
    run(vec![sender, receiver])
}

/// Returns a subject with the loads that every channel can run.
fn common_loads<C: Channel>(name: &'static str) -> Subject {
    Subject::new(name)
        .load("1 to 1, capacity 64", || to_one::<C>(1, 64))
        .load("4 to 1, capacity 64", || to_one::<C>(4, 64))
        .load("1 to 1, no work", || without_work::<C>(1))
        .load("4 to 1, no work", || without_work::<C>(4))
        .load("request and reply", request_and_reply::<C>)
        .load("a mostly idle receiver", mostly_idle::<C>)
}

/// Returns a subject that also has the load without a buffer, and the overheads.
fn cases<C: Channel>(name: &'static str) -> Subject {
    common_loads::<C>(name)
        .load("1 to 1, capacity 0", || to_one::<C>(1, 0))
        .overhead("send and receive", |bencher| {
            let ((sender, mut receiver), message) = (C::bounded(64), Instant::now());
            bencher.iter(|| {
                C::send(black_box(&sender), message);
                receiver.receive()
            })
        })
        .overhead("receive with a zero timeout", |bencher| {
            let (_open, mut receiver) = C::bounded(1);
            bencher.iter(|| receiver.poll())
        })
}

/// Times a call with a zero timeout on a library's channel without room and without a partner.
macro_rules! refused {
    ($library:ident, |$sender:pat_param, $receiver:pat_param| $fails:expr) => {
        |bencher| {
            let ($sender, $receiver) = $library::bounded::<u64>(0);
            bencher.iter(|| assert!($fails))
        }
    };
}

fn main() {
    const ZERO: Duration = Duration::ZERO;
    const MANY: &str = "4 to 4, capacity 64";
    const SEND: &str = "send with a zero timeout";
    const SELECT: &str = "select with a zero timeout";
    let ours = cases::<channel::Receiver<_>>("bisim")
        .load(MANY, four_to_four::<channel::Receiver<_>>)
        .overhead(SEND, refused!(channel, |sender, _open| sender.send_timeout(1, ZERO).is_err()))
        .overhead(
            SELECT,
            refused!(channel, |_open, receiver| {
                Select::new().recv(&receiver, drop).wait_timeout(ZERO).is_none()
            }),
        );
    let crossbeam = cases::<crossbeam_channel::Receiver<_>>("crossbeam")
        .load(MANY, four_to_four::<crossbeam_channel::Receiver<_>>)
        .overhead(
            SEND,
            refused!(crossbeam_channel, |sender, _open| sender.send_timeout(1, ZERO).is_err()),
        )
        .overhead(
            SELECT,
            refused!(crossbeam_channel, |_open, receiver| {
                let mut select = crossbeam_channel::Select::new();
                select.recv(&receiver);
                select.select_timeout(ZERO).is_err()
            }),
        );
    let tokio = common_loads::<tokio::sync::mpsc::Receiver<_>>("tokio");
    let kanal = cases::<kanal::Receiver<_>>("kanal").load(MANY, four_to_four::<kanal::Receiver<_>>);
    compare(&[("channel", &[ours, cases::<mpsc::Receiver<_>>("std"), crossbeam, tokio, kanal])]);
}
