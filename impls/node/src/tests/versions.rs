//! Tests of program versions that disagree about the fields of the state.

use std::collections::HashMap;

use serde::de::DeserializeOwned;
use tokio::time::timeout;

use super::ErrorKind::{Machine, Refused};
use super::backups::new_addresses;
use super::probe::for_all;
use super::*;

/// A machine that counts orders, and has the further fields `F`.
#[derive(Default, Serialize, Deserialize)]
struct Shop<F> {
    total: u64,
    more: F,
}

trait Fields: Default + Serialize + DeserializeOwned + 'static {
    fn order(&mut self) {}
}

impl<F: Fields> StateMachine for Shop<F> {
    /// Whether the order also updates `Shop::more`.
    type Command = bool;
    type Output = ();
    type Query = ();
    type Answer = u64;

    fn apply(&mut self, updates: bool) {
        self.total += 1;
        if updates {
            self.more.order();
        }
    }

    fn query(&self, (): ()) -> u64 {
        self.total
    }

    fn digest(&self) -> Option<u64> {
        Some(self.total)
    }

    fn version() -> u64 {
        0
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Old {}

impl Fields for Old {}

#[derive(Default, Serialize, Deserialize)]
struct New {
    #[serde(default)]
    orders: Option<u64>,
}

impl Fields for New {
    fn order(&mut self) {
        *self.orders.get_or_insert(0) += 1;
    }
}

/// A version after `New`, which drops the field `orders` on purpose.
#[derive(Default, Serialize, Deserialize)]
struct Retired {
    #[serde(default, skip_serializing, rename = "orders")]
    _orders: Option<u64>,
}

impl Fields for Retired {}

#[derive(Default, Serialize, Deserialize)]
struct Cached {
    #[serde(skip_deserializing)]
    cache: HashMap<String, u64>,
    #[serde(skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    recent: Vec<u64>,
}

impl Fields for Cached {
    fn order(&mut self) {
        self.cache.insert(format!("order {}", self.cache.len()), 1);
        self.recent.push(1);
    }
}

/// Founds a cluster of one member, whose folder then holds a snapshot and 50 orders.
async fn run<F: Fields>(algorithm: Algorithm, updates: bool) -> (TempDir, Node, Client<Shop<F>>) {
    let (mut folders, addresses, _) = found(algorithm, 1);
    let node = Node::open::<Shop<F>>(&folders[0], quick()).await.unwrap();
    let client = Client::<Shop<F>>::new("test", addresses).unwrap().with_timeout(PATIENCE);
    for _ in 0..50 {
        client.call(updates).await.unwrap();
    }
    // Restart the member. It then no longer holds the entries before its snapshot, so a joiner must
    // fetch the snapshot.
    drop(node);
    let node = Node::open::<Shop<F>>(&folders[0], quick()).await.unwrap();
    (folders.remove(0), node, client)
}

#[tokio::test]
async fn an_old_program_refuses_a_folder_that_it_would_truncate() {
    for_all(async |algorithm| {
        let (folder, node, client) = run::<New>(algorithm, true).await;
        drop(node);
        let words = "lose the field `orders`";
        fails(Node::open::<Shop<Old>>(&folder, quick()).await, Machine, words);
        fails(backup_of::<Shop<Old>>(&folder), Machine, words);
        let backup = backup_of::<Shop<New>>(&folder).unwrap();
        assert_eq!(state_of::<Shop<New>>(&backup).more.orders, Some(50));
        let _node = Node::open::<Shop<Retired>>(&folder, quick()).await.unwrap();
        assert_eq!(client.read(()).await, Ok(50));
    })
    .await;
}

#[tokio::test]
async fn an_old_joiner_takes_a_snapshot_only_while_the_new_field_is_none() {
    for_all(async |algorithm| {
        for updates in [false, true] {
            let (_folder, _node, client) = run::<New>(algorithm, updates).await;
            let (folder, address) = (tempfile::tempdir().unwrap(), new_addresses(1).remove(0));
            let identity = Identity::joiner("test", algorithm, NodeId(2), &address);
            Node::create(&folder, &identity).unwrap();
            let old = Node::open::<Shop<Old>>(&folder, quick()).await.unwrap();
            let join = async {
                let add = |all: Membership| all.with_learner(NodeId(2), &address);
                probe::soon(async || client.change_members(add).await.is_ok()).await;
                let mut watch = old.watch();
                while watch.next().await.is_some_and(|it| it.role != Role::Learner) {}
                watch
            };
            let mut watch = timeout(PATIENCE, join).await.unwrap();
            if updates {
                assert_eq!(timeout(PATIENCE / 6, watch.next()).await, Ok(None));
                fails(Err::<(), _>(old.failure().await), Machine, "lose the field `orders`");
            } else {
                old.stop().await.unwrap();
            }
        }
    })
    .await;
}

#[tokio::test]
async fn a_state_with_a_cache_that_is_not_read_back_restores() {
    let (folder, node, client) = run::<Cached>(Algorithm::Raft, true).await;
    let backup = client.backup().await.unwrap();
    drop(node);
    let _node = Node::open::<Shop<Cached>>(&folder, quick()).await.unwrap();
    assert_eq!(client.read(()).await, Ok(50));

    fails(restore_alone::<Shop<Old>>(&backup), Refused, "field `cache`");
    let (parent, addresses) = restore_alone::<Shop<Cached>>(&backup).unwrap();
    let _node = Node::open::<Shop<Cached>>(parent.path().join("1"), quick()).await.unwrap();
    let client = Client::<Shop<Cached>>::new("test", addresses).unwrap().with_timeout(PATIENCE);
    assert_eq!(client.read(()).await, Ok(50));
}

#[test]
fn an_old_member_admits_a_command_whose_new_field_is_skipped() {
    #[derive(Default, Serialize)]
    struct Skipped {
        #[serde(skip_serializing_if = "Option::is_none")]
        orders: Option<u64>,
    }

    fn admit(command: &impl Serialize) -> Result<(), String> {
        machine::admit::<Old>(&machine::pack([0; 8], command).unwrap()).map(drop)
    }

    assert_eq!(admit(&Skipped::default()), Ok(()));
    assert!(admit(&Skipped { orders: Some(1) }).is_err());
    assert!(admit(&New::default()).unwrap_err().contains("`skip_serializing_if`"));
}
