//! The encoding of messages and records: plain postcard.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Encodes an internal value, such as a message or a record, but not a user's value.
pub(crate) fn encode(value: &impl Serialize) -> Bytes {
    postcard::to_vec(value).expect("derived forms with known lengths always encode").into()
}

/// Decodes a value. It copies all bytes, so no value keeps a network buffer alive.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}
