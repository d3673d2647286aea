//! Paxos.

mod events;
mod multi_paxos;

use bisim::paxos::{Message, Node, Phase, Step};
use bisim::protocol::{Effect, Event, NodeId, Taken};
use bisim_models::paxos::paxos::{self as model, Action};
use bisim_proofs::checker::Options;
use bisim_proofs::cluster::{NodeMutation, NodeRefinement};
use bisim_proofs::paxos::paxos::{
    Faulty, Implementation, PaxosScope, PaxosState, Proposal, Published, SMALL,
};
use bisim_proofs::refinement::{Failure, Refinement, refine};
use bisim_proofs::sampling::{Scheduled, sample};

use super::wrong::Wrong;
use super::{failure, sampling};

type Refined = Wrong<Implementation<Published>>;
type Sampled = Wrong<Implementation<Faulty>>;

#[test]
fn the_shipped_nodes_refine_and_cover_the_model() {
    let (seen, pairs) = super::refines_and_covers::<Implementation<Published>>(SMALL);
    assert_eq!(seen, [52_680, 202_956, 1_777]);
    assert_eq!(pairs, [122_485, 186_576]);
}

#[test]
fn random_schedules_conform_and_the_seed_decides_them() {
    super::conforms_on_schedules::<Implementation<Faulty>>();
}

/// The map takes what an acceptor remembers for what it has written.
fn memory_for_disk<N>(state: &PaxosState<N>, mut image: model::State) -> model::State {
    let nodes = state.sites.iter().filter_map(|site| site.node.as_ref()?.acceptor());
    for (acceptor, node) in image.acceptors.iter_mut().zip(nodes) {
        acceptor.max_bal = node.promised().map(|ballot| u8::try_from(ballot.0).expect("small"));
    }
    image
}

/// Accepting is called promising.
fn accepting_is_promising(label: Vec<Action>) -> Vec<Action> {
    let rename = |action| match action {
        Action::Phase2b { acc, bal, .. } => Action::Phase1b { acc, bal },
        other => other,
    };
    label.into_iter().map(rename).collect()
}

#[test]
fn a_wrong_map_is_caught() {
    let wrong = Wrong { map: memory_for_disk, ..Refined::new(SMALL, None).memoized() };
    assert_eq!(failure(&wrong), Some(Failure::SilentChange));

    let make = |scope: &_| Wrong { map: memory_for_disk, ..Sampled::new(*scope, None) };
    let failed = sample(&sampling(200), Sampled::scopes(), make).failed.expect("it is caught");
    assert_eq!(failed.divergence.failure, Failure::SilentChange);
    // A request, its write, and the delivery at which memory runs ahead of the disk.
    assert_eq!(failed.actions.len(), 3, "the schedule has shrunk");
    assert_eq!(failed.config.acceptors, 3, "the cluster has shrunk");
}

#[test]
fn a_wrong_label_is_caught() {
    let wrong = Wrong { label: accepting_is_promising, ..Refined::new(SMALL, None).memoized() };
    assert_eq!(failure(&wrong), Some(Failure::Disabled));

    let make = |scope: &_| Wrong { label: accepting_is_promising, ..Sampled::new(*scope, None) };
    let failed = sample(&sampling(300), Sampled::scopes(), make).failed.expect("it is caught");
    assert_eq!(failed.divergence.failure, Failure::Disabled);
}

#[test]
fn a_lost_label_is_caught() {
    super::a_lost_label_is_caught::<Implementation<Published>>(SMALL);
}

#[test]
fn an_action_that_the_nodes_do_not_offer_needs_its_reason() {
    super::needs_its_reason::<Implementation<Published>>(
        SMALL,
        "the proposer has a value of its own",
    );
}

/// The second proposer asks nobody to accept anything.
fn never_asks(
    node: &Node<Proposal>,
    _: &Event<Node<Proposal>>,
    effects: &mut Vec<Effect<Node<Proposal>>>,
    steps: &mut Vec<Taken<Step<Proposal>>>,
) {
    if node.id() == NodeId(1) {
        let asks =
            |effect: &_| matches!(effect, Effect::Send { message: Message::Accept { .. }, .. });
        effects.retain(|effect| !asks(effect));
        steps.retain(|taken| !matches!(taken.step, Step::Phase2a { .. }));
    }
}

#[test]
fn a_proposal_that_is_never_made_is_no_exception() {
    // All five classes are in force; with one acceptor the search takes no time.
    let scope = PaxosScope { acceptors: 1, crashes: 1, max_ballot: 2, ..SMALL };
    let bug = NodeMutation { effects: never_asks, ..NodeMutation::NONE };
    let refine_it = |bug| {
        let implementation = Implementation::<Published>::new(scope, bug).memoized();
        assert_eq!(implementation.exceptions().len(), 5);
        refine(&implementation, &Options::default())
    };
    let right = refine_it(None).coverage;
    assert_eq!((right.unexplained, right.ambiguous), (0, 0));
    let wrong = refine_it(Some(bug));
    assert_eq!(wrong.gap.map(|gap| gap.failure), Some(Failure::Missing));
    assert_eq!(wrong.coverage.ambiguous, 0);
}

/// A proposer names its proposal once more at each promise that it no longer needs.
fn proposes_again(
    node: &Node<Proposal>,
    event: &Event<Node<Proposal>>,
    _: &mut Vec<Effect<Node<Proposal>>>,
    steps: &mut Vec<Taken<Step<Proposal>>>,
) {
    let Event::Message { message: Message::Promise { ballot, .. }, .. } = *event else { return };
    let Some(proposer) = node.proposer() else { return };
    if let (Phase::Two, Some(&value)) = (proposer.phase(), proposer.wanted())
        && proposer.tried() == Some(ballot)
    {
        steps.push(Taken { step: Step::Phase2a { ballot, value }, after: None });
    }
}

#[test]
fn a_step_at_an_event_that_changes_nothing_is_caught() {
    let bug = Some(NodeMutation { effects: proposes_again, ..NodeMutation::NONE });
    // The implementation tells end and label of an edge from one run ...
    let at_once = Implementation::<Published>::new(SMALL, bug).memoized();
    let outcome = refine(&at_once, &Options::default());
    let divergence = outcome.divergence.expect("it is caught");
    assert_eq!(divergence.failure, Failure::Disabled);
    let path = divergence.path.expect("an edge has a path");
    let (before, after) = match path.steps.as_slice() {
        [.., (_, before), (_, after)] => (before, after),
        _ => panic!("a request comes first"),
    };
    assert!(before == after, "the system itself does nothing");
    // ... and asks the cluster for the end alone, as random schedules and replays do.
    let apart = Refined::new(SMALL, bug).memoized();
    assert_eq!(failure(&apart), Some(Failure::Disabled));
}

#[test]
fn a_trace_with_damaged_bounds_no_longer_applies() {
    let damages = [
        ("proposers", 0),
        ("acceptors", 0),
        ("learners", 0),
        ("values", 0),
        ("all_roles", 1),
        ("all_roles", 2),
        ("max_ballot", 255),
        ("proposers", u32::MAX),
        ("acceptors", u32::MAX),
        ("learners", u32::MAX),
        ("max_ballot", u32::MAX),
        ("crashes", u32::MAX),
        ("values", u32::MAX),
    ];
    super::is_stale_when_damaged("paxos", "paxos/sends-before-write", &damages);
}
