//! The way in which a thread's step differs from the model.

use serde_json::Value;

use crate::report::{Change, Reason, brief, changes, from_debug};

/// Says how code and model differ, without the thread and its step.
pub(super) fn of(how: &Reason) -> String {
    match how {
        Reason::Values { what, code, model } => differing_fields(code, model)
            .unwrap_or_else(|| format!("{what} {code} in the code, but {model} in the model")),
        _ => format!("{how:#}"),
    }
}

/// Names the fields in which the `Debug` forms of two structs differ. Returns `None` unless both
/// are structs of one name.
fn differing_fields(code: &str, model: &str) -> Option<String> {
    model.find('{')?;
    let [code, model] = [code, model].map(|text| from_debug(&format_args!("{text}")));
    let describe = |Change { path, before, after }: &Change| {
        let (_name, field) = path.split_once('.')?;
        let show = |value: &Option<Value>| value.as_ref().map(brief);
        Some(format!("{field} is {} in the code, but {} in the model", show(before)?, show(after)?))
    };
    let fields: Option<Vec<_>> = changes(&code, &model).iter().map(describe).collect();
    Some(fields?.join("; "))
}

#[test]
fn a_difference_names_its_fields() {
    for (code, model, expected) in [
        ("Word { a: 1, b: 0 }", "Word { a: 1, b: 2 }", "b is 0 in the code, but 2 in the model"),
        (
            "Some(Seen { closed: true })",
            "Some(Seen { closed: false })",
            "closed is true in the code, but false in the model",
        ),
        ("true", "false", "it is true in the code, but false in the model"),
    ] {
        let [what, code, model] = ["it is", code, model].map(str::to_owned);
        assert_eq!(of(&Reason::Values { what, code, model }), expected);
    }
}
