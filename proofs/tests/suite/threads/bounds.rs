//! Larger scenarios than the commands run in a hurry, and runs that are cut.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::channel::channel::Channel;
use bisim_models::channel::rendezvous::Rendezvous;
use bisim_models::lock::mutex::Call::Lock;
use bisim_proofs::channel::channel::ChannelAlgorithm;
use bisim_proofs::checker::Verdict;
use bisim_proofs::lock::actor_lock::ActorLockAlgorithm;
use bisim_proofs::lock::mutex::MutexAlgorithm;
use bisim_proofs::threads::{Algorithm, Bounds, Group, Scenario, Unobserved, explore};

use super::{Shipped, explored};

/// Every group of an algorithm, with at most so many preemptions where they are bounded.
fn conforms<A: Algorithm>(most: usize) {
    for group in A::groups(false) {
        let preemptions = group.preemptions.map(|bound| bound.min(most));
        let group = Group { preemptions, ..group };
        let report = explored::<A, A::OnLoom>(&group);
        println!("{}: {:?} {:?}", report.scope, report.figures, report.notes);
        assert_eq!(report.verdict, Verdict::Holds, "{}: {:?}", report.scope, report.divergence);
        assert_eq!(report.exhaustive, preemptions.is_none(), "{}", report.scope);
    }
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_the_mutex_conforms_when_threads_come_back() {
    conforms::<MutexAlgorithm>(2);
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_the_channels_conform_with_deadlines_and_three_threads() {
    conforms::<ChannelAlgorithm<Channel>>(2);
    conforms::<ChannelAlgorithm<Rendezvous>>(2);
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_the_actor_lock_conforms_with_two_clients() {
    type ActorLock = ActorLockAlgorithm;
    let pair = ActorLock::groups(false).remove(0);
    let report = explored::<ActorLock, <ActorLock as Algorithm>::OnLoom>(&pair);
    assert_eq!(report.verdict, Verdict::Holds, "{:?}", report.divergence);
    assert!(report.notes.is_empty(), "steps of the model are missing: {:?}", report.notes);
}

#[test]
fn a_run_that_is_cut_says_so() {
    let scenario = Scenario::new([&[Lock], &[Lock]]);
    let explore = |bounds| explore::<MutexAlgorithm, Shipped>(&scenario, &bounds, None, Unobserved);
    let cut = explore(Bounds { executions: 10, ..Bounds::default() });
    assert_eq!((cut.executions, cut.exhaustive, cut.truncated), (10, false, true));

    let interrupt = Arc::new(AtomicBool::new(true));
    let ended = explore(Bounds { interrupt, ..Bounds::default() });
    assert_eq!((ended.failure, ended.exhaustive, ended.truncated), (None, false, true));
}
