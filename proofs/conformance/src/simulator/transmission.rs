//! Applies a cluster's [`Hardware`]: delays messages by their size, and checks the limits.

use bisim::protocol::{NodeId, Protocol};

use super::Simulated;
use super::event::What;
use super::hardware::{Hardware, duration};
use super::world::World;

impl<S: Simulated> World<S> {
    /// Sends a message after the transmission time that its size and the link's bandwidth imply.
    pub(super) fn transmit(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: <S::Node as Protocol>::Message,
    ) -> Result<(), String> {
        let Some((size, rate)) = self.measure(from, to, &message)? else {
            self.send(from, to, message);
            return Ok(());
        };
        // Drop the message if its link is broken, or else it could arrive on the next connection.
        if !self.links.links.is_unaware(from, to) {
            let wire = self.wires.0.entry((from, to)).or_default();
            let (waits, epoch) = (wire.free_at.saturating_sub(self.now), wire.epoch);
            let after = |bytes| waits.saturating_add(duration(bytes, rate));
            wire.free_at = self.now.saturating_add(after(size));
            if let Some((piece, sign)) = self.hardware.as_ref().and_then(|it| it.pieces.clone()) {
                for bytes in (1..size.div_ceil(piece.max(1))).map(|number| number * piece) {
                    let message = sign.clone();
                    self.schedule(after(bytes), What::Transmitted { from, to, epoch, message });
                }
            }
            self.schedule(after(size), What::Transmitted { from, to, epoch, message });
        }
        Ok(())
    }

    /// Checks and records a message's size. Returns it with the link's bandwidth, if limited.
    fn measure(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Node as Protocol>::Message,
    ) -> Result<Option<(u64, u64)>, String> {
        let Some(hardware) = &self.hardware else { return Ok(None) };
        let size = (hardware.message_size)(message);
        if let Some(max) = hardware.max_message.filter(|max| size > *max) {
            return Err(format!("{from} sends {to} a message of {size} bytes; the bound is {max}"));
        }
        self.usage.largest_message = self.usage.largest_message.max(size);
        *self.usage.sent_to.entry(to).or_default() += size;
        let rate = self.wires.0.get(&(from, to)).and_then(|wire| wire.rate);
        Ok(rate.or(hardware.link).map(|rate| (size, rate)))
    }

    /// Checks the memory use of `node` against `Hardware::max_held`, and records the peak.
    pub(super) fn weigh(&mut self, node: usize) -> Result<(), String> {
        if let Some(Hardware { max_held: Some(max), held_bytes, .. }) = self.hardware
            && let Some(held) = self.hosts[node].node.as_ref().map(held_bytes)
        {
            self.usage.most_held = self.usage.most_held.max(held);
            if held > max {
                return Err(format!("n{node} holds {held} bytes; the bound is {max}"));
            }
        }
        Ok(())
    }
}
