//! Crosses the lookup of a member's name with its old address, and with the other endpoints.
//!
//! Each member is a relay to one etcd. A test runs in a child process, in which `resolver.c`
//! answers the lookups. That needs Linux.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{self, Command};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::{Duration, Instant};
use std::{env, fs};

use bisim::store::Revision;
use bisim_client::{Counter, Etcd, Lock};
use bisim_test_support::output;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{TTL_SECONDS, assert_kept, check_all, run_in_child, try_read};
use crate::block_on;
use crate::server::{Server, filled, soon, write};

tests! {
    [ETCD]:
        deep_no_request_times_out_after_any_lookup,
        deep_queued_requests_share_a_failed_lookup,
        deep_a_lock_is_not_taken_in_another_cluster,
        deep_a_lock_is_kept_after_any_lookup;
}

/// The environment variable with the folder that `resolver.c` reads.
const NAMES: &str = "BISIM_TEST_NAMES";
/// The client's default timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Lookup {
    /// Returns the member's address, which is a new one unless the old one is healthy.
    Right,
    /// Returns the same after 1.5 seconds.
    Slow,
    /// Fails with `EAI_AGAIN`.
    Failing,
    /// Fails with `EAI_NONAME`.
    Gone,
    /// Fails with `EAI_NONAME` after 0.8 seconds.
    SlowlyGone,
    /// Fails with `EAI_NODATA`.
    NoData,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Address {
    Healthy,
    /// Has closed its connections, and ignores attempts to connect.
    Silent,
    /// Has closed its connections, and refuses new ones.
    Refusing,
}

/// The endpoints beside the one in use.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Others {
    None,
    /// Two members, whose names still return their old addresses.
    Two(Address),
    /// Two members with the same lookup and kind of address as the one in use.
    TwoAlike,
    /// One such member, and then three healthy ones.
    OneOfFourAlike,
}

type Cell = (Lookup, Address, Others);

/// Returns the cells in which the client can reach some member.
fn cells() -> Vec<Cell> {
    let addresses = [Address::Healthy, Address::Silent, Address::Refusing];
    let all_others =
        [[Others::None, Others::TwoAlike, Others::OneOfFourAlike], addresses.map(Others::Two)];
    let mut cells = Vec::new();
    for lookup in [Lookup::Right, Lookup::Slow, Lookup::Failing, Lookup::Gone] {
        for old in addresses {
            cells.extend(all_others.concat().into_iter().map(|others| (lookup, old, others)));
        }
    }
    cells.retain(|(lookup, old, others)| {
        matches!(lookup, Lookup::Right | Lookup::Slow)
            || *old == Address::Healthy
            || matches!(others, Others::Two(Address::Healthy) | Others::OneOfFourAlike)
    });
    cells
}

struct Member {
    name: String,
    port: u16,
    etcd: SocketAddr,
    /// The tasks that own the member's sockets.
    listeners: JoinSet<()>,
    /// Holds the port on a third address, so that no other member in any process gets it.
    _reservation: std::net::TcpListener,
}

impl Member {
    const OLD_IP: &str = "127.0.0.2";
    const NEW_IP: &str = "127.0.0.3";

    fn start(etcd: &str) -> Self {
        let reservation = std::net::TcpListener::bind("127.0.0.4:0").unwrap();
        let port = reservation.local_addr().unwrap().port();
        let etcd = etcd.trim_start_matches("http://").parse().unwrap();
        let name = format!("member-{port}.test");
        let mut member =
            Self { name, port, etcd, listeners: JoinSet::new(), _reservation: reservation };
        member.publish(Lookup::Right, Self::OLD_IP);
        member.serve(Self::OLD_IP);
        member
    }

    /// Sets the result of later lookups. The rename keeps them from reading half a file.
    fn publish(&self, lookup: Lookup, ip: &str) {
        let file = Path::new(&env::var(NAMES).unwrap()).join(&self.name);
        fs::write(file.with_extension("new"), format!("{lookup:?} {ip}")).unwrap();
        fs::rename(file.with_extension("new"), file).unwrap();
    }

    fn listen(&self, ip: &str, backlog: u32) -> TcpListener {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        socket.bind(SocketAddr::new(ip.parse().unwrap(), self.port)).unwrap();
        socket.listen(backlog).unwrap()
    }

    fn serve(&mut self, ip: &str) {
        let (listener, etcd, mut connections) = (self.listen(ip, 100), self.etcd, JoinSet::new());
        self.listeners.spawn(async move {
            while let Ok((mut near, _)) = listener.accept().await {
                connections.spawn(async move {
                    let mut far = TcpStream::connect(etcd).await?;
                    near.set_nodelay(true).and(far.set_nodelay(true))?;
                    copy_bidirectional(&mut near, &mut far).await
                });
            }
        });
    }

    async fn set_old_address(&mut self, old: Address) {
        if old != Address::Healthy {
            self.listeners.shutdown().await;
        }
        if old == Address::Silent {
            // One connection fills this backlog, and the kernel then ignores further attempts.
            let listener = self.listen(Self::OLD_IP, 0);
            let filler = std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            self.listeners.spawn(async move {
                let _open = (listener, filler);
                std::future::pending().await
            });
        }
    }
}

/// Starts healthy members. Returns a client that has used each, and is back at the first.
async fn connect(others: Others, endpoint: &str) -> (Vec<Member>, Etcd) {
    // The cells start one after another. Hundreds of handshakes at once can outlast a lease on a
    // busy machine.
    static STARTED: AtomicU32 = AtomicU32::new(0);
    sleep(Duration::from_millis(500) * STARTED.fetch_add(1, Relaxed)).await;
    let count = match others {
        Others::None => 1,
        Others::Two(_) | Others::TwoAlike => 3,
        Others::OneOfFourAlike => 5,
    };
    let mut members = Vec::from_iter((0..count).map(|_| Member::start(endpoint)));
    let names = members.iter().map(|Member { name, port, .. }| format!("{name}:{port}"));
    let etcd = Etcd::connect(names).await.unwrap();
    for member in &mut members {
        member.set_old_address(Address::Refusing).await;
        try_read(&etcd).await.unwrap_err();
        member.serve(Member::OLD_IP);
        try_read(&etcd).await.unwrap();
    }
    (members, etcd)
}

async fn inject_faults((lookup, old, others): Cell, members: &mut [Member]) {
    for (index, member) in members.iter_mut().enumerate().rev() {
        match (index, others) {
            (1.., Others::Two(address)) => member.set_old_address(address).await,
            (2.., Others::OneOfFourAlike) => {}
            _ if old == Address::Healthy => member.publish(lookup, Member::OLD_IP),
            _ => {
                member.publish(lookup, Member::NEW_IP);
                member.set_old_address(old).await;
                member.serve(Member::NEW_IP);
            }
        }
    }
    // Let the client see that its connections are closed, so that its next request dials.
    sleep(Duration::from_secs(1)).await;
}

/// Runs `check` on the cells, in a child process that repeats `test` with `resolver.c`.
async fn check_with_resolver(test: &str, cells: Vec<Cell>, check: fn(Cell, &str, &str)) {
    if env::var_os(NAMES).is_some() {
        return check_all(cells, check).await;
    }
    let folder = format!("{}/bisim-{test}-{}", env::temp_dir().display(), process::id());
    let (source, library) = (format!("{folder}/resolver.c"), format!("{folder}/resolver.so"));
    fs::create_dir_all(&folder).unwrap();
    fs::write(&source, include_str!("resolver.c")).unwrap();
    let built =
        output(Command::new("cc").args(["-shared", "-fPIC", &source, "-ldl", "-o", &library]));
    assert!(built.status.success(), "{built:?}");
    run_in_child(test, &[("LD_PRELOAD", &library), (NAMES, &folder)]);
    fs::remove_dir_all(folder).unwrap();
}

async fn deep_no_request_times_out_after_any_lookup() {
    let table =
        check_with_resolver("times_out_after_any_lookup", cells(), |cell, endpoint, key| {
            block_on(async {
                let (mut members, etcd) = connect(cell.2, endpoint).await;
                inject_faults(cell, &mut members).await;
                // A read may fail at once at each member that is down.
                for _ in &members {
                    let began = Instant::now();
                    let Err(why) = try_read(&etcd).await else { break };
                    assert!(began.elapsed() < TIMEOUT, "a read has timed out: {why}");
                }
                assert_eq!(Counter::new(&etcd, key).add(1).await, Ok(1));
                // The first watch opens a connection, so it needs a lookup in every cell.
                let mut watch = etcd.watch(&key.into(), Revision(0)).await.unwrap();
                write(&etcd, filled(key, 1)).await;
                soon(watch.next()).await.unwrap();
            });
        });
    table.await;
}

async fn deep_queued_requests_share_a_failed_lookup() {
    let others = [Others::None, Others::Two(Address::Healthy)];
    let cells = others.map(|others| (Lookup::SlowlyGone, Address::Refusing, others)).to_vec();
    let table = check_with_resolver("share_a_failed_lookup", cells, |cell, endpoint, _| {
        block_on(async {
            let (mut members, etcd) = connect(cell.2, endpoint).await;
            inject_faults(cell, &mut members).await;
            members[0].serve(Member::OLD_IP);
            // The deadline leaves time for one lookup, but not for two.
            let etcd = etcd.with_deadline(Duration::from_millis(1_550));
            let reads = vec![etcd; 32].into_iter().map(|etcd| async move { try_read(&etcd).await });
            for read in JoinSet::from_iter(reads).join_all().await {
                read.unwrap();
            }
        });
    });
    table.await;
}

/// The member in use is deleted, and a member of another cluster gets its address.
async fn deep_a_lock_is_not_taken_in_another_cluster() {
    let others = Others::Two(Address::Healthy);
    let cells = [Lookup::Gone, Lookup::NoData].map(|it| (it, Address::Refusing, others)).to_vec();
    let table = check_with_resolver("taken_in_another_cluster", cells, |cell, endpoint, key| {
        block_on(async {
            let (stranger, stranger_client) = Server::start().await;
            // The client would notice a cluster whose revision is lower than that of its own.
            for _ in 0..10 {
                write(&stranger_client, filled(key, 1)).await;
            }
            let (mut members, etcd) = connect(cell.2, endpoint).await;
            inject_faults(cell, &mut members).await;
            members[0].etcd = stranger.endpoint.trim_start_matches("http://").parse().unwrap();
            members[0].serve(Member::OLD_IP);

            let guard = Lock::new(&etcd, key, TTL_SECONDS).acquire().await.unwrap();
            assert_kept(&guard, endpoint, key).await;
        });
    });
    table.await;
}

async fn deep_a_lock_is_kept_after_any_lookup() {
    let table = check_with_resolver("kept_after_any_lookup", cells(), |cell, endpoint, key| {
        block_on(async {
            let (mut members, etcd) = connect(cell.2, endpoint).await;
            let guard = Lock::new(&etcd, key, TTL_SECONDS).acquire().await.unwrap();
            inject_faults(cell, &mut members).await;
            assert_kept(&guard, endpoint, key).await;
            guard.release().await.unwrap();
        });
    });
    table.await;
}
