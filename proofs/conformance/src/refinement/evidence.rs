//! The exhaustive refinement check, wrapped as a conformance check and as the check of a mutant.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use bisim_models::common::{Params, Spec};

use super::{BoundedRefinement, Claim, Failure, replay_refinement};
use crate::checker::{Classes, Mutation, Options, UntypedModel};
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
    params_of, stale,
};
use crate::report::{Replayed, TraceError, TraceFile};

/// Type-erases the model `spec`, with `bug` seeded if given, for use as
/// [`Refinement::Concrete`](super::Refinement::Concrete).
pub fn concrete<S: Spec>(spec: S, bug: Option<Mutation<S>>) -> UntypedModel {
    let classes = Classes::of_spec(&spec);
    UntypedModel::new(Arc::new(spec), &classes, bug).0
}

/// The exhaustive check of every transition of `R` against its model, with or without a seeded bug.
pub struct Edges<R: BoundedRefinement>(Option<Bugged<R>>);

/// A seeded bug, the bounds of the search for it (`None` for those of the preset), and the kind of
/// check that must detect it.
struct Bugged<R: BoundedRefinement> {
    bug: R::Bug,
    params: Option<Params>,
    evidence: Evidence,
}

impl<R: BoundedRefinement> Edges<R> {
    /// Returns the check of the system without seeded bugs, to list in `Target::systems`.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self(None))
    }

    /// Creates a mutant with `bug` that must fail with `check`. The search uses the bounds
    /// `params`, or those of the run's preset if `params` is `None`.
    pub fn mutant(bug: R::Bug, params: Option<Params>, check: Failure) -> Mutant {
        let evidence = if check.is_gap() { Evidence::Covered } else { Evidence::Refined };
        Mutant::new(evidence, check.name(), Self(Some(Bugged { bug, params, evidence })))
    }

    /// Replays a trace file on the system, with the seeded bug if there is one.
    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let bug = self.0.as_ref().map(|bugged| bugged.bug.clone());
        replayed::<R>(bug, file)
    }
}

/// Builds the system with the bounds in `file` and with `bug`, and replays the trace on it.
pub(crate) fn replayed<R: BoundedRefinement>(
    bug: Option<R::Bug>,
    file: &TraceFile,
) -> Result<Replayed, TraceError> {
    let system = R::within(&params_of(R::PARAMETERS, file)?, bug);
    replay_refinement(&system.ok_or_else(|| stale("the trace's bounds are invalid"))?, file)
}

impl<R: BoundedRefinement> Conformance for Edges<R> {
    fn name(&self) -> &'static str {
        R::SYSTEM
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Refined, Evidence::Covered]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.weaken {
            return Vec::new();
        }
        let interrupt = Arc::clone(&options.interrupt);
        let search = Options { interrupt, ..Options::default() };
        let reports =
            |params| Claim::new(&system::<R>(&params, None), &params, None).reports(&search);
        let bounds = R::bounds(options).into_iter();
        bounds.take_while(|_| !search.interrupt.load(Relaxed)).flat_map(reports).collect()
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replay(file)
    }
}

impl<R: BoundedRefinement> Seeded for Edges<R> {
    fn name(&self) -> &'static str {
        R::SYSTEM
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let Some(Bugged { bug, params, evidence }) = &self.0 else {
            return Fate::survived("because no bug is seeded".to_owned());
        };
        let preset = || Params::preset(R::PARAMETERS, options.preset);
        let params = params.clone().unwrap_or_else(preset);
        let interrupt = Arc::clone(&options.interrupt);
        let search = Options { interrupt, ..Options::default() };
        let system = system::<R>(&params, Some(bug.clone()));
        Claim::new(&system, &params, Some(slug)).mutant(*evidence, &search)
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replay(file)
    }

    fn mutation(&self) -> Option<&dyn Any> {
        Some(&self.0.as_ref()?.bug)
    }
}

fn system<R: BoundedRefinement>(params: &Params, bug: Option<R::Bug>) -> R {
    R::within(params, bug).expect("the bounds of a target make a system").for_search()
}
