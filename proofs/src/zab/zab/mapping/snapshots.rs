//! The model `zab` with snapshots, and the transitions that they add.
//!
//! A history keeps the transactions that a snapshot stands for. A server takes a snapshot of what
//! it has delivered, or installs its leader's with NEWLEADER and so delivers it. A restart delivers
//! the snapshot again.

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::zab::{Action, Committed, Phase, Role, ServerId, State, Zab, last_zxid};
use bisim_prover::Shadow;

use crate::cluster::small;
use crate::shared::consensus::snapshots::{Extended, Snapshots};
use crate::shared::ties::{Checked, elements};

impl Snapshots for Zab {
    type Reports = ();

    fn extent(&self) -> (u8, u8) {
        (self.constants.servers, small(self.constants.max_transactions))
    }

    fn take(&self, state: &Extended<Self>, action: &Action) -> Result<Extended<Self>, Disabled> {
        let mut next = self.step(&state.base, action)?;
        if let Action::Restart { i } = *action {
            deliver(&mut next, i, state.snapshots[usize::from(i)])?;
        }
        Ok(state.with(next))
    }

    fn install(&self, state: &Extended<Self>, i: u8, length: u8) -> Result<State, Disabled> {
        let (server, mut next) = (state.base.server(i), state.base.clone());
        if server.last_committed.index < u16::from(length) {
            let has_sent = |j: ServerId| {
                let leader = state.base.server(j);
                (leader.state, leader.current_epoch) == (Role::Leading, server.current_epoch)
                    && leader.zab_state != Phase::Discovery
                    && length <= state.snapshots[usize::from(j)]
            };
            if server.zab_state != Phase::Synchronization
                || !server.connect_info.is_some_and(has_sent)
            {
                return Err(Disabled("the server has neither delivered nor received the prefix"));
            }
            deliver(&mut next, i, length)?;
        }
        Ok(next)
    }

    fn label_install(
        &self,
        state: &Extended<Self>,
        i: u8,
        length: u8,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        let server = state.base.server(i);
        if server.last_committed.index < u16::from(length) {
            let leader = server.connect_info.ok_or("the server has no leader")?;
            let last = last_zxid(&server.history[..length.into()]);
            shadow
                .fire("install", elements![i, leader, server.current_epoch, length, last.epoch])?;
        }
        shadow.fire("take_snapshot", elements![i, length])
    }

    fn compare_snapshots(state: &Extended<Self>, shadow: &Shadow<'_>) -> Checked {
        for (n, &length) in state.snapshots.iter().enumerate() {
            let [found, ..] = shadow.find("snapshot", &[n]).unwrap_or([0; 3]);
            if found != usize::from(length) {
                return Err(format!("server {n} has a snapshot up to {length}, not {found}"));
            }
        }
        Ok(())
    }
}

/// Marks the first `length` transactions of server `i` as delivered.
fn deliver(state: &mut State, i: ServerId, length: u8) -> Result<(), Disabled> {
    let server = state.server_mut(i);
    let prefix = server.history.get(..length.into()).ok_or(Disabled("the history is shorter"))?;
    server.last_committed = Committed { index: length.into(), zxid: last_zxid(prefix) };
    Ok(())
}
