//! The gossiping counters with amounts of any size, in lockstep with their models.
//!
//! The models count in steps of 1. Here 1 stands for a large unit, and an update of several units
//! is several steps, all or none. The model's largest number is the last multiple of the unit that
//! fits 64 bits, so the model refuses a step exactly where the code must report an overflow.

use std::marker::PhantomData;

use bisim::counter::gossip::{Refused, Replica, Request, Update};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim_models::common::Spec as _;
use bisim_models::counter::gossip::{Action, Gossip, Payload, State};
use proptest::prelude::Strategy;
use serde::{Deserialize, Serialize};

use super::edges::{LAST_UNIT, UNITS};
use super::gossip_payloads::Modelled;
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

const NODES: u8 = 3;
const REPLY: &str = "the reply is the model's";

/// An operation of one node. Amounts are in units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Operation {
    Increment {
        node: u8,
        units: u8,
    },
    Decrement {
        node: u8,
        units: u8,
    },
    Transfer {
        node: u8,
        to: u8,
        units: u8,
    },
    /// Merges the state of the node `from` into `node`, and then reads the value at `node`.
    Merge {
        node: u8,
        from: u8,
    },
}

/// Three nodes and their model.
pub(super) struct Amounts<C: Modelled> {
    nodes: Vec<Replica<C>>,
    /// The amount that 1 in the model stands for.
    unit: u64,
    model: Gossip<C::Payload>,
    state: State<C::Payload>,
}

impl<C: Modelled> Amounts<C> {
    /// Gives a node an event, and returns its reply.
    fn give(&mut self, node: u8, event: Event<Replica<C>>) -> Option<Result<i128, Refused>> {
        let mut effects = Effects::<Replica<C>>::new();
        self.nodes[usize::from(node)].handle(event, &mut effects);
        effects.drain().find_map(|effect| match effect {
            Effect::Reply { reply, .. } => Some(reply),
            _ => None,
        })
    }

    /// Sends `request` to `node`, takes `action` in the model `times` times, and compares the
    /// results. If the model refuses, the node must reply with one of `refusals`.
    fn ask(
        &mut self,
        (node, request): (u8, Request),
        (action, times): (Action<C::Payload>, u8),
        refusals: &[Refused],
    ) -> Result<Vec<usize>, Failed> {
        let reply = self.give(node, Event::Request(request));
        let next = (0..times).try_fold(self.state.clone(), |at, _| self.model.step(&at, &action));
        let value = |state: &State<C::Payload>| {
            i128::from(state.counter[usize::from(node)].value()) * i128::from(self.unit)
        };
        let expected = next.as_ref().map(value).map_err(|why| *why);
        match (reply, next) {
            (Some(Ok(found)), Ok(next)) if Ok(found) == expected => self.state = next,
            (Some(Err(why)), Err(_)) if refusals.contains(&why) => return Ok(Vec::new()),
            _ => {
                let why = format!("node {node}, {request:?}: {reply:?}, in the model {expected:?}");
                return Err(Failed { check: REPLY, why });
            }
        }
        Ok(vec![Gossip::<C::Payload>::class_of(&action); times.into()])
    }

    /// Applies an update of `units` units to a node and the model, capped to fit a `u64`.
    fn update(
        &mut self,
        (node, units): (u8, u8),
        update: impl FnOnce(u64) -> Update,
        action: Action<C::Payload>,
    ) -> Result<Vec<usize>, Failed> {
        let class = Gossip::<C::Payload>::ACTIONS[Gossip::<C::Payload>::class_of(&action)];
        let is_supported = self.model.has(class.name);
        let refusals: &[_] = match action {
            _ if !is_supported => &[Refused::Unsupported],
            Action::Increment { .. } => &[Refused::Overflow],
            _ if C::Payload::TRANSFERS => &[Refused::Rights, Refused::Overflow],
            _ => &[Refused::Overflow],
        };
        // The code refuses an unsupported update even of 0, so the model must try at least once.
        let units = units.clamp(u8::from(!is_supported), self.model.max);
        let request = Request::Update(update(self.unit * u64::from(units)));
        self.ask((node, request), (action, units), refusals)
    }
}

impl<C: Modelled> Sequential for Amounts<C> {
    type Model = Gossip<C::Payload>;
    type Operation = Operation;
    type Bug = ();

    const SYSTEM_NAME: &'static str = "amounts";
    const SAMPLED: &'static str = "3 nodes, amounts from 0 to 2^64 - 1, up to 60 operations";
    const CHECKS: &'static [&'static str] = &[REPLY];

    fn has_action(class: &str) -> bool {
        model::<C>(1).has(class)
    }

    fn bounds() -> impl Strategy<Value = Bounds> {
        (0..=LAST_UNIT).prop_map(|unit| bounds([("unit", unit)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        (0..5, 0..NODES, 0..NODES, 0..=3_u8).prop_map(|(which, node, other, units)| match which {
            0 => Operation::Increment { node, units },
            1 => Operation::Decrement { node, units },
            2 => Operation::Transfer { node, to: other, units },
            _ => Operation::Merge { node, from: other },
        })
    }

    fn begin(bounds: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        let [unit] = values(bounds, [("unit", 0..=LAST_UNIT)])?;
        let unit = UNITS[unit as usize];
        // Cap the model's counts at 250 to fit a `u8`. No test case has enough updates to reach it.
        let model = model::<C>((u64::MAX / unit).min(250) as u8);
        let nodes = (0..NODES).map(|node| Replica::new(NodeId(node.into()), [])).collect();
        Some(Self { nodes, unit, state: model.initial().pop()?, model })
    }

    fn state(&self) -> &State<C::Payload> {
        &self.state
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        match *operation {
            Operation::Increment { node, units } => {
                let node = node % NODES;
                self.update((node, units), Update::Increment, Action::Increment { node })
            }
            Operation::Decrement { node, units } => {
                let node = node % NODES;
                self.update((node, units), Update::Decrement, Action::Decrement { node })
            }
            Operation::Transfer { node, to, units } => {
                let (from, to) = (node % NODES, to % NODES);
                let (request, action) = (NodeId(to.into()), Action::Transfer { from, to });
                let update = |amount| Update::Transfer { to: request, amount };
                if from == to && C::Payload::TRANSFERS {
                    // A transfer to the node itself changes nothing.
                    return self.ask((from, Request::Update(update(self.unit))), (action, 0), &[]);
                }
                self.update((from, units), update, action)
            }
            Operation::Merge { node, from } => {
                let (to, from) = (node % NODES, from % NODES);
                let message = self.nodes[usize::from(from)].counter().clone();
                self.give(to, Event::Message { from: NodeId(from.into()), message });
                self.ask((to, Request::Read), (Action::Gossip { from, to }, 1), &[])
            }
        }
    }
}

fn model<C: Modelled>(max: u8) -> Gossip<C::Payload> {
    Gossip { nodes: NODES, max, delayed: false, payload: PhantomData }
}
