//! Checks that see each event with its effects and the whole cluster.

use bisim::protocol::{Effect, Protocol, Taken};

use super::Sketch;
use crate::cluster::Scene;

/// A check of the events and effects of all nodes in a simulation.
///
/// [`Invariants`](super::Invariants) see one node's state at a time. An observer also sees events,
/// effects, and the other nodes and disks. Each method returns the violation as its error.
pub trait Observer<P: Protocol> {
    /// Checks a node right before it handles an event.
    ///
    /// # Errors
    /// Describes the property that is violated.
    fn arriving(&mut self, _scene: &Scene<'_, P>) -> Result<(), String> {
        Ok(())
    }

    /// Checks a node right after it has handled an event, before any effect happens.
    ///
    /// # Errors
    /// Describes the property that is violated.
    fn handled(&mut self, scene: &Scene<'_, P>, effects: &[Effect<P>]) -> Result<(), String>;

    /// Checks the steps that a node recorded for an event. Runs before [`handled`](Self::handled).
    ///
    /// # Errors
    /// Describes the property that is violated.
    fn stepped(&mut self, _scene: &Scene<'_, P>, _steps: &[Taken<P::Step>]) -> Result<(), String> {
        Ok(())
    }

    /// Checks a message as it leaves a node, given that node's durable state at that moment.
    ///
    /// # Errors
    /// Describes the property that is violated.
    fn sent(&self, _node: &P, _disk: &P::Durable, _message: &P::Message) -> Result<(), String> {
        Ok(())
    }

    /// Summarizes a node for a [`Timeline`](super::Timeline). `None`, the default, shows it as
    /// "up".
    fn sketch(&self, _node: &P) -> Option<Sketch> {
        None
    }

    /// Checks that the cluster is stable, given the nodes that are connected once faults stop and
    /// the other running ones. It is called after each event once all users have had a reply, and
    /// must pass for a whole second.
    ///
    /// # Errors
    /// Describes why the cluster is not stable. The run fails only if that persists too long.
    fn stable(&self, _healed: &[&P], _cut_off: &[&P]) -> Result<(), String> {
        Ok(())
    }
}
