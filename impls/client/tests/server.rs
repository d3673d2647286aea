//! The etcd servers of one test, with an empty store.

use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, io};

use bisim::store::{Answer, KeyValue, Keys, Range};
use bisim_client::Etcd;
use tokio::time::sleep;

/// The longest time until new servers answer.
const START: Duration = Duration::from_secs(30);

/// Returns whether a program is on the PATH. With `CI=true` a missing one fails the test.
pub(crate) fn is_installed(program: &str, package: &str) -> bool {
    let path = env::var_os("PATH").unwrap_or_default();
    let found = env::split_paths(&path).any(|folder| folder.join(program).is_file());
    if !found {
        let why = format!("there is no {program} on the PATH: install the package {package}");
        assert!(!env::var("CI").is_ok_and(|value| value == "true"), "{why}");
        eprintln!("skipped: {why}");
    }
    found
}

/// A process that does not outlive its test.
pub(crate) struct Process(pub(crate) Child);

impl Drop for Process {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ended = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// A server, which ends with this value.
pub(crate) struct Server {
    process: Process,
    command: Command,
    folder: PathBuf,
    /// Its address, as clients need it.
    pub(crate) endpoint: String,
}

impl Server {
    /// Starts a server; `None`, with a message, if none is installed.
    pub(crate) async fn start() -> Option<(Self, Etcd)> {
        Self::cluster(1).await.map(|(mut servers, etcd)| (servers.remove(0), etcd))
    }

    /// Starts a cluster of so many servers.
    pub(crate) async fn cluster(size: usize) -> Option<(Vec<Self>, Etcd)> {
        if !is_installed("etcd", "etcd-server") {
            return None;
        }
        let began = Instant::now();
        loop {
            let mut servers = Self::spawn(size).expect("etcd starts");
            // One ends at once if another process has taken one of its ports meanwhile.
            while servers.iter_mut().all(|server| server.process.0.try_wait().unwrap().is_none()) {
                let endpoints = servers.iter().map(|server| &server.endpoint);
                if let Ok(etcd) = Etcd::connect(endpoints).await {
                    return Some((servers, etcd));
                }
                assert!(began.elapsed() < START, "etcd does not answer");
                sleep(Duration::from_millis(50)).await;
            }
            assert!(began.elapsed() < START, "etcd ends at once");
        }
    }

    fn spawn(size: usize) -> io::Result<Vec<Self>> {
        // All ports are taken before the first one is free again, so that they differ.
        let ports = (0..2 * size).map(|_| TcpListener::bind("127.0.0.1:0"));
        let ports = ports.collect::<io::Result<Vec<_>>>()?;
        let addresses = ports.iter().map(|port| format!("http://{}", port.local_addr().unwrap()));
        let addresses: Vec<_> = addresses.collect();
        drop(ports);
        let (endpoints, peers) = addresses.split_at(size);
        let cluster: Vec<_> = peers.iter().map(|peer| format!("{}={peer}", name(peer))).collect();
        let members = endpoints.iter().zip(peers);
        members.map(|(endpoint, peer)| Self::member(endpoint, peer, &cluster.join(","))).collect()
    }

    fn member(endpoint: &str, peer: &str, cluster: &str) -> io::Result<Self> {
        // Memory, where there is some, since a disk takes most of the time.
        let memory = PathBuf::from("/dev/shm");
        let parent = if memory.is_dir() { memory } else { env::temp_dir() };
        let folder = parent.join(format!("bisim-etcd-{}", name(peer)));
        let mut command = Command::new("etcd");
        command
            .arg("--data-dir")
            .arg(&folder)
            .args(["--listen-client-urls", endpoint, "--advertise-client-urls", endpoint])
            .args(["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer])
            .args(["--name", name(peer), "--initial-cluster", cluster])
            .args(["--logger", "zap", "--log-level", "fatal"])
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let process = Process(command.spawn()?);
        Ok(Self { process, command, folder, endpoint: endpoint.into() })
    }

    /// Kills the server with SIGKILL. It keeps its folder.
    pub(crate) fn kill(&mut self) {
        self.process.0.kill().and_then(|()| self.process.0.wait()).unwrap();
    }

    /// Starts the server again after [`Server::kill`].
    pub(crate) fn restart(&mut self) {
        self.process = Process(self.command.spawn().unwrap());
    }
}

/// The name of a server: its port.
fn name(peer: &str) -> &str {
    peer.rsplit(':').next().unwrap()
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        let _removed = std::fs::remove_dir_all(&self.folder);
    }
}

/// Reads keys.
pub(crate) async fn read(etcd: &Etcd, keys: impl Into<Keys>) -> Vec<KeyValue> {
    match etcd.execute(&Range::of(keys).into()).await.unwrap().unwrap().answer {
        Answer::Range { kvs, .. } => kvs,
        other => panic!("{other:?}"),
    }
}
