//! Random runs of real Raft nodes in lockstep with the model, with faults and mixed options.

use std::sync::atomic::Ordering::Relaxed;

use bisim_models::raft_elections::{Body, Input, Message, Role, Rules, Server, Timer};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::mapping::{Envelope, Pair, TIMERS};
use crate::checker::{Verdict, heartbeat};
use crate::evidence::{ConformOptions, ConformReport, Conformance, Evidence, stale};
use crate::report::{Replayed, Trace, TraceError, TraceFile, counted, to_value};
use crate::sequences::{Bounds, Failed, bounds, values};
use crate::simulation::Rng;

const TARGET: &str = "raft-elections";
const EVENTS_PER_RUN: usize = 1_500;
/// The limit on a server's term and on its entries per term. The model stores each in a byte.
const MAX_COUNT: u8 = 250;

/// A predicate on a step. It takes the model's server before, the input, and the server after.
type Goal = fn(&Server, Input, &Server) -> bool;

/// The kinds of step that the random runs must reach. Otherwise the verdict is `Vacuous`.
const GOALS: [(&str, Goal); 6] = [
    ("elections won", |old, _, new| !old.leads() && new.leads()),
    ("pre-votes won", |old, input, new| {
        receives(input, Body::PreVoteResponse) && new.current_term > old.current_term
    }),
    ("quorum checks passed", |_, input, new| input == Input::Timeout(Timer::Lease) && new.leads()),
    ("quorum checks failed", |old, input, new| {
        input == Input::Timeout(Timer::Lease) && old.leads() && !new.leads()
    }),
    ("transfers begun", |old, input, _| matches!(input, Input::Transfer(_)) && old.leads()),
    ("transfers taken up", |old, input, new| {
        let is_sent = matches!(input, Input::Receive(it) if it.from != it.to);
        is_sent && receives(input, Body::TimeoutNow) && new.current_term > old.current_term
    }),
];

fn receives(input: Input, body: Body) -> bool {
    matches!(input, Input::Receive(message) if message.body == body)
}

/// An event at one server. A message that no event delivers is lost.
#[derive(Clone, Copy, Serialize, Deserialize)]
enum Event {
    Timeout(Timer),
    Propose,
    Transfer(u8),
    /// Calls `campaign` without a transfer. The model's server sends itself `TimeoutNow`.
    Campaign,
    Restart,
    /// Delivers a message from a server, skipping `age` newer ones. A copy may stay in flight.
    Deliver {
        from: u8,
        age: usize,
        stays: bool,
    },
}

/// A run of a cluster, up to its first failure.
struct Run {
    /// The number of servers, and for each option the servers that have it, as a set of bits.
    options: Bounds,
    servers: Vec<Pair>,
    /// The messages in flight, the oldest first.
    network: Vec<Envelope>,
    /// The events that have happened, each with its server.
    events: Vec<(u8, Event)>,
    /// For each event, the model's server before it, the input, and that server after it.
    steps: Vec<(Server, Input, Server)>,
    failed: Option<Failed>,
}

impl Run {
    /// Starts a cluster, and takes the events that can happen. Returns `None` for invalid options.
    fn new(options: &Bounds, events: &[(u8, Event)]) -> Option<Self> {
        let ranges = [("servers", 1..=5), ("pre_vote", 0..=31), ("check_quorum", 0..=31)];
        let [count, pre_vote, check_quorum] = values(options, ranges)?;
        let server = |id| {
            let mut rules = Rules::new(count as u8);
            rules.pre_vote = pre_vote >> id & 1 == 1;
            rules.check_quorum = check_quorum >> id & 1 == 1;
            Pair::new(id, rules)
        };
        let mut servers: Vec<_> = (0..count as u8).map(server).collect();
        let failed = servers.iter_mut().find_map(|server| server.step(Input::Restart, None).err());
        let (options, network, steps) = (options.clone(), Vec::new(), Vec::new());
        let mut run = Self { options, servers, network, events: Vec::new(), steps, failed };
        events.iter().for_each(|&(id, event)| _ = run.take(id, event));
        Some(run)
    }

    /// Takes an event. Returns `None`, and does nothing, if it cannot happen or the run has failed.
    fn take(&mut self, id: u8, event: Event) -> Option<()> {
        let server = self.servers.get_mut(usize::from(id)).filter(|_| self.failed.is_none())?;
        let (rules, old) = (server.rules, server.model);
        let (input, real) = match event {
            _ if old.current_term.max(old.last_entry.offset) >= MAX_COUNT => return None,
            Event::Timeout(timer) if !rules.is_running(&old, timer) => return None,
            Event::Timeout(timer) => (Input::Timeout(timer), None),
            Event::Propose => (Input::Propose, None),
            Event::Transfer(to) => {
                // In production `Member` decides when a leader may resign. Here the model does.
                let is_allowed = || rules.react(id, &old, Input::Transfer(to)).is_ok();
                let can_happen = to < rules.servers && (!old.leads() || is_allowed());
                (can_happen.then_some(Input::Transfer(to))?, None)
            }
            Event::Campaign => {
                let (term, body) = (old.current_term, Body::TimeoutNow);
                (Input::Receive(Message { from: id, to: id, term, body }), None)
            }
            Event::Restart => (Input::Restart, None),
            Event::Deliver { from, age, stays } => {
                let at = on_link(&self.network, from, id).nth(age)?;
                let envelope =
                    if stays { self.network[at].clone() } else { self.network.remove(at) };
                (Input::Receive(envelope.model), envelope.real)
            }
        };
        match server.step(input, real) {
            Ok(sent) => self.network.extend(sent),
            Err(failed) => self.failed = Some(failed),
        }
        self.events.push((id, event));
        self.steps.push((old, input, server.model));
        Some(())
    }

    /// Runs a random cluster. Half of the clusters have the recommended options on every server.
    fn random(rng: &mut Rng) -> Self {
        let servers = rng.one_of([1, 2, 3, 3, 3, 3, 4, 4, 5, 5]);
        let (all, is_mixed) = ((1 << servers) - 1, rng.permille(500));
        let mut some = || if is_mixed { rng.within(0..=all) } else { all } as u32;
        let options = [("servers", servers), ("pre_vote", some()), ("check_quorum", some())];
        let mut run = Self::new(&bounds(options), &[]).expect("these options are valid");
        let delivery_permille = rng.within(400..=900);
        for _ in 0..EVENTS_PER_RUN {
            let [id, other] = [(); 2].map(|()| rng.below(servers.into()) as u8);
            if !run.network.is_empty() && rng.permille(delivery_permille) {
                run.deliver_any(rng);
                continue;
            }
            let event = match rng.below(30) {
                0 => Event::Restart,
                1 => Event::Campaign,
                2..6 => Event::Propose,
                6..12 => Event::Transfer(other),
                _ => Event::Timeout(rng.one_of(TIMERS).0),
            };
            run.take(id, event);
        }
        run
    }

    /// Delivers a random message, and usually a recent one.
    fn deliver_any(&mut self, rng: &mut Rng) {
        let recent = rng.one_of([4, 8, 16, self.network.len()]).min(self.network.len());
        let at = self.network.len() - 1 - rng.below(recent as u64) as usize;
        let Message { from, to, .. } = self.network[at].model;
        let age = on_link(&self.network[at + 1..], from, to).count();
        self.take(to, Event::Deliver { from, age, stays: rng.permille(100) });
    }

    /// Removes stretches of events from a failed run, as long as it still fails without them.
    fn shrunk(mut self) -> Self {
        let mut length = self.events.len();
        while length > 0 {
            let before = self.events.len();
            for start in (0..before).rev().step_by(length.div_ceil(4)) {
                heartbeat::beat();
                let mut events = self.events.clone();
                events.drain(start.min(events.len())..events.len().min(start + length));
                let fewer = Self::new(&self.options, &events);
                self = fewer.filter(|run| run.failed.is_some()).unwrap_or(self);
            }
            length = if self.events.len() < before { self.events.len() } else { length * 3 / 4 };
        }
        self
    }

    /// Returns the run as sentences. The roles and terms in them are the model's.
    fn trace(&self) -> Trace {
        let those = |has: fn(&Rules) -> bool| {
            (0..self.servers.len()).filter(|&id| has(&self.servers[id].rules)).collect::<Vec<_>>()
        };
        let (pre_vote, quorum) = (those(|it| it.pre_vote), those(|it| it.check_quorum));
        let servers = counted(self.servers.len(), "server");
        let start = format!("{servers}; pre-vote on {pre_vote:?}, check-quorum on {quorum:?}");
        let steps = self.events.iter().zip(&self.steps).map(|((id, _), (old, input, new))| {
            let sentence = format!("server {id} {}{}", describe(*input), outcome(old, new));
            (sentence.into(), None, start.as_str().into())
        });
        Trace::new(Vec::new(), start.as_str().into(), steps.collect())
    }

    fn model_states(&self) -> Value {
        to_value(&self.servers.iter().map(|server| server.model).collect::<Vec<_>>())
    }
}

/// Returns the positions of the messages from one server to another, the newest first.
fn on_link(network: &[Envelope], from: u8, to: u8) -> impl Iterator<Item = usize> {
    let link = move |at: usize| (network[at].model.from, network[at].model.to);
    (0..network.len()).rev().filter(move |&at| link(at) == (from, to))
}

fn describe(input: Input) -> String {
    let Input::Receive(Message { from, to, term, body }) = input else {
        return match input {
            Input::Timeout(Timer::Election) => "times out".to_owned(),
            Input::Timeout(Timer::Lease) => "reaches the end of its lease".to_owned(),
            Input::Timeout(_) => "is due for a heartbeat".to_owned(),
            Input::Propose => "gets a command".to_owned(),
            Input::Transfer(target) => format!("is asked to hand over to {target}"),
            _ => "restarts".to_owned(),
        };
    };
    let content = match body {
        _ if from == to => return "is told to campaign".to_owned(),
        Body::PreVote(_) => "a request for a pre-vote",
        Body::PreVoteResponse => "a pre-vote",
        Body::RequestVote(_) => "a request for a vote",
        Body::RequestVoteResponse(true) => "a vote",
        Body::RequestVoteResponse(false) => "a refusal to vote",
        Body::AppendEntries(_) => "a heartbeat",
        Body::AppendEntriesResponse(_) => "a response to a heartbeat",
        _ => "TimeoutNow",
    };
    format!("receives {content} (term {term}) from {from}")
}

/// Describes a change of role or term.
fn outcome(old: &Server, new: &Server) -> String {
    let role = |server: &Server| match server.role {
        Role::Follower => "a follower",
        Role::Candidate { .. } => "a candidate",
        Role::Leader { .. } => "the leader",
    };
    if (role(old), old.current_term) == (role(new), new.current_term) {
        return String::new();
    }
    format!(", and is {} in term {}", role(new), new.current_term)
}

/// The check that `bisim::raft` follows the model on random runs.
pub(super) struct Lockstep;

impl Conformance for Lockstep {
    fn name(&self) -> &'static str {
        "implementation"
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let scope = format!("1 to 5 servers with mixed options, seed {}", options.seed);
        let mut report = ConformReport::new(TARGET, Evidence::Sampled, scope);
        let (mut rng, mut cases, mut steps) = (Rng::new(options.seed), 0, 0);
        let (mut reached, mut failing) = ([0; GOALS.len()], None);
        while cases < options.cases && failing.is_none() && !options.interrupt.load(Relaxed) {
            heartbeat::beat();
            let run = Run::random(&mut rng);
            (cases, steps) = (cases + 1, steps + run.steps.len());
            for (count, (_, goal)) in reached.iter_mut().zip(GOALS) {
                *count += run.steps.iter().filter(|step| goal(&step.0, step.1, &step.2)).count();
            }
            failing = run.failed.is_some().then(|| run.shrunk());
        }
        report.figure("cases", cases);
        report.figure("steps", steps);
        GOALS.iter().zip(reached).for_each(|((name, _), count)| report.figure(*name, count));
        report.figure("divergences", u32::from(failing.is_some()));
        if let Some(run @ Run { failed: Some(failed), .. }) = &failing {
            let trace = run.trace();
            report.verdict = Verdict::Violated;
            report.divergence = Some(failed.to_string().into());
            report.file = Some(TraceFile {
                schema: TraceFile::SCHEMA,
                target: TARGET.to_owned(),
                system: self.name().to_owned(),
                params: run.options.clone(),
                bug: None,
                property: failed.check.to_owned(),
                verdict: Verdict::Violated,
                initial: trace.initial.clone(),
                steps: run.events.iter().map(to_value).collect(),
                last: run.model_states(),
                cycle: None,
            });
            report.trace = Some(trace);
        } else if cases < options.cases {
            report.verdict = Verdict::Truncated;
        } else if reached.contains(&0) {
            let missed = GOALS.iter().zip(reached).filter(|(_, count)| *count == 0);
            report.notes.extend(missed.map(|((name, _), _)| format!("the sample has no {name}")));
            report.verdict = Verdict::Vacuous;
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let events = file.steps.iter().map(Deserialize::deserialize).collect::<Result<Vec<_>, _>>();
        let events = events.map_err(|why| stale(format!("a step is not an event: {why}")))?;
        let run = Run::new(&file.params, &events)
            .ok_or_else(|| stale("the implementation rejects the trace file's parameter values"))?;
        if run.events.len() < events.len() || run.model_states() != file.last {
            return Err(stale("the recorded events now lead to another state"));
        }
        let verdict = if run.failed.is_some() { Verdict::Violated } else { Verdict::Holds };
        let replayed = Replayed::new(verdict, run.trace());
        Ok(Replayed { why: run.failed.map(|failed| failed.why.into()), ..replayed })
    }
}
