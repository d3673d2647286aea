//! A user of 40cfcade who leaves type parameters to the compiler. A new parameter breaks such a
//! program even if it has a default.

use bisim::protocol::NodeId;
use bisim::service::{Member, Raft};
use bisim_conformance::simulation::service::{Service, Table};
use bisim_conformance::simulation::{Rng, Simulated};

/// Compiles only while the driver is the only parameter of `Service`.
fn _first_member(rng: &mut Rng) -> Member<Raft, Table> {
    Service::draw(rng, 3).node(NodeId(0), 0)
}
