//! Random schedules for the recovery check. Most steps are deliveries and writes, so that the
//! protocol makes progress. Each schedule draws its own fault rates and action weights.

use bisim::protocol::NodeId;
use stateright::Model;

use super::runs::{Action, Runs};
use super::search::Counts;
use crate::checker::fingerprint;
use crate::cluster::{Checked, ClusterAction, ClusterState, Move, Network};
use crate::panics::guarded;
use crate::rng::Rng;

/// The mean number of steps between checks. A state that cannot recover usually stays that way.
const STRIDE: u64 = 10;

/// The random fault settings of one schedule. Chances are in thousandths.
struct Weather {
    rng: Rng,
    /// The hash salt from which the weights of timers and of kinds of actions are derived.
    salt: u64,
    /// The chance of a timeout, a request or a fault while a delivery or a write is due.
    haste: u64,
    /// The chance that a message is lost.
    loss: u64,
    /// True if messages across the partition wait, rather than being lost.
    delays: bool,
    /// The nodes on one side of the partition.
    side: Vec<u64>,
}

impl Weather {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let (haste, loss) = (rng.one_of([20, 80, 250]), rng.one_of([0, 30, 150]));
        let delays = rng.permille(300);
        Self { rng, salt: seed, haste, loss, delays, side: Vec::new() }
    }

    fn separates(&self, ends: [NodeId; 2]) -> bool {
        let [from, to] = ends.map(|id| self.side.contains(&id.0.into()));
        from != to
    }

    /// Returns the relative probability of a timeout, request, compaction, restart or fault.
    fn weight<P: Checked>(&self, action: &Action<P>) -> u64 {
        let Action::Cluster(action) = action else { return 16 };
        let (usual, kind) = match action {
            ClusterAction::Fire { timer, .. } => (8, fingerprint(timer)),
            ClusterAction::Request { .. } => (8, 0),
            ClusterAction::Restart { .. } => (16, 1),
            ClusterAction::Crash { .. } => (1, 2),
            ClusterAction::Network(Move::Break(..)) => (1, 3),
            ClusterAction::Network(Move::Duplicate(_)) => (2, 4),
            ClusterAction::Network(_) | ClusterAction::Durable { .. } => return 0,
        };
        usual << (fingerprint(&(self.salt, kind)) % 4)
    }

    /// Removes and returns a random action, chosen in proportion to its weight.
    fn draw<P: Checked>(&mut self, actions: &mut Vec<(u64, Action<P>)>) -> Option<Action<P>> {
        let total = actions.iter().map(|(weight, _)| weight).sum::<u64>();
        let mut left = self.rng.below(total.max(1));
        let at = actions
            .iter()
            .position(|(weight, _)| left.checked_sub(*weight).map(|rest| left = rest).is_none())?;
        Some(actions.swap_remove(at).1)
    }
}

impl<P: Checked, N: Network<P::Message>> Runs<'_, P, N> {
    /// Runs the random schedule of `seed` for up to `steps` steps, and checks recovery from some of
    /// its states, including the last. Fails with the run to a state that does not recover.
    pub(crate) fn walk(
        &self,
        seed: u64,
        steps: usize,
        counts: &mut Counts,
    ) -> Result<(), Vec<Action<P>>> {
        let (mut weather, mut state, mut actions) = (Weather::new(seed), self.start(), Vec::new());
        while actions.len() < steps {
            if weather.rng.permille(25) {
                let nodes = state.sites.len() as u64;
                let some = weather.rng.within(0..=nodes / 2);
                weather.side = weather.rng.choose(some, nodes);
            }
            let Ok(step) = guarded(|| self.step(&state, &mut weather)) else { return Err(actions) };
            let Some((action, next)) = step else { break };
            state = next;
            actions.push(action);
            if weather.rng.below(STRIDE) == 0 && self.is_dead(&state, counts) {
                return Err(actions);
            }
        }
        if self.is_dead(&state, counts) { Err(actions) } else { Ok(()) }
    }

    /// Takes a random step, unless no action changes the state.
    fn step(
        &self,
        state: &ClusterState<P, N>,
        weather: &mut Weather,
    ) -> Option<(Action<P>, ClusterState<P, N>)> {
        let step = |action: Action<P>| Some((action.clone(), self.next_state(state, action)?));
        let offered = self.offered(state);
        let (mut due, mut others) = (Vec::new(), Vec::new());
        for action in &offered {
            match action.due() {
                Some(ends) if weather.delays && weather.separates(ends) => {}
                Some(_) => due.push((1, action.clone())),
                None if weather.weight(action) == 0 => {}
                None => others.push((weather.weight(action), action.clone())),
            }
        }
        let hastens = weather.rng.permille(weather.haste);
        for mut actions in if hastens { [others, due] } else { [due, others] } {
            while let Some(action) = weather.draw(&mut actions) {
                let is_lost = action.due().is_some_and(|ends @ [from, to]| {
                    weather.separates(ends) || (from != to && weather.rng.permille(weather.loss))
                });
                let losses = if is_lost { action.losses() } else { Vec::new() };
                let losses = losses.into_iter().filter(|loss| offered.contains(loss));
                if let Some(taken) = losses.chain([action]).find_map(step) {
                    return Some(taken);
                }
            }
        }
        None
    }
}
