//! Theorems, and the *tie*: the check that a specification simulates its model and its code.

mod quorums;
mod report;
pub(crate) mod runs;
mod search;
mod tie;

use std::sync::atomic::AtomicBool;

use bisim_models::common::{Params, Preset};
pub use bisim_prover::Specification;

use crate::checker::{Instance, TargetModel};
pub(crate) use quorums::Quorums;
pub use report::{Divergence, TieReport};
use search::Search;
use tie::UntypedTie;
pub(crate) use tie::{Checked, Exhausted, Settings, Tie, elements};

/// Checks one seeded run of the implementation against a specification. Returns its step count.
type Run = fn(&Specification, u64) -> Result<u64, Divergence>;

/// A target's safety theorem: a first-order specification that z3 can prove, with a bounded check
/// ([`tie`](Self::tie)) that the target's model and code behave as the specification says.
#[derive(Clone, Copy)]
pub struct Theorem {
    text: &'static str,
    model: TargetModel,
    tie: UntypedTie,
    /// The simulation relation for the target's own model, of which `model` may be an extension.
    own_tie: UntypedTie,
    run: Run,
}

/// The maximum number of batches of random walks. They repeat until every transition has fired.
const PATIENCE: u64 = 50;

impl Theorem {
    pub(crate) fn new<T: Tie>(text: &'static str, run: Run) -> Self {
        let tie = UntypedTie::of::<T>();
        Self { text, model: TargetModel::of::<T>(), tie, own_tie: tie, run }
    }

    /// Sets `T` as the target's own model, for a theorem about an extension of `T`.
    pub(crate) fn extending<T: Tie>(self) -> Self {
        Self { own_tie: UntypedTie::of::<T>(), ..self }
    }

    /// Returns the name of the target that the theorem is about, such as `raft`.
    pub fn target(&self) -> &'static str {
        self.model.name
    }

    /// Returns the source text of the specification, in mypyvy's language.
    pub fn text(&self) -> &'static str {
        self.text
    }

    /// Parses and returns the specification.
    ///
    /// # Panics
    /// Panics if the embedded source text is not a valid specification.
    pub fn specification(&self) -> Specification {
        Specification::read(self.text).unwrap_or_else(|why| panic!("{}: {why}", self.target()))
    }

    /// Checks, without a solver, that `spec` can simulate the target's model and its
    /// implementation, on a breadth-first search of the model, on random walks, and on sampled runs
    /// of the code. `preset` sets the number of steps, and setting `interrupt` stops the check
    /// early. The result is deterministic.
    pub fn tie(&self, spec: &Specification, preset: Preset, interrupt: &AtomicBool) -> TieReport {
        let (bounds, explored, refined, walked, runs) = match preset {
            Preset::Quick => (Preset::Quick, 5_000, 0, 2_000, 4),
            Preset::Standard => (Preset::Quick, 200_000, 1, 20_000, 30),
            Preset::Deep => (Preset::Standard, 1_000_000, usize::MAX, 100_000, 150),
        };
        let mut search = Search::new(self, spec, interrupt);
        let mut check = || {
            search.explore(&self.instance(bounds, self.tie.explored), explored)?;
            for Exhausted { settings, faults } in self.tie.refined.iter().take(refined) {
                search.exhaust(&self.instance(Preset::Standard, settings), *faults)?;
            }
            let models: Vec<_> = self.tie.walked.iter().map(|s| self.instance(bounds, s)).collect();
            for _ in 0..PATIENCE {
                models.iter().try_for_each(|model| search.walk(model, walked))?;
                if search.report.unfired().is_empty() {
                    break;
                }
            }
            search.sample(runs)
        };
        let result = check();
        search.finish(result)
    }

    /// Returns a run of `model` that the specification cannot simulate, or `None` if it finds none.
    /// `model` is an instance of the target's model, such as one with an injected bug. The check
    /// takes about `edges` steps breadth-first, and as many on random walks.
    ///
    /// # Panics
    /// Panics if `model` is an instance of another target's model.
    pub fn divergence(&self, model: &Instance, edges: u64) -> Option<Divergence> {
        let (spec, interrupt) = (self.specification(), AtomicBool::new(false));
        let own = Self { tie: self.own_tie, ..*self };
        let mut search = Search::new(&own, &spec, &interrupt);
        search.explore(model, edges).and_then(|()| search.walk(model, edges)).err()
    }

    fn instance(&self, preset: Preset, settings: Settings) -> Instance {
        let params = Params::preset(self.model.parameters, preset);
        let params = settings.iter().fold(params, |params, (name, n)| params.with(name, *n));
        self.model.at(&params).expect("the settings of a tie make a model")
    }
}
