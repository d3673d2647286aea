//! A control run for mutants, which checks that the unmodified code passes their counterexample.

use std::any::Any;

use super::Implementation;
use crate::checker::Verdict;
use crate::cluster::Schedules;
use crate::evidence::{BugOptions, Fate, Mutant, Seeded};
use crate::report::{Replayed, TraceError, TraceFile};

/// Makes a sampled mutant survive if the unmodified nodes fail on its counterexample too. They then
/// have the bug themselves, and the kill would prove nothing.
pub(super) fn controlled(mutant: Mutant) -> Mutant {
    Mutant { system: Box::new(Controlled(mutant.system)), ..mutant }
}

struct Controlled(Box<dyn Seeded>);

impl Seeded for Controlled {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let fate = self.0.run(slug, options);
        let control =
            fate.file.as_ref().map(|file| Schedules::<Implementation>::boxed().replay(file));
        match control {
            Some(Ok(shipped)) if shipped.verdict == Verdict::Violated => Fate::survived(
                "the control run: the unmodified code fails on the same trace".to_owned(),
            ),
            _ => fate,
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.0.replay(file)
    }

    fn mutation(&self) -> Option<&dyn Any> {
        self.0.mutation()
    }
}
