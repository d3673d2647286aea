//! The states that a node's disk may hold after a crash.

use bisim_models::raft::{Durable, Log};

/// The states that a node's disk may hold, each with its trace line. The first is surely durable.
#[derive(Default)]
pub(super) struct Disk(pub(super) Vec<(usize, Durable)>);

impl Disk {
    /// Records that the node's state at trace line `line` is durable, and drops the older states.
    pub(super) fn confirm(&mut self, line: usize) {
        self.0.retain(|(written, _)| *written >= line);
    }

    /// Returns the logs of `len` entries that the disk may hold, newest first, each with the last
    /// trace line whose entries it surely has. Logs that a torn write leaves come last.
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
