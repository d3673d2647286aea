//! The shipped code on the operating system's threads. A lost wake-up hangs.

use bisim_models::channel::channel::Channel;
use bisim_models::lock::mutex::Call::{Lock, TimedLock, TryLock};
use bisim_proofs::channel::channel::{self, Capacity, ChannelAlgorithm, StdChannel, Values};
use bisim_proofs::lock::Counted;
use bisim_proofs::lock::mutex::{self, MutexAlgorithm};
use bisim_proofs::lock::rw_lock::{self, RwLockAlgorithm};
use bisim_proofs::lock::ticket_lock::TicketLockAlgorithm;
use bisim_proofs::lock::wait_group::{self, OnThreads, WaitGroupAlgorithm};
use bisim_proofs::scheduler::sleep_protocol::{self, SleepAlgorithm, SleepOnThreads};
use bisim_proofs::scheduler::work_stealing::{self, DequeAlgorithm, DequeOnThreads};
use bisim_proofs::threads::{Scenario, Std, stress};

#[test]
fn the_mutex_excludes() {
    type Mutex = bisim::lock::Mutex<u32>;
    let mixed = [Lock, TryLock, TimedLock, Lock].repeat(250);
    for threads in [2, 4, 8] {
        let scenario = Scenario { setup: (), calls: vec![mixed.clone(); threads] };
        stress::<MutexAlgorithm, Mutex>(&scenario, 5);
    }
    let scenario = Scenario::new([&[Lock, Lock], &[Lock, Lock]]);
    stress::<MutexAlgorithm, Mutex>(&scenario, 300);
    type Varied = mutex::bugs::Varied<Std, mutex::bugs::Unchanged>;
    stress::<MutexAlgorithm, Counted<Std, Varied>>(&scenario, 100);
}

#[test]
fn the_rw_lock_excludes() {
    use rw_lock::Call::{Downgrade, Lock, Read, TimedLock, TimedRead, TryLock, TryRead};
    let mixed = [Lock, Read, TryLock, TimedRead, Read, TimedLock, TryRead, Downgrade].repeat(100);
    for threads in [2, 4, 8] {
        let scenario = Scenario { setup: (), calls: vec![mixed.clone(); threads] };
        stress::<RwLockAlgorithm, bisim::lock::RwLock<u32>>(&scenario, 5);
        type Varied = rw_lock::bugs::Varied<Std, rw_lock::bugs::Unchanged>;
        stress::<RwLockAlgorithm, Varied>(&scenario, 2);
    }
}

#[test]
fn the_ticket_lock_and_the_wait_group_hold() {
    use wait_group::Call::{TimedWait, Wait, Work};
    for threads in [2, 4] {
        let scenario = Scenario { setup: (), calls: vec![[Lock, TryLock].repeat(50); threads] };
        stress::<TicketLockAlgorithm, bisim::lock::TicketLock<u32>>(&scenario, 3);
        let mut calls = vec![vec![Work; 10]; threads];
        calls.push([Wait, TimedWait].repeat(5));
        stress::<WaitGroupAlgorithm, OnThreads>(&Scenario { setup: (), calls }, 20);
    }
}

#[test]
fn the_channel_loses_nothing() {
    use channel::Call::{Close, Recv, Send, TimedRecv, TimedSend, TryRecv, TrySend};
    let run = |capacity, calls, runs| {
        let scenario = Scenario { setup: Capacity(capacity), calls };
        stress::<ChannelAlgorithm<Channel>, Values<StdChannel>>(&scenario, runs);
    };
    for capacity in [Some(0), Some(1), Some(3), None] {
        run(capacity, vec![vec![TrySend, TryRecv, TimedSend, TimedRecv]; 8], 20);
        let mut calls = vec![vec![Send; 4]; 4];
        calls.extend(vec![vec![Recv; 4]; 4]);
        run(capacity, calls, 100);
        run(capacity, vec![vec![Send, Recv], vec![Recv, Send], vec![Recv, Recv], vec![Close]], 100);
    }
}

#[test]
fn the_deque_and_the_sleep_protocol_lose_no_task() {
    use work_stealing::Call::{Push, Steal, Take};
    let owner = vec![Push, Push, Take, Push, Take, Take, Push];
    let scenario = Scenario { setup: (), calls: vec![owner, vec![Steal; 8], vec![Steal; 8]] };
    stress::<DequeAlgorithm, DequeOnThreads>(&scenario, 200);
    use sleep_protocol::Call::{Push as Add, Serve, Stop};
    let calls = vec![vec![Add; 50], vec![Stop], vec![Serve], vec![Serve]];
    stress::<SleepAlgorithm, SleepOnThreads>(&Scenario { setup: (), calls }, 100);
}

#[test]
fn the_model_allows_the_joins_and_scopes_of_the_executor() {
    assert_eq!(bisim_proofs::scheduler::fork_join::on_real_threads(300), Ok(()));
}
