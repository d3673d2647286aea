//! Simulated users, which send requests to nodes, wait for the replies, and retry.

use bisim::protocol::{Event, NodeId, Protocol};

use super::event::{What, short};
use super::world::World;
use super::{Micros, Simulated, Workload};

impl<S: Simulated> World<S> {
    /// The time between a reply and the user's next request.
    const THINK: std::ops::RangeInclusive<Micros> = 1_000..=40_000;
    /// The timeout after which a user retries its request.
    const RETRY: std::ops::RangeInclusive<Micros> = 50_000..=300_000;

    /// Returns whether a local user runs on `node`.
    pub(super) fn has_user(&self, node: usize) -> bool {
        S::Workload::LOCAL && node < self.users.len()
    }

    /// Picks a node for `user`, sends its request (a retry if `again`), and schedules a timeout.
    pub(super) fn asks(&mut self, user: usize, turn: u64, again: bool) -> Result<(), String> {
        // Ignore an outdated event, and start no new request once the cluster has recovered.
        if self.users[user].turn != turn || (!again && self.served.is_some()) {
            return Ok(());
        }
        if S::Workload::LOCAL && self.defers(user) {
            let later = self.hosts[user].paused_until - self.now;
            self.schedule(later, What::Asks { user, turn, again });
            return Ok(());
        }
        if let Some(node) = self.workload.route(user, again, &mut self.rng) {
            self.users[user].target = node.0 as usize;
        } else if again && !S::Workload::LOCAL {
            self.users[user].target = self.rng.below(self.hosts.len() as u64) as usize;
        }
        self.sends(user, again)?;
        let retry = self.rng.within(Self::RETRY);
        self.schedule(retry, What::Asks { user, turn, again: true });
        Ok(())
    }

    /// Sends the next request of `user` to its target node: directly if local, or over the network.
    fn sends(&mut self, user: usize, again: bool) -> Result<(), String> {
        let node = self.users[user].target;
        let local = self.hosts.get(node).filter(|_| S::Workload::LOCAL);
        let local = local.and_then(|host| host.node.as_ref());
        let request = self.workload.request(user, local, again, &mut self.rng);
        if let Some(request) = request {
            self.add("retries", again.into());
            if S::Workload::LOCAL {
                self.give(node, Event::Request(request))?;
            } else if node < self.hosts.len() {
                for (delay, _) in self.network.delays(&mut self.rng).into_iter().flatten() {
                    let request = request.clone();
                    self.schedule(delay, What::Requests { node, request });
                }
            }
        }
        Ok(())
    }

    /// Delivers a request to `node`. If that is paused or down, delays or drops the request.
    pub(super) fn requests(
        &mut self,
        node: usize,
        request: <S::Node as Protocol>::Request,
    ) -> Result<(), String> {
        if self.hosts[node].node.is_some() && !self.defers(node) {
            return self.give(node, Event::Request(request));
        }
        if (S::FREEZES_LEADERS || self.hosts[node].busy_until > self.now) && self.defers(node) {
            let later = self.hosts[node].paused_until - self.now;
            self.schedule(later, What::Requests { node, request });
        }
        Ok(())
    }

    /// Delivers a reply to its user. A redirected user resends its request to the leader, and a
    /// user whose request has completed schedules the next.
    pub(super) fn answers(
        &mut self,
        from: usize,
        reply: <S::Node as Protocol>::Reply,
    ) -> Result<(), String> {
        self.log(from, || format!("replies {}", short(&reply)));
        if let Some((user, Some(leader))) = self.workload.refusal(&reply) {
            self.users[user].target = leader.0 as usize;
            return self.sends(user, true);
        }
        if let Some(user) = self.workload.reply(NodeId(from as u32), reply) {
            self.users[user].turn += 1;
            self.users[user].served += 1;
            self.thinks(user);
        }
        Ok(())
    }

    /// Schedules the next request of `user` after a random think time.
    pub(super) fn thinks(&mut self, user: usize) {
        let (think, turn) = (self.rng.within(Self::THINK), self.users[user].turn);
        self.schedule(think, What::Asks { user, turn, again: false });
    }
}
