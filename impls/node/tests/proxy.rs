//! A TCP proxy in front of each member, which can throttle all links and cut those between members.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bisim_node::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::cluster::NAME;
use crate::ports::free_address;

/// The pairs of members that cannot talk.
#[derive(Default)]
pub(crate) struct Cuts {
    pub(crate) pairs: Vec<BTreeSet<NodeId>>,
    /// True if the connections between `pairs` hang until the cut ends, instead of closing at once.
    pub(crate) is_silent: bool,
}

#[derive(Default)]
pub(crate) struct Proxies {
    pub(crate) cuts: watch::Sender<Cuts>,
    hidden: BTreeMap<NodeId, String>,
    links: Arc<Links>,
}

#[derive(Default)]
struct Links {
    /// The bandwidth limit for each direction of each connection.
    bytes_a_second: Option<u64>,
    carried: AtomicU64,
}

impl Links {
    async fn copy(&self, mut from: ReadHalf<'_>, mut to: WriteHalf<'_>) -> io::Result<()> {
        let mut buffer = vec![0; 8192];
        while let length @ 1.. = from.read(&mut buffer).await? {
            if let Some(rate) = self.bytes_a_second {
                tokio::time::sleep(Duration::from_micros(length as u64 * 1_000_000 / rate)).await;
            }
            self.carried.fetch_add(length as u64, Ordering::Relaxed);
            to.write_all(&buffer[..length]).await?;
        }
        to.shutdown().await
    }
}

impl Proxies {
    pub(crate) fn limited(bytes_a_second: u64) -> Self {
        let links = Links { bytes_a_second: Some(bytes_a_second), ..Links::default() };
        Self { links: Arc::new(links), ..Self::default() }
    }

    /// Returns the bytes that all links have carried.
    pub(crate) fn carried(&self) -> u64 {
        self.links.carried.load(Ordering::Relaxed)
    }

    /// Starts a proxy at `address`, which peers and clients dial, unless member `id` already has
    /// one. Returns the address behind the proxy, on which the member must listen.
    pub(crate) fn behind(&mut self, id: NodeId, address: &str) -> &str {
        self.hidden.entry(id).or_insert_with(|| {
            let (address, hidden) = (address.to_owned(), free_address().unwrap());
            let (cuts, target) = (self.cuts.subscribe(), hidden.clone());
            let links = Arc::clone(&self.links);
            tokio::spawn(async move {
                let listener = TcpListener::bind(address).await.unwrap();
                while let Ok((socket, _)) = listener.accept().await {
                    tokio::spawn(forward(socket, id, target.clone(), cuts.clone(), links.clone()));
                }
            });
            hidden
        })
    }
}

async fn forward(
    mut front: TcpStream,
    to: NodeId,
    target: String,
    mut cuts: watch::Receiver<Cuts>,
    links: Arc<Links>,
) -> io::Result<()> {
    let mut back = TcpStream::connect(target).await?;
    [&front, &back].iter().try_for_each(|socket| socket.set_nodelay(true))?;
    // Identify the dialer from its handshake. A peer sends the variant index 1, its format number,
    // the length and name of the cluster, the algorithm and its id. A client sends the variant
    // index 0 directly before the length.
    let mut start = Vec::new();
    while !start.ends_with(NAME.as_bytes()) {
        start.push(front.read_u8().await?);
    }
    let mut pair = BTreeSet::new();
    if start[start.len() - NAME.len() - 2] != 0 {
        let [algorithm, id] = front.read_u16().await?.to_be_bytes();
        start.extend([algorithm, id]);
        pair.extend([to, NodeId(id.into())]);
    }
    let copy = async {
        back.write_all(&start).await?;
        let (front, back) = (front.split(), back.split());
        tokio::try_join!(links.copy(front.0, back.1), links.copy(back.0, front.1))
    };
    tokio::select! {
        biased;
        _ = cuts.wait_for(|cuts| cuts.pairs.contains(&pair)) => {}
        copied = copy => return copied.map(drop),
    }
    _ = cuts.wait_for(|cuts| !cuts.is_silent).await;
    Ok(())
}
