//! Tests of host names that resolve to several addresses, some of which do not respond.

use tokio::net::{TcpListener, TcpSocket};
use tokio::time::timeout;
use tonic::Status;

use super::*;
use crate::{Error, Etcd};

/// Replaces DNS in tests: returns the addresses in a URI of the form `localhost:1/ADDRESS/ADDRESS`.
pub(super) fn addresses_of(uri: &Uri) -> Option<Vec<SocketAddr>> {
    uri.path().split('/').skip(1).map(|address| address.parse().ok()).collect()
}

fn name_for(addresses: &[SocketAddr]) -> String {
    addresses.iter().fold("http://localhost:1".into(), |name, address| format!("{name}/{address}"))
}

/// Returns an address whose listener does not accept yet. The kernel completes connections, as for
/// a frozen process. If the backlog `is_full`, it drops them, as for a host that is down.
async fn silent(is_full: bool) -> (SocketAddr, TcpListener) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let listener = socket.listen(if is_full { 1 } else { 1000 }).unwrap();
    let address = listener.local_addr().unwrap();
    let connect = || timeout(Duration::from_millis(100), TcpStream::connect(address));
    while is_full && matches!(connect().await, Ok(Ok(_))) {}
    (address, listener)
}

/// Denies every request. [`Etcd::connect`] treats a denial as the response of a healthy etcd.
async fn serve(listener: TcpListener) {
    while let Ok((socket, _)) = listener.accept().await {
        tokio::spawn(async move {
            let Ok(mut connection) = h2::server::handshake(socket).await else { return };
            let mut requests = Vec::new();
            while let Some(Ok((request, mut respond))) = connection.accept().await {
                let denial = Status::permission_denied("etcdserver: permission denied");
                _ = respond.send_response(denial.into_http(), true);
                requests.push(request);
            }
        });
    }
}

#[tokio::test]
async fn the_client_skips_unreachable_hosts_and_frozen_processes() {
    let [(down, _down), (frozen, _frozen)] = [silent(true).await, silent(false).await];
    let (healthy, listener) = silent(false).await;
    tokio::spawn(serve(listener));
    Etcd::connect([name_for(&[down, healthy])]).await.unwrap();
    Etcd::connect([name_for(&[frozen, healthy])]).await.unwrap();
}

#[tokio::test]
async fn a_slow_address_keeps_its_time_beside_silent_ones() {
    let [(slow, listener), (down, _down)] = [silent(true).await, silent(true).await];
    // The backlog of `slow` is full, so it drops the first SYN. The kernel resends the SYN after a
    // second, and by then the listener accepts connections.
    tokio::spawn(async {
        sleep(2 * HEAD_START).await;
        serve(listener).await;
    });
    Etcd::connect([name_for(&[slow, down, down, down, down, down, down])]).await.unwrap();
}

#[tokio::test]
async fn the_client_gives_up_after_every_address_has_closed_its_connection() {
    let (mut addresses, accepted) = (Vec::new(), tokio::sync::watch::Sender::new(Vec::new()));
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
