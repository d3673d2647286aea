//! Free loopback ports.

use std::io;
use std::net::TcpListener;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

/// Returns a free loopback address. Successive calls cycle through ports 12,000 to 31,999. These
/// are below Linux's default ephemeral range, so no outgoing connection should take a member's port
/// while the member restarts.
pub(crate) fn free_address() -> io::Result<String> {
    static NEXT: LazyLock<AtomicU32> = LazyLock::new(|| fastrand::u32(..).into());
    let ports = (0..1000).map(|_| 12_000 + NEXT.fetch_add(1, Ordering::Relaxed) % 20_000);
    let free =
        ports.map(|port| format!("127.0.0.1:{port}")).find(|it| TcpListener::bind(it).is_ok());
    free.ok_or_else(|| io::Error::other("no loopback port is free"))
}
