//! A fault of the store: it applies a request, and then answers with an error.
//!
//! etcd does so when a write crosses its quota or times out. A driver must treat such an error as
//! an unknown outcome, and ask again. The fault and that rule sit between the shipped nodes and
//! the network, so the nodes and their mappings are those of the other evidence.

use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim::protocol::{Effect, Event, Protocol};
use bisim::store::{Error, Message, Request, Server};
use bisim_models::common::Spec;

use crate::checker::{Options, Verdict};
use crate::cluster::{
    Bounds, Checked, NodeMapping, NodeMutation, NodeRefinement as _, Nodes, REPLIES, Role,
    Scope as _, schedules,
};
use crate::evidence::{
    ConformOptions, ConformReport, Conformance, Evidence, Mutant, Target, params_of, stale,
};
use crate::refinement::{BoundedRefinement as _, Claim, Edges, Failure, refine, replay_refinement};
use crate::report::{Replayed, TraceError, TraceFile};
use crate::sampling::Sampling;
use crate::simulation::{Simulated, Simulation, Summary, shipped, simulate};

/// Stands for a late error in messages. The store itself never gives this one.
const LATE: Error = Error::TooLarge;
const SYSTEM: &str = "nodes with late errors";
const FAULT: &str = "errors after applied writes";

/// The clients of a store, with what their driver needs after a late error.
pub(crate) trait LateErrors:
    NodeMapping<Node = Role<Self::Client, Server>, Scope = Bounds>
{
    type Client: Checked + Protocol<Message = Message>;

    /// The timer that makes a client ask again.
    const RETRY: <Self::Client as Protocol>::Timer;
    /// The clusters that are explored with the fault. A quick run takes the first one.
    const WITH_ERRORS: &'static [Bounds];

    /// The fault, with a driver that gives the error to its client. The store sends both the error
    /// and its answer, so the network decides which one the client gets.
    fn passing_on() -> NodeMutation<Self::Node> {
        NodeMutation::on_effects(|_, event, effects, _| {
            // A lease could expire and be granted again without end. It changes no key.
            if let Event::Message { message: Message::Request { request, .. }, .. } = event
                && !matches!(request, Request::LeaseGrant { .. })
                && effects.iter().any(|effect| matches!(effect, Effect::Write { .. }))
                && let Some(&Effect::Send { after, to, message: Message::Response { id, .. } }) =
                    effects.last()
            {
                let message = Message::Response { id, result: Err(LATE) };
                effects.push(Effect::Send { after, to, message });
            }
        })
    }

    /// The fault, with a driver that asks again.
    fn asking_again() -> NodeMutation<Self::Node> {
        let events = |_: &Self::Node, event| match is_late_error(&event) {
            true => vec![Event::Fired(Role::Client(Self::RETRY))],
            false => vec![event],
        };
        NodeMutation { events, ..Self::passing_on() }
    }

    /// The explored and the sampled mutant of a driver whose user hears that nothing has changed.
    fn misinforming(bug: NodeMutation<Self::Node>) -> [Mutant; 2] {
        let (scope, check) = (Self::WITH_ERRORS[0], Failure::Property(REPLIES));
        let explored = Edges::<Nodes<Self>>::mutant(bug, Some(scope.params()), check);
        [explored, Nodes::<Self>::sampled(bug, check)]
    }

    /// Simulates each seed without the fault, and then with it. The counts are those of the first
    /// pass, unless the second one fails.
    fn simulate<S: Simulated<Node = Self::Node>>(plan: &Simulation, stop: &AtomicBool) -> Summary {
        let mut summary = shipped::<S>(plan, stop);
        if summary.failed.is_some() || summary.interrupted {
            return summary;
        }
        let mut faulty = simulate::<S>(plan, Some(Self::asking_again()), stop);
        if let Some(failed) = &mut faulty.failed {
            failed.subject = format!("{}, {FAULT}", failed.subject);
            return faulty;
        }
        summary.interrupted = faulty.interrupted;
        summary.counts.insert("runs repeated with late errors", faulty.runs);
        summary
    }

    /// The target of the nodes, with their evidence under the fault.
    fn target(folder: &'static str) -> Target {
        let mut target = Nodes::<Self>::target(folder);
        target.systems.push(Box::new(AskingAgain::<Self>(PhantomData)));
        target
    }
}

pub(crate) fn is_late_error<P: Protocol<Message = Message>>(event: &Event<P>) -> bool {
    matches!(event, Event::Message { message: Message::Response { result: Err(LATE), .. }, .. })
}

/// The shipped nodes under [`LateErrors::asking_again`].
struct AskingAgain<M>(PhantomData<M>);

impl<M: LateErrors> AskingAgain<M> {
    fn claim(nodes: &Nodes<M>) -> Claim<'_, Nodes<M>> {
        let claim = Claim::new(nodes, &nodes.scope().params(), None);
        Claim { system: SYSTEM, scope: format!("{}, {FAULT}", claim.scope), ..claim }
    }

    fn explore(scope: Bounds, options: &ConformOptions) -> ConformReport {
        let nodes = Nodes::<M>::new(scope, Some(M::asking_again())).memoized();
        let search = Options { interrupt: Arc::clone(&options.interrupt), ..Options::default() };
        Self::claim(&nodes).refined(&refine(&nodes, &search))
    }

    fn sample(options: &ConformOptions) -> ConformReport {
        let ConformOptions { seed, cases, interrupt, .. } = options.clone();
        let sampling = Sampling { seed, cases, longest: M::LONGEST, interrupt };
        let outcome = schedules::<Nodes<M>>(&sampling, Some(M::asking_again()));
        let scope = format!("{}, {FAULT}, seed {seed}", M::SAMPLED);
        let mut report = ConformReport::new(M::Model::NAME, Evidence::Sampled, scope);
        report.figure("cases", outcome.cases);
        report.figure("edges", outcome.edges);
        report.figure("steps mapped", outcome.steps);
        report.figure(format!("cases in which {}", M::DONE), outcome.done);
        report.figure("divergences", u32::from(outcome.failed.is_some()));
        report.verdict = match &outcome.failed {
            Some(failed) => {
                Self::claim(&failed.refinement).add(&mut report, Some(&failed.divergence));
                Verdict::Violated
            }
            None if outcome.interrupted => Verdict::Truncated,
            None if outcome.done == 0 => {
                report.notes.push(format!("there is no case in which {}", M::DONE));
                Verdict::Vacuous
            }
            None => Verdict::Holds,
        };
        report
    }
}

impl<M: LateErrors> Conformance for AskingAgain<M> {
    fn name(&self) -> &'static str {
        SYSTEM
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled, Evidence::Refined]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        self.evidence().iter().flat_map(|&evidence| self.conform_by(evidence, options)).collect()
    }

    fn conform_by(&self, evidence: Evidence, options: &ConformOptions) -> Vec<ConformReport> {
        let explored = match (evidence, options) {
            (_, ConformOptions { weaken: true, .. }) => &[],
            (Evidence::Sampled, ConformOptions { exhaustive: false, .. }) => {
                return vec![Self::sample(options)];
            }
            (Evidence::Refined, ConformOptions { quick: true, .. }) => &M::WITH_ERRORS[..1],
            (Evidence::Refined, ConformOptions { exhaustive: true, .. }) => M::WITH_ERRORS,
            _ => &[],
        };
        explored.iter().map(|scope| Self::explore(*scope, options)).collect()
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let params = params_of(Bounds::PARAMETERS, file)?;
        let nodes = Nodes::<M>::within(&params, Some(M::asking_again()));
        replay_refinement(
            &nodes.ok_or_else(|| {
                stale("the trace's parameters are not valid bounds for this cluster")
            })?,
            file,
        )
    }
}
