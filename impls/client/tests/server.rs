//! The etcd servers of one test, with an empty store.

use std::collections::BTreeSet;
use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{env, io};

use bisim::store::{Answer, KeyValue, Keys, Operation, Put, Range};
use bisim_client::{Etcd, Options};
use bisim_test_support::{Process, output};
use tokio::time::{sleep, timeout};

/// The timeout for new servers to respond, and for helpers such as `soon`, `until` and `read`.
const START: Duration = Duration::from_secs(90);

/// A loopback address that is free, and that no other test of this process gets.
pub(crate) fn free_address() -> String {
    static GIVEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let address = TcpListener::bind("127.0.0.1:0")
            .expect("a port is free")
            .local_addr()
            .expect("it is bound");
        if GIVEN.lock().expect("no holder panics").insert(address.port()) {
            return address.to_string();
        }
    }
}

/// An etcd server process, which is killed when this value is dropped.
pub(crate) struct Server {
    process: Process,
    command: Command,
    folder: PathBuf,
    peer: String,
    /// The URL at which clients connect.
    pub(crate) endpoint: String,
}

impl Server {
    pub(crate) async fn start() -> (Self, Etcd) {
        Self::with(&[], Options::new()).await
    }

    /// Starts a server with extra etcd `flags`. It uses TLS if they include `--cert-file`.
    pub(crate) async fn with(flags: &[&str], options: Options) -> (Self, Etcd) {
        let (mut servers, etcd) = Self::launch(1, flags, options).await;
        (servers.remove(0), etcd)
    }

    /// Starts a cluster of `size` servers.
    pub(crate) async fn cluster(size: usize) -> (Vec<Self>, Etcd) {
        // Without pre-vote, a member that stalls on a busy machine could depose the leader.
        Self::launch(size, &["--pre-vote"], Options::new()).await
    }

    pub(crate) async fn launch(size: usize, flags: &[&str], options: Options) -> (Vec<Self>, Etcd) {
        let began = Instant::now();
        loop {
            let mut servers = Self::spawn(size, flags);
            // A server exits at once if another process has taken one of its ports.
            while servers.iter_mut().all(|server| server.process.runs()) {
                let endpoints = servers.iter().map(|server| &server.endpoint);
                // Check each member: a majority responds even if one member is about to exit.
                let mut are_up = true;
                for endpoint in endpoints.clone() {
                    are_up =
                        are_up && Etcd::connect_with([endpoint], options.clone()).await.is_ok();
                }
                if are_up && let Ok(etcd) = Etcd::connect_with(endpoints, options.clone()).await {
                    return (servers, etcd);
                }
                assert!(began.elapsed() < START, "etcd does not answer");
                sleep(Duration::from_millis(50)).await;
            }
            assert!(began.elapsed() < START, "etcd ends at once");
        }
    }

    fn spawn(size: usize, flags: &[&str]) -> Vec<Self> {
        let addresses = Vec::from_iter((0..2 * size).map(|_| format!("http://{}", free_address())));
        let (endpoints, peers) = addresses.split_at(size);
        let cluster: Vec<_> = peers.iter().map(|peer| format!("{}={peer}", name(peer))).collect();
        let members = endpoints.iter().zip(peers);
        members
            .map(|(endpoint, peer)| Self::member(endpoint, peer, &cluster.join(","), flags))
            .collect()
    }

    fn member(endpoint: &str, peer: &str, cluster: &str, flags: &[&str]) -> Self {
        let scheme = if flags.contains(&"--cert-file") { "https" } else { "http" };
        let endpoint = &*endpoint.replace("http", scheme);
        // Keep the data in memory if possible, because disk writes would dominate the test's time.
        let memory = PathBuf::from("/dev/shm");
        let parent = if memory.is_dir() { memory } else { env::temp_dir() };
        let folder = parent.join(format!("bisim-etcd-{}-{}", std::process::id(), name(peer)));
        let mut command = Command::new("etcd");
        command
            .arg("--data-dir")
            .arg(&folder)
            .args(["--listen-client-urls", endpoint, "--advertise-client-urls", endpoint])
            .args(["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer])
            .args(["--name", name(peer), "--initial-cluster", cluster])
            .args(["--logger", "zap", "--log-level", "fatal"])
            .args(flags)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let process = Process::spawn(&mut command);
        Self { process, command, folder, peer: peer.into(), endpoint: endpoint.into() }
    }

    /// Runs `etcdctl`, which must succeed. The clients renew their leases meanwhile.
    pub(crate) async fn etcdctl(&self, words: &str) {
        self.run("etcdctl", words).await;
    }

    async fn run(&self, program: &str, words: &str) {
        let mut command = Command::new(program);
        command.env("ETCDCTL_API", "3").env("ETCDCTL_ENDPOINTS", &self.endpoint);
        command.env("ETCDCTL_DIAL_TIMEOUT", "60s").env("ETCDCTL_COMMAND_TIMEOUT", "60s");
        command.args(words.split(' '));
        let output =
            tokio::task::spawn_blocking(move || output(&mut command)).await.expect("no panic");
        assert!(output.status.success(), "{words}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// Adds a learner to a single server.
    pub(crate) async fn learner(&self) -> Self {
        let [endpoint, peer] = [(); 2].map(|()| format!("http://{}", free_address()));
        self.etcdctl(&format!("member add {} --learner --peer-urls={peer}", name(&peer))).await;
        let cluster = [&self.peer, &peer].map(|peer| format!("{}={peer}", name(peer))).join(",");
        Self::member(&endpoint, &peer, &cluster, &["--initial-cluster-state=existing"])
    }

    /// Saves a snapshot for [`Server::restore`].
    pub(crate) async fn save(&self) {
        self.etcdctl(&format!("snapshot save {}/saved", self.folder.display())).await;
    }

    /// Replaces the data of a single server with its snapshot.
    pub(crate) async fn restore(&mut self) {
        self.kill();
        let (folder, peer, name) = (self.folder.display(), &self.peer, name(&self.peer));
        let restore = format!(
            "snapshot restore {folder}/saved --data-dir={folder}/restored --name={name} \
             --initial-cluster={name}={peer} --initial-advertise-peer-urls={peer}"
        );
        // etcd 3.4 has no `etcdutl`, and the `etcdctl` of 3.6 cannot restore.
        let path = env::var_os("PATH").unwrap_or_default();
        let has_etcdutl = env::split_paths(&path).any(|folder| folder.join("etcdutl").is_file());
        self.run(if has_etcdutl { "etcdutl" } else { "etcdctl" }, &restore).await;
        self.command.arg("--data-dir").arg(self.folder.join("restored"));
        self.restart();
    }

    /// Returns the sum of the server's metrics whose lines begin with `prefix`.
    pub(crate) fn metric(&self, prefix: &str) -> f64 {
        let mut stream =
            TcpStream::connect(self.endpoint.trim_start_matches("http://")).expect("etcd listens");
        stream.set_read_timeout(Some(START)).expect("the time is not zero");
        stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").expect("etcd reads");
        let page = io::read_to_string(stream).expect("etcd answers");
        let lines = page.lines().filter(|line| line.starts_with(prefix));
        let values = lines.map(|line| {
            line.rsplit(' ').next().expect("a value").parse::<f64>().expect("a number")
        });
        values.reduce(|sum, value| sum + value).expect(prefix)
    }

    /// Returns the number of leases that exist.
    pub(crate) fn leases(&self) -> f64 {
        let count = |what| self.metric(&format!("etcd_debugging_lease_{what}_total"));
        count("granted") - count("revoked")
    }

    /// Sends the server a signal. `STOP` freezes it with its connections open, until `CONT`.
    pub(crate) fn signal(&self, name: &str) {
        self.process.signal(name);
    }

    /// Kills the server with SIGKILL. It keeps its folder.
    pub(crate) fn kill(&mut self) {
        self.process.kill().and_then(|()| self.process.wait()).expect("it is a child");
    }

    /// Starts the server again after [`Server::kill`].
    pub(crate) fn restart(&mut self) {
        self.process = Process::spawn(&mut self.command);
    }
}

/// Returns the port of the URL `peer`, which serves as the member's name.
fn name(peer: &str) -> &str {
    peer.rsplit(':').next().expect("an address has a port")
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        let _removed = std::fs::remove_dir_all(&self.folder);
    }
}

pub(crate) async fn read(etcd: &Etcd, keys: impl Into<Keys>) -> Vec<KeyValue> {
    let etcd = etcd.clone().with_deadline(START);
    match etcd
        .execute(&Range::of(keys).into())
        .await
        .expect("etcd answers")
        .expect("it is valid")
        .answer
    {
        Answer::Range { kvs, .. } => kvs,
        other => panic!("{other:?}"),
    }
}

/// Awaits `future`, and panics after a timeout that is long enough for a busy machine.
pub(crate) async fn soon<T>(future: impl Future<Output = T>) -> T {
    timeout(START, future).await.expect("it happens in time")
}

/// Waits until a condition holds.
pub(crate) async fn until(mut holds: impl AsyncFnMut() -> bool) {
    let began = Instant::now();
    while !holds().await {
        assert!(began.elapsed() < START, "the condition never holds");
        sleep(Duration::from_millis(100)).await;
    }
}

/// Returns a put that sets `key` to a value of `length` bytes.
pub(crate) fn filled(key: &str, length: usize) -> Operation {
    Put::new(&key.into(), vec![b'x'; length]).into()
}

/// Executes an operation, and panics if it fails.
pub(crate) async fn write(etcd: &Etcd, operation: Operation) {
    etcd.clone()
        .with_deadline(START)
        .execute(&operation.into())
        .await
        .expect("etcd answers")
        .expect("it is valid");
}
