//! The known bugs of allocators.

use bisim_models::scheduler::resource_allocator::{Action, ResourceAllocator};

use crate::evidence::{Bug, explored, known};

type Mutation = crate::checker::Mutation<ResourceAllocator>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![allocator_without_schedule(), allocated_in_any_order()]
}

/// In the mutant, `Allocate` ignores the schedule, as in `SimpleAllocator.tla`.
fn allocator_without_schedule() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let &Action::Allocate { client, set } = action else { return None };
        Some(model.give(state, client.into(), set))
    });
    known("scheduler/allocator-without-schedule", "W14")
        .title(
            "the allocator gives free resources to any client, so a client can starve under weak \
             fairness",
        )
        .source("tlaplus/Examples, allocator: SimpleAllocator.tla asks for strong fairness")
        .killed_by([explored(model, "ClientsWillObtain")])
        .note("Under strong fairness (--set fairness=strong), every client obtains its resources.")
}

/// In the mutant, `Allocate` ignores the requests of clients that are earlier in the schedule.
fn allocated_in_any_order() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let &Action::Allocate { client, set } = action else { return None };
        state.sched.contains(&client).then(|| model.give(state, client.into(), set))
    });
    known("scheduler/allocated-in-any-order", "W15")
        .title("the allocator ignores the order of its schedule, so a client can starve")
        .source("tlaplus/Examples, allocator: the guard of Allocate")
        .killed_by([explored(model, "AllocatorInvariant")])
        .harming("ClientsWillObtain", &[])
}
