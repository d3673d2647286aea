//! The verdicts of a search, which must not depend on the number of workers.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_checker::{Classes, Cut, Engine, NO_DEADLOCK, Options, PropertyVerdict, Verdict, check};
use bisim_models::common::StepProperty;

use super::graph::{ENGINES, Graph, with_workers};

#[test]
fn a_violation_ends_the_search_after_its_level() {
    let graph = Graph::new(&[(0, 1), (0, 2), (1, 3), (2, 4), (3, 5)]).bad(&[1]);
    for workers in [1, 2, 3] {
        let ours = graph.run(&with_workers(workers));
        assert_eq!((ours.distinct, ours.depth), (3, 2));
        assert_eq!((ours.cut, ours.verdict()), (Some(Cut::Violation), Verdict::Violated));
        let ours = graph.run(&Options { keep_going: true, ..with_workers(workers) });
        assert_eq!((ours.distinct, ours.depth, ours.cut), (6, 4, None));
        assert_eq!(ours.verdict(), Verdict::Violated);
    }
}

#[test]
fn several_initial_states_may_be_equal() {
    let mut graph = Graph::new(&[(0, 1), (1, 2), (7, 2), (2, 7)]);
    graph.initial = vec![0, 7, 7, 0];
    for workers in [1, 2, 3] {
        let ours = graph.run(&with_workers(workers));
        assert_eq!((ours.distinct, ours.depth, ours.generated), (4, 2, 8));
    }
    let nothing = Graph::default().run(&Options::default());
    assert_eq!((nothing.distinct, nothing.depth, nothing.generated), (0, 0, 0));
}

#[test]
fn an_action_that_is_never_taken_is_vacuous() {
    let mut graph = Graph::chain(3);
    graph.goal.insert(3);
    let classes = || Classes::new(vec!["up", "down"], |_: &u16| 0).stopping_anywhere();
    let ours = check(Arc::new(graph.clone()), &classes(), &Options::default());
    assert_eq!(ours.verdict(), Verdict::Vacuous);
    let taken: BTreeMap<_, _> = ours.actions.iter().map(|a| (a.name, a.taken)).collect();
    assert_eq!(taken, BTreeMap::from([("down", 0), ("up", 3)]));
    graph.goal.clear();
    assert_eq!(graph.run(&Options::default()).verdict(), Verdict::Vacuous, "goal is not reached");
    let cut = graph.run(&Options { max_states: Some(2), ..Options::default() });
    assert_eq!(cut.verdict(), Verdict::Truncated, "what was not reached may come later");
}

/// A step property sees every step, including one to an already visited state and one that leaves
/// the boundary.
#[test]
fn a_property_of_steps_sees_every_step() {
    let edges = [(0, 1), (0, 2), (1, 3), (2, 3), (3, 4), (4, 3), (3, 9)];
    let mut graph = Graph::new(&edges).outside(&[9]);
    graph.goal.insert(0);
    let property = |from: u16, to: u16| StepProperty::<Graph> {
        name: "the step",
        source: "a test",
        applies: true,
        expectation: stateright::Expectation::Sometimes,
        condition: Arc::new(move |_, state, action, next| {
            assert_eq!(action, next, "an action is the state that it leads to");
            (*state, *next) == (from, to)
        }),
    };
    let told = |(from, to), always, options: &Options| {
        let mut property = property(from, to);
        if always {
            let reached = Arc::clone(&property.condition);
            property.expectation = stateright::Expectation::Always;
            property.condition = Arc::new(move |g, s, a, n| !reached(g, s, a, n));
        }
        let classes = Classes::one("edge").stopping_anywhere().with_steps(vec![property]);
        let outcome = check(Arc::new(graph.clone()), &classes, options);
        let complete = outcome.complete();
        (outcome.properties.last().expect("the property of steps comes last").clone(), complete)
    };
    for workers in [1, 2, 3] {
        let options = with_workers(workers);
        for (step, length) in edges.into_iter().zip([1, 1, 2, 2, 3, 4, 3]) {
            let (reached, complete) = told(step, false, &options);
            assert_eq!((reached.verdict, complete), (PropertyVerdict::Reached, true));
            let path = reached.path.expect("it has a path");
            let before = path.steps.iter().rev().nth(1).map_or(0, |(_, state)| *state);
            assert_eq!((before, *path.last(), path.steps.len()), (step.0, step.1, length));
            let (violated, complete) = told(step, true, &options);
            assert_eq!((violated.verdict, complete), (PropertyVerdict::Violated, false));
        }
        assert_eq!(told((0, 3), false, &options).0.verdict, PropertyVerdict::Unreached);
        assert_eq!(told((0, 3), true, &options).0.verdict, PropertyVerdict::Holds);
    }
    for engine in [Engine::StaterightBfs, Engine::StaterightDfs] {
        let options = Options { engine, ..Options::default() };
        assert_eq!(told((3, 4), false, &options).0.verdict, PropertyVerdict::Reached);
        assert_eq!(told((0, 3), false, &options).0.verdict, PropertyVerdict::Unreached);
    }
}

/// A state that has no step is a deadlock, unless it is final. A state whose steps all leave the
/// boundary is not a deadlock.
#[test]
fn a_dead_end_is_a_deadlock_unless_it_is_final() {
    let graph = Graph::new(&[(0, 1), (0, 2), (2, 3), (1, 1), (3, 4), (3, 5), (5, 9)]);
    let graph = graph.outside(&[9]);
    let told = |last: u16, engine, workers| {
        let classes = Classes::one("edge").with_final(move |_, state| *state == last);
        let options = Options { engine, ..with_workers(workers) };
        let outcome = check(Arc::new(graph.clone()), &classes, &options);
        let found = outcome.properties.iter().find(|found| found.name == NO_DEADLOCK);
        let path = found.expect("it is judged").path.clone();
        (outcome.verdict(), path.map(|path| path.steps))
    };
    for engine in ENGINES {
        for workers in [1, 2, 3] {
            let (verdict, steps) = told(0, engine, workers);
            assert_eq!(verdict, Verdict::Violated, "{engine:?}");
            assert_eq!(steps, Some(vec![(2, 2), (3, 3), (4, 4)]), "{engine:?}");
            // The verdict is `Vacuous` because the graph has no goal state.
            assert_eq!(told(4, engine, workers), (Verdict::Vacuous, None), "{engine:?}");
        }
    }
}

#[test]
fn an_interrupt_returns_a_partial_outcome() {
    for engine in ENGINES {
        for workers in [1, 2] {
            let flag = Arc::new(AtomicBool::new(false));
            let mut graph = Graph::chain(60_000);
            graph.edges.truncate(3_000);
            graph.interrupts_at = Some((1_000, Arc::clone(&flag)));
            let options = Options { engine, interrupt: flag, ..with_workers(workers) };
            let outcome = graph.run(&options);
            if engine == Engine::Bisim {
                assert_eq!(outcome.cut, Some(Cut::Interrupt));
                assert!((1_000..3_000).contains(&outcome.distinct), "{}", outcome.distinct);
            } else {
                // Stateright's search may finish before the checker polls the interrupt flag.
                assert!(outcome.cut == Some(Cut::Interrupt) || outcome.distinct == 3_001);
            }
        }
    }
}

#[test]
fn a_panic_of_the_model_is_a_panic_of_check() {
    for engine in ENGINES {
        for workers in [1, 2, 3] {
            let mut graph = Graph::chain(200);
            graph.panics_at = Some(150);
            let options = Options { engine, ..with_workers(workers) };
            let panic = catch_unwind(AssertUnwindSafe(|| graph.run(&options)));
            let payload = panic.expect_err("the panic goes through");
            let message = payload.downcast_ref::<String>().expect("a message with an argument");
            assert_eq!(message, "state 150 cannot be explored", "{engine:?}, {workers} workers");
        }
    }
}
