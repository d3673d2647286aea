//! The checks of what users observe, the named situations, and the searches from prepared states.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim::consensus::{Consensus as _, LogIndex, Managed as _};
use bisim::counter::gossip::GCounter;
use bisim::lock::lease_lock;
use bisim::paxos::multi_paxos::{self, Message};
use bisim::protocol::{Effect, Event, NodeId};
use bisim::replica::{Ignored, Reply};
use bisim::scheduler::lease_queue;
use bisim::{raft, rpc, zab};
use bisim_proofs::checker::{Options, Verdict};
use bisim_proofs::cluster::{
    ClusterAction, NodeMapping, NodeMutation, NodeRefinement, Nodes, Role, SITUATION, Schedules,
};
use bisim_proofs::counter::gossip::GossipNodes;
use bisim_proofs::counter::replicated_counter::CounterNodes;
use bisim_proofs::evidence::{BugOptions, ConformOptions, ConformReport, Conformance};
use bisim_proofs::lock::lease_lock::LeaseLockNodes;
use bisim_proofs::paxos::multi_paxos::{FaultyMultiPaxos, SimulatedMultiPaxos, leader_changes};
use bisim_proofs::raft::raft::{Implementation, SimulatedRaft};
use bisim_proofs::refinement::{Failure, refine};
use bisim_proofs::rpc::rpc::RpcNodes;
use bisim_proofs::sampling::Scheduled;
use bisim_proofs::scheduler::lease_queue::LeaseQueueNodes;
use bisim_proofs::simulation::{Simulated, Simulation, simulate};
use bisim_proofs::zab::zab::ZabNodes;

use super::{Wrong, target};

const CONSENSUS: [&str; 3] = ["raft", "zab", "multi-paxos"];
const REPLY: &str = "a reply agrees with the model";

/// A bug that changes the replies which match a pattern.
macro_rules! replying {
    ($reply:pat => $change:expr) => {
        NodeMutation::on_effects(|_, _, effects, _| {
            for effect in effects {
                if let Effect::Reply { reply: $reply, .. } = effect {
                    $change;
                }
            }
        })
    };
}

/// A bug that gives this reason to ignore every event.
macro_rules! blaming {
    ($why:expr) => {
        NodeMutation::on_effects(|_, _, effects, _| effects.push(Effect::Ignore($why)))
    };
}

/// Asserts that random schedules fail a check, and that the counterexample replays.
fn fails<I: Scheduled>(check: &'static str, bug: NodeMutation<I::Node>) {
    let mutant = Schedules::<I>::mutant(bug, Failure::Property(check));
    let fate = mutant.run("test", &BugOptions::default());
    assert!(mutant.is_killed(&fate), "{}", fate.by);
    let replayed = mutant.system.replay(&fate.file.expect("it leaves a trace"));
    assert_eq!(replayed.expect("the trace applies").verdict, Verdict::Violated);
}

/// Lets a leader count the votes of its earlier ballots.
fn forget_ballot<C>(node: &multi_paxos::Node<C>, _: NodeId, message: &mut Message<C>) {
    if let (Message::Accepted(ballot, last), Some(server)) = (message, node.server())
        && *last <= server.log().last_index()
    {
        *ballot = server.promised();
    }
}

fn exhaustively(system: &dyn Conformance) -> ConformReport {
    system.conform(&ConformOptions { exhaustive: true, ..ConformOptions::default() }).remove(0)
}

#[test]
fn a_wrong_reply_fails_in_every_protocol() {
    let bug: NodeMutation<<RpcNodes as NodeMapping>::Node> =
        replying!(Role::Client(rpc::Reply::Returned { output, .. }) => *output += 1);
    fails::<Nodes<RpcNodes>>(REPLY, bug);
    let explored = refine(&Nodes::<RpcNodes>::new(RpcNodes::EXPLORED[0], Some(bug)), &few_states());
    assert_eq!(explored.violation.unwrap().failure, Failure::Property(REPLY));

    fails::<Nodes<LeaseLockNodes>>(
        REPLY,
        replying!(Role::Client(lease_lock::Reply::Acquired(token)) => token.0.0 += 1),
    );
    fails::<Nodes<LeaseQueueNodes>>(
        REPLY,
        replying!(Role::Client(lease_queue::Reply::Claimed(task)) => task.attempt += 1),
    );
    fails::<Nodes<CounterNodes>>(REPLY, replying!(Role::Client(added) => added.value += 1));
    fails::<Nodes<GossipNodes<GCounter>>>(REPLY, replying!(Ok(value) => *value += 1));
    fails::<Implementation>(
        "a reply follows from the committed log",
        replying!(Reply::Applied(applied) => applied.output += 1),
    );
}

fn few_states() -> Options {
    Options { max_states: Some(2_000), ..Options::default() }
}

#[test]
fn a_peers_message_is_never_impossible() {
    let check = "a peer's message is possible";
    fails::<Implementation>(check, blaming!(Ignored::Core(raft::Ignored::Malformed)));
    fails::<Nodes<ZabNodes>>(check, blaming!(zab::Ignored::Impossible));
    fails::<Nodes<FaultyMultiPaxos>>(check, blaming!(multi_paxos::Ignored::Impossible));
}

#[test]
fn a_decision_must_be_chosen() {
    let bug = NodeMutation::<multi_paxos::Node<u64>>::on_arrival(|_, _, message| {
        if let Message::Accept(accept) = message {
            accept.decided = accept.opened;
        }
    });
    fails::<Nodes<FaultyMultiPaxos>>("a decided value is chosen", bug);
}

#[test]
fn votes_of_an_earlier_ballot_are_found_by_sampling_and_from_a_prepared_state() {
    let bug = NodeMutation::on_arrival(forget_ballot);
    fails::<Nodes<FaultyMultiPaxos>>("a counted vote was cast", bug);

    let [_, leads_again] = leader_changes();
    let search = leads_again.mutated(bug);
    let file = exhaustively(&search).file.unwrap();
    assert_eq!(search.replay(&file).unwrap().verdict, Verdict::Violated);
}

#[test]
fn a_script_that_does_not_apply_or_misses_its_goal_is_vacuous() {
    let [one, other] = leader_changes();
    let restarts_running_node = one.take(ClusterAction::Restart { node: NodeId(0) });
    assert_eq!(exhaustively(&restarts_running_node).verdict, Verdict::Vacuous);
    assert_eq!(exhaustively(&other.exploring([])).verdict, Verdict::Vacuous);
}

#[test]
fn the_simulator_checks_the_output_of_replicas() {
    type Bug = NodeMutation<<SimulatedMultiPaxos as Simulated>::Node>;
    let fails = |why: &str, bug: Bug| {
        let seeds = Simulation::of(0, 50, 5);
        let summary = simulate::<SimulatedMultiPaxos>(&seeds, Some(bug), &AtomicBool::new(false));
        let found = summary.failed.expect(why).why;
        assert!(found.contains(why), "{found}");
    };
    fails("justifies its reply", replying!(Reply::Applied(applied) => applied.output = None));
    fails("justifies its reply", replying!(Reply::NotLeader { leader, .. } => *leader = None));
    fails("as Impossible", blaming!(Ignored::Core(multi_paxos::Ignored::Impossible)));
    fails("its disk lacks", NodeMutation::sends_too_early(|_| true));
    fails(
        "counts an acknowledgment",
        Bug::on_arrival(|node, from, message| forget_ballot(node.core(), from, message)),
    );
    fails(
        "unanswered",
        NodeMutation::on_effects(|_, _, effects, _| {
            effects.retain(|of| !matches!(of, Effect::Reply { reply: Reply::Applied(_), .. }));
        }),
    );
    fails(
        "is not the result",
        Bug::on_arrival(|_, _, message| {
            if let Message::Accept(accept) = message
                && let Some(snapshot) = accept.snapshot.as_mut().and_then(|of| of.snapshot.as_mut())
            {
                Arc::make_mut(snapshot).state.pop();
            }
        }),
    );
    fails(
        "does not step down although no majority responds",
        Bug::on_event(|node, event| match event {
            Event::Fired(multi_paxos::Timer::Election) if node.core().leads() => {
                let message = Message::Accepted(node.core().promised(), LogIndex(0));
                let answer = |id| Event::Message { from: NodeId(id), message: message.clone() };
                (0..5)
                    .filter(|id| NodeId(*id) != node.core().id())
                    .map(answer)
                    .chain([event])
                    .collect()
            }
            _ => vec![event],
        }),
    );
}

#[test]
fn the_simulator_checks_timers_elections_and_new_ids() {
    type Bug = NodeMutation<<SimulatedRaft as Simulated>::Node>;
    let fails = |why: &str, bug: Bug| {
        let seeds = Simulation::of(0, 50, 5);
        let summary = simulate::<SimulatedRaft>(&seeds, Some(bug), &AtomicBool::new(false));
        let found = summary.failed.expect(why).why;
        assert!(found.contains(why), "{found}");
    };
    fails(
        "its timer Lease, which is not running",
        Bug::on_effects(|_, _, effects, _| {
            effects.retain(|effect| *effect != Effect::Arm(raft::Timer::Lease));
        }),
    );
    fails(
        "wrongly restarts the timer Election",
        Bug::on_effects(|_, event, effects, _| {
            if let Event::Message { message: raft::Message::RequestVote(_), .. } = event {
                effects.push(Effect::Arm(raft::Timer::Election));
            }
        }),
    );
    fails(
        "although a majority responds",
        Bug::on_event(|node, event| match event {
            Event::Fired(raft::Timer::Lease) if node.core().leads() => vec![event.clone(), event],
            _ => vec![event],
        }),
    );
    fails(
        "needless election",
        Bug::on_effects(|_, event, effects, _| {
            if let Event::Message { from, message: raft::Message::PreVote(request) } = event {
                let message = raft::Message::PreVoteResponse { term: request.term };
                effects.push(Effect::Send { to: *from, message, after: None });
            }
        }),
    );
    fails("justifies its reply", replying!(Reply::Expired { last, .. } => last.0 -= 1));
}

#[test]
fn the_simulator_reaches_the_overwrite_of_figure_8_often() {
    let summary =
        simulate::<SimulatedRaft>(&Simulation::of(0, 50, 5), None, &AtomicBool::new(false));
    let (_, seeds) = summary.situations().find(|(name, _)| name.contains("Figure 8 (d)")).unwrap();
    assert!(seeds >= 3, "{seeds}");
}

#[test]
fn a_full_sample_that_misses_a_situation_is_vacuous() {
    let [small, full] = [300, ConformOptions::FULL_SAMPLE].map(|cases| {
        let options = ConformOptions { cases, ..ConformOptions::default() };
        Schedules::<Wrong<Nodes<RpcNodes>>>::boxed().conform(&options).remove(0)
    });
    assert_eq!([small.verdict, full.verdict], [Verdict::Holds, Verdict::Vacuous]);
    let missed = full.figures.iter().filter(|figure| figure.value == 0);
    let missed = missed.filter_map(|figure| figure.name.strip_prefix(SITUATION));
    let notes: Vec<_> = missed.map(|name| format!("\"{name}\" is never reached")).collect();
    assert_eq!(full.notes, notes);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_other_seeds_reach_every_situation() {
    for (name, seed) in CONSENSUS.into_iter().flat_map(|name| [(name, 1), (name, 2)]) {
        let options = ConformOptions {
            cases: ConformOptions::FULL_SAMPLE,
            seed,
            ..ConformOptions::default()
        };
        let report = target(name).systems[0].conform(&options).remove(0);
        assert_eq!(report.verdict, Verdict::Holds, "{name}: {:?}", report.figures);
        assert!(report.figures.iter().any(|figure| figure.name.starts_with(SITUATION)));
    }
}
