//! A state machine of large values that all share one buffer.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

use bisim::service::{Bytes, Machine};
use serde::{Deserialize, Serialize};

const KEY: usize = size_of::<u32>();

/// Returns a write command of `size` bytes. It starts with `key`, and is itself the stored value.
pub(super) fn write(key: u32, size: usize) -> Bytes {
    static KEYS: LazyLock<Bytes> =
        LazyLock::new(|| (0..400_000).flat_map(u32::to_le_bytes).collect());
    KEYS.slice(KEY * key as usize..).slice(..size)
}

/// Returns a command that reads a key.
pub(super) fn read(key: u32) -> Bytes {
    write(key, KEY)
}

fn key_of(command: &Bytes) -> u32 {
    u32::from_le_bytes(*command.first_chunk().expect("a command begins with its key"))
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Blobs {
    pub(super) values: BTreeMap<u32, Bytes>,
    /// The number of keys that a snapshot moves from its start to its end, so that nodes can list
    /// the same state in different orders. It is not replicated.
    #[serde(skip)]
    pub(super) rotation: Arc<AtomicUsize>,
}

impl PartialEq for Blobs {
    fn eq(&self, other: &Self) -> bool {
        self.values == other.values
    }
}

impl Eq for Blobs {}

impl Hash for Blobs {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.values.hash(hasher);
    }
}

impl Blobs {
    /// Returns each key with the size of its value. The key and the size determine the whole value.
    pub(super) fn sizes(&self) -> impl Iterator<Item = (u32, usize)> {
        self.values.iter().map(|(key, value)| (*key, value.len()))
    }
}

impl Machine for Blobs {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        if command.len() == KEY {
            return self.query(command);
        }
        self.values.insert(key_of(command), command.clone());
        Bytes::new()
    }

    fn query(&self, query: &Bytes) -> Bytes {
        self.values.get(&key_of(query)).cloned().unwrap_or_default()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        let mut values: Vec<_> = self.values.values().cloned().collect();
        values.rotate_left(self.rotation.load(Relaxed).min(self.values.len()));
        values
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        let values = parts.iter().map(|value| (key_of(value), value.clone())).collect();
        Some(Self { values, ..Self::default() })
    }
}
