//! The choice among the addresses of a host name, after Happy Eyeballs (RFC 8305).
//!
//! Connection attempts start one after another, and a new attempt does not cancel earlier ones. So
//! a host that is down delays a connection only briefly, and a slow one can still succeed. The
//! kernel accepts connections even for a frozen process, so an address that was dialed is tried
//! last until it has sent something.

use std::io;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tonic::transport::Uri;

/// The time that `dial` waits for a connection attempt before it also tries the next address.
const HEAD_START: Duration = Duration::from_millis(250);

/// Opens the TCP connections to one endpoint.
#[derive(Debug, Default)]
pub(crate) struct Dialer(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The addresses that have sent nothing since they were last dialed, in the order of the dials.
    silent: Vec<SocketAddr>,
    /// True if the latest connection is still silent, and its dial has left an address untried.
    has_alternative: bool,
}

impl Dialer {
    /// Returns the first connection that an address of `uri` accepts, and that address.
    pub(crate) async fn dial(&self, uri: &Uri) -> io::Result<(TcpStream, SocketAddr)> {
        let mut addresses =
            resolve(uri).await.map_err(|why| explain("cannot resolve the host name", &why))?;
        self.sort(&mut addresses);
        let (mut untried, mut attempts) = (addresses.into_iter(), JoinSet::new());
        let mut failure = io::Error::other("the host name has no address");
        while untried.len() + attempts.len() > 0 {
            if let Some(address) = untried.next() {
                self.set_silent(address, true);
                attempts.spawn(async move { Ok((TcpStream::connect(address).await?, address)) });
            }
            tokio::select! {
                biased;
                Some(ended) = attempts.join_next() => match ended? {
                    Ok(connection) => {
                        let mut state = self.state();
                        state.has_alternative = untried.any(|it| !state.silent.contains(&it));
                        return Ok(connection);
                    }
                    Err(why) => failure = explain("cannot connect", &why),
                },
                () = sleep(HEAD_START), if untried.len() > 0 => {}
            }
        }
        Err(failure)
    }

    /// Marks `address` as silent when it is dialed, or clears the mark when it has sent something.
    pub(crate) fn set_silent(&self, address: SocketAddr, is_silent: bool) {
        let mut state = self.state();
        state.silent.retain(|it| *it != address);
        state.silent.extend(is_silent.then_some(address));
        state.has_alternative = false;
    }

    /// Returns whether the latest connection is silent, and another dial would try a new address.
    /// It returns true at most once for each connection.
    pub(crate) fn take_alternative(&self) -> bool {
        std::mem::take(&mut self.state().has_alternative)
    }

    /// Moves the silent addresses to the end, and forgets those that the name no longer has.
    fn sort(&self, addresses: &mut [SocketAddr]) {
        // All of IPv6 or IPv4 may be unreachable, so the other family gets the second attempt.
        if let Some(at) = addresses.iter().position(|it| it.is_ipv4() != addresses[0].is_ipv4()) {
            addresses[1..=at].rotate_right(1);
        }
        let silent = &mut self.state().silent;
        silent.retain(|it| addresses.contains(it));
        addresses.sort_by_key(|address| silent.iter().position(|it| it == address));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn resolve(uri: &Uri) -> io::Result<Vec<SocketAddr>> {
    #[cfg(test)]
    if let Some(addresses) = tests::addresses_of(uri) {
        return Ok(addresses);
    }
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
    Ok(tokio::net::lookup_host((host, port)).await?.collect())
}

/// Returns the error `why`, with its message prefixed by `step`, which says what has failed.
fn explain(step: &str, why: &io::Error) -> io::Error {
    io::Error::new(why.kind(), format!("{step}: {why}"))
}

#[cfg(test)]
mod tests;
