//! The parts of failure messages by which a simulated mutant names the check that must kill it.

/// A user gets no reply after the faults have stopped.
pub const NO_PROGRESS: &str = "no progress";
/// Two clients hold what only one may hold.
pub const TWO_HOLDERS: &str = "two clients hold";
/// A leader proposes voters that cannot decide yet.
pub const OUTAGE: &str = "outage";
/// A member helps to depose a leader that it still hears.
pub const DISRUPTION: &str = "the member grants a pre-vote beside a live leader";
