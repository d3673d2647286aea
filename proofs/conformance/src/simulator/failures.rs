//! The parts of failure messages by which a simulated mutant names the check that must kill it.

/// A user gets no reply after the faults have stopped.
pub const NO_PROGRESS: &str = "no progress";
/// No order of the clients' operations explains their results.
pub const NOT_LINEARIZABLE: &str = "not linearizable";
/// A node decides another command than the one that was decided first.
pub const OTHER_DECISION: &str = "was decided";
/// A node sends a promise that its disk does not keep.
pub const NOT_DURABLE: &str = "Durability";
/// Two clients hold what only one may hold.
pub const TWO_HOLDERS: &str = "two clients hold";
/// A leader proposes voters that cannot decide yet.
pub const OUTAGE: &str = "outage";
/// A member helps to depose a leader that it still hears.
pub const DISRUPTION: &str = "the member grants a pre-vote beside a live leader";
