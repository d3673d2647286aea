//! A lock for processes on different machines.

mod binding;

use std::time::Duration;

use bisim::lock::lease_lock::{self, Reply, Request, Token};
use bisim::store::{Bytes, CallId, LeaseId, Operation};
use tokio::sync::{Mutex, watch};

use self::binding::Contender;
use crate::binding::ETCD;
use crate::user::{User, new_name, until};
use crate::{Error, Etcd};

/// A distributed mutual exclusion lock in etcd, compatible with `etcdctl lock`.
///
/// Clients acquire the lock in the order in which they request it. A holder that crashes loses the
/// lock when its lease expires. A holder that pauses for longer than its lease also loses it, but
/// does not notice immediately. To stay safe, change protected keys with [`Guard::write`], and pass
/// [`Guard::token`] to any external resource, which must reject tokens smaller than one that it has
/// seen.
///
/// A key `NAME/X` counts as a holder or waiter if it has a lease and `X` contains no `/`. The locks
/// `db` and `db/users` are therefore independent.
#[derive(Clone, Debug)]
pub struct Lock {
    etcd: Etcd,
    name: String,
    ttl: u32,
}

impl Lock {
    /// Creates a handle to the lock `name`, without acquiring it.
    ///
    /// `ttl` is the time to live of the holder's lease in seconds: the lock is released that long
    /// after its holder crashes. etcd raises values below 2 to 2.
    pub fn new(etcd: &Etcd, name: &str, ttl: u32) -> Self {
        Self { etcd: etcd.clone(), name: name.into(), ttl: ttl.max(1) }
    }

    /// Waits for the lock, and returns a guard that holds it. Dropping the future removes the
    /// caller from the queue of waiters.
    ///
    /// # Errors
    /// Fails if etcd is unreachable for the lease's time to live, or if etcd rejects a request.
    pub async fn acquire(&self) -> Result<Guard, Error> {
        let mut place = self.place();
        let token = place.acquire().await?;
        let (fence, is_lost) = (format!("{}.fence", self.name).into(), place.user.is_lost());
        Ok(Guard { token, fence, is_lost, user: Mutex::new(place.user) })
    }

    pub(crate) fn place(&self) -> Place {
        let client = lease_lock::Client::new(ETCD, &*self.name, self.ttl, CallId(0));
        let (lease, ttl) = (LeaseId(new_name()), Duration::from_secs(self.ttl.into()));
        let contender = Contender::new(client.clone(), &self.name, lease);
        Place { user: User::start(client, contender, &self.etcd, ttl), lease }
    }
}

/// A position in a lock's queue. Its owner can await `leave` even if it never held the lock.
pub(crate) struct Place {
    user: User<Contender>,
    lease: LeaseId,
}

impl Place {
    pub(crate) async fn acquire(&mut self) -> Result<Token, Error> {
        match self.user.ask(Request::Acquire { lease: self.lease }).await? {
            Reply::Acquired(token) => Ok(token),
            _ => Err(Error::Lost),
        }
    }

    pub(crate) async fn lost(&self) {
        until(self.user.is_lost()).await;
    }

    pub(crate) async fn leave(self) -> Result<(), Error> {
        self.user.leave().await
    }
}

/// An RAII guard for an acquired [`Lock`]. The lock can be lost while the guard exists; see
/// [`Guard::lost`].
///
/// Dropping the guard releases the lock in the background, which requires that the runtime keeps
/// running briefly. [`Guard::release`] waits for the release.
#[derive(Debug)]
#[must_use = "dropping a `Guard` releases the lock, so keep it in a variable"]
pub struct Guard {
    token: Token,
    /// The key `NAME.fence`, which records the greatest fencing token that has written.
    fence: Bytes,
    is_lost: watch::Receiver<bool>,
    user: Mutex<User<Contender>>,
}

// The lock's state machine runs in the driver's task, so a panic in the guard's owner cannot leave
// it half updated.
impl std::panic::UnwindSafe for Guard {}

impl Guard {
    /// Returns the fencing token of this acquisition. Every later holder of the lock has a greater
    /// token.
    ///
    /// Send it with every read and write of a resource outside etcd. The resource must keep the
    /// greatest token of either, and refuse smaller ones. Checking only writes can lose updates.
    pub fn token(&self) -> Token {
        self.token
    }

    /// Waits until the lock is lost, because its lease was not renewed in time or its key was
    /// deleted.
    pub async fn lost(&self) {
        until(self.is_lost.clone()).await;
    }

    /// Applies `operations` to etcd atomically and at most once, and only if this client still
    /// holds the lock. The key `NAME.fence` records the last such write.
    ///
    /// The request contains the operations twice, so they may use only half of etcd's limits: by
    /// default 63 operations, and 780,000 bytes of keys and values.
    ///
    /// # Errors
    /// - [`Error::Lost`] if the lock is lost. If the lease expired before etcd responded, the
    ///   operations may have been applied.
    /// - [`Error::Refused`] if etcd rejects the operations. This does not release the lock.
    /// - [`Error::Unanswered`] if a response was lost and etcd rejects the retry, so the outcome is
    ///   unknown. This does not release the lock.
    pub async fn write(&self, operations: Vec<Operation>) -> Result<(), Error> {
        let request = Request::Write { fence: self.fence.clone(), operations };
        match self.user.lock().await.ask(request).await? {
            Reply::Refused(why) => Err(Error::Refused(why.to_string())),
            _ => Ok(()),
        }
    }

    /// Releases the lock, and waits until etcd has confirmed the release.
    ///
    /// # Errors
    /// [`Error::Lost`] if the lock was already lost. [`Error::Unanswered`] if etcd does not respond
    /// within 15 seconds or the lease's time to live; the lock is then released when the lease
    /// expires.
    pub async fn release(self) -> Result<(), Error> {
        self.user.into_inner().leave().await
    }
}
