//! The two directions of a connection: messages in pieces, and signs of life.
//!
//! A large message travels in pieces, so the receiver sees progress on a slow link, and no buffer
//! of a connection grows with its largest message. The greetings travel whole, and so does every
//! message to or from version 1.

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

/// The largest piece. With its headers it fills one frame of HTTP/2, and one buffer of tonic.
const PIECE: usize = FRAME - 6;
const FRAME: usize = 16 << 10;
/// The least time between two acknowledgements of pieces.
const ACKNOWLEDGE: Duration = Duration::from_millis(100);

/// The beginning of a piece.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Tag {
    /// The end of a message follows.
    Last,
    /// An earlier part of a message follows.
    More,
    Ping,
    /// The answer to `Ping` and to `More`.
    Pong(Option<Stall>),
}

/// A piece, or without a tag a whole message.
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

/// Returns the queue of a connection with a member or a client, which begins with a greeting.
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

    /// Returns a number that no other connection has.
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

    /// Returns the size of the messages that wait.
    pub(crate) fn queued(&self) -> usize {
        self.0.queue.used()
    }

    /// Appends a message if there is room, and returns whether it did.
    pub(crate) fn offer(&self, message: Bytes) -> bool {
        self.0.queue.offer(message.len(), (self.tag(), message))
    }

    /// Waits for room, and appends a message. Returns false if the connection has ended.
    pub(crate) async fn send(&self, message: Bytes) -> bool {
        self.0.queue.send(message.len(), (self.tag(), message)).await
    }

    /// Asks the other end for a sign of life.
    pub(crate) fn ping(&self) {
        self.signal(Tag::Ping);
    }

    pub(super) fn signal(&self, tag: Tag) {
        if self.process().is_current() {
            self.0.queue.offer(0, (Some(tag), Bytes::new()));
        }
    }

    fn tag(&self) -> Option<Tag> {
        self.process().is_current().then_some(Tag::Last)
    }
}

/// The outgoing messages of a connection, cut into pieces.
pub(super) struct Pieces {
    messages: Receiver<Piece>,
    /// The rest of a message. It keeps its room in the queue until its last piece has left.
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
    /// A message is on its way, or the other end has asked for a sign of life.
    Progress,
    /// The other end is alive, and may be stalled.
    Pong(Option<Stall>),
}

/// The receiving half of a connection.
pub(crate) struct Inbox {
    stream: Streaming<Bytes>,
    pub(crate) outbox: Outbox,
    /// The pieces of an unfinished message.
    partial: Vec<u8>,
    acknowledged: Instant,
}

impl Inbox {
    pub(super) fn new(stream: Streaming<Bytes>, outbox: Outbox) -> Self {
        Self { stream, outbox, partial: Vec::new(), acknowledged: Instant::now() }
    }

    /// Waits for the next event, or for `None` at the end of the connection. `stall` gives the
    /// state of this end.
    pub(crate) async fn next(
        &mut self,
        stall: impl Fn() -> Option<Stall>,
    ) -> Result<Option<Arrival>, Status> {
        let Some(piece) = self.stream.message().await? else { return Ok(None) };
        if !self.outbox.process().is_current() {
            return Ok(Some(Arrival::Message(piece)));
        }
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

/// The codec of pieces, each of which is one message of gRPC.
pub(super) struct Raw;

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
            postcard::to_io(&tag, buffer.writer())
                .map_err(|_| Status::internal("cannot encode a message fragment"))?;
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
