//! The simulated service with sessions that send a command before the previous one is answered.

use std::ops::RangeInclusive;

use bisim::protocol::NodeId;
use bisim::service::Timer;

use super::{Checks, Driver, Service, Users};
use crate::cluster::Situation;
use crate::rng::Rng;
use crate::simulator::{Hardware, Healed, Micros, Observer, Simulated};

/// A [`Service`] in which each session has up to two commands without a reply.
///
/// `Service` does not draw this setting itself, so that its released seeds keep their runs.
pub struct Pipelined<D>(Service<D>);

impl<D: Driver> Simulated for Pipelined<D> {
    type Node = D;
    type Workload = Users;
    type Invariants = Checks;

    const LINKS: bool = Service::<D>::LINKS;
    const STRAGGLERS: u64 = Service::<D>::STRAGGLERS;
    const FREEZES_LEADERS: bool = Service::<D>::FREEZES_LEADERS;
    const ASYNCHRONOUS: bool = Service::<D>::ASYNCHRONOUS;

    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        let mut service = Service::draw(rng, nodes);
        service.settings.sessions.in_flight = 2;
        Self(service)
    }

    fn describe(&self) -> String {
        self.0.describe()
    }

    fn node(&self, id: NodeId, life: u64) -> D {
        self.0.node(id, life)
    }

    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        Service::<D>::timer(timer)
    }

    fn workload(&self, nodes: u32) -> Users {
        self.0.workload(nodes)
    }

    fn invariants(&self) -> Checks {
        self.0.invariants()
    }

    fn observer(&self) -> Option<Box<dyn Observer<D>>> {
        self.0.observer()
    }

    fn situations() -> Vec<Situation<D>> {
        Service::situations()
    }

    fn spares(&mut self, healed: Healed) -> u32 {
        self.0.spares(healed)
    }

    fn hardware(&self) -> Option<Hardware<D>> {
        self.0.hardware()
    }
}
