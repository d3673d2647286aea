//! Connections. Each is one gRPC stream of messages in both directions.

mod listener;
mod peers;
mod queue;
mod security;

use std::time::Duration;

use bytes::{Buf as _, BufMut as _, Bytes};
use hyper::http::uri::PathAndQuery;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Code, Status, Streaming};

pub(crate) use listener::listen;
pub(crate) use peers::{Hub, Input, Peers};
pub(crate) use queue::{Receiver, Sender, queue};
pub use security::Security;
pub(crate) use security::host_of;

use crate::Error;
use crate::ErrorKind::{Busy, Refused, Unavailable};
use crate::error::root_cause;
use crate::wire::{self, Hello, MAX_MESSAGE};

/// The only method. Its name holds the version of the messages.
const METHOD: &str = "/bisim.node.v1.Node/Connect";
/// The time for a handshake, and for the answer to a ping.
const PATIENCE: Duration = Duration::from_secs(5);
/// The silence after which each side sends a ping.
const SILENCE: Duration = Duration::from_secs(2);
/// The flow-control window of HTTP/2.
const WINDOW: u32 = 2 << 20;

/// Returns the queue of a connection's outgoing messages.
fn outbox(hello: &Hello) -> (Sender, Receiver) {
    queue(if matches!(hello, Hello::Peer { .. }) { 32 << 20 } else { 8 << 20 })
}

/// The dialer's end of a connection.
pub(crate) struct Connection {
    pub(crate) outgoing: Sender,
    pub(crate) incoming: Streaming<Bytes>,
    pub(crate) roster: wire::Roster,
}

/// Connects to a member. The error is `Refused` if another attempt would fail too.
pub(crate) async fn dial(
    address: &str,
    security: &Security,
    hello: &Hello,
) -> Result<Connection, Error> {
    let endpoint = security
        .endpoint(address)?
        .http2_keep_alive_interval(SILENCE)
        .keep_alive_timeout(PATIENCE)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(WINDOW)
        .initial_connection_window_size(WINDOW);
    let (outgoing, messages) = outbox(hello);
    outgoing.offer(wire::encode(hello));
    let connect = async {
        let broken = |why| Status::unavailable(root_cause(&why));
        let channel = endpoint.connect().await.map_err(broken)?;
        let mut grpc = tonic::client::Grpc::new(channel).max_decoding_message_size(MAX_MESSAGE);
        grpc.ready().await.map_err(broken)?;
        let request = tonic::Request::new(messages.into_stream());
        let response = grpc.streaming(request, PathAndQuery::from_static(METHOD), Raw).await?;
        let mut incoming = response.into_inner();
        let roster = incoming.message().await?.and_then(|first| wire::decode(&first));
        let roster = roster.ok_or_else(|| Status::unavailable("no greeting"))?;
        Ok(Connection { outgoing, incoming, roster })
    };
    let connected = tokio::time::timeout(PATIENCE, Box::pin(connect)).await;
    connected.unwrap_or(Err(Status::unavailable("no answer"))).map_err(|why| explain(address, &why))
}

fn explain(address: &str, status: &Status) -> Error {
    let cause = root_cause(status);
    // h2 passes the errors of rustls on as text.
    let is_tls = ["certificate", "fatal alert"].iter().any(|word| cause.contains(word));
    if status.code() == Code::FailedPrecondition {
        Refused.because(format!("{address} refuses the connection: {cause}"))
    } else if status.code() == Code::ResourceExhausted {
        Busy.because(format!("{address} is busy ({cause}): let tasks share a client"))
    } else if is_tls {
        let cure = security::CERTIFICATES;
        Refused.because(format!("TLS with {address} failed ({cause}): {cure}"))
    } else {
        let cure = "check that a member runs there, with the same TLS settings";
        Unavailable.because(format!("cannot connect to {address} ({cause}): {cure}"))
    }
}

/// The codec of messages that are bytes already.
struct Raw;

impl Codec for Raw {
    type Encode = Bytes;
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
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for Raw {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
