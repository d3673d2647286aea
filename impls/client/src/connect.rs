//! Connects to a cluster, and checks that all endpoints belong to it.
//!
//! Each response carries its cluster's id, and a different id proves a different cluster. An equal
//! id proves nothing: it is a hash of the peer addresses and the cluster's token, so all lone
//! servers with default settings share one. The client therefore also grants a lease at one
//! endpoint, and revokes it at the other.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};

use bisim::store::{self, LeaseId, Range, Request};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::backoff::SOON;
use crate::etcd::Shared;
use crate::link::{DEADLINE, Lane};
use crate::transport::Transport;
use crate::user::new_name;
use crate::{Error, Etcd, Options, runtime};

type Addresses = BTreeSet<SocketAddr>;

impl Etcd {
    /// Connects to an etcd cluster through the first endpoint that responds. If that endpoint fails
    /// later, the client fails over to the next one.
    ///
    /// Each item of `endpoints` is `host:port`, an `http` or `https` URL, or a comma-separated list
    /// of these. A host name with several addresses counts as a list of them.
    ///
    /// All endpoints must belong to one cluster. To check that, the call grants and revokes a lease
    /// for each further endpoint. It waits a second for one that is silent, and then goes on
    /// checking it in the background.
    ///
    /// Each call starts at the first endpoint. A timeout around it must therefore allow over five
    /// seconds for each endpoint, or it never gets past a frozen member.
    ///
    /// # Signals and forks
    /// The first call in a process starts the thread that runs all connections. That thread
    /// inherits the caller's signal mask, so block the signals for `sigwait` before you connect.
    ///
    /// A forked child can use an inherited client on a new runtime, and then opens connections of
    /// its own. But a fork is safe only while that thread is idle: every endpoint must have
    /// responded, no request may be in flight, and no watch, guard or worker may exist. If you can,
    /// fork before you connect. Each child needs [a `Counter` of its own](crate::Counter::new).
    ///
    /// # Errors
    /// [`Error::Address`] if an endpoint is malformed, [`Error::Unanswered`] if none responds, or
    /// [`Error::Refused`] if the endpoints belong to different clusters, if etcd requires a login,
    /// or if the thread for the connections cannot start.
    pub async fn connect(endpoints: impl IntoIterator<Item: Into<String>>) -> Result<Self, Error> {
        Self::connect_with(endpoints, Options::new()).await
    }

    /// Connects like [`Etcd::connect`], with the TLS certificates or the password in `options`.
    ///
    /// # Errors
    /// The same as for [`Etcd::connect`], and [`Error::Refused`] if a certificate or the password
    /// is wrong, or if the password would [travel unencrypted](Options::with_user). If etcd closes
    /// the connection without giving a reason, the error is [`Error::Unanswered`].
    pub async fn connect_with(
        endpoints: impl IntoIterator<Item: Into<String>>,
        options: Options,
    ) -> Result<Self, Error> {
        let endpoints: Vec<String> = endpoints.into_iter().map(Into::into).collect();
        let etcd = Self::over(Transport::new(&endpoints, options)?);
        let mut failure = Error::Unanswered("no endpoint was given; pass at least one".into());
        let (transport, mut turn) = (&etcd.shared.transport, 0);
        while turn < transport.turns_per_round() {
            if transport.is_untried(turn) {
                match etcd.greet(turn).await {
                    Ok(()) => return etcd.check_endpoints().await.map(|()| etcd),
                    // Keep an earlier refusal: it is more informative than a member that is down.
                    Err(_) if matches!(failure, Error::Refused(_)) => {}
                    Err(why) => failure = why.with_advice(),
                }
            }
            // A refusal or a failed login causes no failover by itself.
            transport.fail_over(turn, Lane::Requests);
            turn = *transport.turns.borrow();
        }
        etcd.check_history()?;
        Err(failure)
    }

    async fn greet(&self, turn: usize) -> Result<(), Error> {
        self.shared.transport.log_in(turn).await.map_err(|status| Error::from(&status))?;
        self.probe().await
    }

    /// Makes a linearizable read, as `etcdctl endpoint health` does.
    async fn probe(&self) -> Result<(), Error> {
        match self.execute(&Range::of(&"health".into()).into()).await {
            // A denial still shows that etcd is up, and the user may have access to other keys.
            Err(Error::Refused(why)) if why.contains("permission denied") => Ok(()),
            answer => answer.map(drop),
        }
    }

    /// Compares each other endpoint with the current one, and fails if it belongs to another
    /// cluster. An endpoint that stays silent for a second is compared in the background.
    async fn check_endpoints(&self) -> Result<(), Error> {
        let (current, others) = self.shared.transport.split();
        let (current, mut checks) = (Self::over(current), JoinSet::new());
        // The caller's runtime may be unable to run tasks, as under `Handle::block_on`.
        let runtime = runtime::handle().map_err(Error::Refused)?;
        for other in others {
            let (current, other) = (current.clone(), Self::over(other));
            let check = async move {
                let mut done = Addresses::new();
                let is_done = compare_endpoint(&current, &other.patient(SOON), &mut done).await;
                (!is_done).then_some((other, done))
            };
            checks.spawn_on(check, &runtime);
        }
        let unchecked = checks.join_all().await.into_iter().flatten();
        self.check_history()?;

        for (other, done) in unchecked {
            let connection = Arc::downgrade(&self.shared);
            runtime.spawn(compare_later(connection, current.clone(), other, done));
        }
        Ok(())
    }
}

/// Retries a comparison until it is done, or until the user has dropped the `connection`.
async fn compare_later(connection: Weak<Shared>, known: Etcd, other: Etcd, mut done: Addresses) {
    loop {
        sleep(DEADLINE).await;
        if connection.strong_count() == 0 || compare_endpoint(&known, &other, &mut done).await {
            return;
        }
    }
}

/// Compares each address of the endpoint `other` with `known`, unless it is among those that are
/// `done`. Returns false if one needs a retry.
async fn compare_endpoint(known: &Etcd, other: &Etcd, done: &mut Addresses) -> bool {
    let (transport, mut attempts, mut is_done) = (&other.shared.transport, 0, true);
    while transport.is_untried(attempts) {
        let turn = *transport.turns.borrow();
        let address = transport.address();
        if address.is_none_or(|address| !done.contains(&address)) {
            if compare(known, other).await {
                // The two differ if the first has refused the connection.
                done.extend(address.into_iter().chain(transport.address()));
            } else {
                is_done = false;
            }
        }
        transport.fail_over(turn, Lane::Requests);
        attempts += 1;
    }
    is_done
}

/// Stops the connection if `other` is another cluster than `known`. Returns false if it cannot
/// tell.
async fn compare(known: &Etcd, other: &Etcd) -> bool {
    // The read compares the ids. An endpoint that refuses the client serves it no foreign data.
    if let Err(why) = other.probe().await {
        return matches!(why, Error::Refused(_));
    }
    let id = LeaseId(new_name());
    // The time to live matters only if this future is dropped, or `known` fails.
    if !matches!(known.execute(&Request::LeaseGrant { id, ttl: 30 }).await, Ok(Ok(_))) {
        return false;
    }
    let revoke = Request::LeaseRevoke(id);
    let at_other = other.execute(&revoke).await;
    if matches!(at_other, Ok(Ok(_))) {
        return true;
    }

    // Revocations are linearizable, so in one cluster none succeeds after another has found no
    // lease.
    let has_outlived = matches!(known.execute(&revoke).await, Ok(Ok(_)));
    let is_foreign = has_outlived && at_other == Ok(Err(store::Error::LeaseNotFound));
    if is_foreign {
        let why = "the endpoints belong to different clusters, since one lacks a lease that \
                   another has granted; list only the members of one cluster, and reconnect";
        known.shared.transport.cluster.fault.send_replace(Some(why.into()));
    }
    is_foreign
}
