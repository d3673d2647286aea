//! The state machine of the simulated service, and the bytes of its commands and answers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use bisim::service::{Bytes, Machine};

use crate::simulator::{Clients, Operation, Outcome};

const KEYS: usize = Clients::KEYS as usize;
const CELLS: usize = 24;

const GET: u8 = 0;
const PUT: u8 = 1;
const SWAP: u8 = 2;

/// The state machine of the simulated service: a small key-value table, with checksums of all
/// applied commands. A lost or repeated command therefore changes the state permanently.
#[derive(Clone, Debug, Default)]
pub struct Table {
    pub(super) cells: [u32; CELLS],
    /// The cell with which a snapshot begins. Like the seed of a `HashMap`, it is not replicated.
    first: Arc<AtomicUsize>,
}

impl Table {
    pub(super) fn begin_snapshots_at(&self, cell: usize) {
        self.first.store(cell, Relaxed);
    }
}

impl Machine for Table {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        let before = self.query(command);
        if let [kind, key, ref numbers @ ..] = command[..]
            && let ([expected, value], []) = numbers.as_chunks()
        {
            let value = u32::from_le_bytes(*value);
            if kind == PUT || (kind == SWAP && before[..] == *expected) {
                self.cells[usize::from(key) % KEYS] = value;
            }
            let checksum = &mut self.cells[KEYS + value as usize % (CELLS - KEYS)];
            *checksum = checksum.wrapping_mul(31).wrapping_add(value).wrapping_add(1);
        }
        before
    }

    fn query(&self, query: &Bytes) -> Bytes {
        let key = query.get(1).map_or(0, |key| usize::from(*key) % KEYS);
        Bytes::copy_from_slice(&self.cells[key].to_le_bytes())
    }

    fn snapshot(&self) -> Vec<Bytes> {
        let mut bytes = Vec::new();
        for cell in (self.first.load(Relaxed)..).take(CELLS).map(|cell| cell % CELLS) {
            bytes.push(cell as u8);
            bytes.extend(self.cells[cell].to_le_bytes());
        }
        vec![bytes.into()]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        let mut table = Self::default();
        for [cell, value @ ..] in parts.concat().as_chunks::<5>().0 {
            *table.cells.get_mut(usize::from(*cell))? = u32::from_le_bytes(*value);
        }
        Some(table)
    }
}

/// Returns the command or query for an operation. A cell holds its value plus one, or 0 for none.
pub(super) fn encode(operation: Operation) -> Bytes {
    let (kind, key, expected, value) = match operation {
        Operation::Get(key) => (GET, key, None, None),
        Operation::Put(key, value) => (PUT, key, None, Some(value)),
        Operation::Delete(key) => (PUT, key, None, None),
        Operation::CompareAndSwap(key, expected, value) => (SWAP, key, expected, Some(value)),
    };
    let cell = |value: Outcome| value.map_or(0, |value| value as u32 + 1).to_le_bytes();
    [&[kind, key as u8][..], &cell(expected), &cell(value)].concat().into()
}

/// Decodes a reply of the table. A malformed reply gives a value that no client has written.
pub(super) fn decode(answer: &[u8]) -> Outcome {
    u64::from(answer.try_into().map_or(u32::MAX, u32::from_le_bytes)).checked_sub(1)
}
