//! `bisim check --mutants`: checks that the same random walks also detect the model's seeded bugs.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use super::plan::Plan;
use crate::checker::walk::WalkedProperty;
use crate::cli::exit::Exit;
use crate::cli::{say, write};
use crate::evidence::MutatedModel;
use crate::report::{Trace, count, line};

/// The number of walks per plan in a quick first pass, which kills most mutants.
const FIRST_WALKS: u64 = 500;
/// This mutant is safe if any two quorums of phase 2 intersect, so no walk could then kill it.
const NEEDS_DISJOINT_QUORUMS: &str = "paxos/quorum-of-phase-2";

/// The counterexample of a mutant.
struct Kill {
    plan: String,
    /// The number of the walk, from 1.
    walk: u64,
    found: WalkedProperty,
}

/// Runs the walks of the plans on each mutant of their models. A survivor makes the check vacuous.
pub(super) fn run(plans: &[Plan<'_>], prints: bool, interrupt: &AtomicBool) -> (Exit, Value) {
    let (mut results, mut killed) = (Vec::new(), 0);
    for plans in plans.chunk_by(|a, b| a.subject.target.name() == b.subject.target.name()) {
        let target = plans[0].subject.target;
        let mutants = target.bugs.iter().flat_map(|bug| bug.mutants.iter().map(|m| (bug.slug, m)));
        let properties = target.model.properties();
        for (slug, mutant) in mutants {
            let Some(model) = mutant.system.model().filter(|it| !it.is_copy()) else { continue };
            if properties.iter().any(|it| it.name == mutant.check && it.fairness.is_some()) {
                say(&format!(
                    "skipped {slug}: random walks rarely violate the temporal property {:?}",
                    mutant.check
                ));
                continue;
            }
            if slug == NEEDS_DISJOINT_QUORUMS && !plans.iter().any(walks_with_disjoint_quorums) {
                say(&format!("skipped {slug}: it needs a phase2_quorum below a majority"));
                continue;
            }
            let kill = kill(plans, (slug, model), mutant.check);
            if interrupt.load(Ordering::Relaxed) {
                say(&format!("interrupted: {killed} of {} mutants were killed", results.len()));
                return (Exit::Interrupted, json!(results));
            }
            let (check, kill) = (mutant.check, kill.as_ref());
            let steps = kill.and_then(|kill| kill.found.trace.as_ref()).map(Trace::len);
            let file = kill.and_then(|kill| write(kill.found.file.as_ref()?));
            if prints {
                let text = match kill.zip(steps) {
                    Some((Kill { plan, walk, .. }, steps)) => {
                        let walk = count(*walk);
                        format!(
                            "  ✓ {slug} · {check} · killed by walk {walk} of {plan}, {steps} steps"
                        )
                    }
                    None => format!("  ! {slug} · {check} · survived: no walk finds this bug"),
                };
                println!("{}", line(&text));
            }
            killed += usize::from(kill.is_some());
            results.push(json!({
                "target": target.name(), "bug": slug, "check": check, "killed": kill.is_some(),
                "by": kill.map(|kill| &kill.plan), "walk": kill.map(|kill| kill.walk),
                "steps": steps, "file": file,
            }));
        }
    }
    let all = results.len();
    let (mark, exit) =
        if killed == all && all > 0 { ("✓", Exit::Holds) } else { ("! vacuous:", Exit::Vacuous) };
    if prints {
        println!("{mark} the random walks kill (detect) {killed} of {all} mutants of the model");
    }
    (exit, json!(results))
}

fn walks_with_disjoint_quorums(plan: &Plan<'_>) -> bool {
    let [quorum, acceptors] = ["phase2_quorum", "acceptors"].map(|it| plan.subject.params.get(it));
    // The value 0 stands for a majority.
    plan.walks.is_some() && quorum > 0 && 2 * quorum <= acceptors
}

/// Returns the first random walk in which `mutant` violates the invariant `check`.
fn kill(
    plans: &[Plan<'_>],
    mutant: (&'static str, &MutatedModel),
    check: &'static str,
) -> Option<Kill> {
    let attempt = |plan: &Plan<'_>, most: u64| {
        let mut options = plan.walks.clone()?;
        (options.count, options.only, options.examples) =
            (options.count.min(most), Some(check), false);
        let report = plan.walk(Some(mutant), &options);
        Some(Kill { plan: plan.name(), walk: report.walks, found: report.violated()?.clone() })
    };
    let round = |most| plans.iter().find_map(|plan| attempt(plan, most));
    round(FIRST_WALKS).or_else(|| round(u64::MAX))
}
