//! The sending and receiving halves of a connection, with fragmentation and liveness signals.
//!
//! A large message is split into fragments ("pieces"). So the receiver sees progress on a slow
//! link, and a connection's buffers do not grow with its largest message. Handshake messages are
//! never split.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use bytes::{Buf as _, BufMut as _, Bytes};
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedSemaphorePermit;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Status, Streaming};

use super::Stall;
use super::queue::{Receiver, Sender, queue};
use super::wire::{MAX_MESSAGE, Process};
use crate::NodeId;

/// The maximum payload of a fragment, in bytes. With the 5-byte gRPC header and the 1-byte `Tag`,
/// it fills one 16 KiB HTTP/2 frame.
const PIECE: usize = FRAME - 6;
const FRAME: usize = 16 << 10;
/// The minimum time between two pongs that acknowledge fragments or pings.
const ACKNOWLEDGE: Duration = Duration::from_millis(100);

/// The header of a fragment, which gives its kind.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Tag {
    /// The last or only fragment of a message.
    Last,
    /// A fragment of a message that continues in the next one.
    More,
    Ping,
    /// A sign of life, with the reason if its sender is stalled. It acknowledges `Ping` and `More`,
    /// and a member also sends it unsolicited while its input queue is full.
    Pong(Option<Stall>),
}

/// A fragment with its tag, or a handshake message if the tag is `None`.
pub(super) type Piece = (Option<Tag>, Bytes);

/// The sending half of a connection. The stream ends when all clones are gone.
#[derive(Clone)]
pub(crate) struct Outbox(Arc<Route>);

struct Route {
    queue: Sender<Piece>,
    id: u64,
    peer: Option<NodeId>,
    process: Process,
}

/// Creates a connection's send queue, with the handshake message `greeting` as its first item.
pub(super) fn outgoing(is_peer: bool, greeting: Bytes) -> (Sender<Piece>, Pieces) {
    let (sender, messages) = queue(if is_peer { 32 << 20 } else { 8 << 20 });
    sender.offer(greeting.len(), (None, greeting));
    (sender, Pieces { messages, rest: None })
}

impl Outbox {
    pub(super) fn new(queue: Sender<Piece>, peer: Option<NodeId>, process: Process) -> Self {
        static IDS: AtomicU64 = AtomicU64::new(0);
        Self(Arc::new(Route { queue, id: IDS.fetch_add(1, Ordering::Relaxed), peer, process }))
    }

    /// Returns a number that no other connection of this process has.
    pub(crate) fn id(&self) -> u64 {
        self.0.id
    }

    /// Returns the member at the other end, if this is a connection between members.
    pub(crate) fn peer(&self) -> Option<NodeId> {
        self.0.peer
    }

    /// Returns the process at the other end.
    pub(crate) fn process(&self) -> Process {
        self.0.process
    }

    /// Returns the bytes that the send queue uses, including a fixed overhead for each message.
    pub(crate) fn queued(&self) -> usize {
        self.0.queue.used()
    }

    /// Appends a message if there is room, and returns whether it did.
    pub(crate) fn offer(&self, message: Bytes) -> bool {
        self.0.queue.offer(message.len(), (Some(Tag::Last), message))
    }

    /// Waits for room, and appends a message. Returns false if the connection has ended.
    pub(crate) async fn send(&self, message: Bytes) -> bool {
        self.0.queue.send(message.len(), (Some(Tag::Last), message)).await
    }

    /// Sends a ping, unless the send queue is full.
    pub(crate) fn ping(&self) {
        self.signal(Tag::Ping);
    }

    pub(super) fn signal(&self, tag: Tag) {
        self.0.queue.offer(0, (Some(tag), Bytes::new()));
    }
}

/// The outgoing messages of a connection, cut into pieces.
pub(super) struct Pieces {
    messages: Receiver<Piece>,
    /// The unsent rest of a message. It counts against the queue until its last piece is sent.
    rest: Option<(Piece, OwnedSemaphorePermit)>,
}

impl tokio_stream::Stream for Pieces {
    type Item = Piece;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Piece>> {
        if self.rest.is_none() {
            self.rest = ready!(self.messages.poll_next(context));
        }
        Poll::Ready(match &mut self.rest {
            Some(((Some(_), bytes), _)) if bytes.len() > PIECE => {
                Some((Some(Tag::More), bytes.split_to(PIECE)))
            }
            last => last.take().map(|(piece, _)| piece),
        })
    }
}

/// An event on the receiving half of a connection.
pub(crate) enum Arrival {
    Message(Bytes),
    /// A ping, or a fragment of an incomplete message, has arrived.
    Progress,
    /// A pong has shown that the other end is alive. It gives the reason if that end is stalled.
    Pong(Option<Stall>),
}

/// The receiving half of a connection.
pub(crate) struct Inbox {
    stream: Streaming<Bytes>,
    pub(crate) outbox: Outbox,
    /// The fragments received so far of an incomplete message.
    partial: Vec<u8>,
    acknowledged: Instant,
}

impl Inbox {
    pub(super) fn new(stream: Streaming<Bytes>, outbox: Outbox) -> Self {
        Self { stream, outbox, partial: Vec::new(), acknowledged: Instant::now() }
    }

    /// Waits for the next event. Returns `None` when the connection has closed. `stall` supplies
    /// the stall that this end reports in its pongs.
    pub(crate) async fn next(
        &mut self,
        stall: impl Fn() -> Option<Stall>,
    ) -> Result<Option<Arrival>, Status> {
        let Some(piece) = self.stream.message().await? else { return Ok(None) };
        let (tag, bytes) = postcard::take_from_bytes(&piece)
            .map_err(|_| Status::data_loss("cannot decode a message fragment"))?;
        if self.partial.len() + bytes.len() > MAX_MESSAGE {
            return Err(Status::out_of_range("a message is too large"));
        }
        Ok(Some(match tag {
            Tag::Last if self.partial.is_empty() => Arrival::Message(piece.slice_ref(bytes)),
            Tag::Last => {
                self.partial.extend_from_slice(bytes);
                Arrival::Message(std::mem::take(&mut self.partial).into())
            }
            Tag::More | Tag::Ping => {
                self.partial.extend_from_slice(bytes);
                if self.acknowledged.elapsed() >= ACKNOWLEDGE {
                    self.acknowledged = Instant::now();
                    self.outbox.signal(Tag::Pong(stall()));
                }
                Arrival::Progress
            }
            Tag::Pong(stall) => Arrival::Pong(stall),
        }))
    }
}

/// The gRPC codec that sends each `Piece` as one gRPC message.
pub(crate) struct Raw;

impl Codec for Raw {
    type Encode = Piece;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Raw {
    type Item = Piece;
    type Error = Status;

    fn encode(&mut self, (tag, bytes): Piece, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        if let Some(tag) = tag {
            let mut room = [0; 8];
            let tag = postcard::to_slice(&tag, &mut room)
                .map_err(|_| Status::internal("cannot encode a message fragment"))?;
            buffer.put_slice(tag);
        }
        buffer.put_slice(&bytes);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        BufferSettings::new(FRAME, FRAME)
    }
}

impl Decoder for Raw {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
