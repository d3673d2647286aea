//! The channel beside Lamport's FIFO, with the right labels and with a wrong one.

use bisim_models::channel::channel::{Action, Channel};
use bisim_models::channel::fifo::{self, Fifo};
use bisim_models::common::{Params, Preset, Spec as _};
use bisim_proofs::channel::fifo::{ChannelRefinesFifo, Wired};
use bisim_proofs::checker::{Options, Verdict};
use bisim_proofs::refinement::{BoundedRefinement as _, ConcreteState, Refinement, refine};

fn right(capacity: u32) -> ChannelRefinesFifo {
    let params = Params::preset(Channel::PARAMETERS, Preset::Quick);
    let params = params.with("threads", 2).with("rounds", 2).with("capacity", capacity);
    ChannelRefinesFifo::within(&params, None).expect("two threads")
}

/// A refinement whose labels say of a value that is handed over that it is only put in.
struct Wrong(ChannelRefinesFifo);

impl Refinement for Wrong {
    type Concrete = Wired;
    type Abstract = Fifo;

    fn name(&self) -> &'static str {
        "a wrong label"
    }

    fn concrete(&self) -> &Wired {
        self.0.concrete()
    }

    fn specification(&self) -> &Fifo {
        self.0.specification()
    }

    fn map(&self, state: &ConcreteState<Self>) -> fifo::State {
        self.0.map(state)
    }

    fn label(
        &self,
        before: &ConcreteState<Self>,
        action: &Action,
        after: &ConcreteState<Self>,
    ) -> Vec<fifo::Action> {
        let mut label = self.0.label(before, action, after);
        if let Action::Hand { .. } = action {
            label.truncate(2);
        }
        label
    }
}

#[test]
fn the_channel_refines_fifo_and_a_wrong_label_does_not() {
    for capacity in [0, 1, 2] {
        let seen = refine(&right(capacity), &Options::default());
        assert_eq!(seen.refined(), Verdict::Holds, "{:?}", seen.divergence);
        assert!(seen.steps > 0 && seen.divergences == 0);
    }
    assert!(refine(&Wrong(right(1)), &Options::default()).divergences > 0);
}
