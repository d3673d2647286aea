//! The steps of a cluster: when an action may happen, and how its messages travel.

use std::ops::Range;

use super::{Action, Body, Input, RaftElections, Reaction, Rules, Server, State, Timing};
use crate::common::Disabled;

impl RaftElections {
    /// Takes a step in which the servers follow `react` instead of [`Rules::react`], so that a test
    /// can change a rule. If `react` refuses a message, its receiver ignores it.
    ///
    /// # Errors
    /// The guard that is false, if `action` is not enabled in `state`.
    pub fn step_by(
        &self,
        state: &State,
        action: &Action,
        react: impl Fn(&Rules, u8, &Server, Input) -> Result<Reaction, Disabled>,
    ) -> Result<State, Disabled> {
        let mut next = self.unreduced_step(state, *action, react)?;
        let is_quiet = self.timing != Timing::None && next.in_flight.is_empty();
        if is_quiet && !matches!(action, Action::WidenGap(_)) {
            next.reduce();
        }
        Ok(next)
    }

    pub(super) fn unreduced_step(
        &self,
        state: &State,
        action: Action,
        react: impl Fn(&Rules, u8, &Server, Input) -> Result<Reaction, Disabled>,
    ) -> Result<State, Disabled> {
        self.guard(state, action)?;
        let mut next = State { new_candidate: None, ..state.clone() };
        self.update_environment(&mut next, action);
        let mut pending = action.input();
        while let Some((id, input)) = pending {
            match react(&self.rules, id, next.server(id), input) {
                Ok(reaction) => next.apply(id, &reaction),
                Err(_) if matches!(input, Input::Receive(_)) => {}
                Err(why) => return Err(why),
            }
            let delivers = self.timing == Timing::InOrder && !next.in_flight.is_empty();
            pending =
                delivers.then(|| next.in_flight.remove(0)).map(|it| (it.to, Input::Receive(it)));
        }
        next.in_flight.sort_unstable();
        next.in_flight.dedup();
        Ok(next)
    }

    pub(crate) fn ids(&self) -> Range<u8> {
        0..self.rules.servers
    }

    pub(super) fn list_actions(&self, state: &State, actions: &mut Vec<Action>) {
        let mut add = |action| actions.extend(self.guard(state, action).is_ok().then_some(action));
        for &message in &state.in_flight {
            add(Action::Receive(message));
            add(Action::ReceiveHeartbeat(message));
            add(Action::Drop(message));
        }
        for id in self.ids() {
            add(Action::LeaseTimeout(id));
            add(Action::Restart(id));
            add(Action::WidenGap(id));
            if state.server(id).leads() {
                add(Action::Heartbeat(id));
                add(Action::Propose(id));
                self.ids().for_each(|target| add(Action::Transfer(id, target)));
            } else {
                add(Action::ElectionTimeout(id));
            }
        }
    }

    /// Decides whether the environment allows an action. The server's rules may still refuse it.
    fn guard(&self, state: &State, action: Action) -> Result<(), Disabled> {
        let has_faults = self.timing == Timing::None;
        let (id, _) = match action {
            Action::Receive(it) | Action::ReceiveHeartbeat(it) | Action::Drop(it)
                if !state.in_flight.contains(&it) =>
            {
                return Err(Disabled::NOT_IN_FLIGHT);
            }
            Action::ReceiveHeartbeat(_) | Action::Drop(_) | Action::Restart(_) if !has_faults => {
                return Err(Disabled("the faults have ended"));
            }
            Action::WidenGap(id) => {
                return require(
                    !has_faults && state.can_widen(id),
                    "the gap between the terms cannot widen here",
                );
            }
            _ => match action.input() {
                Some(input) => input,
                None => return Ok(()),
            },
        };
        require(id < self.rules.servers, "there is no such server")?;
        if has_faults {
            self.guard_with_faults(state, action)
        } else {
            self.guard_of_time(state, action)
        }
    }

    /// Under faults, only the bounds restrict an action.
    fn guard_with_faults(&self, state: &State, action: Action) -> Result<(), Disabled> {
        require(
            state.in_flight.len() <= self.max_msgs.into(),
            "a full network must lose a message",
        )?;
        match action {
            Action::ReceiveHeartbeat(message) => require(
                matches!(message.body, Body::AppendEntries(_)),
                "the message is no heartbeat",
            ),
            Action::Propose(_) => require(self.max_commands > 0, "there are no commands"),
            Action::Transfer(..) => require(self.has_requests, "there are no transfers"),
            _ => Ok(()),
        }
    }

    /// The three assumptions about time, and the bound on requests.
    fn guard_of_time(&self, state: &State, action: Action) -> Result<(), Disabled> {
        let is_delivery = matches!(action, Action::Receive(_));
        require(is_delivery || state.in_flight.is_empty(), "messages are faster than timers")?;
        match action {
            Action::LeaseTimeout(id) if state.server(id).leads() => {
                require(state.have_sent_heartbeat.contains(id.into()), "a heartbeat is due first")
            }
            Action::LeaseTimeout(id) | Action::ElectionTimeout(id) => {
                let restarts_timers = |other| {
                    state.server(other).leads()
                        && state.server(other).current_term >= state.server(id).current_term
                        && state.reaches(other, id)
                };
                require(!self.ids().any(restarts_timers), "heartbeats restart the timer")
            }
            Action::Propose(_) => {
                require(self.has_requests && state.requests < 1, "no command left")
            }
            Action::Transfer(..) => {
                require(self.has_requests && state.requests < 2, "no transfer left")
            }
            _ => Ok(()),
        }
    }

    /// Applies the part of an action that is not a server's reaction.
    fn update_environment(&self, state: &mut State, action: Action) {
        let sent = state.have_sent_heartbeat;
        match action {
            Action::Receive(it) | Action::ReceiveHeartbeat(it) | Action::Drop(it) => {
                state.in_flight.retain(|other| *other != it);
            }
            _ if self.timing == Timing::None => {}
            Action::Heartbeat(id) => state.have_sent_heartbeat = sent.with(id.into()),
            Action::LeaseTimeout(id) => state.have_sent_heartbeat = sent.without(id.into()),
            Action::Propose(_) => state.requests = 1,
            Action::Transfer(..) => state.requests = 2,
            Action::WidenGap(id) => state.widen_gap(id),
            Action::ElectionTimeout(_) | Action::Restart(_) => {}
        }
    }
}

impl State {
    /// Stores a server's next state, and sends those of its messages that have a link.
    fn apply(&mut self, id: u8, reaction: &Reaction) {
        let (index, server) = (usize::from(id), reaction.server);
        if server.current_term > self.servers[index].current_term && server.voted_for == Some(id) {
            self.new_candidate = Some(id);
        }
        if !server.leads() {
            self.have_sent_heartbeat = self.have_sent_heartbeat.without(index);
        }
        self.servers[index] = server;
        let links = self.links[index];
        self.in_flight
            .extend(reaction.sent().iter().filter(|it| links.contains(it.to.into())).copied());
    }
}

fn require(condition: bool, otherwise: &'static str) -> Result<(), Disabled> {
    if condition { Ok(()) } else { Err(Disabled(otherwise)) }
}
