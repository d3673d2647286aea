//! The parents of states.

/// Asks another process for the parent of a state.
type Remote = dyn Fn(u64) -> Option<u64> + Send;

/// Pairs of a state's fingerprint and its parent's fingerprint. They are kept in blocks of a fixed
/// size, so that growing the list copies no pair.
#[derive(Default)]
pub(crate) struct Parents {
    blocks: Vec<Vec<(u64, u64)>>,
    /// Set if another process has the entries.
    elsewhere: Option<Box<Remote>>,
}

impl Parents {
    const BLOCK: usize = 1 << 12;

    pub(crate) fn push(&mut self, fingerprint: u64, parent: u64) {
        if self.blocks.last().is_none_or(|block| block.len() == Self::BLOCK) {
            self.blocks.push(Vec::with_capacity(Self::BLOCK));
        }
        let block = self.blocks.last_mut().expect("a block was pushed if there was none");
        block.push((fingerprint, parent));
    }

    /// Takes all entries out, and keeps the memory of one block.
    pub(crate) fn drain(&mut self) -> Vec<(u64, u64)> {
        let entries = self.blocks.concat();
        self.blocks.truncate(1);
        self.blocks.iter_mut().for_each(Vec::clear);
        entries
    }

    /// Makes later look-ups of parents call `remote`, because another process has the entries.
    pub(crate) fn are_elsewhere(&mut self, remote: Box<Remote>) {
        self.elsewhere = Some(remote);
    }

    /// Returns a function that looks up the parent of a state. The function scans local entries
    /// only once, newest first, so each queried state must be an ancestor of the previous one.
    pub(crate) fn finder(&self) -> Box<dyn FnMut(u64) -> Option<u64> + '_> {
        if let Some(remote) = &self.elsewhere {
            return Box::new(remote);
        }
        let mut entries = self.blocks.iter().rev().flat_map(|block| block.iter().rev());
        Box::new(move |of| entries.find(|(state, _)| *state == of).map(|(_, parent)| *parent))
    }
}
