//! The headline of a run of threads that has diverged from its model.

use serde_json::Value;

use crate::report::{Change, brief, changes, from_debug};

/// Rewords "divergence: THREAD did STEP: MESSAGE", where the step has this `number`. Returns any
/// other text unchanged.
pub(super) fn of_divergence(text: &str, number: usize) -> String {
    let Some(difference) = difference(text) else { return text.to_owned() };
    format!("code and model differ at step {number}: {difference}")
}

/// Rewords the MESSAGE of a divergence. Returns `None` for any other text.
pub(super) fn difference(text: &str) -> Option<String> {
    let message = text.strip_prefix("divergence: ").and_then(after_step)?;
    Some(match message.split_once(", in the model ") {
        Some((code, model)) => differing_fields(code, model)
            .unwrap_or_else(|| format!("{code} in the code, but {model} in the model")),
        None => message.to_owned(),
    })
}

/// Returns the text after the first colon outside parentheses, because a call may have fields.
fn after_step(text: &str) -> Option<&str> {
    let mut parts = text.match_indices(": ").map(|(at, _)| (&text[..at], &text[at + 2..]));
    let (_, message) =
        parts.find(|(step, _)| step.matches('(').count() == step.matches(')').count())?;
    Some(message)
}

/// Names the fields in which two structs differ. `model` is the `Debug` form of one, and `code`
/// ends with that of the other. Returns `None` unless both are structs of one name.
fn differing_fields(code: &str, model: &str) -> Option<String> {
    let opening = &model[..=model.find('{')?];
    let code = &code[code.find(opening)?..];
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
fn a_headline_names_what_differs() {
    for (reported, expected) in [
        (
            "Swap(old=1 new=2): it saw Word { a: 1, b: 0 }, in the model Word { a: 1, b: 2 }",
            "b is 0 in the code, but 2 in the model",
        ),
        (
            "Put: it is Some(Seen { closed: true }), in the model Some(Seen { closed: false })",
            "closed is true in the code, but false in the model",
        ),
        (
            "End(Got { value: 1 }): it was taken: true, in the model false",
            "it was taken: true in the code, but false in the model",
        ),
        ("Expire: the model has no such step", "the model has no such step"),
    ] {
        let headline = of_divergence(&format!("divergence: thread 0 did {reported}"), 3);
        assert_eq!(headline, format!("code and model differ at step 3: {expected}"));
    }
}
