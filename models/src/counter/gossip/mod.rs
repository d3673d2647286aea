//! Counter CRDTs: each node has a replica, updates only its own entries, and gossips it to the
//! others.
//!
//! The model follows `CRDT.tla` from the TLA+ examples (folder `FiniteMonotonic`), and uses its
//! names. There a node merges another node's replica in one step. With `delayed`, nodes exchange
//! messages instead, which may be delayed, duplicated or lost. [`GCounter`] is the counter of that
//! specification; [`PnCounter`] and [`EscrowCounter`] gossip in the same way.

mod escrow_counter;
mod g_counter;
mod pn_counter;
mod state;

use std::marker::PhantomData;

use crate::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, SortedSet, Spec, StateProperty,
    StepProperty, TemporalProperty,
};
use crate::spec_model;

pub use escrow_counter::EscrowCounter;
pub use g_counter::GCounter;
pub use pn_counter::PnCounter;
pub use state::{Action, Node, Payload, State};

/// The models `g-counter`, `pn-counter` and `escrow-counter`: nodes that gossip replicas of the
/// counter type `C`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gossip<C> {
    /// The number of nodes.
    pub nodes: Node,
    /// The largest value that the search allows in any entry of a replica.
    pub max: u8,
    /// True if gossip travels in messages, and false if it is one atomic step.
    pub delayed: bool,
    /// A marker for the counter type.
    pub payload: PhantomData<fn() -> C>,
}

spec_model!([C: Payload] Gossip<C>, State<C>, Action<C>, all_invariants);

impl<C: Payload> Gossip<C> {
    /// `Increment`, `Decrement` and `Transfer`: applies `update` to the replica of `node`, and adds
    /// `change` to the true sum. Disabled if an entry would exceed `max`.
    fn update(
        &self,
        state: &State<C>,
        node: Node,
        change: i32,
        update: impl FnOnce(&mut C) -> Result<(), Disabled>,
    ) -> Result<State<C>, Disabled> {
        let mut next = state.clone();
        let copy = &mut next.counter[usize::from(node)];
        update(copy)?;
        if copy.own(node).iter().any(|number| *number > self.max) {
            return Err(Disabled("greater numbers are not explored"));
        }
        next.sum += change;
        Ok(next)
    }

    /// `Gossip` and `Receive`: merges `message` into the replica of the node `to`.
    fn merge(state: &State<C>, to: Node, message: &C) -> State<C> {
        let mut next = state.clone();
        next.counter[usize::from(to)].merge(message);
        next
    }

    /// `Send`: puts a copy of the replica of `from` into the network.
    fn send(state: &State<C>, from: Node) -> State<C> {
        let mut next = state.clone();
        next.msgs.insert(state.counter[usize::from(from)].clone());
        next
    }

    /// Returns the fairness key of a gossip step: an index for its sender and receiver. Returns
    /// `None` for an update, or for the receipt of a message that matches no current replica.
    fn pair(&self, state: &State<C>, action: &Action<C>) -> Option<usize> {
        let (from, to) = match action {
            Action::Gossip { from, to } => (usize::from(*from), *to),
            Action::Send { from } => (usize::from(*from), *from),
            Action::Receive { to, message } => {
                (state.counter.iter().position(|copy| copy == message)?, *to)
            }
            _ => return None,
        };
        Some(from * usize::from(self.nodes) + usize::from(to))
    }

    fn has_nodes(&self, action: &Action<C>) -> bool {
        let (one, other) = match *action {
            Action::Increment { node } | Action::Decrement { node } => (node, node),
            Action::Transfer { from, to } | Action::Gossip { from, to } => (from, to),
            Action::Send { from: node } | Action::Receive { to: node, .. } => (node, node),
        };
        one.max(other) < self.nodes
    }
}

const CRDT: &str = "CRDT.tla (FiniteMonotonic)";
const STALE: &str = "expected: Shapiro et al. 2011, section 2.3";
const NETWORK: &str = "Shapiro et al. 2011, section 2.3";

impl<C: Payload> Spec for Gossip<C> {
    const NAME: &'static str = C::NAME;

    const PARAMETERS: &'static [Parameter] = C::PARAMETERS;

    crate::action_classes! {
        Increment: C::SOURCE,
        Decrement: C::SOURCE,
        Transfer: C::SOURCE,
        Gossip: CRDT,
        Send: NETWORK,
        Receive: NETWORK,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let (nodes, max) = (params.byte("nodes")?, params.byte("max")?);
        Ok(Self { nodes, max, delayed: params.flag("delayed"), payload: PhantomData })
    }

    fn initial(&self) -> Vec<State<C>> {
        let counter = vec![C::new(self.nodes); self.nodes.into()];
        vec![State { counter, msgs: SortedSet::EMPTY, sum: 0 }]
    }

    fn candidates(&self, state: &State<C>, actions: &mut Vec<Action<C>>) {
        for node in 0..self.nodes {
            actions.extend([Action::Increment { node }, Action::Decrement { node }]);
            actions.push(Action::Send { from: node });
            let others = (0..self.nodes).filter(|other| *other != node);
            actions.extend(others.flat_map(|to| {
                [Action::Transfer { from: node, to }, Action::Gossip { from: node, to }]
            }));
            let receive = |message: &C| Action::Receive { to: node, message: message.clone() };
            actions.extend(state.msgs.iter().map(receive));
        }
    }

    fn step(&self, state: &State<C>, action: &Action<C>) -> Result<State<C>, Disabled> {
        if !self.has_nodes(action) {
            return Err(Disabled("there is no such node"));
        }
        match *action {
            Action::Increment { node } => self.update(state, node, 1, |copy| {
                copy.increment(node);
                Ok(())
            }),
            Action::Decrement { node } => self.update(state, node, -1, |copy| copy.decrement(node)),
            Action::Transfer { from, to } => {
                self.update(state, from, 0, |copy| copy.transfer(from, to))
            }
            Action::Gossip { .. } if self.delayed => {
                Err(Disabled("with delays, gossip needs a Send"))
            }
            Action::Gossip { from, to } => {
                Ok(Self::merge(state, to, &state.counter[usize::from(from)]))
            }
            Action::Send { .. } if !self.delayed => {
                Err(Disabled("without delays, nodes use Gossip"))
            }
            Action::Send { from } => Ok(Self::send(state, from)),
            Action::Receive { to, ref message } if state.msgs.contains(message) => {
                Ok(Self::merge(state, to, message))
            }
            Action::Receive { .. } => Err(Disabled::NOT_IN_FLIGHT),
        }
    }

    fn has(&self, class: &str) -> bool {
        match class {
            "Decrement" => C::DECREMENTS,
            "Transfer" => C::TRANSFERS,
            "Gossip" => !self.delayed,
            "Send" | "Receive" => self.delayed,
            _ => true,
        }
    }

    /// A single node has no peer to gossip with, so it stops after its last update.
    fn is_final(&self, _: &State<C>) -> bool {
        self.nodes == 1
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let mut properties = vec![
            StateProperty::always("a node knows its own part best", CRDT, |_, s: &State<C>| {
                (0..).zip(&s.counter).all(|(node, copy)| {
                    let own = copy.own(node);
                    s.counter.iter().all(|other| {
                        own.iter().zip(other.own(node)).all(|(own, other)| *own >= other)
                    })
                })
            }),
            StateProperty::always(
                "copies that agree have counted every update once",
                NETWORK,
                |_, s: &State<C>| {
                    let agree = s.counter.iter().all(|copy| *copy == s.counter[0]);
                    !agree || s.counter[0].value() == s.sum
                },
            ),
            StateProperty::sometimes("a read misses an update", STALE, |_, s: &State<C>| {
                s.counter.iter().any(|copy| copy.value() != s.sum)
            }),
        ];
        properties.extend(C::properties());
        properties
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![StepProperty::always(
            "no node forgets",
            CRDT,
            |_, s: &State<C>, _, next: &State<C>| {
                s.counter.iter().zip(&next.counter).all(|(before, after)| {
                    let mut both = after.clone();
                    both.merge(before);
                    both == *after
                })
            },
        )]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        // Every behaviour has finitely many updates, because no entry exceeds `max`.
        let fairness = Fairness::weak("gossip between each two nodes", Self::pair);
        let agree = |_: &Self, s: &State<C>| s.counter.iter().all(|copy| *copy == s.counter[0]);
        vec![TemporalProperty::always_eventually("the copies agree", CRDT, agree).under(&fairness)]
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.nodes).map(|node| format!("node {node}")).collect()
    }

    fn lane_of(&self, action: &Action<C>) -> Option<usize> {
        Some(match *action {
            Action::Increment { node } | Action::Decrement { node } => node.into(),
            Action::Transfer { from, .. } | Action::Send { from } => from.into(),
            Action::Gossip { to, .. } | Action::Receive { to, .. } => to.into(),
        })
    }
}

/// Returns a counter model's parameters. Each argument holds the values for the presets quick,
/// standard and deep.
const fn parameters(nodes: [u32; 3], max: [u32; 3], delayed: [u32; 3]) -> [Parameter; 3] {
    let flag = Parameter::flag("delayed", "gossip takes time, and may be lost or doubled", false);
    [
        Parameter::count("nodes", "nodes with a copy", (1, 8), nodes),
        Parameter::count("max", "largest number in a copy", (1, 250), max),
        Parameter { presets: delayed, ..flag },
    ]
}
