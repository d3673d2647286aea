//! The known bugs of the bakery algorithm.

use bisim_models::classics::mutual_exclusion::bakery::{Action, Bakery, Pc};
use bisim_models::common::Disabled;

use crate::checker::step_with;
use crate::evidence::{Bug, explored, known};

type Mutation = crate::checker::Mutation<Bakery>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![no_choosing(), no_tie_break()]
}

/// Removes `await ~ flag[nxt]` from step `w1`, so a process ignores that another is choosing.
fn no_choosing() -> Bug {
    let model = Mutation::new(|model, state, action| match *action {
        Action::W1(_, Some(other)) if other != action.process() => {
            let mut unseen = state.clone();
            let flag = std::mem::replace(&mut unseen[usize::from(other)].flag, false);
            step_with(model, &unseen, action, |next| next[usize::from(other)].flag = flag)
        }
        _ => None,
    });
    known("classics/no-choosing", "L6")
        .title("a process does not wait while another process is still choosing its number")
        .source("Lamport 1974: choosing")
        .killed_by([explored(model, "mutual exclusion")])
        .harming("mutual exclusion", &[("max_number", 1)])
}

/// Makes step `w2` test `num[self] <= num[nxt]` instead of comparing (number, process id) pairs.
fn no_tie_break() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::W2(process) = action else { return None };
        let me = state[usize::from(process)];
        let other = state[usize::from(me.nxt)].num;
        if me.pc != Pc::W2 || (other != 0 && me.num > other) {
            return Some(Err(Disabled("the other goes first")));
        }
        let mut next = state.clone();
        let changed = &mut next[usize::from(process)];
        changed.unchecked = me.unchecked.without(me.nxt.into());
        changed.pc = Pc::W1;
        Some(Ok(next))
    });
    known("classics/no-tie-break", "L7")
        .title("processes with equal numbers do not break the tie by process id")
        .source("Lamport 1974: (number[j], j)")
        .killed_by([explored(model, "mutual exclusion")])
}
