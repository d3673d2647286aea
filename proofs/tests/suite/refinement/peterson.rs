//! Peterson's algorithm beside the abstract lock, on every edge.

use bisim_models::classics::peterson::Peterson;
use bisim_models::common::{Params, Preset, Spec as _};
use bisim_proofs::checker::Options;
use bisim_proofs::classics::peterson::PetersonRefinesLock;
use bisim_proofs::refinement::{BoundedRefinement as _, refine};

/// The 42 states of the one stand for all 12 of the other, which are the published counts.
#[test]
fn peterson_reaches_all_of_the_abstract_lock() {
    let params = Params::preset(Peterson::PARAMETERS, Preset::Quick);
    let peterson = PetersonRefinesLock::within(&params, None).expect("a preset");
    let refined = refine(&peterson, &Options::default());
    assert_eq!((refined.states, refined.image, refined.divergences), (42, 12, 0));
    assert!(refined.stutters > 0, "flag and turn are no steps of the lock");
}
