//! A running member, as its program sees it.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::thread;
use std::time::Duration;

use bisim::service::{MultiPaxos, Raft, Zab};
use tokio::sync::{oneshot, watch};

use crate::error::panic_message;
use crate::member::{Control, no_resources, run};
use crate::storage::{self, Folder, Store};
use crate::{
    Algorithm, Error, ErrorKind, FolderBackup, Identity, Membership, Options, StateMachine, Status,
    Watch, backup,
};

/// The stack of a member's thread. serde recurses as deeply as the state nests.
const STACK: usize = 64 << 20;

/// A running member, with three threads of its own.
///
/// Dropping it stops the member at once, as a kill would. That blocks until the step and the write
/// in progress have ended, so port and folder are free afterwards.
#[derive(Debug)]
#[must_use = "a member stops when it is dropped"]
pub struct Node {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<thread::JoinHandle<()>>,
    /// The result of the member's thread, which closes the channel when it ends.
    result: watch::Receiver<Result<(), Error>>,
    status: watch::Receiver<Option<Status>>,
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
        storage::create(folder.as_ref(), identity, None)
    }

    /// Creates the folders of all founders of a new cluster, which begins with the state in a
    /// backup. Each folder is in `parent`, and is named after its founder's id. Move each to its
    /// host, and open it there.
    ///
    /// Every call founds another cluster. Name, algorithm, ids and addresses may be new or old: its
    /// members refuse those of the old cluster, and those of any other restore.
    /// [`BackupInfo`](crate::BackupInfo) has the old algorithm, and the backup's warnings. This
    /// function only logs those.
    ///
    /// # Errors
    /// The name or the founders are not valid; a founder's folder exists or cannot be written; or
    /// the backup is damaged, or not of the machine `M`. No founder's folder is then created.
    pub fn restore_cluster<M: StateMachine>(
        parent: impl AsRef<Path>,
        cluster: &str,
        algorithm: Algorithm,
        founders: &Membership,
        backup: &[u8],
    ) -> Result<(), Error> {
        let path = parent.as_ref();
        on_large_stack(|| backup::restore_cluster::<M>(path, cluster, algorithm, founders, backup))
    }

    /// Creates the folder of one founder of a new cluster, which begins with the state in a backup.
    /// All founders need the same backup. The new cluster and the old one refuse each other.
    ///
    /// Prefer [`restore_cluster`](Self::restore_cluster). This function **cannot tell apart two
    /// restores of one backup for the same name and founders**. If a folder of the first restore is
    /// opened beside those of the second, the members diverge.
    ///
    /// # Errors
    /// As for [`create`](Self::create); or the backup is damaged, or not of the machine `M`.
    pub fn restore<M: StateMachine>(
        folder: impl AsRef<Path>,
        identity: &Identity,
        backup: &[u8],
    ) -> Result<(), Error> {
        let path = folder.as_ref();
        on_large_stack(|| backup::restore::<M>(path, identity, backup))
    }

    /// Returns a backup from the folders of stopped members, for a cluster that cannot give
    /// [one](crate::Client::backup) any more. It only reads the folders, and holds the state of
    /// each in memory.
    ///
    /// Name every folder that is left. With those of a majority of the voters, the backup has every
    /// acknowledged write, and perhaps some whose outcome was unknown. With fewer, it has the
    /// newest state that they hold, and a [warning](FolderBackup::warnings).
    ///
    /// It also warns when it leaves out a folder that is damaged or holds no state, and when
    /// [digests](StateMachine::digest) differ. It then takes the state that most folders have, and
    /// in a tie that of the folder named first. A folder that is too far behind cannot be compared,
    /// which gives a warning unless a majority of the voters has the chosen state.
    ///
    /// # Errors
    /// A folder holds no member, or is locked; the folders belong to different clusters; none is
    /// intact and has a state; or `M` cannot read a state or a command whole.
    pub fn backup_folders<M: StateMachine>(
        folders: impl IntoIterator<Item: AsRef<Path>>,
    ) -> Result<FolderBackup, Error> {
        let paths = Vec::from_iter(folders.into_iter().map(|folder| folder.as_ref().to_owned()));
        on_large_stack(|| backup::folders::backup::<M>(&paths))
    }

    /// Returns a backup from the folder of one stopped member. It only reads the folder.
    ///
    /// Prefer [`backup_folders`](Self::backup_folders). **One folder of several may lack
    /// acknowledged writes, even the last leader's**, and this function returns no warning. It
    /// only logs one, and [records](crate::BackupInfo::warnings) it in the backup.
    ///
    /// # Errors
    /// The folder holds no member with a state, or is locked or damaged.
    pub fn backup<M: StateMachine>(folder: impl AsRef<Path>) -> Result<Vec<u8>, Error> {
        Self::backup_folders::<M>([folder]).map(|it| it.backup)
    }

    /// Starts the member in a folder. It returns when the member has recovered and listens.
    ///
    /// # Errors
    /// The folder holds no member, or is locked, damaged or full; the address cannot be used, or
    /// the certificate does not fit it; the member already runs on another copy of the folder; or
    /// `M` lacks a field of the stored state, or of a command in the log.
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
        let (publish, status) = watch::channel(None);
        let control = Control { started: Some(started), stop: stopped, status: publish };
        let member = move || {
            let store = open()?;
            match store.folder.identity.algorithm {
                Algorithm::Raft => run::<Raft, M>(store, &options, control),
                Algorithm::Zab => run::<Zab, M>(store, &options, control),
                Algorithm::MultiPaxos => run::<MultiPaxos, M>(store, &options, control),
            }
        };
        let (report, result) = watch::channel(Ok(()));
        let thread = builder().spawn(move || _ = report.send(guarded(member)));
        let thread = Some(thread.map_err(no_resources)?);
        let node = Self { stop: Some(stop), thread, result, status };
        if ready.await.is_ok() { Ok(node) } else { Err(node.failure().await) }
    }

    /// Waits until the member fails, for example because an fsync did. It has then stopped.
    pub async fn failure(&self) -> Error {
        match ended(self.result.clone()).await {
            Err(error) => error,
            Ok(()) => std::future::pending().await,
        }
    }

    /// Returns a watch of the member's role, its leader and the members.
    pub fn watch(&self) -> Watch {
        let mut status = self.status.clone();
        status.mark_changed();
        Watch(status)
    }

    /// Stops the member, and waits until its port and folder are free. A leader first hands over to
    /// another voter, so that clients wait for no election timeout. A kill is just as safe.
    ///
    /// # Errors
    /// The member had failed before.
    pub async fn stop(mut self) -> Result<(), Error> {
        _ = self.stop.take().map(|stop| stop.send(()));
        ended(self.result.clone()).await
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop = None;
        _ = self.thread.take().map(thread::JoinHandle::join);
    }
}

fn builder() -> thread::Builder {
    thread::Builder::new().name("bisim-node".into()).stack_size(STACK)
}

fn on_large_stack<T: Send>(work: impl FnOnce() -> Result<T, Error> + Send) -> Result<T, Error> {
    thread::scope(|scope| {
        let thread = builder().spawn_scoped(scope, || guarded(work)).map_err(no_resources)?;
        thread.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

async fn ended(mut result: watch::Receiver<Result<(), Error>>) -> Result<(), Error> {
    while result.changed().await.is_ok() {}
    result.borrow().clone()
}

fn guarded<T>(member: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(member)).unwrap_or_else(|panic| {
        Err(panic.downcast_ref::<Error>().cloned().unwrap_or_else(|| {
            ErrorKind::Machine.because(format!("the member panicked: {}", panic_message(&*panic)))
        }))
    })
}
