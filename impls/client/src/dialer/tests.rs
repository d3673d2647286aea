//! Tests of failover among scripted members, given as a list or as the addresses of one name.

use std::collections::BTreeSet;
use std::sync::Mutex;

use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio::time::timeout;
use tonic::{Code, Status};

use super::*;
use crate::link::Lane;
use crate::transport::{Limit, Transport};
use crate::{Error, Etcd, Options};

/// The names whose lookups are slow, with the time that each takes.
static DELAYS: Mutex<Vec<(Uri, Duration)>> = Mutex::new(Vec::new());

pub(super) fn delay_lookups(name: &str, delay: Duration) {
    DELAYS.lock().unwrap().push((name.parse().unwrap(), delay));
}

pub(super) async fn wait_for_lookup(uri: &Uri) {
    let slow = DELAYS.lock().unwrap().iter().find(|(name, _)| name == uri).cloned();
    if let Some((_, delay)) = slow {
        sleep(delay).await;
    }
}

/// Replaces DNS in tests: returns the addresses in a URI of the form `localhost:1/ADDRESS/ADDRESS`.
/// Every lookup of a name after the first returns them in reverse, as a DNS server may.
pub(super) fn addresses_of(uri: &Uri) -> Option<Vec<SocketAddr>> {
    static SEEN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut parts = Vec::from_iter(uri.path().split('/').skip(1));
    if !SEEN.lock().unwrap().insert(uri.to_string()) {
        parts.reverse();
    }
    parts.iter().map(|address| address.parse().ok()).collect()
}

fn list_of(addresses: &[SocketAddr]) -> String {
    Vec::from_iter(addresses.iter().map(SocketAddr::to_string)).join(",")
}

pub(super) fn name_for(addresses: &[SocketAddr]) -> String {
    addresses.iter().fold("http://localhost:1".into(), |name, address| format!("{name}/{address}"))
}

/// Returns an address whose listener does not accept yet. The kernel completes connections, as for
/// a frozen process. If the backlog `is_full`, it drops them, as for a host that is down.
pub(super) async fn silent(is_full: bool) -> (SocketAddr, TcpListener) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let listener = socket.listen(if is_full { 1 } else { 1000 }).unwrap();
    let address = listener.local_addr().unwrap();
    let connect = || timeout(Duration::from_millis(100), TcpStream::connect(address));
    while is_full && matches!(connect().await, Ok(Ok(_))) {}
    (address, listener)
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Health {
    /// Denies every request, and names its own address. [`Etcd::connect`] accepts a denial.
    #[default]
    Healthy,
    /// Closes its listener and its connections.
    Killed,
    /// Accepts connections, and sends nothing.
    Frozen,
    /// Responds that it has no leader.
    CutOff,
}

async fn serve(listener: TcpListener, health: watch::Sender<Health>) {
    let (mut changes, mut connections) = (health.subscribe(), JoinSet::new());
    loop {
        tokio::select! {
            biased;
            _ = changes.wait_for(|now| *now == Health::Killed) => return,
            Ok((socket, _)) = listener.accept() => {
                connections.spawn(respond(socket, health.subscribe()))
            }
        };
    }
}

async fn respond(socket: TcpStream, mut health: watch::Receiver<Health>) -> Option<()> {
    let denial = format!("permission denied by {}", socket.local_addr().ok()?);
    let is_running = |now: &Health| matches!(now, Health::Healthy | Health::CutOff);
    health.wait_for(is_running).await.ok()?;
    let (mut connection, mut requests) = (h2::server::handshake(socket).await.ok()?, Vec::new());
    loop {
        let (request, mut response) = connection.accept().await?.ok()?;
        let status = match *health.wait_for(is_running).await.ok()? {
            Health::Healthy => Status::permission_denied(&denial),
            _ => Status::unavailable("etcdserver: no leader"),
        };
        _ = response.send_response(status.into_http(), true);
        requests.push(request);
    }
}

async fn member() -> (SocketAddr, watch::Sender<Health>) {
    let ((address, listener), health) = (silent(false).await, watch::Sender::default());
    tokio::spawn(serve(listener, health.clone()));
    (address, health)
}

/// Sends a request on three lanes at once, so that their dials are concurrent. Returns the healthy
/// member that has responded to each.
async fn responders(etcd: &Etcd) -> [Option<SocketAddr>; 3] {
    let ask = async |lane| {
        let call = etcd.shared.transport.call::<(), crate::proto::RangeResponse>(
            (lane, "KV/Range"),
            (),
            etcd.limit(),
        );
        let status = call.await.err().filter(|it| it.code() == Code::PermissionDenied)?;
        status.message().rsplit(' ').next()?.parse().ok()
    };
    tokio::join!(ask(Lane::Requests), ask(Lane::Renewals), ask(Lane::Watches)).into()
}

/// Gives member `faulty` its `fault`, before the client connects or while the member `is_in_use`.
/// The client must then use the next healthy member, and may fail only one round of requests.
async fn survive(form: fn(&[SocketAddr]) -> String, fault: Health, faulty: usize, is_in_use: bool) {
    let (addresses, health): (Vec<_>, Vec<_>) =
        [member().await, member().await, member().await].into_iter().unzip();
    let case = format!("{}: {faulty} is {fault:?}, in use: {is_in_use}", form(&addresses));
    let set =
        |members: &[watch::Sender<_>], to| members.iter().for_each(|it| _ = it.send_replace(to));
    if is_in_use {
        set(&health[..faulty], Health::CutOff);
    } else {
        health[faulty].send_replace(fault);
    }
    let etcd = Etcd::connect([form(&addresses)]).await.expect(&case);
    if is_in_use {
        set(&health, Health::Healthy);
        assert_eq!(responders(&etcd).await, [Some(addresses[faulty]); 3], "{case}");
        health[faulty].send_replace(fault);
        responders(&etcd).await;
    }
    let next = if is_in_use || faulty == 0 { (faulty + 1) % 3 } else { 0 };
    assert_eq!(responders(&etcd).await, [Some(addresses[next]); 3], "{case}");
}

#[tokio::test]
async fn a_name_and_a_list_both_survive_each_fault_of_each_member() {
    let mut cases = JoinSet::new();
    for form in [name_for, list_of] {
        for fault in [Health::Killed, Health::Frozen, Health::CutOff] {
            for faulty in 0..3 {
                cases.spawn(survive(form, fault, faulty, false));
                cases.spawn(survive(form, fault, faulty, true));
            }
        }
    }
    cases.join_all().await;
}

#[tokio::test]
async fn the_client_skips_an_unreachable_host_and_later_returns_to_it() {
    let ((first, listener), (second, health)) = (silent(true).await, member().await);
    let etcd = Etcd::connect([name_for(&[first, second])]).await.unwrap();
    assert_eq!((responders(&etcd).await, etcd.last_failure()), ([Some(second); 3], None));
    tokio::spawn(serve(listener, watch::Sender::default()));
    health.send_replace(Health::CutOff);
    assert_eq!(responders(&etcd).await, [None; 3]);
    // The short backlog of `first` may drop one of the three connections.
    assert!(responders(&etcd).await.contains(&Some(first)));
}

#[tokio::test]
async fn a_slow_address_keeps_its_time_beside_silent_ones() {
    let [(slow, listener), (down, _down)] = [silent(true).await, silent(true).await];
    // The backlog of `slow` is full, so it drops the first SYN. The kernel resends the SYN after a
    // second, and by then the listener accepts connections.
    tokio::spawn(async {
        sleep(2 * HEAD_START).await;
        serve(listener, watch::Sender::default()).await;
    });
    Etcd::connect([name_for(&[slow, down, down, down, down, down, down])]).await.unwrap();
}

#[tokio::test]
async fn the_client_gives_up_after_every_address_has_closed_its_connection() {
    let (mut addresses, accepted) = (Vec::new(), watch::Sender::new(Vec::new()));
    for _ in 0..3 {
        let ((address, listener), accepted) = (silent(false).await, accepted.clone());
        addresses.push(address);
        tokio::spawn(async move {
            while let Ok((_socket, _)) = listener.accept().await {
                accepted.send_modify(|all| all.push(address));
            }
        });
    }
    let result = Etcd::connect([name_for(&addresses)]).await;
    assert!(matches!(result, Err(Error::Unanswered(_))), "{result:?}");
    assert!(addresses.iter().all(|address| accepted.borrow().contains(address)));
}

#[tokio::test]
async fn a_member_that_wins_a_dial_and_then_fails_is_not_tried_again() {
    let ((down, _down), (cut_off, health)) = (silent(true).await, member().await);
    health.send_replace(Health::CutOff);
    let etcd = Etcd::connect([name_for(&[down, cut_off, member().await.0])]).await.unwrap();
    assert!(*etcd.shared.transport.turns.borrow() <= 1);
}

#[tokio::test]
async fn a_dial_that_no_address_accepts_has_tried_them_all() {
    let [(one, _one), (other, _other)] = [silent(true).await, silent(true).await];
    let transport = Transport::new(&[name_for(&[one, other])], Options::default()).unwrap();
    let limit = Limit::Total(2 * HEAD_START);
    transport
        .call::<(), crate::proto::RangeResponse>((Lane::Requests, "KV/Range"), (), limit)
        .await
        .unwrap_err();
    assert!(transport.is_untried(0) && !transport.is_untried(1));
}

#[tokio::test]
async fn a_dial_follows_a_name_that_has_moved_although_its_lookup_is_slow() {
    for (is_old_down, delay) in [(false, LOOKUP_PATIENCE / 3), (true, LOOKUP_PATIENCE * 3 / 2)] {
        let [(old, _old), (new, _new)] = [silent(is_old_down).await, silent(false).await];
        let (name, addresses) = (name_for(&[new]), watch::Sender::new(vec![old]));
        delay_lookups(&name, delay);
        let dialer = Dialer { addresses, ..Dialer::default() };
        let socket = dialer.dial(&name.parse().unwrap(), Some(old)).await.unwrap();
        assert_eq!(socket.peer_addr().unwrap(), new);
    }
}
