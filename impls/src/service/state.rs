//! The replicated state: a function of the decided entries alone.

use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;

use bytes::{Buf as _, BufMut as _, Bytes};
use serde::{Deserialize, Serialize};

use super::machine::BySnapshot;
use super::snapshot::{Snapshot, append_chunks, digest};
use super::{Chunk, Configuration, Entry, Machine, Manifest};
use crate::session::{ClientId, Limits, SequenceNumber, Sessions};

/// The state after the entries up to `index`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct State<S> {
    pub(super) index: u64,
    pub(super) configuration: Arc<Configuration>,
    /// The index of the stop entry that began the configuration. The consensus core's index `i` is
    /// the service's `base + i`.
    pub(super) base: u64,
    pub(super) sessions: Sessions<Bytes>,
    /// The total size in bytes of the machine's replies since `expire_sessions` last ran.
    answered: u64,
    pub(super) machine: S,
}

impl<M: Machine> State<BySnapshot<M>> {
    pub(super) fn new() -> Self {
        Self {
            index: 0,
            configuration: Arc::default(),
            base: 0,
            sessions: Sessions::new(Limits::default()),
            answered: 0,
            machine: BySnapshot::default(),
        }
    }

    /// Applies the next entry. For a command, returns the result of [`Sessions::once`].
    #[inline]
    pub(super) fn apply(&mut self, entry: &Entry) -> Option<&Bytes> {
        self.index += 1;
        let output = match entry {
            Entry::NoOp => None,
            Entry::Call(call) => {
                if self.answered > self.configuration.answer_bytes / 2 {
                    self.expire_sessions();
                }
                self.sessions.once(call.client, call.sequence, || {
                    let answer = self.machine.0.apply(&call.command);
                    self.answered += answer.len() as u64;
                    answer
                })
            }
            Entry::Stop(next) => {
                if self.index == 1 {
                    self.sessions = Sessions::new(next.sessions);
                }
                (self.configuration, self.base) = (Arc::clone(next), self.index);
                None
            }
        };
        self.machine.0.applied(self.index);
        output
    }

    /// Expires the sessions with the lowest client ids, until the replies fit `answer_bytes`.
    fn expire_sessions(&mut self) {
        self.answered = 0;
        let sizes = self.sessions.iter().map(|(client, _, answer)| (client, answer.len() as u64));
        let mut sizes: Vec<_> = sizes.collect();
        sizes.sort_unstable();
        let mut kept = 0;
        let last_expired = sizes.iter().rev().find(|(_, size)| {
            kept += size;
            kept > self.configuration.answer_bytes
        });
        if let Some((client, _)) = last_expired {
            self.sessions.forget_up_to(*client);
        }
    }

    pub(super) fn snapshot(&self, chunk_bytes: usize) -> Snapshot {
        let mut chunks = Vec::new();
        append_chunks(&mut chunks, vec![self.encode_sessions()], chunk_bytes);
        let session_chunks = chunks.len() as u64;
        append_chunks(&mut chunks, self.machine.0.snapshot(), chunk_bytes);
        let manifest = Manifest {
            index: self.index,
            configuration: Arc::clone(&self.configuration),
            base: self.base,
            chunks: chunks.len() as u64,
            session_chunks,
            digest: digest(self.index, &chunks),
        };
        Snapshot { manifest: Arc::new(manifest), chunks }
    }

    pub(super) fn restore(snapshot: &Snapshot) -> Option<Self> {
        let Manifest { index, ref configuration, base, session_chunks, .. } = *snapshot.manifest;
        let (sessions, machine) =
            snapshot.chunks.split_at_checked(usize::try_from(session_chunks).ok()?)?;
        let parts = |chunks: &[Chunk]| -> Vec<Bytes> {
            chunks.iter().flat_map(|chunk| chunk.parts.iter().cloned()).collect()
        };
        let mut state = Self {
            index,
            configuration: Arc::clone(configuration),
            base,
            sessions: Sessions::new(configuration.sessions),
            answered: 0,
            machine: BySnapshot(M::restore(&parts(machine))?),
        };
        state.decode_sessions(&parts(sessions).concat())?;
        state.machine.0.applied(index);
        Some(state)
    }

    /// Encodes the sessions with big-endian numbers: `answered`, a flag and a client id for
    /// `Sessions::expired`, and then the client, sequence number, length and bytes of each stored
    /// reply.
    fn encode_sessions(&self) -> Bytes {
        let mut bytes = Vec::new();
        bytes.put_u64(self.answered);
        bytes.put_u8(self.sessions.expired().is_some().into());
        bytes.put_u64(self.sessions.expired().map_or(0, |client| client.0));
        for (client, sequence, answer) in self.sessions.iter() {
            for number in [client.0, sequence.0, answer.len() as u64] {
                bytes.put_u64(number);
            }
            bytes.put_slice(answer);
        }
        bytes.into_boxed_slice().into()
    }

    fn decode_sessions(&mut self, mut bytes: &[u8]) -> Option<()> {
        self.answered = bytes.try_get_u64().ok()?;
        let has_expired = bytes.try_get_u8().ok()? != 0;
        let expired = ClientId(bytes.try_get_u64().ok()?);
        while !bytes.is_empty() {
            let client = ClientId(bytes.try_get_u64().ok()?);
            let sequence = SequenceNumber(bytes.try_get_u64().ok()?);
            let length = usize::try_from(bytes.try_get_u64().ok()?).ok()?;
            let answer = bytes.split_off(..length)?;
            self.sessions.once(client, sequence, || Bytes::copy_from_slice(answer));
        }
        if has_expired {
            self.sessions.expire(expired);
        }
        Some(())
    }
}
