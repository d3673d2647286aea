//! Sampled runs in which loops spin as often as they do in production.

use bisim_shuttle::sync::probe;

use super::{Algorithm, Threads};
use crate::evidence::{ConformOptions, ConformReport, Conformance, Evidence};
use crate::report::{Replayed, TraceError, TraceFile};

const NAME: &str = "shipped constants";

/// A check that runs the random scenarios of an [`Algorithm`] with the production build's spin
/// limits, on a quarter of the usual number of cases. The other checks spin at most once, so that
/// more of each schedule goes to steps that change the state.
#[derive(Clone, Copy, Debug)]
pub struct ShippedConstants<A>(Threads<A>);

impl<A: Algorithm> ShippedConstants<A> {
    /// Returns this check of the unmodified implementation, for `Target::systems`.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self(Threads::default()))
    }
}

/// An RAII guard that enables the production build's spin limits on this thread.
struct InUse;

impl InUse {
    fn begin() -> Self {
        probe::use_shipped_constants(true);
        Self
    }
}

impl Drop for InUse {
    fn drop(&mut self) {
        probe::use_shipped_constants(false);
    }
}

impl<A: Algorithm> Conformance for ShippedConstants<A> {
    fn name(&self) -> &'static str {
        NAME
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        let _in_use = InUse::begin();
        let options = ConformOptions { cases: options.cases.div_ceil(4), ..options.clone() };
        let mut reports = self.0.conform_by(Evidence::Sampled, &options);
        for report in &mut reports {
            report.scope = format!("{}; {NAME}", report.scope);
            if let Some(file) = &mut report.file {
                NAME.clone_into(&mut file.system);
            }
        }
        reports
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let _in_use = InUse::begin();
        self.0.replay(file)
    }

    fn search(&self, file: &TraceFile) -> Option<Result<Replayed, TraceError>> {
        let _in_use = InUse::begin();
        self.0.search(file)
    }
}
