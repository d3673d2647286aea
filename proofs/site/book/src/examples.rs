//! The chapters as documentation, so that their examples run as doctests.

macro_rules! chapters {
    ($($module:ident $file:literal)*) => {$(
        #[doc = include_str!(concat!("../../../../docs/algorithms/", $file))]
        mod $module {}
    )*};
}

// The suite's tests `tidy` write this list, with `BLESS=1`.
chapters! {
    actor_lock "actor-lock.md"
    async_tasks "async-tasks.md"
    channel "channel.md"
    condvar "condvar.md"
    counter "counter.md"
    executor "executor.md"
    gossip_counters "gossip-counters.md"
    hash_ring "hash-ring.md"
    lease_lock "lease-lock.md"
    lease_queue "lease-queue.md"
    multi_paxos "multi-paxos.md"
    mutex "mutex.md"
    mutual_exclusion "mutual-exclusion.md"
    paxos "paxos.md"
    permits "permits.md"
    raft_elections "raft-elections.md"
    raft_membership "raft-membership.md"
    raft "raft.md"
    replicated_counter "replicated-counter.md"
    resource_allocator "resource-allocator.md"
    rpc "rpc.md"
    rw_lock "rw-lock.md"
    select "select.md"
    semaphore "semaphore.md"
    service "service.md"
    termination_detection "termination-detection.md"
    ticket_lock "ticket-lock.md"
    timers "timers.md"
    two_phase_commit "two-phase-commit.md"
    wait_group "wait-group.md"
    work_stealing "work-stealing.md"
    zab "zab.md"
}
