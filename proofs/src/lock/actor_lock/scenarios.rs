//! The shipped lock as a system under test, and the scenarios that are run on it.

use std::fmt;
use std::sync::Mutex;

use bisim_models::lock::actor_lock::{self as model, Action, ActorLock, Request, State};
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, prop_oneof};
use serde::{Deserialize, Serialize};

use super::mapping::{ActorLockAlgorithm, ActorLockMapping};
use crate::lock::excluded;
use crate::threads::{
    Algorithm, Group, Loom, Noted, Plain, Runtime, Samples, Scenario, Shuttle, System, Tell,
};

use Request::{Acquire, Leave, Release};

/// A call of a client. A client that has left makes no more calls.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Call {
    /// The index of the calling client.
    pub client: u8,
    /// The request that it makes.
    pub request: Request,
}

impl fmt::Debug for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{:?}", self.client, self.request)
    }
}

impl Algorithm for ActorLockAlgorithm {
    type Model = ActorLock;
    type Setup = ();
    type Call = Call;
    /// The actor's reply, or `true` for `Leave`.
    type Outcome = bool;
    type Step = Noted;
    type Mapping = ActorLockMapping;
    type OnLoom = Locked<Loom, bisim_loom::lock::LockClient>;
    type OnShuttle = Locked<Shuttle, bisim_shuttle::lock::LockClient>;

    const SOURCE: &'static str = "lock/actor_lock.rs";
    const SCRIPTED: bool = true;

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        vec![("clients", scenarios.iter().map(clients_of).max().unwrap_or(1))]
    }

    fn lanes(scenario: &Scenario<Call>) -> Vec<String> {
        let threads = (0..scenario.threads()).map(|thread| format!("thread {thread}"));
        threads.chain(["the actor".to_owned()]).collect()
    }

    /// Bounds the preemptions, because two clients and the actor have millions of interleavings. A
    /// quick run checks request and reply with one client, and the lock's handover with two.
    fn groups(quick: bool) -> Vec<Group<Self>> {
        let pair = Group::new("a pair", vec![clients([&[Acquire], &[Acquire]])]);
        if quick {
            return vec![one_client(), pair.bounded(0)];
        }
        let releases =
            vec![clients([&[Acquire], &[Release]]), clients([&[Acquire, Release], &[Acquire]])];
        vec![pair.bounded(1), Group::new("pairs that release", releases).bounded(1)]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![one_client()]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let request = prop_oneof![3 => Just(Acquire), 2 => Just(Release)];
        let together = vec(vec(request, 1..=4), 2..=3).prop_map(|calls| scenario(&calls));
        let request = prop_oneof![8 => Just(Acquire), 7 => Just(Release), 1 => Just(Leave)];
        let in_turn = (1..=5_u8, vec((0..5_u8, request), 0..=40));
        let in_turn = in_turn.prop_map(|(clients, calls)| in_turn_of(clients, &calls));
        vec![
            Samples::new("2 or 3 clients and the owner, 1 to 4 calls each", together),
            Samples::new("1 to 5 clients, up to 40 calls one after the other", in_turn),
        ]
    }

    fn begins(_state: &State, action: &Action) -> Option<usize> {
        match *action {
            Action::Ask { client, .. } | Action::Leave { client } => Some(client.into()),
            Action::Serve | Action::Hear { .. } => None,
        }
    }

    /// Returns whether `call` can begin with `action`. The model also lets a client leave while it
    /// awaits a reply. The code cannot do that, because the client blocks inside its call.
    fn is_first(call: Call, state: &State, action: &Action) -> bool {
        match *action {
            Action::Ask { request, .. } => call.request == request,
            _ => {
                let client = state.clients[usize::from(call.client)];
                call.request == Leave && matches!(client, model::Client::Idle { .. })
            }
        }
    }
}

fn one_client() -> Group<ActorLockAlgorithm> {
    Group::new("one client", vec![clients([&[Acquire, Release]])]).bounded(1)
}

fn clients_of(scenario: &Scenario<Call>) -> usize {
    let clients = scenario.calls.iter().flatten().map(|call| usize::from(call.client) + 1);
    clients.max().unwrap_or(1)
}

/// Returns a scenario in which client `i` makes `requests[i]` on its own thread, and then leaves.
pub fn clients<const C: usize>(requests: [&[Request]; C]) -> Scenario<Call> {
    scenario(&requests.map(<[Request]>::to_vec))
}

fn scenario(requests: &[Vec<Request>]) -> Scenario<Call> {
    let calls = (0..).zip(requests).map(|(client, requests)| {
        let requests = requests.iter().copied().chain([Leave]);
        requests.map(|request| Call { client, request }).collect()
    });
    Scenario { setup: (), calls: calls.collect() }
}

/// Returns a scenario in which a single thread makes the calls of all clients in sequence.
fn in_turn_of(clients: u8, calls: &[(u8, Request)]) -> Scenario<Call> {
    let ends = (0..clients).map(|client| (client, Leave));
    let mut left = vec![false; clients.into()];
    let calls = calls.iter().copied().chain(ends).filter_map(|(client, request)| {
        let client = client % clients;
        let gone = &mut left[usize::from(client)];
        let call = (!*gone).then_some(Call { client, request });
        *gone |= request == Leave;
        call
    });
    Scenario { setup: (), calls: vec![calls.collect()] }
}

/// A client of a lock. It leaves when it is dropped.
pub trait Client: Sized + Send + 'static {
    /// Starts the lock's actor as thread number `owner`, and returns `clients` new clients.
    fn start(owner: usize, clients: usize) -> Vec<Self>;

    /// Requests the lock, and returns whether the actor granted it.
    fn acquire(&self) -> bool;

    /// Releases the lock, and returns whether the client held it.
    fn release(&self) -> bool;
}

macro_rules! shipped {
    ($($copy:ident)*) => {$(
        impl Client for $copy::lock::LockClient {
            fn start(_owner: usize, clients: usize) -> Vec<Self> {
                let lock = $copy::lock::ActorLock::start();
                (0..clients).map(|_| lock.client()).collect()
            }

            fn acquire(&self) -> bool {
                self.acquire()
            }

            fn release(&self) -> bool {
                self.release()
            }
        }
    )*};
}

shipped!(bisim_loom bisim_shuttle);

/// A system under test whose clients increment a non-atomic counter each time they get the lock.
pub struct Locked<R: Runtime, C> {
    /// The clients, each used by only one thread. An entry is `None` once its client has left.
    clients: Vec<Mutex<Option<C>>>,
    count: R::Plain,
}

impl<R: Runtime, C: Client> System<ActorLockAlgorithm> for Locked<R, C> {
    type Runtime = R;

    fn new(scenario: &Scenario<Call>, _: &Tell<ActorLockAlgorithm>) -> Self {
        let clients = C::start(scenario.threads(), clients_of(scenario)).into_iter();
        let clients = clients.map(|client| Mutex::new(Some(client))).collect();
        Self { clients, count: R::Plain::default() }
    }

    fn call(&self, _thread: usize, Call { client, request }: Call) -> bool {
        let client = &self.clients[usize::from(client)];
        let mut client = client.lock().expect("no other thread uses the client");
        let present = client.as_ref().expect("a client that has left makes no calls");
        match request {
            Acquire => {
                let acquired = present.acquire();
                if acquired {
                    self.count.set(self.count.get() + 1);
                }
                acquired
            }
            Release => present.release(),
            Leave => {
                *client = None;
                true
            }
        }
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        let acquisitions = results.iter().filter(|(call, _)| call.request == Acquire);
        excluded(self.count.get(), acquisitions.map(|(_, acquired)| *acquired))
    }
}
