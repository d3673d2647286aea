//! Programs written against the releases 9da70af, dadb819, a4f660c, 06bfe1f9, 843faef2, dc5ead02,
//! 97485cc0, 30c319b0, 40cfcade, e83092f9, f8bcb6cd, 3f491c4b, a437391b, d9b0b079, 5035b96d,
//! 35479efe, 8248b21b and e7bb692a. They must compile and pass unchanged: if one fails, mend the
//! crate, not the program. Struct literals name every field, matches name every variant, and trait
//! implementations have only the required items.

mod accessors;
mod additions;
mod blackbox;
mod blackbox_protocol;
mod blackbox_replies;
mod builders;
mod calls;
mod checker;
mod command;
mod conformance;
mod elections;
mod engines;
mod features;
mod hints;
mod history;
mod inference;
mod journal;
mod library;
mod models;
mod moved;
mod opaque;
mod plain_check;
mod primitives;
mod proofs;
mod service;

/// Compiles only while a type can move between threads and be shared by them.
fn is_send_and_sync<T: Send + Sync>() {}
