//! A running member, as its program sees it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::thread;
use std::time::Duration;

use bisim::service::{MultiPaxos, Raft, Settings, Zab};
use tokio::sync::{oneshot, watch};

use crate::engine::{Control, no_resources, run};
use crate::error::panic_message;
use crate::folder::Folder;
use crate::store::Store;
use crate::{Algorithm, Error, ErrorKind, Identity, Security, StateMachine};

/// The stack of a member's thread. serde recurses as deeply as the state nests.
const STACK: usize = 64 << 20;

/// The settings of a member that may differ from one start to the next.
#[derive(Clone, Debug)]
pub struct Options {
    pub(crate) security: Security,
    pub(crate) listen: Option<String>,
    pub(crate) tick: Duration,
    pub(crate) snapshot_bytes: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            security: Security::default(),
            listen: None,
            tick: Duration::from_millis(100),
            snapshot_bytes: Settings::default().snapshot_bytes,
        }
    }
}

impl Options {
    /// Sets the protection of all connections. The default allows only loopback addresses.
    #[must_use]
    pub fn with_security(self, security: Security) -> Self {
        Self { security, ..self }
    }

    /// Listens on this address. The default is the one that the cluster lists for the member, and
    /// until then the one in its [`Identity`].
    #[must_use]
    pub fn with_listen(self, address: impl Into<String>) -> Self {
        Self { listen: Some(address.into()), ..self }
    }

    /// Sets the time between heartbeats, from 1 ms to 1 minute: 100 ms by default. An election
    /// begins after 10 to 20 silent ticks. All members should have the same tick.
    #[must_use]
    pub fn with_tick(self, tick: Duration) -> Self {
        Self { tick, ..self }
    }

    /// Sets the size of the log between snapshots, unless the state is larger: 16 MiB by default.
    #[must_use]
    pub fn with_snapshot_bytes(self, snapshot_bytes: usize) -> Self {
        Self { snapshot_bytes, ..self }
    }
}

/// A running member. It has two threads of its own, and stops when it is dropped.
#[derive(Debug)]
#[must_use = "a member stops when it is dropped"]
pub struct Node {
    stop: oneshot::Sender<()>,
    /// The result of the member's thread, which closes the channel when it ends.
    result: watch::Receiver<Result<(), Error>>,
}

impl Node {
    /// Creates the folder of a new member.
    ///
    /// Call it once for an id, and never because [`open`](Self::open) found no member: a member
    /// that has forgotten its votes can make the cluster lose writes.
    ///
    /// # Errors
    /// The identity is not valid, or the folder is not empty or cannot be written.
    pub fn create(folder: impl AsRef<Path>, identity: &Identity) -> Result<(), Error> {
        Folder::create(folder.as_ref(), identity)
    }

    /// Starts the member in a folder. It returns when the member has recovered and listens.
    ///
    /// # Errors
    /// The folder holds no member, or is locked, damaged or full; or the address cannot be used.
    pub async fn open<M: StateMachine>(
        folder: impl AsRef<Path>,
        options: Options,
    ) -> Result<Self, Error> {
        let path = folder.as_ref().to_owned();
        Self::start::<M>(Box::new(move || Store::open(Folder::open(&path)?)), options).await
    }

    pub(crate) async fn start<M: StateMachine>(
        open: Box<dyn FnOnce() -> Result<Store, Error> + Send>,
        options: Options,
    ) -> Result<Self, Error> {
        if !(Duration::from_millis(1)..=Duration::from_secs(60)).contains(&options.tick) {
            return Err(ErrorKind::Refused.because("choose a tick from 1 ms to 1 minute"));
        }
        let ((started, ready), (stop, stopped)) = (oneshot::channel(), oneshot::channel());
        let control = Control { started: Some(started), stop: stopped };
        let member = move || {
            let store = open()?;
            match store.folder.identity.algorithm {
                Algorithm::Raft => run::<Raft, M>(store, &options, control),
                Algorithm::Zab => run::<Zab, M>(store, &options, control),
                Algorithm::MultiPaxos => run::<MultiPaxos, M>(store, &options, control),
            }
        };
        let (report, result) = watch::channel(Ok(()));
        let thread = thread::Builder::new().name("bisim-node".into()).stack_size(STACK);
        thread.spawn(move || report.send(guarded(member))).map_err(no_resources)?;
        let node = Self { stop, result };
        if ready.await.is_ok() { Ok(node) } else { Err(node.failure().await) }
    }

    /// Waits until the member fails, for example because an fsync did. It has then stopped.
    pub async fn failure(&self) -> Error {
        match ended(self.result.clone()).await {
            Err(error) => error,
            Ok(()) => std::future::pending().await,
        }
    }

    /// Stops the member, and waits until its port and folder are free. A kill is just as safe.
    ///
    /// # Errors
    /// The member had failed before.
    pub async fn stop(self) -> Result<(), Error> {
        drop(self.stop);
        ended(self.result).await
    }
}

async fn ended(mut result: watch::Receiver<Result<(), Error>>) -> Result<(), Error> {
    while result.changed().await.is_ok() {}
    result.borrow().clone()
}

fn guarded(member: impl FnOnce() -> Result<(), Error>) -> Result<(), Error> {
    catch_unwind(AssertUnwindSafe(member)).unwrap_or_else(|panic| {
        Err(panic.downcast_ref::<Error>().cloned().unwrap_or_else(|| {
            ErrorKind::Machine.because(format!("the member panicked: {}", panic_message(&*panic)))
        }))
    })
}
