//! The simulations of the service layer, and the time line of a run.

use std::sync::atomic::AtomicBool;

use bisim_proofs::simulation::{Simulation, services};

#[test]
fn clusters_of_each_size_change_their_members_and_recover() {
    for (name, simulate) in services::all() {
        for nodes in [1, 2, 5] {
            let summary = simulate(&Simulation::of(0, 6, nodes), &AtomicBool::new(false));
            assert_eq!(summary.failed.map(|failed| failed.why), None, "{name}, {nodes} nodes");
            for count in ["changes of members", "reads", "crashes"] {
                assert!(summary.counts[count] > 0, "{name}, {nodes} nodes: no {count}");
            }
        }
    }
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_a_time_line_repeats_its_seed_and_shows_all_of_it() {
    let (simulation, interrupt) = (Simulation::of(1, 1, 5), AtomicBool::new(false));
    for (name, simulate) in services::all() {
        let summary = simulate(&Simulation { shown: true, ..simulation }, &interrupt);
        let timeline = summary.timeline;
        assert_eq!(summary.hash, simulate(&simulation, &interrupt).hash, "{name}");
        assert_eq!(timeline.states().count(), summary.transcript.len());
        let (shown, counts) = (serde_json::to_value(timeline).unwrap(), summary.counts);
        let crashes = shown["roles"].to_string().matches("down").count();
        assert_eq!(crashes as u64, counts["crashes"], "{name}");
        let configurations = shown["members"].as_object().unwrap().len();
        assert_eq!(configurations as u64, counts["changes of members"] + 1, "{name}");
        let decided = &shown["progress"].as_array().unwrap().last().unwrap()[1];
        assert_eq!(*decided, counts["commands decided"], "{name}");
    }
}
