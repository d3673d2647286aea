//! The search of the locks' models together with the last attempts of their timed calls.

mod model;

use bisim_models::common::{Params, Preset, Spec};
use bisim_proofs::checker::{Check, Verdict};
use bisim_proofs::lock::{mutex, rw_lock, semaphore, wait_group};
use bisim_proofs::threads::Algorithm;

use model::WithLastAttempts;

/// Explores the model of `target` with its last attempts, if its mapping has them.
pub(super) fn explore(target: &str, preset: Preset) -> Result<(), String> {
    match target {
        "mutex" => holds::<mutex::MutexAlgorithm>(preset),
        "rw-lock" => holds::<rw_lock::RwLockAlgorithm>(preset),
        "semaphore" => holds::<semaphore::SemaphoreAlgorithm>(preset),
        "wait-group" => holds::<wait_group::WaitGroupAlgorithm>(preset),
        _ => Ok(()),
    }
}

/// Searches at the bounds of `preset`, and with three threads. The third can sleep while a last
/// attempt takes the lock.
fn holds<A: Algorithm>(preset: Preset) -> Result<(), String> {
    let params = Params::preset(A::Model::PARAMETERS, preset);
    for params in [params.clone().with("threads", 3).with("rounds", 1), params] {
        let model = WithLastAttempts::<A>::new(&params).map_err(|why| why.to_string())?;
        let report = Check::of_spec(model).threads(2).run();
        if report.verdict != Verdict::Holds {
            return Err(format!("with the last attempts of timed calls:\n{report}"));
        }
    }
    Ok(())
}
