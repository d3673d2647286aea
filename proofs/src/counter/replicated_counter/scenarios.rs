//! Clients with large amounts and numbers, and with damaged responses, in lockstep with the model.
//!
//! An add of 1 in the model stands for an add of one unit, and the count wraps around. The adds'
//! sequence numbers start at 1, or just below a power of ten, `u32::MAX` or `u64::MAX`.

use bisim::counter::replicated_counter::{Add, Added, Client, Ignored, Retry, Seen, count, read};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::store::{Answer, CallId, Error, Message, Request, Response, Revision, Store};
use bisim_models::common::Spec as _;
use bisim_models::counter::replicated_counter::{self as model, Action, ReplicatedCounter, State};
use proptest::prelude::{Just, Strategy, prop_oneof};
use serde::{Deserialize, Serialize};

use crate::counter::edges::{LAST_UNIT, UNITS};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

const NAME: &str = "counter";
const CLIENTS: u8 = 2;
const STORE: NodeId = NodeId(CLIENTS as u32);
/// The maximum number of adds per client.
const ADDS: u8 = 100;
/// The sequence numbers after which a client may start to number its adds.
const STARTS: [u64; 5] = [0, 7, 997, u32::MAX as u64 - 2, u64::MAX - ADDS as u64];

/// Corrupt stored values, which parse neither as a count nor as the record of a client's last add.
const DAMAGED: [&[u8]; 9] = [
    b"",
    b"many",
    b"\xff",
    b"1 ",
    b" 1",
    b"1 2 3",
    b"-1 1",
    b"9223372036854775808",
    b"18446744073709551616 1",
];

/// The name of the check that follows every operation.
pub(super) const SAME: &str = "the clients and the count are the model's";

/// An operation of one client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Operation {
    client: u8,
    what: What,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum What {
    /// The user asks for the first add that has no reply yet. The store executes the client's
    /// request, and the response arrives, intact or with this fault.
    Add(Option<Fault>),
    /// The client restarts without its memory.
    Crash,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Fault {
    Lost,
    /// The response has one of [`DAMAGED`] as the count if `counter`, or else in its last key.
    Damaged {
        counter: bool,
        value: u8,
    },
    /// The store answers with an error.
    Error,
    /// The response is that of another kind of request.
    Foreign,
    /// The response holds the results of this number of puts, and no reads.
    Puts(u8),
    /// The response has a later revision and no keys, as if the counter had been deleted.
    Deleted,
}

/// A mutant's parser, which converts the counter's stored value to a count.
pub(super) type Misreading = fn(&[u8]) -> i64;

/// Replaces the counter's value in a response by the count that `parse` makes of it.
pub(super) fn misread(result: &mut Result<Response, Error>, parse: Misreading) {
    if let Ok(Response { answer: Answer::Txn { answers, .. }, .. }) = result
        && let [.., Answer::Range { kvs, .. }, _] = &mut answers[..]
    {
        kvs.iter_mut().for_each(|key| key.value = parse(&key.value).to_string().into());
    }
}

/// The clients, their store, and the model.
pub(super) struct Values {
    clients: Vec<Client>,
    /// The number of adds that each client has completed.
    replied: [u8; CLIENTS as usize],
    store: Store,
    /// The amount that 1 in the model stands for.
    unit: i64,
    /// The offset from the model's sequence numbers of adds to those of the code.
    start: u64,
    bug: Option<Misreading>,
    model: ReplicatedCounter,
    state: State,
    /// The kinds of action that the model took in this operation, as indices, for coverage.
    taken: Vec<usize>,
}

fn client(number: u8) -> Client {
    Client::new(STORE, NAME, &number.to_string())
}

fn same<T: PartialEq + std::fmt::Debug>(what: &str, code: T, model: T) -> Result<(), Failed> {
    crate::threads::same(what, code, model)
        .map_err(|why| Failed { check: SAME, why: why.to_string() })
}

/// Returns the response after a fault, and the reason for which a client must ignore it.
fn faulty(mut response: Response, fault: Fault, seen: Seen) -> (Result<Response, Error>, Ignored) {
    let Answer::Txn { answers, .. } = &mut response.answer else {
        return (Ok(response), Ignored::NotACounter);
    };
    let keys = answers.iter_mut().filter_map(|answer| match answer {
        Answer::Range { kvs, .. } => Some(kvs),
        _ => None,
    });
    match fault {
        Fault::Lost | Fault::Error => return (Err(Error::TooLarge), Ignored::NotACounter),
        Fault::Foreign => response.answer = Answer::Put,
        Fault::Puts(puts) => *answers = vec![Answer::Put; puts.into()],
        Fault::Damaged { counter, value } => {
            // The first key is the counter. The last is the client's last add, if it has one.
            let mut keys = keys.flatten();
            if let Some(key) = if counter { keys.next() } else { keys.last() } {
                key.value = DAMAGED[usize::from(value) % DAMAGED.len()].to_vec().into();
            }
        }
        Fault::Deleted => {
            keys.for_each(Vec::clear);
            response.revision.0 += 1;
            let knew = seen.revision > Revision(0);
            return (Ok(response), if knew { Ignored::Deleted } else { Ignored::OldAnswer });
        }
    }
    (Ok(response), Ignored::NotACounter)
}

impl Values {
    fn step(&mut self, action: Action) -> Result<(), Failed> {
        let next = self.model.step(&self.state, &action);
        self.state =
            next.map_err(|why| Failed { check: SAME, why: format!("{action:?}: {why}") })?;
        self.taken.push(ReplicatedCounter::class_of(&action));
        Ok(())
    }

    fn amount(&self, value: u8) -> i64 {
        self.unit.wrapping_mul(value.into())
    }

    fn added(&self, added: model::Added) -> Added {
        Added { number: self.start + u64::from(added.number), value: self.amount(added.value) }
    }

    /// Delivers `event` to a client, and compares the client with the already updated model. If
    /// `reason` is set, the client must ignore the event. Returns the request that it sends.
    fn give(
        &mut self,
        client: usize,
        event: Event<Client>,
        reason: Option<Ignored>,
    ) -> Result<Option<Request>, Failed> {
        let mut effects = Effects::<Client>::new();
        self.clients[client].handle(event, &mut effects);
        let (mut sent, mut replied, mut ignored) = (None, None, None);
        for effect in effects.drain() {
            match effect {
                Effect::Send { message: Message::Request { request, .. }, .. } => {
                    sent = Some(request);
                }
                Effect::Reply { reply, .. } => replied = Some(reply),
                Effect::Ignore(why) => ignored = Some(why),
                _ => {}
            }
        }
        let model::Memory { seen, adding } = self.state.clients[client];
        let (last, found) = (seen.last.map(|last| self.added(last)), self.clients[client].seen());
        same("the client ignores the event as", ignored, reason)?;
        same("the client has seen", (found.value, found.last), (self.amount(seen.value), last))?;
        same("the client asks", sent.is_some(), reason.is_none() && adding.is_some())?;
        same("the reply is", replied, last.filter(|_| reason.is_none() && adding.is_none()))?;
        self.replied[client] += u8::from(replied.is_some());
        Ok(sent)
    }

    /// Makes a client begin its next add or retry its pending one, and returns its request.
    fn ask(&mut self, client: u8) -> Result<Option<Request>, Failed> {
        let index = usize::from(client);
        let number = self.replied[index] + 1;
        let add = Add { number: self.start.wrapping_add(number.into()), amount: self.unit };
        if self.state.clients[index].adding.is_some() {
            self.give(index, Event::Request(add), Some(Ignored::Busy))?;
            return self.give(index, Event::Fired(Retry), None);
        }
        self.give(index, Event::Fired(Retry), Some(Ignored::NothingToDo))?;
        self.step(Action::Begin { client, number })?;
        self.give(index, Event::Request(add), None)
    }

    fn execute(&mut self, request: &Request) -> Result<Response, Failed> {
        let result = self.store.execute(request, &mut Vec::new());
        let refused = |why| Failed { check: SAME, why: format!("the store refuses: {why:?}") };
        result.map_err(refused)
    }

    fn add(&mut self, client: u8, fault: Option<Fault>) -> Result<(), Failed> {
        let index = usize::from(client);
        let request = self.ask(client)?;
        let model::Memory { seen, adding } = self.state.clients[index];
        let Some((request, number)) = request.zip(adding) else { return Ok(()) };
        let added = model::Added { number, value: seen.value + 1 };
        self.step(Action::Execute { client, revision: seen.revision, added })?;
        let response = self.execute(&request)?;
        let counted = count(&self.execute(&read(&NAME.into()))?);
        same("the count is", counted, Some(self.amount(self.state.value)))?;
        let (mut result, reason) = match fault {
            Some(Fault::Lost) => return Ok(()),
            Some(fault) => {
                let (result, reason) = faulty(response, fault, self.clients[index].seen());
                (result, Some(reason))
            }
            None => {
                let State { revision, value, ref last, .. } = self.state;
                let seen = model::Seen { revision, value, last: last[index] };
                self.step(Action::Learn { client, seen })?;
                (Ok(response), None)
            }
        };
        if let Some(parse) = self.bug {
            misread(&mut result, parse);
        }
        let message = Message::Response { id: CallId(self.added(added).number), result };
        self.give(index, Event::Message { from: STORE, message }, reason).map(drop)
    }
}

impl Sequential for Values {
    type Model = ReplicatedCounter;
    type Operation = Operation;
    type Bug = Misreading;

    const SYSTEM_NAME: &'static str = "values";
    const SAMPLED: &'static str =
        "2 clients, amounts and numbers of 64 bits, damaged responses, up to 60 operations";
    const CHECKS: &'static [&'static str] = &[SAME];

    fn bounds() -> impl Strategy<Value = Bounds> {
        let drawn = (0..=LAST_UNIT, 0..STARTS.len() as u32);
        drawn.prop_map(|(unit, start)| bounds([("unit", unit), ("start", start)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        let damaged = (0..2, 0..DAMAGED.len() as u8)
            .prop_map(|(key, value)| Some(Fault::Damaged { counter: key == 0, value }));
        let others = [
            Fault::Lost,
            Fault::Error,
            Fault::Foreign,
            Fault::Puts(1),
            Fault::Puts(2),
            Fault::Deleted,
        ];
        let fault = prop_oneof![
            6 => Just(None),
            2 => damaged,
            2 => (0..others.len()).prop_map(move |which| Some(others[which])),
        ];
        (0..CLIENTS, 0..12, fault).prop_map(|(client, which, fault)| Operation {
            client,
            what: if which == 11 { What::Crash } else { What::Add(fault) },
        })
    }

    fn begin(bounds: &Bounds, bug: Option<Misreading>, _: Option<&'static str>) -> Option<Self> {
        let ranges = [("unit", 0..=LAST_UNIT), ("start", 0..=STARTS.len() as u32 - 1)];
        let [unit, start] = values(bounds, ranges)?;
        let model = ReplicatedCounter { clients: CLIENTS, adds: ADDS };
        Some(Self {
            clients: (0..CLIENTS).map(client).collect(),
            replied: [0; CLIENTS as usize],
            store: Store::default(),
            unit: UNITS[unit as usize].cast_signed(),
            start: STARTS[start as usize],
            bug,
            state: model.initial().pop()?,
            model,
            taken: Vec::new(),
        })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn sentence(&self, operation: &Operation) -> Option<String> {
        let event = match operation.what {
            What::Add(None) => "adds",
            What::Add(Some(Fault::Lost)) => "adds, and the store's response is lost",
            What::Add(Some(Fault::Error)) => "adds, and the store responds with an error",
            What::Add(Some(_)) => "adds, and the store's response is damaged",
            What::Crash => "restarts",
        };
        Some(format!("client {} {event}", operation.client % CLIENTS))
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let number = operation.client % CLIENTS;
        match operation.what {
            What::Add(fault) => self.add(number, fault)?,
            What::Crash => {
                self.clients[usize::from(number)] = client(number);
                self.step(Action::Crash { client: number })?;
            }
        }
        Ok(std::mem::take(&mut self.taken))
    }
}
