//! A client's routing table: the known members, its connections, and the member to ask next.
//!
//! A client may be unable to dial the addresses that the members list, for example behind a load
//! balancer. So it prefers addresses whose last dial succeeded or failed quickly, and dials the
//! others in the background.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;

use super::line::Line;
use super::lock;
use crate::ErrorKind::Refused;
use crate::network::wire::{Answer, Ask, Hello, Process, Roster};
use crate::network::{PATIENCE, dial};
use crate::{Error, Security};

/// The time for which a failed dial is cached. Requests get its error instead of dialing again.
const REDIAL: Duration = Duration::from_millis(20);

/// The time limit for a quick dial failure. The router avoids an address whose dial took longer to
/// fail. `abandon_relay` also discards at most one connection per address in this time.
pub(super) const PROMPT: Duration = Duration::from_secs(1);

/// The end time and result of the last dial of an address. `None` if no dial has finished yet, or
/// none since `Router::abandon_relay` discarded the connection.
type Dialed = Option<(Instant, Result<Arc<Line>, Error>)>;

pub(super) struct Router {
    pub(super) cluster: String,
    /// The addresses that were passed to `Client::new`. Never empty.
    pub(super) seeds: Vec<String>,
    security: Security,
    routes: Mutex<Routes>,
    /// The cluster's numeric identifier, as reported by the first member that knew it.
    pub(super) origin: OnceLock<u64>,
}

struct Routes {
    /// The address that gets the next attempt.
    current: String,
    known: BTreeMap<String, Route>,
    /// The addresses passed to `Client::new` that the membership does not list, such as a load
    /// balancer's. Each may lead to any member.
    relays: Vec<String>,
    /// The number of members that the cluster lists.
    members: usize,
    /// The last leader address that `Router::take_shortcut` tried, and the time of that attempt.
    /// The client connects to the leader directly so that no member has to forward its requests.
    shortcut: Option<(String, Instant)>,
}

#[derive(Default)]
struct Route {
    /// The result of the last dial. A task holds this lock while it dials.
    dialed: Arc<tokio::sync::Mutex<Dialed>>,
    /// True if the last dial succeeded, or failed within [`PROMPT`], so trying this address costs
    /// little time. False during a dial and after a cancelled one. Before the first dial, it is
    /// true only for the addresses passed to `Client::new`.
    is_prompt: bool,
    /// The last time at which `Router::abandon_relay` discarded the connection to this address.
    abandoned: Option<Instant>,
}

impl Route {
    fn open_line(&self) -> Option<Arc<Line>> {
        let line = self.dialed.try_lock().ok()?.as_ref()?.1.clone().ok();
        line.filter(|line| line.is_open())
    }
}

impl Routes {
    /// Advances `current` in round-robin order. Prefers an allowed address that is quick to dial,
    /// then one of `relays` (allowed or not), and then any allowed address.
    fn advance(&mut self, is_allowed: impl Fn(&String) -> bool) {
        let current = self.current.as_str();
        let later = self.known.range::<str, _>((Excluded(current), Unbounded));
        let mut all = later.chain(self.known.range::<str, _>((Unbounded, Included(current))));
        let prompt = all.clone().find(|(address, route)| route.is_prompt && is_allowed(address));
        let next =
            prompt.or_else(|| all.clone().find(|(address, _)| self.relays.contains(address)));
        if let Some((next, _)) = next.or_else(|| all.find(|(address, _)| is_allowed(address))) {
            self.current = next.clone();
        }
    }
}

/// An address, and the time at which the client last abandoned a connection to it. The time
/// distinguishes old and new connections. A request has at most one attempt in flight per target.
pub(super) type Target = (String, Option<Instant>);

impl Router {
    pub(super) fn new(cluster: String, seeds: Vec<String>, security: Security) -> Self {
        let route = || Route { is_prompt: true, ..Route::default() };
        let known = seeds.iter().map(|address| (address.clone(), route())).collect();
        let (current, relays) = (seeds[0].clone(), Vec::new());
        let routes = Mutex::new(Routes { current, known, relays, members: 0, shortcut: None });
        Self { cluster, seeds, security, routes, origin: OnceLock::new() }
    }

    /// Returns a new router for the same cluster that shares no connection with this one.
    pub(super) fn fork(&self) -> Arc<Self> {
        let router = Self::new(self.cluster.clone(), self.seeds.clone(), self.security.clone());
        Arc::new(Self { origin: self.origin.clone(), ..router })
    }

    pub(super) fn current(&self) -> String {
        lock(&self.routes).current.clone()
    }

    pub(super) fn relays(&self) -> Vec<String> {
        lock(&self.routes).relays.clone()
    }

    pub(super) fn target(&self, address: String) -> Target {
        let abandoned = lock(&self.routes).known.get(&address).and_then(|route| route.abandoned);
        (address, abandoned)
    }

    /// Returns the current address. If that is in `suspects`, first tries to advance to another.
    pub(super) fn avoiding(&self, suspects: &BTreeSet<String>) -> String {
        let mut routes = lock(&self.routes);
        if suspects.contains(&routes.current) {
            routes.advance(|address| !suspects.contains(address));
        }
        routes.current.clone()
    }

    /// Discards the connection to `address` if that is a relay, such as a load balancer, so that
    /// the next one may reach another member. Requests that wait on the old connection keep it
    /// open. Does nothing if the cluster has only one member, if the client has another open
    /// connection, or if it discarded a connection to this relay less than `PROMPT` ago.
    pub(super) fn abandon_relay(&self, address: &str) {
        let Routes { known, relays, members, .. } = &mut *lock(&self.routes);
        let has_other = known.iter().any(|(at, it)| at != address && it.open_line().is_some());
        if let Some(route) = known.get_mut(address)
            && relays.iter().any(|relay| relay == address)
            && *members > 1
            && !has_other
            && route.abandoned.is_none_or(|time| time.elapsed() >= PROMPT)
        {
            (route.dialed, route.abandoned) = (Arc::default(), Some(Instant::now()));
        }
    }

    pub(super) fn all(&self, condition: impl Fn(&String) -> bool) -> bool {
        lock(&self.routes).known.keys().all(condition)
    }

    /// Records the members' addresses. Forgets all other addresses, except the current one and
    /// those passed to `Client::new`. Ignores an empty list.
    pub(super) fn learn(&self, members: Vec<String>) {
        if members.is_empty() {
            return;
        }
        let mut routes = lock(&self.routes);
        routes.relays = self.seeds.iter().filter(|it| !members.contains(it)).cloned().collect();
        routes.members = members.len();
        let Routes { current, known, .. } = &mut *routes;
        known.retain(|it, _| it == current || members.contains(it) || self.seeds.contains(it));
        members.into_iter().for_each(|address| _ = known.entry(address).or_default());
    }

    /// Learns the addresses in `roster` and returns true, unless it comes from another cluster.
    fn accept(&self, roster: Roster) -> bool {
        let is_ours = roster.origin.is_none_or(|it| it == *self.origin.get_or_init(|| it));
        if is_ours {
            self.learn(roster.addresses);
        }
        is_ours
    }

    /// Changes the current address from `from` to `leader`. If `leader` is `None` or may be slow to
    /// dial, advances in round-robin order instead. Does nothing if `from` is no longer current.
    pub(super) fn turn(self: &Arc<Self>, from: &str, leader: Option<String>) {
        let mut routes = lock(&self.routes);
        if routes.current != from {
            return;
        }
        let doubtful = match leader {
            Some(leader) if routes.known.entry(leader.clone()).or_default().is_prompt => {
                return routes.current = leader;
            }
            Some(leader) => vec![leader],
            None => {
                routes.known.iter().filter(|it| !it.1.is_prompt).map(|it| it.0.clone()).collect()
            }
        };
        routes.advance(|_| true);
        drop(routes);
        doubtful.into_iter().for_each(|address| self.probe(address));
    }

    /// Dials an address in the background, unless a dial is in progress.
    pub(super) fn probe(self: &Arc<Self>, address: String) {
        if let Ok(dialed) = self.dialed(&address).try_lock_owned() {
            let router = Arc::clone(self);
            tokio::spawn(async move { router.reuse_or_dial(&address, dialed).await });
        }
    }

    /// Dials `leader` in the background, and makes it the current address if the dial succeeds.
    /// Does nothing if `leader` is current, or was the last one tried, less than `PATIENCE` ago.
    fn take_shortcut(self: Arc<Self>, leader: String) {
        let mut routes = lock(&self.routes);
        let is_tried =
            |(tried, time): &(String, Instant)| *tried == leader && time.elapsed() < PATIENCE;
        if routes.current == leader || routes.shortcut.as_ref().is_some_and(is_tried) {
            return;
        }
        routes.shortcut = Some((leader.clone(), Instant::now()));
        drop(routes);
        tokio::spawn(async move {
            if self.line(&leader).await.is_ok() {
                lock(&self.routes).current = leader;
            }
        });
    }

    /// Returns the open connection to `address`, if there is one, without dialing or waiting.
    pub(super) fn open_line(&self, address: &str) -> Option<Arc<Line>> {
        lock(&self.routes).known.get(address)?.open_line()
    }

    /// Sends a best-effort request to the current member, if the client is connected to it.
    pub(super) fn tell(&self, ask: Ask) {
        if let Some(line) = self.open_line(&self.current()) {
            line.tell(ask);
        }
    }

    /// Returns the connection to an address, and dials if there is none.
    pub(super) async fn line(self: &Arc<Self>, address: &str) -> Result<Arc<Line>, Error> {
        self.reuse_or_dial(address, self.dialed(address).lock_owned().await).await
    }

    fn dialed(&self, address: &str) -> Arc<tokio::sync::Mutex<Dialed>> {
        Arc::clone(&lock(&self.routes).known.entry(address.into()).or_default().dialed)
    }

    fn set_prompt(&self, address: &str, is_prompt: bool) {
        if let Some(route) = lock(&self.routes).known.get_mut(address) {
            route.is_prompt = is_prompt;
        }
    }

    async fn reuse_or_dial(
        self: &Arc<Self>,
        address: &str,
        mut dialed: OwnedMutexGuard<Dialed>,
    ) -> Result<Arc<Line>, Error> {
        match &*dialed {
            Some((_, Ok(line))) if line.is_open() => return Ok(Arc::clone(line)),
            Some((time, Err(error))) if time.elapsed() < REDIAL => return Err(error.clone()),
            _ => {}
        }
        // Clear `is_prompt` before dialing, so that it stays false if this dial is cancelled, for
        // example because another member responds first.
        self.set_prompt(address, false);
        let start = Instant::now();
        let hello = Hello::Client { cluster: self.cluster.clone() };
        let dialing = Box::pin(dial(address, &self.security, &hello, Process::new(), PATIENCE));
        let line = dialing.await.and_then(|(inbox, roster)| {
            if !self.accept(roster) {
                return Err(Refused.because(format!(
                    "{address} is not in the cluster that this client first reached (it has \
                     different founders, or comes from another restore): create all members with \
                     the same founders, and create a new client after a restore"
                )));
            }
            let router = Arc::downgrade(self);
            let learn = move |news| router.upgrade().is_some_and(|router| router.hear(news));
            Ok(Arc::new(Line::new(inbox, learn)))
        });
        self.set_prompt(address, line.is_ok() || start.elapsed() < PROMPT);
        dialed.insert((Instant::now(), line)).1.clone()
    }

    /// Handles a membership or leader notification. Returns false for another cluster's roster.
    fn hear(self: Arc<Self>, news: Answer) -> bool {
        match news {
            Answer::Members(roster) => return self.accept(roster),
            Answer::Leader(address) => self.take_shortcut(address),
            _ => {}
        }
        true
    }
}
