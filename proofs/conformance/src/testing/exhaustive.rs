//! The check of every schedule of a cluster, with the properties of its model.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use stateright::Model;

use super::adapter::{Action, Adapter, PlainModel, State};
use super::panics::caught;
use super::properties::{Goals, Owner, violation_of};
use super::protocol::Mapped;
use super::runs::System;
use super::{Report, Test};
use crate::checker::{Options, Verdict};
use crate::cluster::{Checked, Cluster, ClusterAction, ClusterState, Network};
use crate::refinement::{LabelledEnd, MOST_STATES, Mismatch, Refinement, refine};
use crate::report::count;

/// Checks every reachable transition of the cluster in `claim` against its model.
pub(super) fn explore<P, N, M>(claim: &Arc<Mapped<P, N, M>>, test: &Test) -> Report
where
    P: Checked,
    N: Network<P::Message>,
    M: PlainModel,
{
    let _rule = test.caught_rule();
    let mut report = Report::new("refined", "model steps");
    let observed = Observed { claim: Arc::clone(claim), goals: Mutex::default() };
    let options =
        Options { max_states: Some(test.max_states), progress: true, ..Options::default() };
    let searched = caught(|| {
        let initial = claim.cluster.init_states();
        let violated = initial.iter().find_map(|state| observed.evaluate(state));
        Ok(violated.map_or_else(|| Ok(refine(&observed, &options)), Err))
    });
    let outcome = match searched {
        Ok(Ok(outcome)) => outcome,
        Ok(Err(invariant)) => {
            report.trace = Some(System::trace(&&**claim, 0, &[]));
            return report.ended(Verdict::Violated, violation_of(invariant));
        }
        Err(why) => return report.ended(Verdict::Violated, why),
    };
    report.steps = outcome.steps;
    if let Some(found) = outcome.divergence.or(outcome.violation) {
        let stem = found.path.map_or_else(Vec::new, |path| path.steps);
        let actions: Vec<_> = stem.iter().chain(&found.cycle).map(|s| s.0.clone()).collect();
        let mut trace = System::trace(&&**claim, 0, &actions);
        trace.cycle = trace.stem.split_off(stem.len());
        report.trace = Some(trace);
        let why = found.failure.with(found.explanation).to_string();
        return report.ended(Verdict::Violated, why);
    }
    if outcome.cut.is_some() {
        let mut advice = claim.cluster.reductions();
        advice.extend((test.max_states < MOST_STATES).then_some("raise `max_states`"));
        advice.push("check this size with `sample`, and a smaller one with `refine`");
        let states = count(outcome.states);
        let why = format!(
            "the cluster has more than {states} states; you can\n- {}",
            advice.join("\n- ")
        );
        return report.ended(Verdict::Truncated, why);
    }
    let report = observed.goals().conclude(report, outcome.vacuous);
    report.noting_unread(test, &["seed", "cases", "max_steps"])
}

/// A refinement mapping that also evaluates the properties after each transition.
struct Observed<P: Checked, N: Network<P::Message>, M: Model> {
    claim: Arc<Mapped<P, N, M>>,
    goals: Mutex<Goals>,
}

impl<P: Checked, N: Network<P::Message>, M: PlainModel> Observed<P, N, M> {
    fn goals(&self) -> MutexGuard<'_, Goals> {
        self.goals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the properties that `state` reaches. Returns the model's first violated invariant.
    fn evaluate(&self, state: &ClusterState<P, N>) -> Option<&'static str> {
        let (image, mut goals) = (self.claim.map(state), self.goals());
        // Ignore a violated invariant of the cluster here, because `refine` reports it.
        goals.evaluate(Owner::Cluster, &self.claim.cluster, state);
        goals.evaluate(Owner::Model, &self.claim.model.0, &image.0)
    }
}

impl<P: Checked, N: Network<P::Message>, M: PlainModel> Refinement for Observed<P, N, M> {
    type Concrete = Cluster<P, N>;
    type Abstract = Adapter<M>;

    fn name(&self) -> &'static str {
        self.claim.name()
    }

    fn concrete(&self) -> &Cluster<P, N> {
        self.claim.concrete()
    }

    fn specification(&self) -> &Adapter<M> {
        self.claim.specification()
    }

    fn map(&self, state: &ClusterState<P, N>) -> State<M> {
        self.claim.map(state)
    }

    fn label(
        &self,
        before: &ClusterState<P, N>,
        action: &ClusterAction<P>,
        after: &ClusterState<P, N>,
    ) -> Vec<Action<M>> {
        self.claim.label(before, action, after)
    }

    fn edge(
        &self,
        before: &ClusterState<P, N>,
        action: &ClusterAction<P>,
    ) -> Option<LabelledEnd<Self>> {
        self.claim.edge(before, action)
    }

    fn observe(
        &self,
        _before: &ClusterState<P, N>,
        _action: &ClusterAction<P>,
        after: &ClusterState<P, N>,
    ) -> Result<(), Mismatch> {
        let violated = self.evaluate(after);
        violated.map_or(Ok(()), |name| Err(Mismatch { check: "model", why: violation_of(name) }))
    }
}
