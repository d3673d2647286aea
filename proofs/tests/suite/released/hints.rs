//! A user of the items that 3f491c4b added for the reports of failed checks.

use bisim_proofs::evidence::ConformReport;
use bisim_proofs::targets::Explanation;

const _: [&str; 2] = [bisim_conformance::threads::TOO_LARGE, bisim_proofs::threads::TOO_LARGE];
const _: fn(&ConformReport) -> Option<&'static str> = Explanation::hint;
