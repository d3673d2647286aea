//! The progress that `Member` promises, checked in virtual time and without a model.
//!
//! Clients that keep writing, and retry elsewhere, hide a stalled member. So here most requests are
//! sent once and have a deadline, and after each scenario the idle cluster must converge.

mod driver;
mod run;
mod scenarios;

use bisim_proofs::checker::heartbeat;

pub(super) use driver::Tested;
use run::{Outcome, Run};

/// The default number of seeds for each core.
pub(super) const SEEDS: u32 = 30;

type Scenario<'a, C> = (&'a str, &'a dyn Fn(&mut Run<C>) -> Outcome);

/// Runs every scenario with one seed.
pub(super) fn check<C: Tested>(seed: u64) -> Outcome {
    let scenarios: &[Scenario<'_, C>] = &[
        ("no faults", &Run::no_faults),
        ("brief outage", &Run::brief_outage),
        ("random faults", &Run::random_faults),
        ("single requests", &Run::single_requests),
        ("second outage", &Run::brief_outage),
        ("absent follower", &Run::absent_follower),
        ("isolated member", &Run::isolated_member),
        ("unreachable voter", &Run::unreachable_voter),
        ("slow machines", &Run::slow_machines),
        ("steady load", &Run::steady_load),
        ("slow links", &Run::slow_links),
        ("star", &Run::star),
        ("no further faults", &Run::no_faults),
        ("power failure", &Run::power_failure),
        ("replacement", &Run::replacement),
    ];
    play([3, 1, 5, 3, 2][(seed % 5) as usize], seed, scenarios)?;
    play::<C>(3, seed, &[("catch-up under load", &Run::catch_up_under_load)])?;
    play::<C>(3, seed, &[("slow restore", &Run::slow_restore)])?;
    for writes in 0..4 {
        play::<C>(3, seed, &[("hung disk", &|run| run.hung_disk(writes))])?;
    }
    // The other cores elect no leader if each write outlasts an election timeout.
    if C::LINKS { play::<C>(3, seed, &[("slow disks", &Run::slow_disks)]) } else { Ok(()) }
}

/// Founds a cluster, and takes it through the scenarios. A failure describes each running node.
fn play<C: Tested>(voters: u32, seed: u64, scenarios: &[Scenario<'_, C>]) -> Outcome {
    let mut run = Run::new(voters, seed);
    let founding: Scenario<'_, C> = ("founding", &Run::founding);
    for (name, scenario) in [founding].iter().chain(scenarios) {
        heartbeat::beat();
        if let Err(why) = scenario(&mut run).and_then(|()| run.heal()) {
            let nodes = run.script.nodes().map(|(id, it)| {
                let (role, applied, leader, fault) =
                    (it.role(), it.applied(), it.leader(), it.fault());
                format!("\n{id}: {role:?}, applied {applied}, leader {leader:?}, fault {fault:?}")
            });
            return Err(format!("in the scenario \"{name}\": {why}{}", nodes.collect::<String>()));
        }
    }
    Ok(())
}
