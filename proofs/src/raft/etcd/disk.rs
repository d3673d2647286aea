//! The states that a node's disk may hold after a crash.

use bisim_models::raft::{Durable, Log};

/// The states that may be on a node's disk, each with its line. The first is known to be durable.
#[derive(Default)]
pub(super) struct Disk(pub(super) Vec<(usize, Durable)>);

impl Disk {
    /// Notes that the node's state at a line is durable.
    pub(super) fn confirm(&mut self, line: usize) {
        self.0.retain(|(written, _)| *written >= line);
    }

    /// Returns the possible logs of a length, the latest first, each with the last line whose
    /// entries it has for sure. The last resort is a write that the crash has cut short.
    pub(super) fn logs(&self, len: usize) -> Vec<(usize, Log)> {
        let whole = self.0.iter().rev().filter(|(_, durable)| durable.log.len() == len);
        let whole = whole.map(|(line, durable)| (*line, durable.log.clone()));
        let torn = self.0.windows(2).rev().filter_map(|pair| {
            let ((line, old), (_, new)) = (&pair[0], &pair[1]);
            let kept = || old.log.iter().zip(new.log.iter()).take_while(|(a, b)| a == b).count();
            (len < new.log.len() && kept() <= len).then(|| (*line, new.log.first(len)))
        });
        whole.chain(torn).collect()
    }
}
