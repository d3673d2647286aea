//! The encoding of states that are sent to another process.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Untyped;
use crate::model::value::ToJson;

type Write<S> = dyn Fn(&S, &mut Vec<u8>) + Send + Sync;
type Read<S> = dyn Fn(&mut &[u8]) -> S + Send + Sync;

/// Writes states, and reads them again.
pub(crate) struct Codec<S> {
    pub(crate) write: Arc<Write<S>>,
    /// Decodes a state from the front of the slice, and advances the slice.
    pub(crate) read: Arc<Read<S>>,
}

impl<S> Clone for Codec<S> {
    fn clone(&self) -> Self {
        Self { write: Arc::clone(&self.write), read: Arc::clone(&self.read) }
    }
}

/// The panic message for a failure to encode or decode a state. All processes run the same program,
/// so the likely cause is a serde attribute that postcard does not support.
const SAME: &str = "equal programs write and read states alike";

impl<S: Serialize + DeserializeOwned + 'static> Codec<S> {
    /// Creates a postcard codec. It writes fields in order without names, so the state must not use
    /// serde's `flatten` or `skip_serializing_if`.
    pub(crate) fn new() -> Self {
        Self {
            write: Arc::new(|state, out| {
                *out = postcard::serialize_with_flavor(state, std::mem::take(out)).expect(SAME);
            }),
            read: Arc::new(|bytes| {
                let (state, rest) = postcard::take_from_bytes(bytes).expect(SAME);
                *bytes = rest;
                state
            }),
        }
    }
}

impl<S: bisim_models::common::Plain> Codec<S> {
    /// Wraps the codec for type-erased states. It also encodes the extra state of a seeded bug.
    pub(crate) fn untyped(self, to_json: ToJson<S>) -> Codec<Untyped> {
        let Self { write, read } = self;
        Codec {
            write: Arc::new(move |state, out| {
                write(state.get(), out);
                out.extend(state.memory.to_le_bytes());
            }),
            read: Arc::new(move |bytes| {
                let state = read(bytes);
                Untyped::new(state, to_json, number(bytes))
            }),
        }
    }
}

/// An encoded state, with all that the receiver needs before it decodes the state.
pub(crate) struct Frame<'b> {
    pub(crate) fingerprint: u64,
    pub(crate) parent: u64,
    /// The 64-bit name by which all processes know the action that led to the state, or 0 for none.
    pub(crate) last: u64,
    pub(crate) state: &'b [u8],
}

impl<'b> Frame<'b> {
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        let head = [self.fingerprint, self.parent, self.last, self.state.len() as u64];
        out.extend_from_slice(head.map(u64::to_le_bytes).as_flattened());
        out.extend_from_slice(self.state);
    }

    pub(crate) fn read_all(mut bytes: &'b [u8]) -> Vec<Self> {
        let mut frames = Vec::new();
        while !bytes.is_empty() {
            let [fingerprint, parent, last, length] = [(); 4].map(|()| number(&mut bytes));
            let state = bytes.split_off(..length as usize).expect(SAME);
            frames.push(Self { fingerprint, parent, last, state });
        }
        frames
    }
}

/// Reads a little-endian `u64` from the front of `bytes`, and advances the slice.
fn number(bytes: &mut &[u8]) -> u64 {
    let (number, rest) = bytes.split_first_chunk().expect(SAME);
    *bytes = rest;
    u64::from_le_bytes(*number)
}
