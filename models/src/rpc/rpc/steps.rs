//! The actions of the model `rpc`: guard and effect of each.

use super::{CallId, Caller, Client, Effect, Epoch, Message, Rpc, Semantics, State, Waiting};
use crate::common::{Disabled, SortedSet};

/// The result of an action.
type Next = Result<State, Disabled>;

impl Rpc {
    /// The executions that are explored: one more than there can be calls. A server that executes
    /// each call at least once would go on for ever.
    pub fn most_effects(&self) -> Effect {
        self.clients.saturating_add(self.crashes).saturating_mul(self.calls).saturating_add(1)
    }

    pub(super) fn call(&self, state: &State, client: Client) -> Next {
        let mut next = state.clone();
        let caller = &mut next.clients[usize::from(client)];
        if caller.last == self.calls {
            return Err(Disabled("the client has made all its calls"));
        }
        caller.last += 1;
        let (number, bound) = (caller.last, caller.bound);
        let first = caller.waiting.first().map_or(number, |oldest| oldest.number);
        caller.waiting.push(Waiting { number, first, bound });
        let id = CallId { client, epoch: caller.epoch, number };
        next.msgs.insert(Message::Call { id, first, bound });
        Ok(next)
    }

    /// `Execute`. The effect and the completion record are one atomic change.
    pub(super) fn execute(&self, state: &State, id: CallId, bound: Epoch) -> Next {
        let first = state.first_of(id, bound)?;
        if state.semantics == Semantics::AtMostOnce && bound != state.epoch {
            return Err(Disabled("the call is meant for another epoch of the server"));
        }
        let mut next = self.have_effect(state, id)?;
        if state.semantics == Semantics::AtLeastOnce {
            return Ok(next);
        }
        let known = &mut next.first[usize::from(id.client)];
        if (id.epoch, id.number) < *known || state.completed.contains(&id) {
            return Err(Disabled("the server executes no call that is recorded or acknowledged"));
        }
        *known = (id.epoch, first).max(*known);
        let known = *known;
        let waits = |of: &&CallId| of.client != id.client || (of.epoch, of.number) >= known;
        next.completed = state.completed.iter().filter(waits).copied().collect();
        next.completed.insert(id);
        Ok(next)
    }

    /// The state after an execution that leaves no record.
    ///
    /// # Errors
    /// When no more executions are explored.
    pub fn have_effect(&self, state: &State, id: CallId) -> Next {
        if state.effects == self.most_effects() {
            return Err(Disabled("no more executions are explored"));
        }
        let mut next = state.clone();
        next.effects += 1;
        next.msgs.insert(Message::Answer { id, effect: next.effects });
        Ok(next)
    }

    pub(super) fn give_back(state: &State, id: CallId, effect: Effect) -> Next {
        if !state.msgs.contains(&Message::Answer { id, effect }) {
            return Err(Disabled("there is no such answer"));
        }
        Self::end(state, id)
    }

    /// The state in which a client no longer waits for a call.
    ///
    /// # Errors
    /// When it does not wait for the call.
    pub fn end(state: &State, id: CallId) -> Next {
        let mut next = state.clone();
        let place = state.place_of(id)?;
        next.clients[usize::from(id.client)].waiting.remove(place);
        Ok(next)
    }

    pub(super) fn refuse(state: &State, id: CallId, bound: Epoch) -> Next {
        state.first_of(id, bound)?;
        if state.semantics != Semantics::AtMostOnce || bound == state.epoch {
            return Err(Disabled("the call is meant for this epoch of the server"));
        }
        let mut next = state.clone();
        next.msgs.insert(Message::Refusal { id, bound, epoch: state.epoch });
        Ok(next)
    }

    /// `Bind` and `GiveUp`: a client handles a refusal.
    pub(super) fn take_refusal(state: &State, id: CallId, epoch: Epoch, binds: bool) -> Next {
        let place = state.place_of(id)?;
        let caller = &state.clients[usize::from(id.client)];
        let Waiting { first, bound, .. } = caller.waiting[place];
        if !state.msgs.contains(&Message::Refusal { id, bound, epoch }) {
            return Err(Disabled("the server has not refused the call"));
        }
        if binds != (bound == 0) {
            return Err(Disabled(
                "a refused call is resent only if it named no epoch, and else given up",
            ));
        }
        let mut next = if binds { state.clone() } else { Self::end(state, id)? };
        let caller = &mut next.clients[usize::from(id.client)];
        caller.bound = caller.bound.max(epoch);
        if binds {
            let bound = caller.bound;
            caller.waiting[place].bound = bound;
            next.msgs.insert(Message::Call { id, first, bound });
        }
        Ok(next)
    }

    fn may_crash(&self, state: &State) -> Result<(), Disabled> {
        let epochs = state.clients.iter().map(|caller| caller.epoch).chain([state.epoch]);
        let crashes: u32 = epochs.map(|epoch| u32::from(epoch) - 1).sum();
        match crashes < self.crashes.into() {
            true => Ok(()),
            false => Err(Disabled("no more crashes are explored")),
        }
    }

    pub(super) fn crash_client(&self, state: &State, client: Client) -> Next {
        self.may_crash(state)?;
        let mut next = state.clone();
        let caller = &mut next.clients[usize::from(client)];
        *caller = Caller { epoch: caller.epoch + 1, last: 0, bound: 0, waiting: Vec::new() };
        Ok(next)
    }

    pub(super) fn crash_server(&self, state: &State) -> Next {
        if state.semantics != Semantics::AtMostOnce {
            return Err(Disabled("this server loses nothing in a crash"));
        }
        self.may_crash(state)?;
        let first = vec![(0, 0); state.first.len()];
        let completed = SortedSet::EMPTY;
        Ok(State { epoch: state.epoch + 1, completed, first, ..state.clone() })
    }
}
