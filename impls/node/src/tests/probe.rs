//! Test helpers: a state machine with slow or large steps, in-process clusters, and log capture.

use std::collections::BTreeMap;
use std::sync::{Mutex, Once};
use std::time::Instant;
use std::{io, thread};

use tokio::time::{sleep, timeout};

use super::*;
use crate::network::wire::{Answer, Ask, Hello, Process, Request};
use crate::network::{Arrival, Inbox, dial};

/// How often each query has run, by its name.
static RUNS: Mutex<BTreeMap<String, usize>> = Mutex::new(BTreeMap::new());
static LOG: Mutex<Vec<u8>> = Mutex::new(Vec::new());

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Probe {
    count: u64,
    ballast: Vec<Bytes>,
    /// The time that encoding the state takes.
    #[serde(serialize_with = "slowly")]
    encoding_millis: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Add {
    pub(super) output_bytes: usize,
    pub(super) millis: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Change {
    Add(Add),
    Load(Bytes),
    Unload,
    EncodeIn(u64),
}

pub(super) const ONE: Change = Change::Add(Add { output_bytes: 0, millis: 0 });

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Look {
    pub(super) name: String,
    pub(super) answer_bytes: usize,
    pub(super) millis: u64,
}

impl StateMachine for Probe {
    type Command = Change;
    type Output = (u64, Bytes);
    type Query = Look;
    type Answer = (u64, Bytes);

    fn apply(&mut self, change: Change) -> (u64, Bytes) {
        match change {
            Change::Add(Add { output_bytes, millis }) => {
                thread::sleep(Duration::from_millis(millis));
                self.count += 1;
                return (self.count, vec![7; output_bytes].into());
            }
            Change::Load(bytes) => self.ballast.push(bytes),
            Change::Unload => self.ballast.clear(),
            Change::EncodeIn(millis) => self.encoding_millis = millis,
        }
        (self.count, Bytes::new())
    }

    fn query(&self, look: Look) -> (u64, Bytes) {
        *RUNS.lock().unwrap().entry(look.name).or_default() += 1;
        thread::sleep(Duration::from_millis(look.millis));
        (self.count, vec![7; look.answer_bytes].into())
    }

    fn digest(&self) -> Option<u64> {
        None
    }

    fn version() -> u64 {
        0
    }
}

fn slowly<S: serde::Serializer>(millis: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    thread::sleep(Duration::from_millis(*millis));
    serializer.serialize_u64(*millis)
}

pub(super) fn runs(name: &str) -> usize {
    RUNS.lock().unwrap().get(name).copied().unwrap_or(0)
}

pub(super) fn client_of(addresses: &[String]) -> Client<Probe> {
    Client::new("test", addresses).unwrap().with_timeout(PATIENCE)
}

pub(super) async fn count(client: &Client<Probe>) -> u64 {
    client.read(Look::default()).await.unwrap().0
}

/// A cluster whose members run in this process. Member 1 is at index 0 of each vector.
pub(super) struct Cluster {
    pub(super) nodes: Vec<Option<Node>>,
    pub(super) folders: Vec<TempDir>,
    pub(super) addresses: Vec<String>,
    pub(super) client: Client<Probe>,
}

impl Cluster {
    pub(super) fn closed(algorithm: Algorithm, size: u32) -> Self {
        let (folders, addresses, _) = found(algorithm, size);
        let nodes = folders.iter().map(|_| None).collect();
        Self { nodes, folders, client: client_of(&addresses), addresses }
    }

    pub(super) async fn new(algorithm: Algorithm, size: u32, options: &Options) -> Self {
        let mut cluster = Self::closed(algorithm, size);
        cluster.open_all(options).await;
        cluster
    }

    pub(super) async fn open_all(&mut self, options: &Options) {
        for at in 0..self.nodes.len() {
            self.open(at, options.clone()).await;
        }
    }

    pub(super) async fn open(&mut self, at: usize, options: Options) {
        self.nodes[at] = Some(Node::open::<Probe>(&self.folders[at], options).await.unwrap());
    }

    pub(super) fn node(&self, at: usize) -> &Node {
        self.nodes[at].as_ref().unwrap()
    }

    pub(super) async fn status(&self, at: usize) -> Status {
        self.client.status_of(&self.addresses[at]).await.unwrap()
    }

    pub(super) async fn leader(&self) -> usize {
        self.client.status().await.unwrap().id.0 as usize - 1
    }

    /// Waits until the leader knows that every member has all its entries.
    pub(super) async fn settles(&self) {
        let is_level = |peer: &Peer| peer.lag == 0 && peer.silence.is_some();
        soon(async || self.client.status().await.unwrap().peers.iter().all(is_level)).await;
    }
}

/// Runs `test` for all algorithms at once. Asserts that no member warns of an invalid message.
pub(super) async fn for_all(test: impl AsyncFn(Algorithm)) {
    capture_log();
    tokio::join!(test(Algorithm::Raft), test(Algorithm::Zab), test(Algorithm::MultiPaxos));
    invalid::assert_none_logged();
}

pub(super) async fn soon(mut condition: impl AsyncFnMut() -> bool) {
    let start = Instant::now();
    while !condition().await {
        assert!(start.elapsed() < PATIENCE, "the condition does not come true");
        sleep(Duration::from_millis(10)).await;
    }
}

/// A raw client connection, which sends requests without the retries and routing of `Client`.
pub(super) struct Raw(Inbox);

impl Raw {
    pub(super) async fn dial(address: &str) -> Self {
        let hello = Hello::Client { cluster: "test".into() };
        Self(dial(address, &Security::default(), &hello, Process::new(), PATIENCE).await.unwrap().0)
    }

    /// Returns the answer, or `None` if the member closes the connection.
    pub(super) async fn ask(&mut self, ask: Ask, patience: u64) -> Option<Answer> {
        assert!(self.0.outbox.offer(wire::encode(&Request { number: 1, ask, patience })));
        loop {
            let arrival = timeout(PATIENCE, self.0.next(|| None)).await.unwrap().ok()??;
            if let Arrival::Message(message) = arrival
                && let (1_u64, answer) = wire::decode(&message).unwrap()
                && !matches!(answer, Answer::Leader(_))
            {
                return Some(answer);
            }
        }
    }
}

struct Log;

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        LOG.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Begins to collect the log of all members in this process.
pub(super) fn capture_log() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| tracing_subscriber::fmt().with_ansi(false).with_writer(|| Log).init());
}

pub(super) async fn logs(words: &str) {
    soon(async || times_logged(words) > 0).await;
}

pub(super) fn times_logged(words: &str) -> usize {
    String::from_utf8_lossy(&LOG.lock().unwrap()).matches(words).count()
}
