//! Raft.

mod events;
mod figures;

use bisim::raft::Config;
use bisim_models::raft::{self as model, Action};
use bisim_proofs::checker::{Options, Verdict};
use bisim_proofs::cluster::{NodeRefinement, Scope as _};
use bisim_proofs::evidence::ConformOptions;
use bisim_proofs::raft::raft::{Implementation, REFINED, RaftScope, RaftState, SMALL, servers};
use bisim_proofs::refinement::{Failure, refine};
use bisim_proofs::sampling::{Scheduled, sample};

use super::wrong::Wrong;
use super::{failure, sampling};

type Refined = Wrong<Implementation>;

/// For each scope of `REFINED`: states, edges and model states; covered pairs and all pairs.
const COUNTS: [([u64; 3], [u64; 2]); REFINED.len()] = [
    ([54_242, 484_430, 4_676], [340_174, 630_274]),
    ([960_196, 9_222_741, 57_473], [5_784_489, 12_435_576]),
    ([344_357, 3_078_228, 13_892], [1_701_988, 3_276_664]),
    ([391_206, 2_638_038, 5_149], [1_439_558, 2_984_434]),
    ([27_415, 160_400, 5_369], [107_446, 259_294]),
    ([36_759, 318_870, 5_692], [225_842, 480_458]),
    ([250_182, 2_397_546, 11_758], [1_735_496, 3_646_894]),
    ([583_115, 5_493_129, 61_862], [3_511_410, 9_836_544]),
];

/// Checks the small scopes, or the large ones.
fn refines_and_covers(large: bool) {
    for (scope, counts) in REFINED.into_iter().zip(COUNTS) {
        if large == (counts.0[0] > 100_000) {
            assert_eq!(super::refines_and_covers::<Implementation>(scope), counts, "{scope}");
        }
    }
}

#[test]
fn the_shipped_nodes_refine_and_cover_the_model() {
    refines_and_covers(false);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_they_do_so_at_the_larger_bounds() {
    refines_and_covers(true);
}

/// Returns those of the quick, or else of the exhaustive searches that have `Config::recommended`.
fn recommended(quick: bool) -> Vec<RaftScope> {
    let (exhaustive, cases) = (!quick, ConformOptions::FULL_SAMPLE);
    let options = ConformOptions { quick, exhaustive, cases, ..ConformOptions::default() };
    let mut scopes = Implementation::bounds(&options);
    scopes.retain(|scope| {
        let shipped = Config::recommended(scope.config().members);
        // No message of a search comes near the limit on bytes.
        Config { max_bytes: shipped.max_bytes, ..scope.config() } == shipped
    });
    scopes
}

#[test]
fn the_searches_include_the_recommended_configuration() {
    assert_eq!((recommended(true).len(), recommended(false).len()), (1, 2));
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_the_recommended_configuration_refines_the_model_when_messages_overtake() {
    let scope = RaftScope { max_term: 2, room: 2, polls: 1, ..recommended(true)[0] };
    let outcome = refine(&Implementation::new(scope, None).memoized(), &Options::default());
    assert_eq!((outcome.refined(), outcome.states), (Verdict::Holds, 279_975));
}

#[test]
fn random_schedules_conform_and_the_seed_decides_them() {
    super::conforms_on_schedules::<Implementation>();
}

/// The map takes the term that a server remembers for the one that it has written.
fn memory_for_disk(state: &RaftState, mut image: model::State) -> model::State {
    for (id, server) in servers(state) {
        let term = u16::try_from(server.current_term().0).expect("small");
        let server = u8::try_from(id.0).expect("small");
        image.server_mut(server).durable.current_term = term + 1;
    }
    image
}

/// Winning an election is called beginning one.
fn winning_is_beginning(label: Vec<Action>) -> Vec<Action> {
    let rename = |action| match action {
        Action::BecomeLeader { i } => Action::Timeout { i },
        other => other,
    };
    label.into_iter().map(rename).collect()
}

#[test]
fn a_wrong_map_is_caught() {
    let wrong = Wrong { map: memory_for_disk, ..Refined::new(SMALL, None).memoized() };
    assert_eq!(failure(&wrong), Some(Failure::SilentChange));

    let make = |scope: &_| Wrong { map: memory_for_disk, ..Refined::new(*scope, None) };
    let failed = sample(&sampling(200), Refined::scopes(), make).failed.expect("it is caught");
    assert_eq!(failed.divergence.failure, Failure::SilentChange);
    assert_eq!(failed.config.nodes, 3, "the cluster has shrunk");
}

#[test]
fn a_wrong_label_is_caught() {
    let wrong = Wrong { label: winning_is_beginning, ..Refined::new(SMALL, None).memoized() };
    assert_eq!(failure(&wrong), Some(Failure::Disabled));

    let make = |scope: &_| Wrong { label: winning_is_beginning, ..Refined::new(*scope, None) };
    let failed = sample(&sampling(300), Refined::scopes(), make).failed.expect("it is caught");
    assert!(matches!(failed.divergence.failure, Failure::Disabled | Failure::WrongEnd));
}

#[test]
fn a_lost_label_is_caught() {
    super::a_lost_label_is_caught::<Implementation>(SMALL);
}

#[test]
fn an_action_that_the_nodes_do_not_offer_needs_its_reason() {
    super::needs_its_reason::<Implementation>(SMALL, "a candidate asks for votes once");
}

#[test]
fn a_trace_with_damaged_bounds_no_longer_applies() {
    let bounds = SMALL.params();
    let damages: Vec<_> = bounds.iter().map(|(name, _)| (name, u32::MAX)).collect();
    super::is_stale_when_damaged("raft", "raft/answers-before-write", &damages);
}
