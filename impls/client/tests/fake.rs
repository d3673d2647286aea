//! A gRPC server on loopback whose responses come from a test.

use std::sync::{Arc, Mutex};

use tokio::net::TcpListener;
use tonic::Status;

use crate::relay::{HEADER, framed, next};
use crate::server::free_address;

/// Starts a fake etcd, and returns its address. `script` gets the path and the first message of
/// each call. It returns the encoded messages of the response, after which the stream ends.
pub(crate) async fn fake_etcd(
    script: impl FnMut(&str, &[u8]) -> Result<Vec<Vec<u8>>, Status> + Send + 'static,
) -> String {
    let listener = TcpListener::bind(free_address()).await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let script = Arc::new(Mutex::new(script));
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let script = Arc::clone(&script);
            tokio::spawn(async move {
                let mut connection = h2::server::handshake(socket).await.ok()?;
                while let Ok((mut request, mut respond)) = connection.accept().await? {
                    let script = Arc::clone(&script);
                    tokio::spawn(async move {
                        let asked = next(request.body_mut()).await??;
                        let result = script.lock().unwrap()(request.uri().path(), &asked[HEADER..]);
                        match result {
                            Ok(messages) => {
                                let mut body = respond.send_response(<_>::default(), false).ok()?;
                                for message in messages {
                                    body.send_data(framed(&message), false).ok()?;
                                }
                                let (end, ()) = Status::ok("").into_http().into_parts();
                                body.send_trailers(end.headers).ok()?;
                            }
                            Err(error) => _ = respond.send_response(error.into_http(), true),
                        }
                        // Dropping the request before its end would reset its HTTP/2 stream.
                        while next(request.body_mut()).await?.is_some() {}
                        Some(())
                    });
                }
                Some(())
            });
        }
    });
    address
}
