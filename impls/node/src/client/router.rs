//! The search for a member that serves a request: redirects, retries and timeouts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout_at};

use super::line::Line;
use super::lock;
use crate::ErrorKind::{Busy, Refused, Unavailable, Unknown};
use crate::network::dial;
use crate::wire::{Answer, Ask, Hello, Roster};
use crate::{Error, Security};

/// The first wait for an answer. It grows by half each time that it ends.
const PATIENCE: Duration = Duration::from_secs(1);
/// The longest pause between attempts. A change of members takes milliseconds, so it begins at 0.
const PAUSE: Duration = Duration::from_millis(50);
/// The time for which other requests share the failure of a dial.
const REDIAL: Duration = Duration::from_millis(20);

/// The last dial of an address.
type Dialed = tokio::sync::Mutex<Option<(Instant, Result<Arc<Line>, Error>)>>;

pub(super) struct Router {
    pub(super) cluster: String,
    /// The user's addresses. There is at least one.
    pub(super) seeds: Vec<String>,
    security: Security,
    routes: Mutex<Routes>,
    /// The origin of the first member that answered.
    origin: OnceLock<u64>,
}

struct Routes {
    /// The address that gets the next attempt.
    current: String,
    known: BTreeMap<String, Arc<Dialed>>,
}

impl Router {
    pub(super) fn new(cluster: String, seeds: Vec<String>, security: Security) -> Self {
        let known = seeds.iter().map(|address| (address.clone(), Arc::default())).collect();
        let routes = Mutex::new(Routes { current: seeds[0].clone(), known });
        Self { cluster, seeds, security, routes, origin: OnceLock::new() }
    }

    /// Notes the addresses of the members, and forgets those of former members.
    pub(super) fn learn(&self, members: Vec<String>) {
        let Routes { current, known } = &mut *lock(&self.routes);
        if !members.is_empty() {
            known.retain(|it, _| it == current || members.contains(it) || self.seeds.contains(it));
        }
        members.into_iter().for_each(|address| _ = known.entry(address).or_default());
    }

    /// Learns from a roster and returns true, unless it is that of another cluster.
    fn accept(&self, roster: Roster) -> bool {
        let is_ours = roster.origin.is_none_or(|it| it == *self.origin.get_or_init(|| it));
        if is_ours {
            self.learn(roster.addresses);
        }
        is_ours
    }

    /// Turns to the leader or else to the next address, unless another request has turned.
    fn turn(&self, from: &str, leader: Option<String>) {
        let Routes { current, known } = &mut *lock(&self.routes);
        let next = || known.keys().find(|it| it.as_str() > from).or(known.keys().next()).cloned();
        if let Some(next) = leader.or_else(next).filter(|_| current == from) {
            *current = next;
        }
    }

    async fn line(self: &Arc<Self>, address: &str) -> Result<Arc<Line>, Error> {
        let dialed = Arc::clone(lock(&self.routes).known.entry(address.into()).or_default());
        let mut dialed = dialed.lock().await;
        match &*dialed {
            Some((_, Ok(line))) if line.is_open() => return Ok(Arc::clone(line)),
            Some((time, Err(error))) if time.elapsed() < REDIAL => return Err(error.clone()),
            _ => {}
        }
        let hello = Hello::Client { cluster: self.cluster.clone() };
        let line = Box::pin(dial(address, &self.security, &hello)).await.and_then(|connection| {
            if !self.accept(connection.roster.clone()) {
                let why = "has different founders than the first member that answered";
                return Err(Refused.because(format!("{address} {why}: create all members alike")));
            }
            let router = Arc::downgrade(self);
            let learn = move |roster| router.upgrade().is_some_and(|it| it.accept(roster));
            Ok(Arc::new(Line::new(connection, learn)))
        });
        dialed.insert((Instant::now(), line)).1.clone()
    }

    /// Asks one member once. The error is `Unknown` if the member may have got the request.
    pub(super) async fn attempt(
        self: &Arc<Self>,
        at: &str,
        ask: &Ask,
        end: Instant,
    ) -> Result<Answer, Error> {
        let mut sent = false;
        let asking = async { Ok(self.line(at).await?.ask(ask, &mut sent).await) };
        timeout_at(end, asking).await.unwrap_or(Ok(None))?.ok_or_else(|| {
            let kind = if sent && changes(ask) { Unknown } else { Unavailable };
            kind.because(format!("{at} gave no answer: check that a majority of the members runs"))
        })
    }

    /// Asks until a member gives a final answer. It sets `doubt` if another attempt than the
    /// answered one may have had an effect.
    pub(super) async fn ask(
        self: &Arc<Self>,
        ask: &Ask,
        deadline: Instant,
        doubt: &mut bool,
    ) -> Result<Answer, Error> {
        let (mut patience, mut pause) = (PATIENCE, Duration::ZERO);
        let (mut failed, mut refusing) = (BTreeSet::new(), BTreeSet::new());
        let mut cause: Option<(u8, Error)> = None;
        // An attempt with no time for its answer would only make the outcome unknown.
        let last_start = deadline - PATIENCE.min((deadline - Instant::now()) / 10);
        loop {
            let address = lock(&self.routes).current.clone();
            let end = deadline.min(Instant::now() + patience);
            let answer = self.attempt(&address, ask, end).await;
            *doubt |= may_have_effect(ask, &answer);
            let weight = weight(&answer);
            let error = match answer {
                Ok(Answer::Busy) => {
                    // Its disk may hang. If it still leads, the next member says so.
                    self.turn(&address, None);
                    Busy.because("the cluster is busy: send less, or try later")
                }
                Ok(Answer::Redirect(leader) | Answer::Again(leader)) => {
                    // A member that is cut off may name a leader that is gone.
                    self.turn(&address, leader.filter(|leader| !failed.remove(leader)));
                    Unavailable.because("no leader: check that a majority of the members runs")
                }
                Ok(answer) => return Ok(answer),
                Err(error) => {
                    self.turn(&address, None);
                    refusing.extend((error.kind() == Refused).then(|| address.clone()));
                    failed.insert(address);
                    error
                }
            };
            let now = Instant::now();
            let (weight, error) = cause
                .filter(|it| it.0 > weight || now >= deadline && it.0 == weight)
                .unwrap_or((weight, error));
            if now >= end {
                patience += patience / 2;
            }
            let all_refuse = lock(&self.routes).known.keys().all(|it| refusing.contains(it));
            if all_refuse || now + pause >= last_start {
                return Err(in_doubt(*doubt, error));
            }
            sleep_until(now + pause).await;
            (cause, pause) = (Some((weight, error)), PAUSE.min(pause + Duration::from_millis(1)));
        }
    }
}

/// Returns how much a failed attempt explains. The caller gets the error that explains most.
fn weight(answer: &Result<Answer, Error>) -> u8 {
    match answer.as_ref().map_err(Error::kind) {
        Err(Refused) => 4,
        Ok(Answer::Busy) | Err(Busy) => 3,
        Ok(Answer::Redirect(None) | Answer::Again(None)) => 2,
        Err(_) => 1,
        Ok(_) => 0,
    }
}

fn changes(ask: &Ask) -> bool {
    !matches!(ask, Ask::Read(_) | Ask::Status { .. })
}

/// Returns whether an attempt without a final answer may have an effect.
fn may_have_effect(ask: &Ask, answer: &Result<Answer, Error>) -> bool {
    match answer {
        Ok(Answer::Again(_)) => changes(ask),
        Ok(Answer::Busy) => matches!(ask, Ask::Reconfigure { .. }),
        Ok(_) => false,
        Err(error) => error.kind() == Unknown,
    }
}

pub(super) fn in_doubt(doubt: bool, error: Error) -> Error {
    if doubt { Unknown.because(format!("the outcome is unknown: {error}")) } else { error }
}
