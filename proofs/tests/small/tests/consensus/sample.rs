//! Random runs with loss, duplication and restarts, in which the model follows every event.

use std::cell::RefCell;

use bisim_conformance::{Calls, Lockstep, Report, Test, Verdict};
use bisim_models::common::Spec;
use bisim_small_harness::{Answer, Sampling, StatesOnly, beat, watched};
use bisim_small_proofs::cluster::{Cluster, Code, Event, MessageName, ModelRun};

use super::schedule::{Call, Conditions, any_call};
use super::{Checked, calm};

/// The sizes of the clusters, each with its runs as a percentage of those with three nodes. Some
/// wrong majorities show only with an even size.
const SIZES: [(usize, u64); 5] = [(3, 100), (5, 15), (4, 4), (2, 4), (1, 4)];

/// Samples clusters of each size, and stops at the first that fails. The number of cases is that of
/// the runs with three nodes.
pub(crate) fn sample<A: Checked>(code: Code<A>, sampling: Sampling) -> Answer {
    watched(move || {
        let (mut summary, missed) = (Vec::new(), RefCell::new(A::KINDS.to_vec()));
        for (nodes, percent) in SIZES {
            let cases = (u64::from(sampling.cases(A::CASES)) * percent).div_ceil(100) as u32;
            let test = sampling.test(A::CASES).cases(cases).max_steps(A::EVENTS_PER_NODE * nodes);
            let report = sample_size(&test, &code, nodes, &missed);
            let text = format!("{}, cluster of {nodes}, {report}", A::FILE.name);
            match report.verdict() {
                Verdict::Holds => summary.extend(text.lines().next().map(str::to_owned)),
                Verdict::Violated if text.contains("broken rule") || text.contains("invariant") => {
                    return Answer::Violated(text);
                }
                Verdict::Violated => {
                    let rule = format!("broken rule: No event makes a {} panic", A::NODE);
                    return Answer::Violated(format!("{text}\n{rule}"));
                }
                Verdict::Vacuous => missed.borrow_mut().push("a step in each size of cluster"),
                _ => return Answer::Undecided(text),
            }
        }
        Answer::unless_vacuous(summary.join("\n"), &missed.into_inner())
    })
}

/// The situations that no run has reached before its faults ended, such as a kind of message.
type Missed = RefCell<Vec<&'static str>>;

fn sample_size<A: Checked>(test: &Test, code: &Code<A>, nodes: usize, missed: &Missed) -> Report {
    let model = StatesOnly::new(A::model(nodes));
    let report = test.calls(&calls(&model, code, nodes, missed).check_last(|world, lockstep| {
        calm::run(&model.spec, &mut world.cluster, &mut Beside(lockstep))
    }));
    // The fault-free rounds do not shrink, so prefer a counterexample without them.
    if report.to_string().contains("after the last step") {
        let without = test.calls(&calls(&model, code, nodes, missed));
        if without.verdict() == Verdict::Violated {
            return without;
        }
    }
    report
}

fn calls<'a, A: Checked>(
    model: &'a StatesOnly<A::Model>,
    code: &'a Code<A>,
    nodes: usize,
    missed: &'a Missed,
) -> Calls<'a, StatesOnly<A::Model>, World<A>, Call> {
    Calls::new(
        model,
        move |_| World { cluster: Cluster::new(code.clone(), nodes), conditions: None },
        |world| any_call(&world.cluster, world.conditions),
        |world, call, lockstep| {
            if let Call::Event(Event::Deliver(name)) = call {
                missed.borrow_mut().retain(|kind| *kind != name.route.kind);
            }
            world.call(&model.spec, *call, lockstep)
        },
    )
    .only_if(|world, call| !matches!(call, Call::Event(event) if world.resolve(*event).is_none()))
    .guards_in_next_state()
}

struct World<A: Checked> {
    cluster: Cluster<A>,
    conditions: Option<Conditions>,
}

impl<A: Checked> World<A> {
    /// Makes one call, and lets the model follow it.
    fn call(
        &mut self,
        model: &A::Model,
        call: Call,
        lockstep: &mut Lockstep<'_, StatesOnly<A::Model>>,
    ) -> Result<(), String> {
        let event = match call {
            Call::Event(event) => self.resolve(event).expect("the precondition holds"),
            Call::Change(conditions) => {
                self.conditions = Some(conditions);
                return Ok(());
            }
        };
        // If the node panics, the first sentence stays.
        lockstep.describe(|| self.cluster.announce(event).unwrap_or_default());
        beat("a call of a node");
        let step = self.cluster.apply(event).expect("the event is resolved");
        lockstep.describe(|| A::describe(&step));
        A::follow(model, &mut Beside(lockstep), &step, &self.cluster).map_err(|it| it.to_string())
    }

    /// Returns the event that happens instead of this one. Shrinking may have removed the message
    /// that it names, and the oldest message of the same route then takes its place.
    fn resolve(&self, event: Event) -> Option<Event> {
        let nearest = |MessageName { route, age }| {
            let count = self.cluster.network().iter().filter(|it| A::route(it) == route).count();
            Some(MessageName { route, age: age.min(count.checked_sub(1)?) })
        };
        match event {
            Event::Deliver(name) => nearest(name).map(Event::Deliver),
            Event::Drop(name) => nearest(name).map(Event::Drop),
            Event::Duplicate(name) => nearest(name).map(Event::Duplicate),
            _ => Some(event),
        }
    }
}

/// Lets a mapping drive the model of `bisim-conformance`, which checks the properties of states.
struct Beside<'a, 'b, M: Spec>(&'a mut Lockstep<'b, StatesOnly<M>>);

impl<M: Spec> ModelRun<M> for Beside<'_, '_, M> {
    fn state(&self) -> &M::State {
        self.0.state()
    }

    fn take(&mut self, action: M::Action) -> Result<(), String> {
        self.0.take(action)
    }
}
