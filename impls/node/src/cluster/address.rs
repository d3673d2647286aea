//! The addresses of members.

use std::net::IpAddr;

use hyper::Uri;

use crate::Error;
use crate::ErrorKind::Refused;

/// Returns the host of `host:port`.
pub(crate) fn host_of(address: &str) -> Result<&str, Error> {
    let uri = address.parse::<Uri>().ok().filter(|uri| uri.scheme().is_none());
    let is_mistyped = |host: &str| {
        host.bytes().all(|it| it == b'.' || it.is_ascii_digit()) && host.parse::<IpAddr>().is_err()
    };
    match uri.zip(address.rsplit_once(':')) {
        Some((uri, (host, _)))
            if !is_mistyped(host) && uri.host() == Some(host) && uri.port_u16() > Some(0) =>
        {
            Ok(host.trim_matches(['[', ']']))
        }
        _ => Err(Refused.because(format!(
            "{address:?} is not a valid address: use HOST:PORT with a port above 0, such as \
             127.0.0.1:7001"
        ))),
    }
}
