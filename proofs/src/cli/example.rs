//! The sample counterexample that `bisim` prints without arguments: a mutex bug, in sentences.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::common::Preset;

use crate::evidence::BugOptions;
use crate::lock::mutex::bugs::bugs;
use crate::report::fold;
use crate::targets::in_words;

const BUG: &str = "lock/late-sleeper";

/// Injects the bug into the mutex's model, and returns the counterexample that the search finds.
/// Returns `None` if the search misses the bug.
pub(super) fn counterexample(interrupt: &Arc<AtomicBool>) -> Option<String> {
    let bug = bugs().into_iter().find(|bug| bug.slug == BUG)?;
    let mutant = bug.mutants.first()?;
    let options = BugOptions { preset: Preset::Quick, interrupt: Arc::clone(interrupt) };
    let fate = mutant.run(BUG, &options);
    let trace = fate.trace.as_ref().filter(|_| mutant.is_killed(&fate))?;
    let heading = format!(
        "A bug, injected into a model: {}. The search finds this violation of \"{}\":",
        bug.title, fate.by
    );
    let mut lines = vec![fold(&heading, 0)];
    for (number, step) in (1..).zip(&in_words("mutex", trace)?.stem) {
        lines.push(format!("  {number}  {}", step.title()));
        // If a sentence is too long for the terminal, `changed` holds its continuation lines.
        lines.extend(step.changed.iter().map(|rest| format!("     {rest}")));
    }
    Some(lines.join("\n"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_step_is_a_sentence() {
        let text = super::counterexample(&std::sync::Arc::default()).unwrap();
        let (_, steps) = text.split_once("wake-up\":\n").expect(&text);
        assert_eq!(steps.lines().filter(|step| step[5..].starts_with("thread ")).count(), 6);
        assert!(steps.ends_with("although the lock is free"), "{text}");
    }
}
