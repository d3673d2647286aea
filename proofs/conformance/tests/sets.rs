//! Stateright's sets hash without their length, so a member of `yes` hashes like one of `no`.

#![expect(clippy::disallowed_types, reason = "other people's models use it")]

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::cluster::{Cluster, ClusterState, SentSet};
use bisim_conformance::{Refines, Report, Test};
use serde::{Deserialize, Serialize};
use stateright::Model;
use stateright::util::HashableHashSet;

use super::ends;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Votes {
    yes: HashableHashSet<u8>,
    no: HashableHashSet<u8>,
    has_committed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Action {
    Yes,
    No,
    Commit,
}

const ACTIONS: [Action; 3] = [Action::Yes, Action::No, Action::Commit];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Bug {
    CommitsAfterNo,
    StoresNoAsYes,
}

/// The rules of a coordinator with one participant. Without a bug, they are also the model.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Coordinator(Votes, Option<Bug>);

impl Model for Coordinator {
    type State = Votes;
    type Action = Action;

    fn init_states(&self) -> Vec<Votes> {
        vec![Votes::default()]
    }

    fn actions(&self, _: &Votes, actions: &mut Vec<Action>) {
        actions.extend(ACTIONS);
    }

    fn next_state(&self, votes: &Votes, action: Action) -> Option<Votes> {
        let mut next = votes.clone();
        let has_voted = votes.yes.len() + votes.no.len() > 0;
        let may_commit = votes.no.is_empty() || self.1 == Some(Bug::CommitsAfterNo);
        match action {
            Action::Commit if has_voted && may_commit => next.has_committed = true,
            _ if has_voted || action == Action::Commit => return None,
            Action::No if self.1 != Some(Bug::StoresNoAsYes) => next.no.extend([0]),
            _ => next.yes.extend([0]),
        }
        Some(next)
    }
}

impl Protocol for Coordinator {
    type Durable = ();
    type Record = ();
    type Message = ();
    type Request = Action;
    type Reply = ();
    type Timer = ();
    type Step = Action;
    type Ignored = ();

    fn apply((): &mut (), (): &()) {}

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        if let Event::Request(action) = event
            && let Some(next) = self.next_state(&self.0, action)
        {
            self.0 = next;
            out.step(None, || action);
        }
    }
}

fn refine(bug: Option<Bug>) -> Report {
    let cluster = Cluster::new(vec![Coordinator(Votes::default(), bug)], SentSet::default())
        .with_requests(ACTIONS.map(|action| (NodeId(0), action)).into());
    let votes =
        |state: &ClusterState<Coordinator, _>| state.sites[0].node.clone().unwrap_or_default().0;
    Test::new().refine(&Refines::new(cluster, Coordinator::default(), votes, |_, step| [*step]))
}

#[test]
fn a_member_of_one_set_is_not_taken_for_a_member_of_the_next() {
    ends(&refine(None), Holds, "model steps");
    assert_eq!(ends(&refine(Some(Bug::CommitsAfterNo)), Violated, "returns None").len(), 2);
    assert_eq!(ends(&refine(Some(Bug::StoresNoAsYes)), Violated, "yes").len(), 1);
}
