//! The type-erased interface through which trace validation steps a model.

use bisim_models::common::{Disabled, Spec};
use serde::Deserialize as _;
use serde_json::Value;

use super::project::project;
use crate::report::{brief, to_value};
use crate::{Untyped, UntypedAction};

/// A type-erased model that can parse logged actions, and say why a step is disabled.
pub(crate) trait Steps: Send + Sync {
    /// Parses a logged action from its JSON form.
    ///
    /// # Errors
    /// If the JSON is not an action of the model.
    fn action(&self, action: &Value) -> Result<UntypedAction, String>;

    /// Returns the state that `action` leads to.
    ///
    /// # Errors
    /// If the action is disabled. The error names the guard that is false.
    fn step(&self, state: &Untyped, action: &UntypedAction) -> Result<Untyped, Disabled>;

    /// See [`Spec::goes_on`].
    fn goes_on(&self, state: &Untyped, action: &UntypedAction, next: &Untyped) -> bool;

    /// Returns whether two states are equal.
    fn are_equal(&self, state: &Untyped, other: &Untyped) -> bool;

    /// Translates a logged action into the model's own. See [`Spec::logged_action`].
    fn translated(&self, state: &Untyped, action: &UntypedAction) -> UntypedAction;

    /// Returns `state` as JSON. Struct fields and sequence items that the logged state `logged`
    /// does not name may be replaced with null.
    fn projected(&self, state: &Untyped, logged: &Value) -> Value;
}

impl<S: Spec> Steps for S {
    fn action(&self, action: &Value) -> Result<UntypedAction, String> {
        let written = action;
        let wrong = |why: String| format!("{why} in {}", brief(written));
        let action = S::Action::deserialize(written).map_err(|why| wrong(why.to_string()))?;
        if let Some(name) = unknown(written, &to_value(&action)) {
            return Err(wrong(format!("unknown argument `{name}`")));
        }
        Ok(untyped::<S>(action))
    }

    fn step(&self, state: &Untyped, action: &UntypedAction) -> Result<Untyped, Disabled> {
        let next = Spec::step(self, state.get(), action.get())?;
        Ok(Untyped::new(next, to_value, 0))
    }

    fn goes_on(&self, state: &Untyped, action: &UntypedAction, next: &Untyped) -> bool {
        Spec::goes_on(self, state.get(), action.get(), next.get())
    }

    fn are_equal(&self, state: &Untyped, other: &Untyped) -> bool {
        state.get::<S::State>() == other.get()
    }

    fn translated(&self, state: &Untyped, action: &UntypedAction) -> UntypedAction {
        self.logged_action(state.get(), action.get()).map_or_else(|| action.clone(), untyped::<S>)
    }

    fn projected(&self, state: &Untyped, logged: &Value) -> Value {
        project(state.get::<S::State>(), logged)
    }
}

fn untyped<S: Spec>(action: S::Action) -> UntypedAction {
    UntypedAction { class: S::class_of(&action), action: Untyped::new(action, to_value, 0) }
}

/// Returns the name of the first non-null field of `written` that `read` lacks, which means that
/// deserialization has ignored it.
fn unknown<'w>(written: &'w Value, read: &Value) -> Option<&'w str> {
    match (written, read) {
        (Value::Object(written), Value::Object(read)) => {
            written.iter().filter(|(_, value)| !value.is_null()).find_map(|(name, value)| {
                read.get(name).map_or(Some(name.as_str()), |read| unknown(value, read))
            })
        }
        (Value::Array(written), Value::Array(read)) => {
            written.iter().zip(read).find_map(|(written, read)| unknown(written, read))
        }
        _ => None,
    }
}
