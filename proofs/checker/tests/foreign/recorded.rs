//! Temporal properties on the graph that the search has recorded.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use bisim_checker::{Fairness, Options, TemporalProperty, Verdict, check, fingerprint};

use super::{Small, classes, searches};

#[test]
fn the_model_is_explored_once() {
    static STEPS: AtomicU64 = AtomicU64::new(0);
    let tree = Small::new(1u32, |&n, action| {
        STEPS.fetch_add(1, Relaxed);
        (n < 1 << 15).then_some(2 * n + u32::from(action))
    });
    let report = tree.eventually(|_, &n| n >= 1 << 15).report(&searches()[1]);
    report.assert_holds();
    // One exploration calls `next_state` twice per state, and the determinism check adds a few
    // calls. A second exploration would raise that to four calls per state.
    assert!(STEPS.load(Relaxed) < 3 * report.outcome.distinct, "{STEPS:?}");
}

/// Stateright's engine records no graph, so the checker explores the model again to build one. The
/// graph that Bisim's engine records must give the same results.
#[test]
fn a_recording_gives_the_graph_and_the_lassos_of_a_second_exploration() {
    for seed in 0..60u64 {
        let states = if seed < 2 { 20_000 } else { seed };
        let random = Small::new(0u32, move |n, action| {
            let dice = fingerprint(&(seed, n, action));
            (dice >> 60 > 0).then_some((dice % states) as u32)
        });
        let model = Small { within: |n| n % 23 != 22, ..random };
        let model = Arc::new(model.eventually(|_, n| n % 3 == 1).eventually(|_, &n| n > 0));
        let fairness = Fairness::strong("each action", |_, _, &action: &u8| Some(action.into()));
        let again = TemporalProperty::each_always_eventually(2, "again", "", |_, &n: &u32, i| {
            n as usize % 7 == i
        });
        let classes = classes().with_temporal(vec![again.under(&fairness)]);
        let [one, three, second] = searches().map(|options| {
            let options = Options { max_depth: (seed % 5 == 4).then_some(4), ..options };
            let outcome = check(Arc::clone(&model), &classes, &options);
            let graph = outcome.graph.unwrap();
            (graph.edges, graph.left_boundary, format!("{:?}", outcome.properties))
        });
        assert_eq!((&one, &three), (&second, &second), "seed {seed}");
    }
}

/// The checker decides an `eventually` without a graph until it meets a possible counterexample or
/// the boundary. In these layered models, that happens late for some seeds and never for others.
#[test]
fn an_eventually_is_decided_alike_with_and_without_a_graph() {
    let mut verdicts = Vec::new();
    for seed in 0..150u64 {
        let layers = Small::new((0u64, 0u64), move |&(layer, node), action| {
            let random = fingerprint(&(seed, layer, node, action));
            match random >> 58 {
                0 => Some((random % (layer + 1), node)),
                1..4 => None,
                _ => (layer < 7).then_some((layer + 1, random % 4)),
            }
        });
        let model = Small { within: |&state| state != (5, 3), ..layers.clone() };
        let model = if seed % 4 == 0 { model } else { layers };
        let model = Arc::new(model.eventually(|_, it| it.0 > 1).eventually(|_, it| it.0 > 5));
        let [one, three, second] = searches().map(|options| {
            let outcome = check(Arc::clone(&model), &classes(), &options);
            let graph = outcome.graph.unwrap();
            verdicts.push(outcome.verdict());
            (graph.edges, graph.left_boundary, format!("{:?}", outcome.properties))
        });
        assert_eq!((&one, &three), (&second, &second), "seed {seed}");
    }
    let all = [Verdict::Holds, Verdict::Violated, Verdict::Truncated];
    assert!(all.iter().all(|verdict| verdicts.contains(verdict)));
}
