//! A theorem, and the search that ties its specification to a model and to code.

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

/// Follows the run of the implementation that a seed decides. Returns the number of its steps.
type Run = fn(&Specification, u64) -> Result<u64, Divergence>;

/// The specification of a target, with its tie.
#[derive(Clone, Copy)]
pub struct Theorem {
    text: &'static str,
    model: TargetModel,
    tie: UntypedTie,
    /// The tie of the target's own model, which `model` may extend.
    own_tie: UntypedTie,
    run: Run,
}

/// The factor by which the walks may exceed their length, while a transition has not fired.
const PATIENCE: u64 = 50;

impl Theorem {
    pub(crate) fn new<T: Tie>(text: &'static str, run: Run) -> Self {
        let tie = UntypedTie::of::<T>();
        Self { text, model: TargetModel::of::<T>(), tie, own_tie: tie, run }
    }

    /// Names the target's own model, if the theorem is about an extension of it.
    pub(crate) fn extending<T: Tie>(self) -> Self {
        Self { own_tie: UntypedTie::of::<T>(), ..self }
    }

    /// The name of the target.
    pub fn target(&self) -> &'static str {
        self.model.name
    }

    /// The text of the specification.
    pub fn text(&self) -> &'static str {
        self.text
    }

    /// The specification.
    ///
    /// # Panics
    /// If its text has a mistake.
    pub fn specification(&self) -> Specification {
        Specification::read(self.text).unwrap_or_else(|why| panic!("{}: {why}", self.target()))
    }

    /// Checks that `spec` follows the model, explored and walked, and sampled runs of the
    /// implementation. The preset decides how many steps; the result is the same on every call.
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

    /// Checks that the specification follows another instance of the target's model, such as a
    /// mutant, on at most `edges` explored edges and as many walked ones.
    ///
    /// # Panics
    /// If the instance is of another model.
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
