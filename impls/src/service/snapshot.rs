//! Snapshots, as bounded chunks with checksums.

use alloc::sync::Arc;
use alloc::vec::Vec;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed as xxh3;

use super::Configuration;
use super::entry::batches;

/// The description of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Manifest {
    /// The last entry that the snapshot includes.
    pub index: u64,
    /// The configuration after that entry.
    pub configuration: Arc<Configuration>,
    /// The index of the stop entry that began it.
    pub base: u64,
    /// The number of chunks.
    pub chunks: u64,
    /// The number of those that hold the sessions. The machine's come after them.
    pub session_chunks: u64,
    /// A hash of the index and all checksums. Only snapshots with one digest share chunks.
    pub digest: u64,
}

/// A part of a snapshot that fits into one message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Chunk {
    /// Its number, from 0.
    pub number: u64,
    /// The content.
    pub parts: Arc<[Bytes]>,
    /// XXH3 of each part in turn, seeded with the hash before it, and first with the number.
    pub checksum: u64,
}

impl Chunk {
    fn new(number: u64, parts: &[Bytes]) -> Self {
        Self { number, parts: parts.into(), checksum: checksum(number, parts) }
    }

    pub(super) fn is_intact(&self) -> bool {
        self.checksum == checksum(self.number, &self.parts)
    }

    pub(super) fn size(&self) -> usize {
        self.parts.iter().map(size).sum()
    }
}

fn checksum(number: u64, parts: &[Bytes]) -> u64 {
    parts.iter().fold(number, |hash, part| xxh3(part, hash))
}

/// Returns the size of a part plus a small overhead, so that empty parts also fill a chunk.
fn size(part: &Bytes) -> usize {
    part.len() + 2
}

/// Splits `parts` without copying into chunks of at most about `limit` bytes, and appends them to
/// `chunks`.
pub(super) fn append_chunks(chunks: &mut Vec<Chunk>, parts: Vec<Bytes>, limit: usize) {
    let limit = limit.max(1);
    let mut pieces = Vec::with_capacity(parts.len());
    for mut part in parts {
        while part.len() > limit {
            pieces.push(part.split_to(limit));
        }
        pieces.push(part);
    }
    for batch in batches(&pieces, limit, size) {
        chunks.push(Chunk::new(chunks.len() as u64, batch));
    }
}

/// Returns [`Manifest::digest`].
pub(super) fn digest(index: u64, chunks: &[Chunk]) -> u64 {
    chunks.iter().fold(index, |hash, chunk| xxh3(&chunk.checksum.to_le_bytes(), hash))
}

/// A snapshot, or its first chunks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Snapshot {
    pub(super) manifest: Arc<Manifest>,
    pub(super) chunks: Vec<Chunk>,
}

impl Snapshot {
    pub(super) fn index(&self) -> u64 {
        self.manifest.index
    }

    pub(super) fn chunk(&self, number: u64) -> Option<&Chunk> {
        self.chunks.get(usize::try_from(number).ok()?)
    }

    pub(super) fn is_complete(&self) -> bool {
        self.chunks.len() as u64 >= self.manifest.chunks
    }

    /// Returns whether the manifest's digest matches the checksums of the chunks.
    /// `Chunk::is_intact` checks a chunk's content against its checksum.
    pub(super) fn matches_digest(&self) -> bool {
        self.manifest.digest == digest(self.index(), &self.chunks)
    }

    pub(super) fn size(&self) -> u64 {
        self.chunks.iter().map(|chunk| chunk.size() as u64).sum()
    }
}
