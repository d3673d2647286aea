//! Processes of the example, and clusters of them.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use bisim_node::{Algorithm, Client, Identity, Membership, Node, NodeId};
use tempfile::{NamedTempFile, TempDir};

use crate::ports::free_address;
use crate::proxy::Proxies;
use crate::store::Store;

pub(crate) const PATIENCE: Duration = Duration::from_secs(120);
pub(crate) const NAME: &str = "test-cluster";

pub(crate) fn kv() -> Command {
    Command::new(&*crate::example::PROGRAM)
}

pub(crate) async fn pause(milliseconds: u64) {
    tokio::time::sleep(Duration::from_millis(milliseconds)).await;
}

/// Polls `condition` for up to `PATIENCE`, and returns whether it became true.
#[must_use]
pub(crate) async fn soon(mut condition: impl AsyncFnMut() -> bool) -> bool {
    let start = Instant::now();
    while start.elapsed() < PATIENCE {
        if condition().await {
            return true;
        }
        pause(30).await;
    }
    false
}

/// A child process whose output is captured. Dropping it kills the process, and asserts that it
/// has not warned of an invalid message from a peer.
pub(crate) struct Process {
    pub(crate) child: bisim_test_support::Process,
    output: NamedTempFile,
}

impl Process {
    pub(crate) fn start(command: &mut Command) -> Self {
        let output = NamedTempFile::new().unwrap();
        let file = || output.as_file().try_clone().unwrap();
        command.stdin(Stdio::null()).stdout(file()).stderr(file());
        Self { child: bisim_test_support::Process::spawn(command), output }
    }

    pub(crate) fn output(&self) -> String {
        fs::read_to_string(&self.output).unwrap()
    }

    pub(crate) fn signal(&self, name: &str) {
        self.child.signal(name);
    }

    pub(crate) fn runs(&mut self) -> bool {
        self.child.runs()
    }

    pub(crate) async fn prints(&self, words: &str) {
        assert!(soon(async || self.output().contains(words)).await, "no line has {words:?}");
    }

    /// Waits for the process to exit, asserts that its exit code is `code`, and returns its output.
    pub(crate) async fn exits(mut self, code: i32) -> String {
        assert!(soon(async || !self.runs()).await);
        assert_eq!(self.child.wait().unwrap().code(), Some(code));
        self.output()
    }

    /// Asserts that the process exits with code 1, and that it prints one line besides its `INFO`
    /// and `WARN` lines. That line must contain `words`. A member that has logged its role must
    /// also log the error, before that line.
    pub(crate) async fn fails(self, words: &str) {
        let output = self.exits(1).await;
        let mut lines =
            output.lines().filter(|it| !it.contains(" INFO ") && !it.contains(" WARN "));
        if output.lines().any(|it| it.contains(" INFO ") && it.contains(" configuration=")) {
            let is_logged = |line: &str| line.contains(" ERROR ") && line.contains(words);
            assert!(lines.next().is_some_and(is_logged), "{output}");
        }
        assert!(matches!(Vec::from_iter(lines)[..], [line] if line.contains(words)), "{output}");
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let output = self.output();
        if std::thread::panicking() {
            eprintln!("{output}");
        } else {
            assert!(!output.contains("ignored a message from member"), "{output}");
        }
    }
}

pub(crate) struct Cluster {
    pub(crate) running: BTreeMap<NodeId, Process>,
    pub(crate) members: Membership,
    pub(crate) client: Client<Store>,
    /// The proxies, if any, which listen on the members' listed addresses and relay to them.
    pub(crate) proxies: Option<Proxies>,
    /// The executable that `start` runs. An upgrade test changes it between restarts.
    pub(crate) program: PathBuf,
    flags: Vec<String>,
    algorithm: Algorithm,
    root: TempDir,
}

impl Cluster {
    /// Starts the members 1, 2 and 3.
    pub(crate) fn new(algorithm: Algorithm, flags: &[&str], proxies: Option<Proxies>) -> Self {
        Self::of(kv().get_program().into(), algorithm, flags, proxies)
    }

    pub(crate) fn of(
        program: PathBuf,
        algorithm: Algorithm,
        flags: &[&str],
        proxies: Option<Proxies>,
    ) -> Self {
        let add = |all: Membership, id| all.with_voter(NodeId(id), free_address().unwrap());
        let members = (1..=3).fold(Membership::default(), add);
        let client = Client::new(NAME, members.iter().map(|(_, address)| address)).unwrap();
        let mut cluster = Self {
            running: BTreeMap::new(),
            members: members.clone(),
            client: client.with_timeout(PATIENCE),
            proxies,
            program,
            flags: flags.iter().map(ToString::to_string).collect(),
            algorithm,
            root: tempfile::tempdir().unwrap(),
        };
        let founders = Vec::from_iter(members.iter().map(|(id, at)| format!("{}={at}", id.0)));
        for id in members.voters() {
            let mut create = Command::new(&cluster.program);
            create.arg("create").arg(cluster.folder(id)).args(["--cluster", NAME]);
            create.args(["--id", &id.0.to_string(), "--algorithm", &algorithm.to_string()]);
            let created =
                bisim_test_support::output(create.args(["--founders", &founders.join(",")]));
            assert!(created.status.success(), "{created:?}");
            cluster.start(id);
        }
        cluster
    }

    pub(crate) fn folder(&self, id: NodeId) -> PathBuf {
        self.root.path().join(id.to_string())
    }

    pub(crate) fn address(&self, id: NodeId) -> &str {
        self.members.address(id).unwrap()
    }

    pub(crate) fn start(&mut self, id: NodeId) {
        let mut command = Command::new(&self.program);
        command.arg("serve").arg(self.folder(id)).args(&self.flags);
        if let Some(proxies) = &mut self.proxies {
            command.args(["--listen", proxies.behind(id, self.members.address(id).unwrap())]);
        }
        self.running.insert(id, Process::start(&mut command));
    }

    pub(crate) fn kill(&mut self, id: NodeId) {
        let mut process = self.running.remove(&id).unwrap();
        assert!(process.runs(), "{id} has stopped by itself");
    }

    pub(crate) async fn leader(&self) -> NodeId {
        self.client.status().await.unwrap().id
    }

    /// Waits until a member has applied all that the leader has now.
    pub(crate) async fn catches_up(&self, id: NodeId) {
        let goal = self.client.status().await.unwrap().applied;
        let status = || self.client.status_of(self.address(id));
        assert!(
            soon(async || status().await.is_ok_and(|it| it.applied >= goal)).await,
            "{id} lags"
        );
    }

    /// Kills and wipes a member, and replaces it. Returns the new one.
    pub(crate) async fn replace(&mut self, old: NodeId) -> NodeId {
        self.kill(old);
        fs::remove_dir_all(self.folder(old)).unwrap();
        let new = NodeId(self.members.voters().last().unwrap().0 + 1);
        self.members = self.members.clone().without(old).with_voter(new, free_address().unwrap());
        let identity = Identity::joiner(NAME, self.algorithm, new, self.address(new));
        Node::create(self.folder(new), &identity).unwrap();
        self.start(new);
        self.running[&new].prints("Joining").await;
        // Retry the membership change. The leader refuses it if a voter that it needs stays silent
        // for too long, which can happen on a loaded machine.
        let client = self.client.clone().with_timeout(PATIENCE / 10);
        let change = || client.change_members(|_| self.members.clone());
        assert!(soon(async || change().await.inspect_err(|why| println!("{why}")).is_ok()).await);
        new
    }
}
