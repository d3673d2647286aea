//! Tests that the checks of the state never refuse a healthy cluster.

use std::cell::Cell;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::Path;

use tokio::time::timeout;

use super::backups::{founders, new_addresses};
use super::probe::{for_all, soon};
use super::*;

/// A state with hash maps, floats and a cache. Its newer version has the further field `N`.
#[derive(Default, Serialize, Deserialize)]
#[serde(from = "Stored<N>", bound(deserialize = "N: Deserialize<'de>"))]
struct Scores<N> {
    points: HashMap<u8, f64>,
    commands: HashSet<u64>,
    #[serde(flatten)]
    newer: N,
    /// The number of commands.
    #[serde(skip)]
    cache: usize,
}

#[derive(Deserialize)]
struct Stored<N> {
    points: HashMap<u8, f64>,
    commands: HashSet<u64>,
    #[serde(flatten)]
    newer: N,
}

impl<N> From<Stored<N>> for Scores<N> {
    fn from(Stored { points, commands, newer }: Stored<N>) -> Self {
        Self { cache: commands.len(), points, commands, newer }
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Old {}

#[derive(Default, Serialize, Deserialize)]
struct New {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    bonus: Option<u64>,
}

impl<N: Default + Serialize + serde::de::DeserializeOwned + 'static> StateMachine for Scores<N> {
    type Command = u64;
    type Output = usize;
    type Query = ();
    type Answer = usize;

    fn apply(&mut self, number: u64) -> usize {
        // Some quotients are infinite, or NaN.
        *self.points.entry(number as u8 % 16).or_default() +=
            (number % 3) as f64 / (number % 7) as f64;
        self.commands.insert(number);
        self.cache += 1;
        assert!(!number.is_multiple_of(100), "every member has this panic");
        self.cache
    }

    fn query(&self, (): ()) -> usize {
        self.cache
    }

    fn digest(&self) -> Option<u64> {
        Some(digest_of(&(&self.points, &self.commands, &self.newer)))
    }

    fn version() -> u64 {
        0
    }
}

struct Churn {
    algorithm: Algorithm,
    rng: fastrand::Rng,
    /// The folder that holds the members' folders.
    root: TempDir,
    members: Membership,
    nodes: BTreeMap<NodeId, Node>,
}

impl Churn {
    fn restore(algorithm: Algorithm, rng: fastrand::Rng, backup: Option<&[u8]>) -> Self {
        let (root, members) = (tempfile::tempdir().unwrap(), founders(&new_addresses(3)));
        let this = Self { algorithm, rng, root, members, nodes: BTreeMap::new() };
        let (root, members) = (this.root.path(), &this.members);
        let identity = |id| Identity::founder("test", algorithm, id, members);
        match backup {
            Some(it) => Node::restore_cluster::<Scores<New>>(root, "test", algorithm, members, it),
            None => {
                members.voters().try_for_each(|id| Node::create(folder(root, id), &identity(id)))
            }
        }
        .unwrap();
        this
    }

    fn client(&self) -> Client<Scores<Old>> {
        let addresses = self.members.iter().map(|(_, address)| address);
        Client::new("test", addresses).unwrap().with_timeout(PATIENCE)
    }

    /// Starts each member that is not running, with either version of the program.
    async fn open_all(&mut self) {
        for id in
            self.members.voters().filter(|id| !self.nodes.contains_key(id)).collect::<Vec<_>>()
        {
            let folder = folder(self.root.path(), id);
            let options = quick().with_snapshot_bytes(1 << self.rng.u32(9..16));
            let node = match self.rng.bool() {
                true => Node::open::<Scores<Old>>(folder, options).await,
                false => Node::open::<Scores<New>>(folder, options).await,
            };
            self.nodes.insert(id, node.unwrap());
        }
    }

    /// Kills or stops a member, which must not have failed.
    async fn end(&mut self, id: NodeId) {
        let node = self.nodes.remove(&id).unwrap();
        if self.rng.bool() {
            node.stop().await.unwrap();
        } else if let Ok(why) = timeout(Duration::ZERO, node.failure()).await {
            panic!("{why}");
        }
    }

    async fn end_all(&mut self) {
        for id in self.members.clone().voters() {
            self.end(id).await;
        }
    }

    /// Restarts one member or all, or replaces one by a joiner.
    async fn disturb(&mut self, client: &Client<Scores<Old>>) {
        let id = self.members.voters().nth(self.rng.usize(..3)).unwrap();
        match self.rng.u32(..6) {
            0 | 1 => self.end_all().await,
            2 => {
                self.end(id).await;
                let new = NodeId(self.members.voters().last().unwrap().0 + 1);
                let address = new_addresses(1).remove(0);
                let identity = Identity::joiner("test", self.algorithm, new, &address);
                Node::create(folder(self.root.path(), new), &identity).unwrap();
                self.members = self.members.clone().without(id).with_voter(new, address);
                self.open_all().await;
                soon(async || client.change_members(|_| self.members.clone()).await.is_ok()).await;
                // The change is complete only once the joiner has the state.
                let address = self.members.address(new).unwrap();
                let has_joined = |status: Status| status.members == self.members;
                soon(async || client.status_of(address).await.is_ok_and(has_joined)).await;
            }
            _ => self.end(id).await,
        }
        self.open_all().await;
    }
}

fn folder(root: &Path, id: NodeId) -> std::path::PathBuf {
    root.join(id.0.to_string())
}

async fn churn(algorithm: Algorithm, seed: u64, disturbances: u32) {
    let mut churn = Churn::restore(algorithm, fastrand::Rng::with_seed(seed), None);
    let (count, is_last) = (Cell::new(0), Cell::new(false));
    for _restores in 0..2 {
        churn.open_all().await;
        let client = churn.client();
        let load = async {
            while !is_last.take() {
                let number = count.get() + 1;
                match client.call(number).await {
                    Ok(commands) => assert_eq!(commands as u64, number, "{algorithm}, seed {seed}"),
                    error => fails(error, ErrorKind::Machine, "every member has this panic"),
                }
                count.set(number);
            }
        };
        let disturb = async {
            for _ in 0..disturbances {
                let goal = count.get() + churn.rng.u64(..40);
                soon(async || count.get() >= goal).await;
                churn.disturb(&client).await;
            }
            is_last.set(true);
        };
        tokio::join!(load, disturb);

        churn.end_all().await;
        let folders = churn.members.voters().map(|id| folder(churn.root.path(), id));
        let found = Node::backup_folders::<Scores<Old>>(folders).unwrap();
        assert!(found.warnings.iter().all(|it| it.contains("this panic")), "{:?}", found.warnings);
        assert_eq!(state_of::<Scores<New>>(&found.backup).cache as u64, count.get());
        churn = Churn::restore(algorithm, churn.rng, Some(&found.backup));
    }
}

#[tokio::test]
async fn a_healthy_cluster_is_never_refused() {
    for_all(async |algorithm| churn(algorithm, 0, 6).await).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_a_healthy_cluster_is_never_refused() {
    for seed in 1..=8 {
        for_all(async |algorithm| churn(algorithm, seed, 25).await).await;
    }
}
