//! Starts a member: recovers its state, binds its port and spawns its helper threads.

use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use bisim::service::{Core, Member, Record, Settings};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::sync::watch;

use super::context::Context;
use super::engine::{Control, Disk, Engine};
use super::{ReplayRuntime, watchdog};
use crate::driver::{Driver, Reason, Tuning};
use crate::machine::{Encoded, NONCE};
use crate::network::{Hub, listen};
use crate::storage::{Origin, Store};
use crate::{Client, Error, ErrorKind, MAX_COMMAND, Options, StateMachine};

/// The timeout of the check that this member is not already running at its listed address.
const PROBE: Duration = Duration::from_secs(2);
/// The time without a write after which the disk's thread deletes obsolete records by itself.
const IDLE: Duration = Duration::from_secs(1);

/// Runs a member until it stops or fails. Its port and data folder are free when this returns.
pub(crate) fn run<C, M>(mut store: Store, options: &Options, control: Control) -> Result<(), Error>
where
    C: Core<
            Hard: Serialize + DeserializeOwned + Send + Sync,
            Message: Serialize + DeserializeOwned,
            Ignored: Reason,
        >,
    M: StateMachine,
{
    let identity = store.folder.identity.clone();
    Encoded::<M>::check_round_trip()?;
    let mut settings = Settings::default();
    (settings.message_bytes, settings.snapshot_bytes) =
        (NONCE + MAX_COMMAND, options.snapshot_bytes);
    let member = match identity.founders.clone() {
        Some(founders) => Member::<C, Encoded<M>>::founding(identity.id, founders, settings),
        None => Member::joining(identity.id, settings),
    };
    let (tick, seed) = (options.tick, fastrand::u64(..));
    let tuning = Tuning { tick, seed, held_bytes: 8 << 20, backlog_bytes: 64 << 20 };
    let journal = store.load()?;
    // `apply` may start a worker in the replay and use it later, so its runtime lasts to the end.
    let (driver, mut replay) = ReplayRuntime::run(|| Driver::recover(member, journal, tuning))?;
    let listed = driver.member().configuration().members.address(identity.id);
    let listed = listed.unwrap_or(&identity.address).to_owned();
    let origin = Origin::load(&store.folder, driver.member().applied() > 0)?;
    let (hub, inputs) = Hub::new(identity, origin, options.security.clone(), tick);
    let hub = &hub;
    thread::scope(|scope| {
        let ((groups, written), (report, synced)) = (mpsc::channel(), watch::channel(Ok(())));
        let spare = options.snapshot_bytes as u64;
        let writer = thread::Builder::new().name("bisim-disk".into());
        let write = move || write::<C>(store, hub, spare, &written, &report);
        writer.spawn_scoped(scope, write).map_err(no_resources)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let mut sockets = Sockets(None);
        let runtime = &*sockets.0.insert(runtime.map_err(no_resources)?);
        let listener = runtime.block_on(bind::<M>(hub, &listed, options.listen.as_deref()))?;
        runtime.spawn(listen(listener, Arc::clone(hub)));
        let context = Context::new(driver, Arc::clone(hub));
        let engine = Engine::new(context, inputs, Disk { groups, synced }, control, options);
        thread::scope(|scope| {
            let (_runs, stop) = mpsc::channel();
            let watchdog = thread::Builder::new().name("bisim-watchdog".into());
            let watch = move || watchdog::watch(runtime, hub, &stop);
            watchdog.spawn_scoped(scope, watch).map_err(no_resources)?;
            replay.start_tasks();
            engine.run(runtime)
        })
    })
}

/// The runtime that serves a member's sockets. Dropping it closes them, but does not wait for a
/// name lookup in progress, as dropping a bare runtime would.
struct Sockets(Option<Runtime>);

impl Drop for Sockets {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

pub(crate) fn no_resources(why: std::io::Error) -> Error {
    ErrorKind::Io.because(format!(
        "cannot start a member ({why}): check the resource limits with `ulimit -a`"
    ))
}

/// Binds the member's port. Refuses to do so if the security settings forbid the address, if peers
/// would reject the certificate, or if a probe finds this member running at its `listed` address.
async fn bind<M: StateMachine>(
    hub: &Hub,
    listed: &str,
    listen: Option<&str>,
) -> Result<TcpListener, Error> {
    let (me, address) = (hub.identity.id, listen.unwrap_or(listed));
    hub.security.check(address)?;
    hub.security.check_certificate(listed, address)?;
    if address != listed {
        let client = Client::<M>::new(&hub.identity.cluster, [listed])?.with_timeout(PROBE);
        let client = client.with_security(hub.security.clone());
        let is_me = client.status_of(listed).await.is_ok_and(|status| status.id == me);
        if is_me && client.origin() == hub.origin.get() {
            return Err(ErrorKind::Refused.because(format!(
                "member {} is already running at {listed}: never open a copy of its data folder; \
                 to copy a cluster, restore a backup",
                me.0
            )));
        }
    }
    TcpListener::bind(address).await.map_err(|why| {
        let cure = "free the port, or choose another address of this machine";
        ErrorKind::Io.because(format!("cannot listen on {address} ({why}): {cure}"))
    })
}

/// Runs the disk writer thread: commits each group of records and reports the result, until the
/// engine ends or a write fails.
fn write<C: Core<Hard: Serialize>>(
    mut store: Store,
    hub: &Hub,
    snapshot_bytes: u64,
    groups: &mpsc::Receiver<Vec<Record<C::Hard>>>,
    report: &watch::Sender<Result<(), Error>>,
) {
    let writing = &hub.activities.write;
    let mut write_all = || loop {
        match groups.recv_timeout(IDLE) {
            Ok(group) => {
                writing.during(|| store.append(&group))?;
                _ = report.send(Ok(()));
            }
            Err(mpsc::RecvTimeoutError::Timeout) => writing.during(|| store.delete_obsolete())?,
            Err(mpsc::RecvTimeoutError::Disconnected) => return Ok(()),
        }
        writing.during(|| store.shrink(snapshot_bytes))?;
    };
    if let Err(why) = write_all() {
        _ = report.send(Err(why));
    }
}
