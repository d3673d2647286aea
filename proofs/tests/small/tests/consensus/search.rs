//! Every schedule of three nodes within bounds, breadth first.

use std::collections::{HashSet, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use bisim_models::common::Spec;
use bisim_small_harness::{Answer, beat, watched};
use bisim_small_proofs::cluster::{Cluster, Code, Event, Follower, Route, Run};

use super::{Checked, StateOf};

const NODES: usize = 3;
const FEWEST_STATES: usize = 1_000;

/// The bounds of a search. A step that leaves them is still checked.
pub(crate) struct Bounds {
    /// The most terms with an election, or the most ballots.
    pub(crate) attempts: usize,
    /// The most commands, if the algorithm has a log.
    pub(crate) commands: usize,
    /// The most messages in flight. If a call sends more, the network loses any of them.
    pub(crate) in_flight: usize,
    /// The number of states at which the search gives up. The unedited file has far fewer.
    pub(crate) most_states: usize,
    /// Returns whether the messages of a route never arrive.
    pub(crate) is_lost: fn(Route) -> bool,
}

/// Lets the model follow every step of every schedule. A counterexample is a shortest one.
pub(crate) fn explore<A: Checked>(code: Code<A>, bounds: Bounds) -> Answer {
    watched(move || search(&code, &bounds))
}

fn search<A: Checked>(code: &Code<A>, bounds: &Bounds) -> Answer {
    let model = A::model(NODES);
    let first = (Cluster::new(code.clone(), NODES), model.initial().remove(0), Vec::new());
    let most = bounds.most_states;
    let (mut seen, mut queue) = (HashSet::new(), VecDeque::from([first]));
    while let Some((cluster, state, path)) = queue.pop_front().filter(|_| seen.len() <= most) {
        for event in events(&cluster, path.is_empty(), bounds) {
            let (mut next, path) = (cluster.clone(), [&path[..], &[event]].concat());
            beat("a call of a node");
            let step = next.apply(event).expect("the node or the message exists");
            let mut run = Follower { model: &model, state: state.clone(), actions: Vec::new() };
            if A::follow(&model, &mut run, &step, &next).is_err() {
                return Answer::Violated(counterexample(code, &path));
            }
            if A::is_within(&next, &path, bounds) && seen.insert(fingerprint(&next, &run.state)) {
                queue.push_back((next, run.state, path));
            }
        }
    }
    let summary = format!("{}, cluster of {NODES}, explored: {} states", A::FILE.name, seen.len());
    let why = match seen.len() {
        ..FEWEST_STATES => "the nodes are stuck, or the bounds are too narrow",
        states if states > most => "the search is too large: does a value grow without a bound?",
        _ => return Answer::Holds(summary),
    };
    Answer::Undecided(format!("{summary}: {why}"))
}

fn events<A: Checked>(cluster: &Cluster<A>, is_first: bool, bounds: &Bounds) -> Vec<Event> {
    let (names, in_flight) = (cluster.message_names(), cluster.network().len());
    if let Some(&name) = names.iter().find(|name| (bounds.is_lost)(name.route)) {
        return vec![Event::Drop(name)];
    }
    let mut events: Vec<Event> = names.iter().copied().map(Event::Drop).collect();
    if in_flight <= bounds.in_flight {
        events.extend(names.iter().copied().map(Event::Deliver));
        // All nodes start alike, so node 1 stands for whichever acts first. It has both a lower and
        // a higher neighbour.
        let actors = if is_first { 1..2 } else { 0..NODES };
        events.extend(actors.flat_map(|id| A::NODE_EVENTS.iter().map(move |event| event(id))));
    }
    if in_flight < bounds.in_flight {
        events.extend(names.iter().copied().map(Event::Duplicate));
    }
    events
}

/// Returns 64 bits that stand for a state. The order of the messages makes no difference.
fn fingerprint<A: Checked>(cluster: &Cluster<A>, state: &StateOf<A>) -> u64 {
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let network = cluster.network().iter().map(|it| hasher.hash_one(it)).fold(0, u64::wrapping_add);
    hasher.hash_one((cluster.nodes(), network, A::history(state)))
}

/// Describes a path that ends with a difference. A lost message needs no line: it never arrives.
fn counterexample<A: Checked>(code: &Code<A>, path: &[Event]) -> String {
    let mut run = Run::new(code.clone(), NODES);
    path.iter().for_each(|&event| _ = run.play(event));
    let shown = run.played().iter().filter(|played| !matches!(played.event, Event::Drop(_)));
    let mut lines = vec![format!("{}, cluster of {NODES}, explored: violated", A::FILE.name)];
    lines.extend(
        shown.zip(1..).map(|(it, number)| format!("{number:>4}  {}", A::describe(&it.step))),
    );
    lines
        .extend(run.played().iter().flat_map(|played| &played.difference).map(ToString::to_string));
    lines.join("\n")
}
