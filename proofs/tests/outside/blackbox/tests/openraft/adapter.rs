//! openraft as an async server.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bisim_blackbox::View;
use bisim_blackbox::tokio::{AsyncServer, Network, Reply};
use openraft::error::{InstallSnapshotError, NetworkError};
use openraft::{network::RPCOption, raft::*, *};

use super::store::{RpcResult, Store, Types, no_snapshots};

#[derive(Clone, Debug)]
pub enum Rpc<V, A> {
    Vote(V),
    Append(A),
}

pub struct Adapter {
    raft: Raft<Types>,
    store: Store,
}

impl AsyncServer for Adapter {
    type Request = Rpc<VoteRequest<u64>, AppendEntriesRequest<Types>>;
    type Response = Rpc<VoteResponse<u64>, AppendEntriesResponse<u64>>;
    type Disk = Store;
    const TICK: Duration = Duration::from_millis(25);

    async fn start(network: Network<Self>, store: Store, seed: u64) -> Self {
        // `Config::default` runs a command-line parser, which is slow.
        static DEFAULT: LazyLock<Config> = LazyLock::new(Config::default);
        let mut config = DEFAULT.clone();
        // openraft draws its timeout once, so a range of one value seeds it.
        config.election_timeout_min = 150 + seed % 150;
        config.election_timeout_max = config.election_timeout_min + 1;
        let (id, members) = (network.id(), BTreeSet::from_iter(0..network.servers() as u64));
        let link = Link { network, to: id };
        let raft = Raft::new(id as u64, Arc::new(config), link, store.clone(), store.clone());
        let raft = raft.await.unwrap();
        if store.lock().log.is_empty() {
            raft.initialize(members).await.unwrap();
        }
        Self { raft, store }
    }

    async fn handle(&self, _: usize, request: Self::Request) -> Option<Self::Response> {
        match request {
            Rpc::Vote(request) => self.raft.vote(request).await.ok().map(Rpc::Vote),
            Rpc::Append(request) => self.raft.append_entries(request).await.ok().map(Rpc::Append),
        }
    }

    async fn propose(&self, command: u64) -> Reply {
        // An error is no refusal: another node may commit an entry that this one has truncated.
        self.raft.client_write(command).await.map_or(Reply::Unknown, |_| Reply::Acknowledged)
    }

    async fn read(&self) -> Option<u64> {
        self.raft.ensure_linearizable().await.ok()?;
        Some(self.store.lock().commands.last().copied().unwrap_or(0))
    }

    async fn disk(&self) -> Store {
        self.store.clone()
    }

    async fn view(&self) -> View {
        // A term may have several leaders, ordered by id. The view shows node 2 in term 1 as 12.
        let term = |leader: LeaderId<u64>| leader.term * 10 + leader.node_id;
        let (metrics, data) = (self.raft.metrics(), self.store.lock());
        let metrics = metrics.borrow();
        metrics.running_state.as_ref().unwrap();
        let log = data.log.range(1..).map(|(_, entry)| match entry.payload {
            EntryPayload::Normal(command) => (term(entry.log_id.leader_id), command),
            _ => (term(entry.log_id.leader_id), 0),
        });
        let commit = data.last_applied.map_or(0, |id| id.index);
        View::raft(term(metrics.vote.leader_id), metrics.state.is_leader(), log, commit)
    }
}

struct Link {
    network: Network<Adapter>,
    to: usize,
}

impl RaftNetworkFactory<Types> for Link {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &EmptyNode) -> Self {
        Self { network: self.network.clone(), to: to as usize }
    }
}

impl RaftNetwork<Types> for Link {
    async fn vote(&mut self, rpc: VoteRequest<u64>, _: RPCOption) -> RpcResult<VoteResponse<u64>> {
        match self.network.call(self.to, Rpc::Vote(rpc)).await {
            Ok(Rpc::Vote(response)) => Ok(response),
            other => Err(NetworkError::new(&other.unwrap_err()).into()),
        }
    }

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<AppendEntriesResponse<u64>> {
        match self.network.call(self.to, Rpc::Append(rpc)).await {
            Ok(Rpc::Append(response)) => Ok(response),
            other => Err(NetworkError::new(&other.unwrap_err()).into()),
        }
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        no_snapshots()
    }
}
