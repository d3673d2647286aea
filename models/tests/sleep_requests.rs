//! The sleep protocol loses no wake-up if each sleep gets only one notification.
//!
//! The executor adds a counter of *requests* to the model `sleep-protocol`. A worker increments it
//! on its way to sleep. A producer decrements it before it looks for idle workers, and skips the
//! notification if the counter is zero. The shutdown ignores the counter.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::scheduler::sleep_protocol::{self as protocol, Caller, SleepProtocol, Worker};
use stateright::{Checker, HasDiscoveries, Model, Property};

const NO_LOST_WAKE_UP: &str = "no lost wake-up";

struct WithRequests {
    protocol: SleepProtocol,
    /// Returns whether a worker at this program counter makes its request before its next step.
    requests_at: fn(Worker) -> bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    protocol: protocol::State,
    /// The number of requests that no producer has taken.
    requests: u8,
    /// For each worker and then each caller, whether its last step has changed `requests`.
    has_counted: Vec<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    /// A worker requests a notification.
    Request(usize),
    /// A producer takes a request, or returns if there is none.
    Take(usize),
    Protocol(protocol::Action),
}

impl WithRequests {
    /// Returns the step on the counter that the thread of `action` must take first, if any.
    fn step_before(&self, state: &State, action: protocol::Action) -> Option<Action> {
        let thread = self.protocol.lane_of(&action)?;
        match (action, state.protocol.workers.get(thread)) {
            _ if state.has_counted[thread] => None,
            (_, Some(&at)) if (self.requests_at)(at) => Some(Action::Request(thread)),
            (protocol::Action::Look(caller), _) if caller != self.protocol.stopper() => {
                Some(Action::Take(caller.into()))
            }
            _ => None,
        }
    }
}

impl Model for WithRequests {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let threads = self.protocol.lanes().len();
        let wrap = |protocol| State { protocol, requests: 0, has_counted: vec![false; threads] };
        self.protocol.initial().into_iter().map(wrap).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let mut candidates = Vec::new();
        self.protocol.candidates(&state.protocol, &mut candidates);
        for action in candidates {
            actions.push(self.step_before(state, action).unwrap_or(Action::Protocol(action)));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Request(worker) => {
                next.requests += 1;
                next.has_counted[worker] = true;
            }
            Action::Take(producer) if state.requests > 0 => {
                next.requests -= 1;
                next.has_counted[state.protocol.workers.len() + producer] = true;
            }
            Action::Take(producer) => next.protocol.callers[producer] = Caller::Idle,
            Action::Protocol(action) => {
                next.protocol = self.protocol.step(&state.protocol, &action).ok()?;
                next.has_counted[self.protocol.lane_of(&action)?] = false;
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(NO_LOST_WAKE_UP, |_, state: &State| !state.protocol.is_stuck()),
            Property::sometimes("a push skips a woken worker", |_, state: &State| {
                let protocol::State { workers, callers, .. } = &state.protocol;
                let will_take = callers[0] == Caller::Looking && !state.has_counted[workers.len()];
                will_take && state.requests == 0 && workers.contains(&Worker::Retiring)
            }),
            Property::sometimes("a request outlasts its sleep", |_, state: &State| {
                state.requests > state.protocol.idle
            }),
        ]
    }
}

/// Searches the model with these numbers of workers, of producers and of tasks for each producer.
fn search(bounds: [u32; 3], requests_at: fn(Worker) -> bool) -> impl Checker<WithRequests> {
    let [workers, producers, rounds] = bounds;
    let params = Params::preset(SleepProtocol::PARAMETERS, Preset::Quick);
    let params =
        params.with("workers", workers).with("producers", producers).with("rounds", rounds);
    let protocol = SleepProtocol::new(&params).expect("the bounds are in range");
    let model = WithRequests { protocol, requests_at };
    model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join()
}

/// Returns whether a worker is where the code makes its request: after the announcement, and
/// before the last search.
fn as_shipped(at: Worker) -> bool {
    matches!(at, Worker::Rechecking(_))
}

#[test]
fn no_wake_up_is_lost() {
    search([2, 1, 3], as_shipped).assert_properties();
    search([2, 2, 1], as_shipped).assert_properties();
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_no_wake_up_is_lost_among_three_workers() {
    search([3, 1, 2], as_shipped).assert_properties();
}

#[test]
fn a_request_before_the_announcement_loses_a_wake_up() {
    // In the code, the announcement includes the reading of the epoch.
    search([2, 1, 3], |at| at == Worker::Announcing).assert_any_discovery(NO_LOST_WAKE_UP);
    search([2, 1, 3], |at| at == Worker::Noting).assert_any_discovery(NO_LOST_WAKE_UP);
}

#[test]
fn a_request_after_the_last_search_loses_a_wake_up() {
    search([2, 1, 3], |at| matches!(at, Worker::Waiting(_))).assert_any_discovery(NO_LOST_WAKE_UP);
}
