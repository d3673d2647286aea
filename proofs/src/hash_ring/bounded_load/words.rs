//! The states and steps of the model of bounded loads, in plain words.

use bisim_models::common::{Params, SmallSet, Spec};
use bisim_models::hash_ring::bounded_load::{Action, BoundedLoad, State, load};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, last_step, named, news};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

pub(super) fn fault(params: &Params, trace: &Trace) -> Option<String> {
    let model = BoundedLoad::new(params).ok()?;
    let (_, state) = last_step::<State>(trace)?;
    let (capacity, due) = (model.capacity_in(&state), model.placement(&state));
    let mut loads = state.bins.iter().map(|bin| (bin, load(&state.placed, bin as u8)));
    if let Some((bin, load)) = loads.find(|(_, load)| *load > capacity) {
        return Some(format!(
            "bin {bin} holds {}, but its capacity is {capacity}",
            counted(load, "ball")
        ));
    }
    let ball = state.balls.iter().find(|&ball| state.placed[ball] != due[ball])?;
    Some(format!(
        "ball {ball} belongs in {}, whose capacity is {capacity}",
        named("bin", due[ball])
    ))
}

fn describe(state: &State) -> String {
    let points = each("bin", &state.bin_slots, |slot| format!("hashes to position {slot}"));
    format!("the ring has {}{}; {points}", named("bin", state.bins.iter()), placement(state))
}

fn placement(state: &State) -> String {
    let place = |ball| format!("; ball {ball} is in {}", named("bin", state.placed[ball]));
    state.balls.iter().map(place).collect()
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let only_in = |one: SmallSet, other: SmallSet| one.iter().find(|&id| !other.contains(id));
    let event = match action {
        Action::AddBin(_) => format!("bin {} joins", only_in(after.bins, before.bins)?),
        Action::RemoveBin(_) => format!("bin {} leaves", only_in(before.bins, after.bins)?),
        Action::Place(_) => {
            let ball = only_in(after.balls, before.balls)?;
            format!("ball {ball} arrives at position {}", after.ball_slots.get(ball)?)
        }
        Action::Remove(_) => format!("ball {} is removed", only_in(before.balls, after.balls)?),
    };
    Some(event + &news(&placement(before), &placement(after)))
}
