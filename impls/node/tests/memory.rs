//! The peak heap of a start after an upgrade, compared with that of a plain start.
//!
//! `BISIM_ORDERS` sets the size of the state, and `--nocapture` prints the figures.
//!
//! ```sh
//! BISIM_ORDERS=50000 cargo test -p bisim-node-tests --test memory -- --nocapture
//! ```
#![cfg(test)]

#[path = "../../../benches/allocations.rs"]
pub mod allocations;
#[path = "../examples/kv/ports.rs"]
mod ports;

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

use bisim_node::{Algorithm, Client, Identity, Membership, Node, NodeId, Options, StateMachine};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;

#[global_allocator]
static ALLOCATOR: allocations::Counting = allocations::Counting;

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Payment {
    Card { digits: u64 },
}

/// Defines a version of a state machine with two maps of orders, one with numbers as keys and one
/// with strings.
macro_rules! version {
    ($name:ident, $(#[$renamed:meta])? orders: $order:ident { $($fields:tt)* }) => {
        #[derive(Serialize, Deserialize)]
        struct $order { customer: String, payment: Payment, $($fields)* }

        #[derive(Default, Serialize, Deserialize)]
        struct $name { $(#[$renamed])? orders: (HashMap<u64, $order>, HashMap<String, $order>) }

        impl StateMachine for $name {
            /// New orders, in JSON.
            type Command = String;
            type Output = ();
            type Query = ();
            type Answer = ();

            fn apply(&mut self, json: String) {
                let (numbered, named): (Vec<_>, Vec<_>) = serde_json::from_str(&json).unwrap();
                self.orders.0.extend::<Vec<(_, _)>>(numbered);
                self.orders.1.extend::<Vec<(_, _)>>(named);
            }

            fn query(&self, (): ()) {}

            fn digest(&self) -> Option<u64> {
                None
            }

            fn version() -> u64 {
                0
            }
        }
    };
}

version!(Plain, orders: PlainOrder { total: u64 });
version!(Renamed, orders: RenamedOrder { #[serde(alias = "total")] sum: u64 });
version!(Unread, orders: UnreadOrder { #[serde(skip_deserializing)] total: u64 });
version!(Dropped, orders: DroppedOrder {
    #[serde(default, skip_serializing, rename = "total")] _total: IgnoredAny,
    #[serde(default, skip_serializing_if = "Option::is_none")] tip: Option<u64>,
});
version!(Moved, #[serde(default, rename = "sales", alias = "orders")] orders: MovedOrder {
    total: u64,
    #[serde(default)] tip: u64,
});

fn founder() -> Membership {
    Membership::default().with_voter(NodeId(1), ports::free_address().unwrap())
}

fn without_snapshots() -> Options {
    Options::default().with_snapshot_bytes(1 << 30)
}

/// Returns the backup of a [`Plain`] state with `count` orders.
async fn backup(count: u64, has_string_keys: bool) -> Vec<u8> {
    let (folder, founders) = (tempfile::tempdir().unwrap(), founder());
    let identity = Identity::founder("test", Algorithm::Raft, NodeId(1), &founders);
    Node::create(&folder, &identity).unwrap();
    let _node = Node::open::<Plain>(&folder, without_snapshots()).await.unwrap();
    let client = Client::<Plain>::new("test", founders.address(NodeId(1))).unwrap();
    let client = client.with_timeout(Duration::from_secs(600));
    for batch in Vec::from_iter(0..count).chunks(5000) {
        let (mut numbered, mut named) = (Vec::new(), Vec::new());
        for &id in batch {
            let (customer, payment) = (format!("customer {id}"), Payment::Card { digits: id });
            let order = PlainOrder { customer, payment, total: id + 1 };
            match has_string_keys {
                true => named.push((id.to_string(), order)),
                false => numbered.push((id, order)),
            }
        }
        client.call(serde_json::to_string(&(numbered, named)).unwrap()).await.unwrap();
    }
    client.backup().await.unwrap()
}

/// Returns the peak heap, in bytes, while `M` opens a folder that [`Plain`] has written.
fn peak_bytes<M: StateMachine>(runtime: &Runtime, folder: &Path) -> u64 {
    let open = Node::open::<M>(folder, without_snapshots());
    allocations::counted(|| drop(runtime.block_on(open).unwrap())).peak
}

#[test]
fn a_start_after_an_upgrade_needs_at_most_twice_the_memory_of_a_plain_start() {
    let count = std::env::var("BISIM_ORDERS").map_or(10_000, |it| it.parse().unwrap());
    let runtime = &Runtime::new().unwrap();
    for has_string_keys in [false, true] {
        let backup = &runtime.block_on(backup(count, has_string_keys));
        let (parent, founders) = (tempfile::tempdir().unwrap(), founder());
        Node::restore_cluster::<Plain>(&parent, "test", Algorithm::Raft, &founders, backup)
            .unwrap();
        let folder = &parent.path().join("1");
        let plain = peak_bytes::<Plain>(runtime, folder);
        let peaks = [
            ("renamed", peak_bytes::<Renamed>(runtime, folder)),
            ("unread", peak_bytes::<Unread>(runtime, folder)),
            ("dropped", peak_bytes::<Dropped>(runtime, folder)),
            ("moved", peak_bytes::<Moved>(runtime, folder)),
        ];
        let size = backup.len();
        println!("string keys: {has_string_keys}, encoded: {size}, plain: {plain}, {peaks:?}");
        assert!(peaks.iter().all(|(_, peak)| *peak <= 2 * plain));
    }
}
