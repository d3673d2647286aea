//! A proxy before each member, which can cut the links between members. Clients always pass.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use bisim_node::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::cluster::NAME;
use crate::ports::free_address;

/// The pairs of members that cannot talk.
#[derive(Default)]
pub(crate) struct Cuts {
    pub(crate) pairs: Vec<BTreeSet<NodeId>>,
    /// True if their connections hang until the cut ends, instead of closing at once.
    pub(crate) is_silent: bool,
}

#[derive(Default)]
pub(crate) struct Proxies {
    pub(crate) cuts: watch::Sender<Cuts>,
    hidden: BTreeMap<NodeId, String>,
}

impl Proxies {
    /// Listens on a member's address, and returns the one that the member listens on instead.
    pub(crate) fn behind(&mut self, id: NodeId, address: &str) -> &str {
        self.hidden.entry(id).or_insert_with(|| {
            let (address, hidden) = (address.to_owned(), free_address().unwrap());
            let (cuts, target) = (self.cuts.subscribe(), hidden.clone());
            tokio::spawn(async move {
                let listener = TcpListener::bind(address).await.unwrap();
                while let Ok((socket, _)) = listener.accept().await {
                    tokio::spawn(forward(socket, id, target.clone(), cuts.clone()));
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
) -> io::Result<()> {
    let mut back = TcpStream::connect(target).await?;
    [&front, &back].iter().try_for_each(|socket| socket.set_nodelay(true))?;
    // The greeting of a peer is: 1, format, length and name of the cluster, algorithm, id.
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
        copy_bidirectional(&mut front, &mut back).await
    };
    tokio::select! {
        biased;
        _ = cuts.wait_for(|cuts| cuts.pairs.contains(&pair)) => {}
        copied = copy => return copied.map(drop),
    }
    _ = cuts.wait_for(|cuts| !cuts.is_silent).await;
    Ok(())
}
