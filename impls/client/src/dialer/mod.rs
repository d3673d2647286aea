//! Resolves a host name, and races its addresses as in Happy Eyeballs (RFC 8305).
//!
//! Connection attempts start one after another, and a new attempt does not cancel earlier ones. So
//! a host that is down delays a connection only briefly, and a slow one can still succeed. The
//! caller chooses the first address, because only a request can show that a member is healthy.

use std::error::Error;
use std::net::SocketAddr;
use std::time::Duration;
use std::{fmt, io, iter};

use dns_lookup::{AddrInfoHints, LookupError, LookupErrorKind, SockType, getaddrinfo};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep, timeout};
use tonic::transport::Uri;

/// The time that `dial` waits for a connection attempt before it also tries the next address.
const HEAD_START: Duration = Duration::from_millis(250);
/// The time that `dial` waits for a lookup before it also tries the known addresses. They may be
/// stale, so this is longer than a healthy lookup takes.
const LOOKUP_PATIENCE: Duration = Duration::from_secs(1);
/// The time that `dial` gives the known addresses if a lookup fails, but the name may still exist.
const KNOWN_ADDRESS_PATIENCE: Duration = Duration::from_secs(1);
/// The time for which further dials repeat an [`Unresolved`]. Each request that has queued behind
/// the failed dial starts one of its own, and would otherwise wait for a lookup in its turn.
const FAILURE_MEMORY: Duration = Duration::from_millis(250);

/// The error of a dial that has given up early after a failed lookup, although a known address
/// might still accept. No request was sent.
#[derive(Clone, Debug)]
pub(crate) struct Unresolved(String);

impl Unresolved {
    pub(crate) fn has_caused(error: &dyn Error) -> bool {
        let causes = iter::successors(error.source(), |cause| (*cause).source());
        causes.filter_map(|it| it.downcast_ref::<io::Error>()?.get_ref()).any(|it| it.is::<Self>())
    }
}

impl fmt::Display for Unresolved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Error for Unresolved {}

/// Opens the TCP connections to one endpoint. Clones share the addresses.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dialer {
    /// The result of the latest successful lookup; empty before the first. Addresses keep the
    /// order in which they first appeared, even if DNS shuffles them.
    pub(crate) addresses: watch::Sender<Vec<SocketAddr>>,
    /// Has a receiver for each guard of `use_as_last_resort`.
    last_resort: watch::Sender<()>,
    /// The time and the error of the latest dial that gave up after a lookup.
    gave_up: watch::Sender<Option<(Instant, Unresolved)>>,
}

impl Dialer {
    /// Returns the first connection that an address of `uri` accepts. Starts at `first`, if the
    /// name still has that address. Uses the known addresses if the lookup is slow or fails,
    /// but returns [`Unresolved`] if the name is gone, or if they are silent after a failure.
    pub(crate) async fn dial(&self, uri: &Uri, first: Option<SocketAddr>) -> io::Result<TcpStream> {
        let is_last_resort = || self.last_resort.receiver_count() > 0;
        if let Some((time, why)) = self.gave_up.borrow().clone()
            && time.elapsed() < FAILURE_MEMORY
            && !is_last_resort()
        {
            return Err(io::Error::other(why));
        }
        // The lookup is a task, so that its result serves later dials even if this one ends first.
        let lookup = tokio::spawn(self.clone().look_up(uri.clone()));
        let without_lookup = async {
            if !is_last_resort() {
                sleep(LOOKUP_PATIENCE).await;
            }
            self.race(first).await
        };
        let looked_up = tokio::select! {
            biased;
            ended = lookup => ended?,
            Ok(connection) = without_lookup => return Ok(connection),
        };
        let Err(why) = looked_up else { return self.race(first).await };
        let (is_gone, why) = (is_gone(&why), explain("cannot resolve the host name", &why.into()));
        if is_last_resort() || self.addresses.borrow().is_empty() {
            return self.race(first).await.or(Err(why));
        }
        if !is_gone && let Ok(raced) = timeout(KNOWN_ADDRESS_PATIENCE, self.race(first)).await {
            return raced.or(Err(why));
        }
        let why = Unresolved(why.to_string());
        self.gave_up.send_replace(Some((Instant::now(), why.clone())));
        Err(io::Error::other(why))
    }

    /// Returns a guard. While it exists, `dial` tries the known addresses without waiting for a
    /// lookup, and never returns [`Unresolved`].
    pub(crate) fn use_as_last_resort(&self) -> watch::Receiver<()> {
        self.last_resort.subscribe()
    }

    /// Replaces the known addresses with those that `uri` has now.
    async fn look_up(self, uri: Uri) -> Result<(), LookupError> {
        let mut addresses = resolve(&uri).await?;
        // All of IPv6 or IPv4 may be unreachable, so the other family comes second.
        if let Some(at) = addresses.iter().position(|it| it.is_ipv4() != addresses[0].is_ipv4()) {
            addresses[1..=at].rotate_right(1);
        }
        self.addresses.send_modify(|known| {
            addresses.sort_by_key(|new| known.iter().take_while(|old| *old != new).count());
            known.clone_from(&addresses);
        });
        Ok(())
    }

    /// Returns the first connection that a known address accepts.
    pub(crate) async fn race(&self, first: Option<SocketAddr>) -> io::Result<TcpStream> {
        let mut addresses = self.addresses.borrow().clone();
        let start = addresses.iter().position(|it| Some(*it) == first);
        addresses.rotate_left(start.unwrap_or(0));
        let (mut untried, mut attempts) = (addresses.into_iter(), JoinSet::new());
        let mut failure = io::Error::other("the host name has no address");
        while untried.len() + attempts.len() > 0 {
            if let Some(address) = untried.next() {
                attempts.spawn(TcpStream::connect(address));
            }
            tokio::select! {
                biased;
                Some(ended) = attempts.join_next() => match ended? {
                    Ok(connection) => return Ok(connection),
                    Err(why) => failure = explain("cannot connect", &why),
                },
                () = sleep(HEAD_START), if untried.len() > 0 => {}
            }
        }
        Err(failure)
    }
}

/// Returns whether a lookup has found that there is no such name, or that it has no address.
/// Resolvers report a deleted member in either way, and another cluster may have got its address.
pub(crate) fn is_gone(why: &LookupError) -> bool {
    matches!(why.kind(), LookupErrorKind::NoName | LookupErrorKind::NoData)
}

pub(crate) async fn resolve(uri: &Uri) -> Result<Vec<SocketAddr>, LookupError> {
    #[cfg(test)]
    if let Some(addresses) = tests::addresses_of(uri) {
        tests::wait_for_lookup(uri).await;
        return Ok(addresses);
    }
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let port = uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
    if let Ok(ip) = host.parse() {
        return Ok(vec![SocketAddr::new(ip, port)]);
    }
    let hints = AddrInfoHints { socktype: SockType::Stream.into(), ..AddrInfoHints::default() };
    let lookup =
        spawn_blocking(move || getaddrinfo(Some(&host), Some(&port.to_string()), Some(hints)));
    Ok(lookup.await.map_err(io::Error::from)??.flatten().map(|found| found.sockaddr).collect())
}

/// Returns the error `why`, with its message prefixed by `step`, which says what has failed.
fn explain(step: &str, why: &io::Error) -> io::Error {
    io::Error::new(why.kind(), format!("{step}: {why}"))
}

#[cfg(test)]
mod on_etcd;
#[cfg(test)]
mod tests;
