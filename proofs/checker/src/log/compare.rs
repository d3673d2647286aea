//! Compares the state that a line reports with the model's.

use serde_json::Value;

use crate::report::{brief, shortened};

/// A difference between a logged state and the model's state.
pub(super) struct Differs {
    pub(super) why: String,
    /// True if the logged state counts as malformed, for example because it names an unknown field
    /// or puts a number in quotes. False for an ordinary mismatch.
    pub(super) unknown: bool,
}

/// Compares the logged state `told` with the model's `state`. A logged object may name only some of
/// the fields, or only some items of a list by their indices.
pub(super) fn compare(path: &str, told: &Value, state: &Value) -> Result<(), Differs> {
    let join = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
    match (told, state) {
        (Value::Object(told), Value::Object(fields)) => told.iter().try_for_each(|(key, told)| {
            let Some(field) = fields.get(key) else {
                let names: Vec<_> = fields.keys().map(String::as_str).collect();
                let why = format!(
                    "the model's state has no field {}, only {}",
                    join(key),
                    names.join(", ")
                );
                // An object with one field may be an enum variant, and another state may have the
                // logged variant. So the field counts as unknown only if the object has several.
                return Err(Differs { why, unknown: fields.len() > 1 });
            };
            compare(&join(key), told, field)
        }),
        (Value::Object(told), Value::Array(items)) => told.iter().try_for_each(|(key, told)| {
            let item = key.parse().ok().and_then(|place: usize| items.get(place));
            let why =
                || format!("{path} has no index {key} in the model: its length is {}", items.len());
            compare(&join(key), told, item.ok_or_else(|| Differs { why: why(), unknown: false })?)
        }),
        (Value::Array(told), Value::Array(items)) if told.len() == items.len() => {
            let mut items = (0_usize..).zip(told.iter().zip(items));
            items.try_for_each(|(place, (told, item))| {
                compare(&join(&place.to_string()), told, item)
            })
        }
        _ if told == state => Ok(()),
        // Some languages write every number with a fraction.
        (Value::Number(told), _) if told.is_f64() && told.as_f64() == state.as_f64() => Ok(()),
        (Value::String(text), Value::Number(_) | Value::Bool(_))
            if text.parse::<Value>().is_ok() =>
        {
            let why = format!("{path} is the string {told} in the log: write it without quotes");
            Err(Differs { why, unknown: true })
        }
        _ if path.is_empty() && state.is_object() => {
            let why = "`state` must be an object with fields of the model's state".to_owned();
            Err(Differs { why, unknown: true })
        }
        _ => {
            let (told, state) = (shortened(&brief(told)), shortened(&brief(state)));
            let why = format!("{path} is {told} in the log, and {state} in the model");
            Err(Differs { why, unknown: false })
        }
    }
}
