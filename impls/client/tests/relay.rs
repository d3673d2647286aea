//! Relays on loopback, which imitate other versions of etcd, a compaction, or a slow link.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use bisim_client::Etcd;
use h2::{RecvStream, SendStream};
use prost::Message;
use prost::bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};
use tonic::Status;
use tonic::client::Grpc;
use tonic::transport::{Channel, Uri};
use tonic_prost::ProstCodec;

use crate::proto::{self, LeaseGrantRequest, RangeRequest, RangeResponse, TxnRequest, TxnResponse};
use crate::server::{Server, filled};

/// The length of the header of a gRPC message.
pub(crate) const HEADER: usize = 5;

/// The behaviour that a relay imitates while it forwards gRPC calls to etcd.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quirk {
    /// A keys-only range omits leases, as in etcd 3.7.
    OmitsLeases,
    /// Only root may ask for the status, as in etcd 3.6.0 to 3.6.11.
    StatusNeedsRoot,
    /// The relay compacts etcd's history before it forwards each `Range` call.
    Compacts,
    /// A keep-alive renews nothing, and is answered late with the lease's remaining time. The
    /// `grpc-proxy` of etcd 3.5.30 does that for a user with a password.
    AnswersRemainingTime,
    /// A lease gets this time to live, whatever the client asks for.
    Grants(u32),
    /// The database is full as in etcd 3.5.7: it refuses grants and transactions with puts, and
    /// accepts all other transactions.
    IsFull,
}

/// Listens on loopback, and returns the address. Passes each accepted connection to `serve`,
/// together with a new connection to `server`.
async fn listen<F>(
    server: &Server,
    serve: impl Fn(TcpStream, TcpStream) -> F + Send + 'static,
) -> String
where
    F: Future<Output: Send> + Send + 'static,
{
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, target) =
        (listener.local_addr().unwrap(), server.endpoint.replace("http://", ""));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let Ok(server) = TcpStream::connect(&target).await else { continue };
            [&client, &server].iter().for_each(|socket| socket.set_nodelay(true).unwrap());
            tokio::spawn(serve(client, server));
        }
    });
    address.to_string()
}

/// Connects to `server` through a new relay that imitates `quirk`.
pub(crate) async fn relay(server: &Server, quirk: Quirk) -> Etcd {
    let endpoint = server.endpoint.clone();
    let serve = move |client, server| serve(client, server, quirk, endpoint.clone());
    Etcd::connect([listen(server, serve).await]).await.unwrap()
}

async fn serve(client: TcpStream, server: TcpStream, quirk: Quirk, endpoint: String) -> Option<()> {
    let (calls, connection) = h2::client::handshake(server).await.ok()?;
    tokio::spawn(connection);
    let mut client = h2::server::handshake(client).await.ok()?;
    loop {
        let (request, mut respond) = client.accept().await?.ok()?;
        let (calls, endpoint) = (calls.clone(), endpoint.clone());
        tokio::spawn(async move {
            let (method, mut body) = (request.uri().path().to_owned(), None);
            let mut request = request.map(|stream| body = Some(stream));
            if quirk == Quirk::StatusNeedsRoot && method.ends_with("/Status") {
                let denied = Status::permission_denied("etcdserver: permission denied");
                respond.send_response(denied.into_http(), true).ok()?;
                return gather(&mut body?).await.map(drop);
            }
            if quirk == Quirk::Compacts && method.ends_with("/Range") {
                compact(endpoint).await;
            }
            let mut replacement = lease_request(quirk, request.uri_mut(), body.as_mut()?).await?;
            if quirk == Quirk::IsFull
                && ["/Txn", "/LeaseGrant"].iter().any(|it| method.ends_with(it))
            {
                let asked = gather(body.as_mut()?).await?;
                if method.ends_with("/LeaseGrant") || has_puts(&asked) {
                    let full =
                        Status::resource_exhausted("etcdserver: mvcc: database space exceeded");
                    return respond.send_response(full.into_http(), true).ok().map(drop);
                }
                replacement = Some(asked.into());
            }
            let (response, mut up) = calls.ready().await.ok()?.send_request(request, false).ok()?;
            let mut asked = None;
            if let Some(message) = replacement {
                up.send_data(message, true).ok()?;
                tokio::spawn(async move { gather(&mut body?).await });
            } else if quirk == Quirk::OmitsLeases && method.contains("KV/") {
                let message = asked.insert(gather(&mut body?).await?);
                up.send_data(message.clone().into(), true).ok()?;
            } else {
                tokio::spawn(pass(body?, up));
            }
            let mut body = None;
            let response = response.await.ok()?.map(|stream| body = Some(stream));
            let (mut body, is_error) = (body?, response.headers().contains_key("grpc-status"));
            let mut down = respond.send_response(response, is_error).ok()?;
            if let Some(asked) = asked.filter(|_| !is_error) {
                let answer = without_leases(&method, &asked, &gather(&mut body).await?);
                down.send_data(answer, false).ok()?;
            }
            pass(body, down).await
        });
    }
}

/// Rewrites a lease request according to `quirk`. Returns the new message, `Some(None)` if the
/// request stays unchanged, or `None` if its stream fails.
async fn lease_request(
    quirk: Quirk,
    uri: &mut Uri,
    body: &mut RecvStream,
) -> Option<Option<Bytes>> {
    match quirk {
        Quirk::AnswersRemainingTime if uri.path().ends_with("/LeaseKeepAlive") => {
            // Turn the keep-alive into a `LeaseTimeToLive` call. Both methods use the same protobuf
            // fields for the lease id and the time to live.
            *uri = uri.to_string().replace("KeepAlive", "TimeToLive").parse().unwrap();
            sleep(Duration::from_millis(500)).await;
            next(body).await
        }
        Quirk::Grants(ttl) if uri.path().ends_with("/LeaseGrant") => {
            let asked = LeaseGrantRequest::decode(&gather(body).await?[HEADER..]).unwrap();
            Some(Some(framed(&LeaseGrantRequest { ttl, ..asked }.encode_to_vec())))
        }
        _ => Some(None),
    }
}

pub(crate) async fn next(stream: &mut RecvStream) -> Option<Option<Bytes>> {
    let data = stream.data().await.transpose().ok()?;
    stream.flow_control().release_capacity(data.as_ref().map_or(0, Bytes::len)).ok()?;
    Some(data)
}

async fn gather(stream: &mut RecvStream) -> Option<Vec<u8>> {
    let mut all = Vec::new();
    while let Some(data) = next(stream).await? {
        all.extend(data);
    }
    Some(all)
}

async fn pass(mut from: RecvStream, mut to: SendStream<Bytes>) -> Option<()> {
    while let Some(data) = next(&mut from).await? {
        to.send_data(data, false).ok()?;
    }
    match from.trailers().await.ok()? {
        Some(trailers) => to.send_trailers(trailers).ok(),
        None => to.send_data(Bytes::new(), true).ok(),
    }
}

fn has_puts(asked: &[u8]) -> bool {
    let txn = TxnRequest::decode(&asked[HEADER..]).unwrap();
    let mut operations = txn.success.iter().chain(&txn.failure);
    operations.any(|operation| matches!(operation.request, Some(proto::Request::Put(_))))
}

fn without_leases(method: &str, asked: &[u8], answer: &[u8]) -> Bytes {
    let omit = |asked: &RangeRequest, answer: &mut RangeResponse| {
        answer.kvs.iter_mut().filter(|_| asked.keys_only).for_each(|kv| kv.lease = 0);
    };
    let (asked, mut message) = (&asked[HEADER..], answer[HEADER..].to_vec());
    if method.ends_with("/Range") {
        let mut answer = RangeResponse::decode(&*message).unwrap();
        omit(&RangeRequest::decode(asked).unwrap(), &mut answer);
        message = answer.encode_to_vec();
    } else if method.ends_with("/Txn") {
        let asked = TxnRequest::decode(asked).unwrap();
        let mut answer = TxnResponse::decode(&*message).unwrap();
        let asked = if answer.succeeded { asked.success } else { asked.failure };
        for (asked, answer) in asked.iter().zip(&mut answer.responses) {
            if let (Some(proto::Request::Range(asked)), Some(proto::Response::Range(answer))) =
                (&asked.request, &mut answer.response)
            {
                omit(asked, answer);
            }
        }
        message = answer.encode_to_vec();
    }
    framed(&message)
}

/// Puts the header of gRPC before a message.
pub(crate) fn framed(message: &[u8]) -> Bytes {
    [&[0], &u32::try_from(message.len()).unwrap().to_be_bytes()[..], message].concat().into()
}

/// Writes a key to create a new revision, and compacts all earlier revisions.
pub(crate) async fn compact(endpoint: String) {
    let etcd = Etcd::connect([&endpoint]).await.unwrap();
    let revision = etcd.execute(&filled("clock", 0).into()).await.unwrap().unwrap().revision.0;
    let mut grpc = Grpc::new(Channel::from_shared(endpoint).unwrap().connect_lazy());
    grpc.ready().await.unwrap();
    // prost encodes a bare number as field 1 of a message, which here is the revision to compact.
    let (request, path) = (tonic::Request::new(revision), "/etcdserverpb.KV/Compact");
    grpc.unary(request, path.parse().unwrap(), ProstCodec::<_, ()>::default()).await.unwrap();
}

/// Connects through a [`slow_relay`], and also returns its counter.
pub(crate) async fn slow_link(server: &Server) -> (Etcd, Arc<AtomicUsize>) {
    let (address, sum) = slow_relay(server).await;
    (Etcd::connect([address]).await.unwrap(), sum)
}

/// Starts a relay that forwards at most 50,000 bytes a second in each direction of each TCP
/// connection. Returns its address, and a counter of all forwarded bytes.
pub(crate) async fn slow_relay(server: &Server) -> (String, Arc<AtomicUsize>) {
    async fn trickle(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, sum: Arc<AtomicUsize>) {
        let mut buffer = [0; 2_500];
        while let Ok(length @ 1..) = from.read(&mut buffer).await
            && to.write_all(&buffer[..length]).await.is_ok()
        {
            sum.fetch_add(length, Relaxed);
            sleep(Duration::from_micros(20) * length as u32).await;
        }
    }
    let sum = Arc::<AtomicUsize>::default();
    let counted = Arc::clone(&sum);
    let serve = move |client: TcpStream, server: TcpStream| {
        let ((up, to_client), (down, to_server)) = (client.into_split(), server.into_split());
        tokio::spawn(trickle(up, to_server, Arc::clone(&counted)));
        trickle(down, to_client, Arc::clone(&counted))
    };
    (listen(server, serve).await, sum)
}

/// Starts a relay that delays each byte from `server` by `delay`, and returns its address.
pub(crate) async fn distant_relay(server: &Server, delay: Duration) -> String {
    let serve = move |client: TcpStream, server: TcpStream| async move {
        let ((mut up, mut to_client), (mut down, mut to_server)) =
            (client.into_split(), server.into_split());
        let (sender, mut in_flight) = mpsc::unbounded_channel();
        tokio::spawn(async move { tokio::io::copy(&mut up, &mut to_server).await });
        tokio::spawn(async move {
            let mut bytes = Vec::new();
            while let Ok(1..) = down.read_buf(&mut bytes).await {
                _ = sender.send((Instant::now() + delay, std::mem::take(&mut bytes)));
            }
        });
        while let Some((due, bytes)) = in_flight.recv().await {
            sleep_until(due).await;
            _ = to_client.write_all(&bytes).await;
        }
    };
    listen(server, serve).await
}
