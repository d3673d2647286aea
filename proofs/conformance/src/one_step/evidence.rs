//! Runs the one-step check as one of a target's conformance checks, and on its mutants.

use std::sync::atomic::Ordering::Relaxed;

use super::case::Typed;
use super::search::{self, CHECK, Cases, PATIENCE, SYSTEM};
use super::{Choices, OneStep, State};
use crate::checker::Verdict;
use crate::cluster::{ClusterAction, Move, NodeMutation, Shared, Site};
use crate::evidence::{
    Bug, BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
};
use crate::report::{Replayed, TraceError, TraceFile, brief, to_value};
use crate::sampling::{Scheduled, visit};
use crate::target::Target;

/// Adds the check `one-step`, which tests single steps from generated states, to the algorithm
/// `target`. It also tests [`OneStep::invariant`] and [`OneStep::assumption`] on random schedules
/// of the cluster `R`.
///
/// Each seeded bug of the implementation gains a [`mutant`], unless the check `recovery` covers it,
/// or `cannot_show` lists its slug with the reason why one step cannot detect it. The check is
/// vacuous if a bug has neither a mutant nor a reason, or if one step does detect a listed bug.
pub fn add<S: OneStep, R: Scheduled<Node = S::Node>>(
    mut target: Target,
    cannot_show: &[(&'static str, &'static str)],
) -> Target {
    let shipped = Box::new(Typed::<S>(None));
    let mut system =
        Shipped { shipped, reach: reach::<S, R>, listed: Vec::new(), gaps: Vec::new() };
    let mutation = |bug: &Bug| -> Option<NodeMutation<S::Node>> {
        bug.mutants.iter().find_map(|mutant| mutant.system.mutation()?.downcast_ref().copied())
    };
    for &(slug, reason) in cannot_show {
        match target.bugs.iter().find(|bug| bug.slug == slug).and_then(mutation) {
            Some(bug) => system.listed.push((slug, reason, Box::new(Typed::<S>(Some(bug))))),
            None => system.gaps.push(format!(
                "{slug} is not a seeded bug of this node; remove it from `cannot_show`"
            )),
        }
    }
    for bug in &mut target.bugs {
        let names = || bug.mutants.iter().map(|mutant| mutant.system.name());
        if cannot_show.iter().any(|(slug, _)| *slug == bug.slug)
            || names().any(|name| name == SYSTEM || name == "recovery")
            || bug.mutants.iter().all(|mutant| mutant.system.model().is_some())
        {
            continue;
        }
        match mutation(bug) {
            Some(code) => bug.mutants.push(mutant::<S>(code)),
            None => system.gaps.push(format!(
                "{} has no mutant of this node for the one-step check; add one",
                bug.slug
            )),
        }
    }
    target.systems.push(Box::new(system));
    target
}

/// Creates a mutant with `bug` that must fail a single-step case that the correct node passes.
pub fn mutant<S: OneStep>(bug: NodeMutation<S::Node>) -> Mutant {
    Mutant::new(Evidence::Sampled, CHECK, Mutated(Box::new(Typed::<S>(Some(bug)))))
}

struct Shipped {
    shipped: Box<dyn Cases>,
    reach: Reach,
    /// The seeded bugs that a single step cannot detect, each with its slug, reason and test cases.
    listed: Vec<(&'static str, &'static str, Box<dyn Cases>)>,
    /// The setup errors: unknown slugs in `cannot_show`, and bugs without a mutant for this check.
    gaps: Vec<String>,
}

/// Checks the local invariant on one schedule, given its seed and length. Returns the state count.
type Reach = fn(u64, usize) -> Result<u64, String>;

impl Shipped {
    fn check_schedules(&self, options: &ConformOptions, report: &mut ConformReport) {
        let (schedules, choices) = match options.quick {
            true => (options.cases.div_ceil(50), 400),
            false => (options.cases.div_ceil(20), 2_000),
        };
        let seeds = (0..schedules).map(|run| options.seed.rotate_left(32) ^ u64::from(run));
        let seeds = seeds.take_while(|_| !options.interrupt.load(Relaxed));
        match seeds.map(|seed| (self.reach)(seed, choices)).sum::<Result<u64, _>>() {
            Ok(states) => report.figure("reached states within the invariant", states),
            Err(why) => (report.verdict, report.divergence) = (Verdict::Violated, Some(why.into())),
        }
    }

    fn check_list(&self, options: &ConformOptions, cases: u64, report: &mut ConformReport) {
        let mut gaps = self.gaps.clone();
        for (slug, reason, mutated) in &self.listed {
            let choices = Choices::random(options.seed);
            if search::search(&**mutated, choices, cases, &[], &options.interrupt).failed.is_some()
            {
                gaps.push(format!(
                    "the one-step check detects {slug}; remove it from `cannot_show`"
                ));
            } else if !options.quick {
                report.notes.push(format!("cannot show the bug {slug} in one step: {reason}"));
            }
        }
        if !gaps.is_empty() {
            report.verdict = Verdict::Vacuous;
            report.notes.extend(gaps);
        }
    }
}

impl Conformance for Shipped {
    fn name(&self) -> &'static str {
        SYSTEM
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.weaken {
            return Vec::new();
        }
        if options.exhaustive {
            return vec![search::enumerate(&*self.shipped, &options.interrupt)];
        }
        // Multiply the number of cases, because one step costs far less than a whole schedule.
        let cases = u64::from(options.cases) * if options.quick { 5 } else { 40 };
        let mut report = search::sample(&*self.shipped, options.seed, cases, &options.interrupt);
        if report.verdict == Verdict::Holds {
            self.check_schedules(options, &mut report);
        }
        if report.verdict == Verdict::Holds {
            self.check_list(options, cases / 5, &mut report);
        }
        if report.verdict == Verdict::Holds && options.interrupt.load(Relaxed) {
            report.verdict = Verdict::Truncated;
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        search::replay(&*self.shipped, file)
    }
}

fn reach<S: OneStep, R: Scheduled<Node = S::Node>>(
    seed: u64,
    choices: usize,
) -> Result<u64, String> {
    let state = |sites: &[Shared<Site<S::Node>>], node: u32| State::of(sites.get(node as usize)?);
    visit::<R>(seed, choices, &mut |before, action, after| {
        if let Some(ClusterAction::Network(Move::Deliver(sent) | Move::Duplicate(sent))) = action
            && let Some(state) = state(before, sent.to.0)
            && let Err(clause) = S::assumption(&state, sent.from, &sent.message)
        {
            let (sent, state) = (brief(&to_value(sent)), brief(&to_value(&state)));
            return Err(format!(
                "a random schedule delivers a message that the one-step check assumes \
                 impossible: {clause}\n{sent}\n{state}"
            ));
        }
        let changed = before.iter().zip(after).filter(|(old, new)| old != new);
        changed.filter_map(|(_, site)| State::of(site)).try_for_each(|state| {
            S::invariant(&state).map_err(|clause| {
                let state = brief(&to_value(&state));
                format!("a random schedule violates the local invariant: {clause}\n{state}")
            })
        })
    })
}

struct Mutated(Box<dyn Cases>);

impl Seeded for Mutated {
    fn name(&self) -> &'static str {
        SYSTEM
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let searched =
            search::search(&*self.0, Choices::random(1), PATIENCE, &[], &options.interrupt);
        let Some((choices, why)) = searched.failed else {
            return Fate::survived(format!("{} single steps", searched.cases));
        };
        let (trace, file) = search::counterexample(&*self.0, &choices, Some(slug)).unzip();
        let fate = Fate::killed(CHECK, format!("{CHECK}, case {}", searched.cases), trace, file);
        Fate { reason: Some(why.into()), ..fate }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        search::replay(&*self.0, file)
    }
}
