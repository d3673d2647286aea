//! Injects *late errors*: the store applies a request, and then responds with an error.
//!
//! etcd does so when a write crosses its quota or times out. A driver must treat such an error as
//! an unknown outcome, and retry. The fault and the retry are injected between the nodes and the
//! network, so the nodes and their refinement mappings are the same as in the other checks.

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

/// The error that is injected after an applied write. The store itself never returns this one.
const LATE: Error = Error::TooLarge;
const SYSTEM: &str = "nodes with late errors";
const FAULT: &str = "errors after applied writes";

/// The checks of a store's clients when the store applies a write but responds with an error.
pub(crate) trait LateErrors:
    NodeMapping<Node = Role<Self::Client, Server>, Scope = Bounds>
{
    type Client: Checked + Protocol<Message = Message>;

    /// The timer that makes a client resend its request.
    const RETRY: <Self::Client as Protocol>::Timer;
    /// The bounds of the clusters to explore with injected errors. A quick run uses only the first.
    const WITH_ERRORS: &'static [Bounds];

    /// Returns the mutation that injects errors after writes, and passes them to the client. The
    /// store sends both the error and its real response, so the network decides which arrives.
    fn passing_on() -> NodeMutation<Self::Node> {
        let errors = NodeMutation::on_effects(|_, event, effects, _| {
            // Exempt lease grants: they change no key, so no bound would limit their repetition.
            if let Event::Message { message: Message::Request { request, .. }, .. } = event
                && !matches!(request, Request::LeaseGrant { .. })
                && effects.iter().any(|effect| matches!(effect, Effect::Write { .. }))
                && let Some(&Effect::Send { after, to, message: Message::Response { id, .. } }) =
                    effects.last()
            {
                let message = Message::Response { id, result: Err(LATE) };
                effects.push(Effect::Send { after, to, message });
            }
        });
        NodeMutation { correct: Self::asking_again, ..errors }
    }

    /// Returns the mutation that injects errors after writes, and makes the client retry on each.
    fn asking_again() -> NodeMutation<Self::Node> {
        let events = |_: &Self::Node, event| match is_late_error(&event) {
            true => vec![Event::Fired(Role::Client(Self::RETRY))],
            false => vec![event],
        };
        NodeMutation { events, ..Self::passing_on() }
    }

    /// Returns an explored and a sampled mutant for a `bug` that reports applied writes as failed.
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

    /// Returns the target of these nodes, extended by the checks with errors after applied writes.
    fn target(folder: &'static str) -> Target {
        let mut target = Nodes::<Self>::target(folder);
        target.systems.push(Box::new(AskingAgain::<Self>(PhantomData)));
        target
    }
}

pub(crate) fn is_late_error<P: Protocol<Message = Message>>(event: &Event<P>) -> bool {
    matches!(event, Event::Message { message: Message::Response { result: Err(LATE), .. }, .. })
}

/// The refinement check of the implementation under [`LateErrors::asking_again`].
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
