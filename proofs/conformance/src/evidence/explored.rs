//! Models with a bug, as mutants that the checker must kill.

use std::sync::Arc;

use bisim_models::common::{Parameter, Params, Preset, Spec};

use super::{
    BugOptions, CheckReport, Evidence, Fate, Instance, Mutant, PropertyReport, Seeded, params_of,
};
use crate::checker::{Mutation, Options, PropertyVerdict, Verdict};
use crate::report::{Replayed, TraceError, TraceFile};

/// A mutant of a model, which the checker must kill by this property: the one that the bug is known
/// to break, where others may break as well.
pub fn explored<S: Spec>(mutation: Mutation<S>, property: &'static str) -> Mutant {
    explored_at(mutation, property, &[])
}

/// As [`explored`], with other values than the preset's for some constants: bounds at which the bug
/// shows.
pub fn explored_at<S: Spec>(
    mutation: Mutation<S>,
    property: &'static str,
    constants: &'static [(&'static str, u32)],
) -> Mutant {
    let make = move |params: &Params| {
        let made = Instance::mutated(params, mutation.clone());
        made.expect("every preset makes a model")
    };
    let parameters = S::PARAMETERS;
    let model = MutatedModel { make: Box::new(make), parameters, constants, property };
    Mutant::new(Evidence::Explored, property, model)
}

/// A model with a bug.
pub struct MutatedModel {
    make: Box<dyn Fn(&Params) -> Instance + Send + Sync>,
    parameters: &'static [Parameter],
    constants: &'static [(&'static str, u32)],
    property: &'static str,
}

impl MutatedModel {
    /// The constants at which the bug shows, from the preset of its mutant on.
    pub fn params(&self, preset: Preset) -> Params {
        let with = |params: Params, &(name, value): &_| params.with(name, value);
        self.constants.iter().fold(Params::preset(self.parameters, preset), with)
    }

    /// The model at these constants, which must make sense.
    pub fn at(&self, params: &Params) -> Instance {
        (self.make)(params)
    }

    /// Returns whether a report on the model shows the bug: by a violation, or by a state that the
    /// model should reach and does not.
    pub fn shows_in(&self, report: &CheckReport) -> bool {
        let unreached = |found: &PropertyReport| {
            found.info.name == self.property && found.verdict == PropertyVerdict::Unreached
        };
        let complete = report.outcome.cut.is_none();
        report.verdict == Verdict::Violated || complete && report.properties.iter().any(unreached)
    }
}

impl Seeded for MutatedModel {
    fn name(&self) -> &'static str {
        TraceFile::MODEL
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let preset = Params::preset(self.parameters, options.preset);
        let params = self.params(options.preset);
        let model = (self.make)(&params).judged_by(self.property);
        let interrupt = Arc::clone(&options.interrupt);
        let checked = model.check(&Options { interrupt, ..Options::default() });
        let report = model.report(&params, Some(slug), checked);
        let others = self.parameters.iter().filter(|p| preset.get(p.name) != params.get(p.name));
        let bounds = others.map(|p| format!(" {}={}", p.name, p.format(params.get(p.name))));
        let bounds: String = bounds.collect();
        let distinct = report.outcome.distinct;
        match report.properties.into_iter().next() {
            Some(PropertyReport { verdict: PropertyVerdict::Violated, trace, file, .. }) => {
                Fate::killed(format!("{}{bounds}", self.property), trace, file)
            }
            Some(PropertyReport { verdict: PropertyVerdict::Unreached, .. })
                if report.outcome.cut.is_none() =>
            {
                let by = format!("{} is not reached{bounds}", self.property);
                Fate::killed(by, None, None)
            }
            _ => Fate::survived(format!("{distinct} states{bounds}")),
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        (self.make)(&params_of(self.parameters, file)?).replay(file)
    }

    fn model(&self) -> Option<&MutatedModel> {
        Some(self)
    }
}
