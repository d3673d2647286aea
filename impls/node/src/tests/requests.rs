//! Clients and members in one process: limits, wrong requests, and sessions.

use bisim::service::Machine as _;
use bisim::session::ClientId;
use tokio::task::JoinSet;

use super::ErrorKind::{Machine, Refused, Unavailable, Unknown};
use super::*;
use crate::machine::{Encoded, pack};
use crate::network::wire::MAX_MESSAGE;

#[derive(Default, Serialize, Deserialize)]
struct Other;

impl StateMachine for Other {
    type Command = f64;
    type Output = ();
    type Query = ();
    type Answer = ();

    fn apply(&mut self, _: f64) {}
    fn query(&self, (): ()) {}

    fn digest(&self) -> Option<u64> {
        None
    }

    fn version() -> u64 {
        0
    }
}

/// Returns a command whose encoded size is `bytes`, which must be at least 20 kB.
fn sized(bytes: usize) -> Order {
    Order::Add(vec![7; bytes - 11].into())
}

#[tokio::test]
async fn a_bad_request_harms_no_member() {
    let (folders, addresses, client) = found(Algorithm::Raft, 1);
    let node = Node::open::<Counter>(&folders[0], Options::default()).await.unwrap();
    fails(client.call(Order::AddAndPanic).await, Machine, "panicked: as\\nordered");
    fails(client.read(usize::MAX).await, Machine, "panicked");
    fails(client.read(MAX_ANSWER).await, Machine, "ask for less");
    fails(client.call(sized(MAX_COMMAND + 1)).await, Refused, "split it");
    let other = Client::<Other>::new("test", &addresses).unwrap();
    fails(other.call(1.0).await, Refused, "use the same types");
    fails(other.read(()).await, Machine, "use the same types");
    fails(client.transfer_leadership(NodeId(9)).await, Refused, "no voter");
    fails(client.change_members(|all| all.without(NodeId(1))).await, Refused, "needs a voter");
    let twin = client.change_members(|all| all.with_voter(NodeId(2), &addresses[0]));
    fails(twin.await, Refused, "give each its own host or port");

    let mut raw = probe::Raw::dial(&addresses[0]).await;
    assert!(raw.ask(wire::Ask::Read(vec![0; MAX_MESSAGE].into()), 0).await.is_none());

    node.stop().await.unwrap();
    let _node = open(&folders[0]).await.unwrap();
    assert_eq!(client.call(sized(MAX_COMMAND)).await, Ok(2), "the panic has counted once");
}

#[test]
fn a_member_stops_at_a_command_or_a_snapshot_of_other_types() {
    let halts = |run: fn()| {
        let error = std::panic::catch_unwind(run).map_err(|panic| *panic.downcast().unwrap());
        fails(error, Machine, "cannot decode");
    };
    halts(|| _ = Encoded::<Other>::default().apply(&pack([0; 8], &ADD).unwrap()));
    halts(|| _ = Encoded::<Other>::restore(&Encoded::<Counter>::default().snapshot()));
}

#[tokio::test]
async fn clients_that_pick_the_same_id_each_get_their_commands_applied() {
    let (folders, addresses, _) = found(Algorithm::Raft, 1);
    let _node = open(&folders[0]).await.unwrap();
    let clients = [(); 3].map(|()| Client::<Counter>::new("test", &addresses).unwrap());
    clients.iter().for_each(|client| client.sessions.skip(ClientId(1 << 63)));
    for (count, client) in (1..).zip([0, 1, 0, 2, 1, 2]) {
        assert_eq!(clients[client].call(ADD).await, Ok(count));
    }
}

#[tokio::test]
async fn calls_that_overflow_the_queues_are_applied_exactly_once() {
    for algorithm in Algorithm::ALL {
        let (folders, _, client) = found(*algorithm, 3);
        let mut nodes = Vec::new();
        for folder in &folders {
            nodes.push(Node::open::<Counter>(folder, Options::default()).await.unwrap());
        }
        let calls = JoinSet::from_iter((0..400).map(|number| {
            let client = client.clone();
            async move {
                let (order, padding) =
                    if number < 14 { (sized(MAX_COMMAND), MAX_COMMAND) } else { (ADD, 0) };
                let count = client.call(order).await.unwrap();
                assert!(client.read(padding).await.unwrap().0 >= count);
                count
            }
        }));
        let mut counts = calls.join_all().await;
        counts.sort_unstable();
        assert_eq!(counts, Vec::from_iter(1..=400), "{algorithm}");
    }
}

/// Repeats a call until it fails with `kind`. On a loaded machine, a short timeout can expire at
/// any stage of a call, so one try is not enough.
async fn fails_soon(client: &Client<Counter>, kind: ErrorKind) {
    for _ in 0..20 {
        if client.call(ADD).await.unwrap_err().kind() == kind {
            return;
        }
    }
    panic!("no call has failed as {kind:?}");
}

#[tokio::test]
async fn an_error_tells_whether_a_call_may_have_been_applied() {
    let (folders, _, client) = found(Algorithm::Raft, 2);
    let hasty = client.clone().with_timeout(Duration::from_millis(300));
    let options = Options::default().with_tick(Duration::from_millis(500));
    let first = Node::open::<Counter>(&folders[0], options.clone()).await.unwrap();
    fails_soon(&hasty, Unavailable).await;
    let mut nodes = vec![first, Node::open::<Counter>(&folders[1], options).await.unwrap()];
    assert_eq!(client.call(ADD).await, Ok(1));
    let follower = usize::from(client.status().await.unwrap().id == NodeId(1));
    nodes.remove(follower).stop().await.unwrap();
    fails_soon(&hasty, Unknown).await;
}

#[tokio::test]
async fn an_idle_client_follows_the_cluster_to_new_members() {
    let (folders, addresses, operator) = found(Algorithm::Zab, 1);
    let founder = open(&folders[0]).await.unwrap();
    let idle = Client::<Counter>::new("test", &addresses).unwrap().with_timeout(PATIENCE);
    assert_eq!(idle.call(ADD).await, Ok(1));
    let (id, address) = (NodeId(2), ports::free_address().unwrap());
    let folder = tempfile::tempdir().unwrap();
    Node::create(&folder, &Identity::joiner("test", Algorithm::Zab, id, &address)).unwrap();
    let _joiner = open(&folder).await.unwrap();
    operator.change_members(|all| all.with_learner(id, &address)).await.unwrap();
    let reader = Client::<Counter>::new("test", [&address]).unwrap().with_timeout(PATIENCE);
    assert_eq!(reader.read(0).await.unwrap().0, 1);
    operator.change_members(|all| all.with_voter(id, &address).without(NodeId(1))).await.unwrap();
    founder.stop().await.unwrap();
    assert_eq!(idle.call(ADD).await, Ok(2));
    let comeback = operator.change_members(|all| all.with_voter(NodeId(1), &addresses[0]));
    fails(comeback.await, Refused, "join under a new id");
}

/// `Security::check` only parses an address, so this test opens no socket.
#[test]
fn plain_text_needs_loopback_or_an_option() {
    for address in ["127.0.0.1:1", "localhost:65535", "[::1]:7001"] {
        Security::default().check(address).unwrap();
    }
    for address in ["0.0.0.0:7001", "[::]:7001", "localhost.test:7001"] {
        fails(Security::default().check(address), Refused, "use TLS");
        Security::insecure_plain_text().check(address).unwrap();
    }
    fails(Security::default().check("127.0.0.256:1"), Refused, "is not a valid address");
    let wildcard = Identity::joiner("test", Algorithm::Raft, NodeId(1), "0.0.0.0:1");
    fails(wildcard.check(), Refused, "cannot connect to the wildcard");
    for address in ["", "a", ":1", "a:0", "a:65536", "http://a:1", "a:1/", "b@a:1", "::1:1"] {
        fails(Security::insecure_plain_text().check(address), Refused, "is not a valid address");
    }
}

#[tokio::test]
async fn a_member_gets_a_new_address_only_if_it_answers_there() {
    let (folders, addresses, client) = found(Algorithm::Raft, 2);
    let _first = open(&folders[0]).await.unwrap();
    let second = open(&folders[1]).await.unwrap();
    let new = ports::free_address().unwrap();
    let moved = |all: Membership| all.with_voter(NodeId(2), &new);
    fails(client.change_members(moved).await, Refused, "at the new address first");
    let swapped = |all: Membership| {
        all.with_voter(NodeId(1), &addresses[1]).with_voter(NodeId(2), &addresses[0])
    };
    fails(client.change_members(swapped).await, Refused, "address belongs to member 2");
    second.stop().await.unwrap();
    let second = Node::open::<Counter>(&folders[1], quick().with_listen(&new)).await.unwrap();
    let client = Client::<Counter>::new("test", [&addresses[0], &new]).unwrap();
    let client = client.with_timeout(PATIENCE);
    client.change_members(moved).await.unwrap();
    assert_eq!(client.call(ADD).await, Ok(1));
    second.stop().await.unwrap();
    let _second = open(&folders[1]).await.unwrap();
    assert_eq!(client.status_of(&new).await.unwrap().id, NodeId(2), "it stays at its new address");
}

#[tokio::test]
async fn a_member_does_not_start_if_its_initial_state_cannot_be_decoded() {
    #[derive(Default, Serialize, Deserialize)]
    struct Forgetful {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        names: Vec<String>,
    }

    impl StateMachine for Forgetful {
        type Command = ();
        type Output = ();
        type Query = ();
        type Answer = ();

        fn apply(&mut self, (): ()) {}
        fn query(&self, (): ()) {}

        fn digest(&self) -> Option<u64> {
            None
        }

        fn version() -> u64 {
            0
        }
    }

    let (folders, ..) = found(Algorithm::Raft, 1);
    fails(Node::open::<Forgetful>(&folders[0], quick()).await, Machine, "missing field `names`");
}

#[test]
fn create_reports_an_unfinished_folder_as_not_empty() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("committed"), "").unwrap();
    let identity = Identity::joiner("test", Algorithm::Raft, NodeId(1), "127.0.0.1:1");
    fails(Node::create(&folder, &identity), Refused, "is not empty: choose an empty folder");
}
