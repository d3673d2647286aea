//! All targets. Only the command line and the tests import this list.

use bisim_models::paxos::multi_paxos::MultiPaxos;
use bisim_models::raft::Raft;
use bisim_models::zab::Zab;

use crate::checker::scope::ScopedModel;
use crate::evidence::Target;
use crate::{
    channel, classics, counter, hash_ring, lock, paxos, raft, rpc, scheduler, service, zab,
};

/// The named scopes and situations of a target's model, if it has any.
pub fn scoped(target: &Target) -> Option<ScopedModel> {
    let all =
        [ScopedModel::of::<Raft>(), ScopedModel::of::<MultiPaxos>(), ScopedModel::of::<Zab>()];
    all.into_iter().find(|model| model.name == target.name())
}

/// All targets, in reading order.
pub fn targets() -> Vec<Target> {
    vec![
        counter::counter::target(),
        counter::striped_counter::target(),
        counter::g_counter::target(),
        counter::pn_counter::target(),
        counter::escrow_counter::target(),
        counter::replicated_counter::target(),
        lock::mutex::target(),
        lock::rw_lock::target(),
        lock::ticket_lock::target(),
        lock::semaphore::target(),
        lock::wait_group::target(),
        lock::actor_lock::target(),
        lock::lease_lock::target(),
        channel::channel::target(),
        channel::rendezvous::target(),
        channel::fifo::target(),
        channel::blocking_queue::target(),
        scheduler::task_queue::target(),
        scheduler::work_stealing::target(),
        scheduler::sleep_protocol::target(),
        scheduler::executor::target(),
        scheduler::lease_queue::target(),
        scheduler::resource_allocator::target(),
        rpc::rpc::target(),
        rpc::alternating_bit::target(),
        paxos::consensus::target(),
        paxos::voting::target(),
        paxos::paxos::target(),
        paxos::multi_paxos::target(),
        raft::raft::target(),
        zab::zab::target(),
        service::reconfiguration::target(),
        service::read_index::target(),
        hash_ring::hash_ring::target(),
        hash_ring::bounded_load::target(),
        classics::abstract_lock::target(),
        classics::dijkstra_mutex::target(),
        classics::bakery::target(),
        classics::lamport_mutex::target(),
        classics::readers_writers::target(),
        classics::peterson::target(),
        classics::two_phase_commit::target(),
        classics::termination_detection::target(),
    ]
}
