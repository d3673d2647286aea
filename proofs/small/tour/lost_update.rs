//! Checks the lost update that the chapter on the distributed lock shows.

use bisim_small_models::lease_lock::{Action, LeaseLock, State};
use stateright::Model;

const CHAPTER: &str = include_str!("../../../docs/algorithms/lease-lock.md");
const LOCK: LeaseLock = LeaseLock { clients: 2, ttl: 1, margin: 0, max_token: 2 };

/// Runs the chapter's steps in the model. Returns the last state, or the number of a refused step.
fn replay(reads_raise_the_fence: bool) -> Result<State, usize> {
    let block = CHAPTER.split("\"no update is lost\" counterexample:\n").nth(1).unwrap();
    let mut state = LOCK.init_states().remove(0);
    for (number, line) in (1_usize..).zip(block.lines().take_while(|&line| line != "```")) {
        let mut actions = Vec::new();
        LOCK.actions(&state, &mut actions);
        let is_shown = |it: &Action| line == format!("{number:>4}  {}", LOCK.format_action(it));
        let (action, fence) = (actions.into_iter().find(is_shown).expect(line), state.fence);
        state = LOCK.next_state(&state, action).ok_or(number)?;
        if matches!(action, Action::Read(_)) && !reads_raise_the_fence {
            state.fence = fence;
        }
    }
    Ok(state)
}

#[test]
fn the_chapters_run_loses_an_update_unless_reads_raise_the_fence() {
    let invariant = LOCK.property("no update is lost").condition;
    assert!(!invariant(&LOCK, &replay(false).unwrap()));
    assert!(CHAPTER.contains(&format!("refuses step {}", replay(true).unwrap_err())));
}
