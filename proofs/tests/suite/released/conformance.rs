//! A user of the items that 843faef2 added to `bisim-conformance`.

use bisim_conformance::evidence::ConformOptions;
use bisim_conformance::simulation::Simulation;
use bisim_conformance::threads::{ActionOf, Algorithm, At, Mapping, StateOf};

/// Compiles only while `last_attempt` keeps its signature.
fn _last_attempt<A: Algorithm>(
    mapping: &mut impl Mapping<A>,
    at: &At<'_, A>,
    actions: &[ActionOf<A>],
) -> Option<(StateOf<A>, Vec<ActionOf<A>>)> {
    mapping.last_attempt(at, &actions[0], actions)
}

#[test]
fn the_defaults_of_the_command_are_constants() {
    assert_eq!([ConformOptions::FULL_SAMPLE, Simulation::NODES], [1_000_u32, 5]);
}
