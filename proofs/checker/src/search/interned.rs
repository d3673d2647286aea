//! The search of an [actor system](crate::model::actors): each worker explores a model of its own,
//! whose states are packed.

use std::cell::RefCell;
use std::sync::Arc;

use bisim_models::common::Draft;
use stateright::{Model, Property};

use crate::identity::audit::Audit;
use crate::model::actors::{Action, Packed, Stepper, System};
use crate::model::indexed::{Conditions, conditions_by_index};
use crate::search::control::Control;
use crate::search::found::Found;
use crate::search::worker::{self, Eraser, Explore, Search};
use crate::{Classes, Untyped, UntypedModel};

/// The search of an actor system on packed states. With symmetry reduction or step properties, it
/// runs `plain` instead, which searches on the user's own state type.
pub(crate) struct InternedSearch {
    pub(crate) system: Arc<dyn System>,
    pub(crate) model: UntypedModel,
    pub(crate) classes: Classes<UntypedModel>,
    pub(crate) plain: Arc<dyn Explore>,
}

impl Explore for InternedSearch {
    fn run(self: Arc<Self>, control: &Arc<Control>) -> Vec<Found> {
        // Symmetry reduction and step properties need the unpacked state after every step.
        if control.options.symmetry && self.classes.symmetry.is_some()
            || !self.classes.steps.is_empty()
        {
            return Arc::clone(&self.plain).run(control);
        }
        let shared = Arc::clone(control);
        worker::run(control, None, move || self.of_worker(&shared))
    }

    fn system(&self) -> Option<Arc<dyn System>> {
        Some(Arc::clone(&self.system))
    }
}

impl InternedSearch {
    #[expect(clippy::arc_with_non_send_sync, reason = "other searches share one among all workers")]
    fn of_worker(&self, control: &Arc<Control>) -> Arc<Search<Interned>> {
        let names = self.model.properties().into_iter().map(|property| property.name);
        let model = Interned {
            system: Arc::clone(&self.system),
            own: self.model.clone(),
            control: Arc::clone(control),
            of_history: names
                .map(|it| self.classes.of_history.contains(&it).then_some(it))
                .collect(),
            stepper: RefCell::new(Stepper::new(Arc::clone(&self.system))),
        };
        let mut classes = Classes::<Interned>::one("step").stopping_anywhere();
        classes.only_within = self.classes.only_within;
        classes.step = |model, (state, _), &action, next| model.step(state, action, next);
        if let Some(is_final) = self.classes.is_final.clone() {
            classes = classes.with_final(move |model, it| is_final(&model.own, &model.unpack(it)));
        }
        let eraser = Eraser::<Interned> {
            model: self.model.clone(),
            state: |_, model, state| model.unpack(state),
            action: |own, model, &action| own.copy_action(&*model.system.action(action)),
        };
        let mut search = Search::new(Arc::new(model), &classes, None, eraser);
        search.is_packed = true;
        Arc::new(search)
    }
}

/// One worker's model of the actor system, whose states are packed.
struct Interned {
    system: Arc<dyn System>,
    /// The user's own model.
    own: UntypedModel,
    control: Arc<Control>,
    /// For each property, its name if it reads only the history.
    of_history: Vec<Option<&'static str>>,
    stepper: RefCell<Stepper>,
}

impl Interned {
    const CONDITIONS: Conditions<Self, Packed> = conditions_by_index!();

    fn nth<const N: usize>(&self, state: &Packed) -> bool {
        self.holds(N, state)
    }

    #[inline(never)]
    fn holds(&self, property: usize, state: &Packed) -> bool {
        let mut stepper = self.stepper.borrow_mut();
        let Some(name) = self.of_history[property] else {
            return stepper.view(state).holds(property);
        };
        stepper.holds_of_history(property, state).unwrap_or_else(|| {
            panic!("{name:?} reads more than the history; do not name it in `history_only`")
        })
    }

    fn unpack(&self, state: &Packed) -> Untyped {
        self.own.copy_state(self.stepper.borrow_mut().view(state).state())
    }

    fn step(&self, state: &Packed, action: Action, next: &mut Draft<Packed>) -> bool {
        let mut stepper = self.stepper.borrow_mut();
        let audit = self.control.audit.as_ref();
        let must_audit = audit.is_some_and(Audit::is_complete);
        let is_step = stepper.step(state, action, next, must_audit);
        if std::mem::take(&mut stepper.has_recorded)
            && let (replaced, Some((audit, next))) =
                (stepper.replaced.take(), audit.zip(next.written()))
            && (must_audit || replaced.is_some())
        {
            let view = stepper.view(next);
            let shared = || self.own.copy_state(view.state());
            audit.charge(&shared);
            if let Some(replaced) = replaced {
                audit.compare_pair(&shared(), &self.own.copy_state(&*view.state_with(&replaced)));
            }
        }
        is_step
    }
}

impl Model for Interned {
    type State = Packed;
    type Action = Action;

    fn init_states(&self) -> Vec<Packed> {
        self.system.initial()
    }

    fn actions(&self, state: &Packed, actions: &mut Vec<Action>) {
        self.stepper.borrow_mut().actions(state, actions);
    }

    fn next_state(&self, state: &Packed, action: Action) -> Option<Packed> {
        let mut next = Draft::EMPTY;
        self.step(state, action, &mut next).then(|| next.take())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let own = self.own.properties().into_iter().zip(Self::CONDITIONS.concat());
        own.map(|(it, condition)| Property {
            expectation: it.expectation,
            name: it.name,
            condition,
        })
        .collect()
    }

    fn within_boundary(&self, state: &Packed) -> bool {
        self.stepper.borrow_mut().view(state).is_within_boundary()
    }
}
