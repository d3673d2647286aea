//! A target: one algorithm's model, its implementations, its checks and its seeded bugs.

use bisim_models::common::Spec;

use crate::evidence::{Bug, Conformance, Deferred, Evidence, TargetModel, stale};
use crate::report::{Replayed, TraceError, TraceFile};
pub use crate::simulator::Simulate;

/// One algorithm of the suite: its model, the checks of its implementations, and its known bugs.
pub struct Target {
    /// The directory, such as `lock`, that holds this algorithm and related ones in each of
    /// `models`, `impls` and `proofs`.
    pub folder: &'static str,
    /// A short description of the algorithm.
    pub title: &'static str,
    /// The papers and published specifications that the algorithm follows.
    pub papers: &'static [&'static str],
    /// The source files of the model and the implementation, relative to the repository's root.
    pub files: &'static [&'static str],
    /// The model of the algorithm.
    pub model: TargetModel,
    /// The conformance checks: one for each implementation or model that must refine `model`.
    pub systems: Vec<Box<dyn Conformance>>,
    /// The function that runs the implementation in the fault simulator, or `None` if it has none.
    pub simulation: Option<Simulate>,
    /// The known bugs of the algorithm, each with the mutants that seed it.
    pub bugs: Vec<Bug>,
    /// The known bugs that cannot be seeded until the algorithm gains a feature.
    pub deferred: &'static [Deferred],
}

impl Target {
    /// Creates the suite's entry for the algorithm that `S` models, with no checks or bugs yet.
    /// `folder` is the directory that it shares with related algorithms, such as `lock`.
    pub fn of<S: Spec>(folder: &'static str) -> Self {
        Self {
            folder,
            title: "",
            papers: &[],
            files: &[],
            model: TargetModel::of::<S>(),
            systems: Vec::new(),
            simulation: None,
            bugs: Vec::new(),
            deferred: &[],
        }
    }

    /// Returns the algorithm's name on the command line.
    pub fn name(&self) -> &'static str {
        self.model.name
    }

    /// Returns the directory of the algorithm's refinement mapping, test scenarios and seeded bugs,
    /// relative to the repository's root.
    pub fn proofs(&self) -> String {
        format!("proofs/src/{}/{}", self.folder, self.name().replace('-', "_"))
    }

    /// Returns the kinds of checks that this algorithm has, without duplicates.
    pub fn evidence(&self) -> Vec<Evidence> {
        let mut kinds = vec![Evidence::Explored];
        for &kind in self.systems.iter().flat_map(|system| system.evidence()) {
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        kinds.extend(self.simulation.map(|_| Evidence::Simulated));
        kinds
    }

    /// Returns whether the algorithm has an implementation, but `bug` is seeded only in its model.
    /// Killing such a mutant says nothing about the implementation.
    pub fn is_model_only(&self, bug: &Bug) -> bool {
        self.files.iter().any(|file| file.starts_with("impls/"))
            && !bug.mutants.is_empty()
            && bug.mutants.iter().all(|mutant| mutant.system.model().is_some())
    }

    /// Replays a trace file on the model, implementation or mutant that it was recorded on.
    ///
    /// # Errors
    /// If the model or the code has changed so that the trace no longer applies.
    pub fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let gone = |what: &str| stale(format!("{} has no {what} any more", self.name()));
        if let Some(slug) = &file.bug {
            let bug = self.bugs.iter().find(|bug| bug.slug == slug);
            let bug = bug.ok_or_else(|| gone(&format!("bug {slug}")))?;
            // Several mutants may share a system name, so use the first that ends as recorded.
            let systems = bug.mutants.iter().map(|mutant| &mutant.system);
            let systems = systems.filter(|system| system.name() == file.system);
            let replays = systems.map(|system| system.replay(file));
            let best = replays.min_by_key(|replayed| match replayed {
                Ok(replayed) => u8::from(replayed.verdict != file.verdict),
                Err(_) => 2,
            });
            return best.ok_or_else(|| gone(&format!("{slug} in {}", file.system)))?;
        }
        if file.system == TraceFile::MODEL {
            return self.model.replay(file);
        }
        let system = self.systems.iter().find(|system| system.name() == file.system);
        system.ok_or_else(|| gone(&format!("system {}", file.system)))?.replay(file)
    }

    /// Searches the scenario of a trace of threads for its failure, with the same bug. That failure
    /// may still occur although the code's steps have changed, so that [`replay`](Self::replay)
    /// fails. Returns `None` for any other trace, and for one whose scenario cannot be run.
    ///
    /// # Errors
    /// If the search does not find the failure. The message says what was searched.
    pub fn search(&self, file: &TraceFile) -> Option<Result<Replayed, TraceError>> {
        let Some(slug) = &file.bug else {
            return self.systems.iter().find(|system| system.name() == file.system)?.search(file);
        };
        let mutants = self.bugs.iter().find(|bug| bug.slug == slug)?.mutants.iter();
        let systems = mutants.map(|it| &it.system).filter(|system| system.name() == file.system);
        systems.filter_map(|system| system.search(file)).min_by_key(Result::is_err)
    }
}
