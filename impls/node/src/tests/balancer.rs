//! A client that reaches the members only through a TCP load balancer.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::backups::new_addresses;
use super::probe::*;
use super::*;

/// Selects the member, by position, whose traffic the balancer silently stops relaying.
type Silence = watch::Sender<Option<usize>>;

/// Listens on a member's listed address, like a firewall: peers pass, and clients get no answer.
async fn firewall(listed: String, hidden: String) {
    let listener = TcpListener::bind(listed).await.unwrap();
    while let Ok((mut front, _)) = listener.accept().await {
        let hidden = hidden.clone();
        tokio::spawn(async move {
            let mut start = Vec::new();
            while !start.ends_with(b"\x04test") {
                start.push(front.read_u8().await?);
            }
            // A client's handshake has the variant index 0 before the cluster's name.
            if start[start.len() - 6] == 0 {
                return tokio::io::copy(&mut front, &mut tokio::io::sink()).await.map(drop);
            }
            let mut back = TcpStream::connect(hidden).await?;
            [&front, &back].iter().try_for_each(|socket| socket.set_nodelay(true))?;
            back.write_all(&start).await?;
            copy_bidirectional(&mut front, &mut back).await.map(drop)
        });
    }
}

/// Relays each connection to the first member that is running and not silenced. Counts connections.
async fn balancer(
    listener: TcpListener,
    hidden: Vec<String>,
    silence: Silence,
    connections: Arc<AtomicUsize>,
) {
    while let Ok((mut front, _)) = listener.accept().await {
        connections.fetch_add(1, Ordering::Relaxed);
        let (hidden, mut silence) = (hidden.clone(), silence.subscribe());
        tokio::spawn(async move {
            let silent = *silence.borrow();
            for (at, address) in hidden.iter().enumerate().filter(|(at, _)| Some(*at) != silent) {
                let Ok(mut back) = TcpStream::connect(address).await else { continue };
                [&front, &back].iter().for_each(|socket| _ = socket.set_nodelay(true));
                tokio::select! {
                    _ = copy_bidirectional(&mut front, &mut back) => return,
                    _ = silence.wait_for(|silent| *silent == Some(at)) => {}
                }
                std::future::pending::<()>().await;
            }
        });
    }
}

/// Returns a cluster whose client knows only the balancer, which prefers member 1.
async fn behind_a_balancer(algorithm: Algorithm) -> (Cluster, Silence, Arc<AtomicUsize>) {
    let (mut cluster, hidden) = (Cluster::closed(algorithm, 3), new_addresses(3));
    for (at, address) in hidden.iter().enumerate() {
        tokio::spawn(firewall(cluster.addresses[at].clone(), address.clone()));
        cluster.open(at, quick().with_listen(address)).await;
    }
    let (address, silence, connections) = (new_addresses(1), Silence::new(None), Arc::default());
    let listener = TcpListener::bind(&address[0]).await.unwrap();
    tokio::spawn(balancer(listener, hidden, silence.clone(), Arc::clone(&connections)));
    cluster.client = client_of(&address);
    cluster.client.call(ONE).await.unwrap();
    (cluster, silence, connections)
}

/// Returns whether `round` reports a time below `limit` in one of five tries. One try is not
/// enough, because a loaded machine may delay any call.
async fn is_ever_faster(limit: Duration, mut round: impl AsyncFnMut() -> Duration) -> bool {
    for _ in 0..5 {
        if round().await < limit {
            return true;
        }
    }
    false
}

async fn time_of_a_call(cluster: &Cluster) -> Duration {
    let start = Instant::now();
    cluster.client.call(ONE).await.unwrap();
    start.elapsed()
}

#[tokio::test]
async fn a_backup_passes_through_the_balancer() {
    for_all(async |algorithm| {
        let (cluster, ..) = behind_a_balancer(algorithm).await;
        cluster.client.call(Change::Load(vec![7; 1_000_000].into())).await.unwrap();
        assert!(cluster.client.backup().await.unwrap().len() > 1_000_000);
    })
    .await;
}

#[tokio::test]
async fn a_failover_does_not_wait_for_unresponsive_addresses() {
    for algorithm in Algorithm::ALL {
        // The three members' listed addresses do not answer clients. A client that tried them in
        // turn after the leader stopped would wait about a second for each, and exceed the limit.
        let is_fast = is_ever_faster(Duration::from_secs(2), async || {
            let (mut cluster, ..) = behind_a_balancer(*algorithm).await;
            soon(async || cluster.client.transfer_leadership(NodeId(1)).await.is_ok()).await;
            cluster.nodes[0] = None;
            time_of_a_call(&cluster).await
        });
        assert!(is_fast.await, "{algorithm}");
    }
}

#[tokio::test]
async fn the_client_dials_the_balancer_again_only_if_its_member_is_silent() {
    // The balancer stops relaying the client's connection. Unless the client dials again, its call
    // waits about seven seconds for the HTTP/2 keep-alive to time out.
    let is_fast = is_ever_faster(Duration::from_secs(4), async || {
        let (cluster, silence, connections) = behind_a_balancer(Algorithm::Raft).await;
        let before = connections.load(Ordering::Relaxed);
        cluster.client.call(ONE).await.unwrap();
        let kept_its_connection = connections.load(Ordering::Relaxed) == before;
        silence.send_replace(Some(0));
        if kept_its_connection { time_of_a_call(&cluster).await } else { Duration::MAX }
    });
    assert!(is_fast.await);
}
