//! The steps of the model `lease-lock` as transitions of its specification.

use bisim_models::lock::lease_lock::{Action, Key, LeaseLock, Message, State};
use bisim_prover::{Shadow, Specification, Universe};

use super::LeaseLockNodes;
use crate::cluster::Nodes;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<LeaseLock>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Nodes<LeaseLockNodes>>,
    )
}

impl Tie for LeaseLock {
    const WALKED: &'static [Settings] = &[&[("clients", 4), ("max_revision", 60)]];

    fn start<'a>(&self, spec: &'a Specification, _: &State) -> Result<Shadow<'a>, String> {
        let sizes =
            [("client", self.clients.into()), ("token", usize::from(self.max_revision) + 1)];
        Universe::new(spec, &sizes)?.order("le")?.start()
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Acquire { client } => shadow.fire("acquire", elements![client, next.revision]),
            Action::Grant { client } => {
                let key = state.queue.iter().find(|key| key.client == client);
                shadow.fire("grant", elements![client, key.ok_or("the client has no key")?.token])
            }
            Action::Hold { client, token } => shadow.fire("hold", elements![client, token]),
            Action::Write { client } => {
                let token = state.holding[usize::from(client)].ok_or("the client has no token")?;
                shadow.fire("write", elements![client, token])
            }
            Action::Accept { token } => shadow.fire("accept", elements![token, next.revision]),
            Action::Expire { client } => shadow.fire("expire", elements![client, next.revision]),
            Action::Stop { client } => shadow.fire("stop", elements![client]),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { revision, queue, holding, msgs, fence } = state;
        shadow.equals("revision", &[], (*revision).into())?;
        shadow.equals("fence", &[], (*fence).into())?;
        shadow.agrees("key", |[c, t]| queue.contains(&Key { client: c as u8, token: t as u8 }))?;
        shadow.agrees("holding", |[c, t]| holding[c] == Some(t as u8))?;
        msgs.iter().try_for_each(|message| match *message {
            Message::Granted { client, token } => shadow.has("granted", elements![client, token]),
            Message::Write { token } => shadow.has("written", elements![token]),
        })
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        Self { max_revision: run.last().map_or(0, |state| state.revision), ..*self }
            .start(spec, &run[0])
    }
}
