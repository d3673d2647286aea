//! The end of the tour: the search of Raft's model, on a copy that has the bug of Figure 8.

use model::{Id, Raft, Server, State, Step};
use stateright::{Checker, Expectation, HasDiscoveries, Model};

use crate::programs::Verdict;

#[allow(dead_code)]
mod model {
    include!(concat!(env!("OUT_DIR"), "/raft_without_guard.rs"));
}

/// The line that the copy lacks. It is empty if the model no longer has that line.
const GUARD: &str = env!("REMOVED_GUARD");
const PROPERTY: &str = "a later leader has all committed entries";

/// Returns the bug and its counterexample. Fails if the search does not find one.
pub(crate) fn find() -> Verdict {
    let raft =
        Raft { servers: vec![Server::default(); 3], candidates: 2, max_term: 4, max_index: 1 };
    let is_invariant = |it: &stateright::Property<Raft>| it.expectation == Expectation::Always;
    let property =
        raft.properties().into_iter().filter(is_invariant).find(|it| it.name == PROPERTY);
    let Some(property) = property.filter(|_| !GUARD.is_empty()) else {
        return Ok("skipped, because its line in models/small/raft.rs has changed".to_owned());
    };
    let checker = raft.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    let path =
        checker.discovery(PROPERTY).ok_or("the search has missed the seeded bug")?.into_vec();

    let mut text = format!(
        "A leader commits an entry of an earlier term once a majority has it (Figure 8).\n\
         - {GUARD}\n\
         The counterexample, without its timeouts and votes. An entry is shown by its term.\n\
         {:<63}log 0  log 1  log 2\n",
        ""
    );
    // Stateright's path may go on after the first violation.
    let is_safe = |state| (property.condition)(checker.model(), state);
    let steps = path.windows(2).take_while(|pair| is_safe(&pair[0].0));
    let told = steps.filter_map(|pair| {
        let ((before, action), (after, _)) = (&pair[0], &pair[1]);
        Some((sentence((*action)?, before, after)?, after))
    });
    for (number, (sentence, state)) in (1..).zip(told) {
        let logs = state.servers.iter().map(|server| format!("{:<7}", format!("{:?}", server.log)));
        text += format!("{number:>4}  {sentence:<57}{}", logs.collect::<String>()).trim_end();
        text += "\n";
    }
    Ok(format!("{text}This violates \"{PROPERTY}\"."))
}

/// Describes a step that makes a leader or concerns a log.
fn sentence((id, step): (Id, Step), before: &State, after: &State) -> Option<String> {
    let me = &after.servers[id];
    let what = match step {
        Step::Lead => format!("becomes the leader of term {}", me.term),
        Step::Append => "appends an entry".to_owned(),
        Step::Store { index, .. } => {
            let is_new = before.servers[id].log != me.log;
            let verb = if is_new { "stores" } else { "acknowledges" };
            format!("{verb} the entry of term {}, in term {}", me.term_at(index), me.term)
        }
        Step::Commit { index } => {
            format!("commits the entry of term {}: a majority has it", me.term_at(index))
        }
        _ => return None,
    };
    Some(format!("server {id} {what}"))
}

#[test]
fn the_counterexample_is_that_of_figure_8() {
    let text = find().expect("the search finds the bug");
    for event in ["the entry of term 1, in term 3", "commits the entry of term 1", "of term 4"] {
        assert!(text.contains(event), "{text}");
    }
    assert!(text.lines().count() <= 14, "{text}");
}
