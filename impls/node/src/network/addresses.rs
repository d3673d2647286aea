//! Races connection attempts to the addresses of a host name, as in Happy Eyeballs (RFC 8305).
//!
//! The attempts start one after another, and starting one does not cancel the earlier ones. So an
//! unresponsive address causes only a short delay, and a slow link still gets the full timeout. An
//! attempt includes the handshake, because the kernel accepts connections even for a frozen
//! process.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use tokio::time::Instant;

use crate::Error;
use crate::ErrorKind::Unavailable;

/// The time that a connection attempt may take before `race` also tries the next address.
const HEAD_START: Duration = Duration::from_millis(250);

/// Returns the socket addresses of `host:port`, in the order in which to try them.
pub(super) async fn resolve(address: &str) -> io::Result<Vec<SocketAddr>> {
    #[cfg(test)]
    if let Some(sockets) = crate::tests::dialing::sockets_of(address) {
        return Ok(sockets);
    }
    let mut sockets = Vec::from_iter(tokio::net::lookup_host(address).await?);
    // All of IPv6 or IPv4 may be unreachable, so the other family gets the second attempt.
    if let Some(other) = sockets.iter().position(|it| it.is_ipv4() != sockets[0].is_ipv4()) {
        sockets[1..=other].rotate_right(1);
    }
    Ok(sockets)
}

/// Tries `sockets` in order, and returns the first connection that succeeds. Any error other than
/// `Unavailable` is a refusal. A refusal is returned only when all earlier attempts have failed, or
/// at the `deadline`, because a stale address may respond sooner than a distant healthy one. If
/// every socket is unavailable, returns the last error.
pub(super) async fn race<T, F: Future<Output = Result<T, Error>>>(
    sockets: Vec<SocketAddr>,
    deadline: Instant,
    attempt: impl Fn(SocketAddr) -> F,
) -> Result<T, Error> {
    let (mut untried, mut running) = (sockets.into_iter().enumerate(), Vec::new());
    let mut refusal = None;
    loop {
        running.extend(untried.next().map(|(rank, socket)| (rank, Box::pin(attempt(socket)))));
        tokio::select! {
            biased;
            (rank, result) = first(&mut running) => {
                let why = match result {
                    Ok(connection) => return Ok(connection),
                    Err(why) => why,
                };
                if why.kind() != Unavailable {
                    // This address has refused the connection. Give up on the later addresses, but
                    // keep waiting for the earlier ones, which may still succeed.
                    running.retain(|(other, _)| *other < rank);
                    untried.by_ref().for_each(drop);
                    refusal = Some(why);
                } else if untried.len() + running.len() == 0 {
                    return Err(refusal.unwrap_or(why));
                }
            }
            () = tokio::time::sleep(HEAD_START), if untried.len() > 0 => {}
            () = tokio::time::sleep_until(deadline), if refusal.is_some() => running.clear(),
        }
        if let Some(refusal) = refusal.take_if(|_| running.is_empty()) {
            return Err(refusal);
        }
    }
}

/// Waits for the first attempt that ends, and removes it. Returns its key and its result.
pub(crate) async fn first<K, F: Future + Unpin>(attempts: &mut Vec<(K, F)>) -> (K, F::Output) {
    poll_fn(|context| {
        for number in 0..attempts.len() {
            if let Poll::Ready(result) = Pin::new(&mut attempts[number].1).poll(context) {
                return Poll::Ready((attempts.remove(number).0, result));
            }
        }
        Poll::Pending
    })
    .await
}

#[cfg(test)]
#[tokio::test]
async fn a_quick_refusal_does_not_beat_an_earlier_healthy_address() {
    for is_first_healthy in [true, false] {
        let refused = tokio::sync::Notify::new();
        let attempt = async |socket: SocketAddr| {
            if socket.port() == 2 {
                refused.notify_one();
                return Err(crate::ErrorKind::Refused.because("another cluster"));
            }
            refused.notified().await;
            if is_first_healthy { Ok(()) } else { Err(Unavailable.because("no response")) }
        };
        let sockets = [1, 2].map(|port| SocketAddr::from(([127, 0, 0, 1], port))).to_vec();
        let deadline = Instant::now() + Duration::from_secs(3600);
        let kind = race(sockets, deadline, &attempt).await.err().map(|why| why.kind());
        assert_eq!(kind, (!is_first_healthy).then_some(crate::ErrorKind::Refused));
    }
}
