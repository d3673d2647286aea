//! The seeded bug of Dijkstra's algorithm.

use bisim_models::classics::mutual_exclusion::dijkstra::{Action, DijkstraMutex, Pc};

use crate::checker::{Mutation, step_with};
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![turn_suffices()]
}

fn turn_suffices() -> Bug {
    let model = Mutation::new(|mutex: &DijkstraMutex, state, action| {
        let &Action::Li4a(process) = action else { return None };
        step_with(mutex, state, action, |next| next.pc[usize::from(process)] = Pc::Cs)
    });
    known("classics/turn-suffices", "own")
        .title("a process that has the turn enters without checking the other processes' flags")
        .source("Dijkstra 1965, the loop at Li4")
        .killed_by([explored(model, "mutual exclusion")])
}
