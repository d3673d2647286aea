//! The difference between two states.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::escaped;

/// One field that differs between two states.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Change {
    /// The path of the field: names and indices joined by dots, as in `node.2.durable.vote`.
    pub path: String,
    /// The old value, or `None` if the step added the field or list item.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub before: Option<Value>,
    /// The new value, or `None` if the step removed the field or list item.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub after: Option<Value>,
}

/// Returns the fields in which two JSON states differ, in the order of the states' own fields.
pub fn changes(before: &Value, after: &Value) -> Vec<Change> {
    let mut found = Vec::new();
    walk("", before, after, &mut found);
    found
}

/// The maximum length of a list of numbers that is shown whole when its items change but its length
/// does not. A longer list is compared index by index.
const SHORT: usize = 32;

fn walk(path: &str, before: &Value, after: &Value, found: &mut Vec<Change>) {
    if before == after {
        return;
    }
    let join = |key: &str| match path {
        "" => key.to_owned(),
        _ => format!("{path}.{key}"),
    };
    match (before, after) {
        // An object with one field may be an enum variant. Compare it field by field only if the
        // name of that field is unchanged.
        (Value::Object(old), Value::Object(new))
            if old.keys().eq(new.keys()) || (old.len() > 1 && new.len() > 1) =>
        {
            let added = new.keys().filter(|key| !old.contains_key(*key));
            for key in old.keys().chain(added) {
                let (before, after) = (old.get(key), new.get(key));
                match [before, after].map(|value| value.unwrap_or(&Value::Null)) {
                    // The step adds or removes an entry whose value is `None`.
                    [Value::Null, Value::Null] if before != after => {
                        found.push(member(&join(key), before, after));
                    }
                    [before, after] => walk(&join(key), before, after, found),
                }
            }
        }
        // Compare lists of equal length index by index, as they usually have an item for each node
        // or thread. A short list of numbers is shown whole instead.
        (Value::Array(old), Value::Array(new))
            if old.len() == new.len()
                && (old.len() > SHORT || !old.iter().all(Value::is_number)) =>
        {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                walk(&join(&index.to_string()), old, new, found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() != new.len() => {
            found.extend(
                members(path, old, new).unwrap_or_else(|| vec![replaced(path, before, after)]),
            );
        }
        _ => found.push(replaced(path, before, after)),
    }
}

/// Returns the items removed from a list, and then those added. Returns `None` if that would not
/// describe the change fully: other items moved, or a position is ambiguous.
fn members(path: &str, old: &[Value], new: &[Value]) -> Option<Vec<Change>> {
    // Skip the common prefix, since long logs usually differ only at their ends.
    let same = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let (old_end, new_end) = (&old[same..], &new[same..]);
    let (stayed, gone): (Vec<_>, Vec<_>) = old_end.iter().partition(|it| new_end.contains(it));
    let (kept, come): (Vec<_>, Vec<_>) = new_end.iter().partition(|it| old_end.contains(it));
    let is_clear = |item: &&Value| !old[..same].contains(item);
    let is_appended = new_end.iter().skip(kept.len()).eq(come.iter().copied());
    // In a sorted set, the position of a new member is implied. Only the order of numbers can be
    // verified here, so a list without numbers counts as sorted.
    let may_be_set = new.is_sorted_by_key(Value::as_f64);
    let gone_changes = gone.iter().map(|item| member(path, Some(item), None));
    let changes = gone_changes.chain(come.iter().map(|item| member(path, None, Some(item))));
    (stayed == kept && gone.iter().all(is_clear) && (is_appended || may_be_set))
        .then(|| changes.collect())
}

/// Creates the change for a member that is removed (`gone`) or added (`come`).
pub(super) fn member(path: &str, gone: Option<&Value>, come: Option<&Value>) -> Change {
    Change { path: path.to_owned(), before: gone.cloned(), after: come.cloned() }
}

fn replaced(path: &str, before: &Value, after: &Value) -> Change {
    Change { path: path.to_owned(), before: Some(before.clone()), after: Some(after.clone()) }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = escaped(if self.path.is_empty() { "state" } else { &self.path });
        match (&self.before, &self.after) {
            (None, Some(after)) => write!(f, "{path} +{}", brief(after)),
            (Some(before), None) => write!(f, "{path} -{}", brief(before)),
            (Some(before), Some(after)) => write!(f, "{path}: {}→{}", brief(before), brief(after)),
            (None, None) => f.write_str(&path),
        }
    }
}

/// Formats a JSON value compactly: no quotes, `–` for null, `Name(fields)` for an enum variant.
/// Control characters are escaped.
pub fn brief(value: &Value) -> String {
    match value {
        Value::Null => "–".to_owned(),
        Value::String(text) => escaped(text),
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(brief).collect();
            format!("[{}]", items.join(","))
        }
        Value::Object(fields) if is_variant(fields) => {
            let (name, inner) = fields.iter().next().expect("the object has one field");
            let name = escaped(name);
            match inner {
                Value::Object(inner) => format!("{name}({})", pairs(inner)),
                Value::Array(items) => {
                    let items: Vec<_> = items.iter().map(brief).collect();
                    format!("{name}({})", items.join(","))
                }
                other => format!("{name}({})", brief(other)),
            }
        }
        Value::Object(fields) => format!("{{{}}}", pairs(fields)),
        other => other.to_string(),
    }
}

/// Returns whether an object is a variant of an enum, and not a map with one numeric key.
fn is_variant(fields: &Map<String, Value>) -> bool {
    fields.len() == 1 && fields.keys().all(|key| key.parse::<i128>().is_err())
}

/// The fields that extensions add to a published specification, each paired with a published field
/// that identifies its struct. A printed struct omits an added field while it is null or 0.
const EXTENSIONS: [(&str, &str); 4] =
    [("ghost", "messages"), ("mlog", "mterm"), ("snapshot", "voted_for"), ("synced", "voted_for")];

/// Returns the fields of an object, except those listed in `EXTENSIONS` that are null or 0.
pub(super) fn shown(fields: &Map<String, Value>) -> impl Iterator<Item = (&String, &Value)> {
    fields.iter().filter(|&(name, value)| {
        let is_it = |&(added, beside): &(&str, &str)| added == name && fields.contains_key(beside);
        !((value.is_null() || *value == 0) && EXTENSIONS.iter().any(is_it))
    })
}

fn pairs(fields: &Map<String, Value>) -> String {
    let pairs: Vec<_> =
        shown(fields).map(|(k, v)| format!("{}={}", escaped(k), brief(v))).collect();
    pairs.join(" ")
}

#[cfg(test)]
mod tests {
    use super::changes;
    use serde_json::json;

    fn told(before: serde_json::Value, after: serde_json::Value) -> Vec<String> {
        changes(&before, &after).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn fields_are_walked_and_sets_are_compared_by_member() {
        let before = json!({ "node": [{ "vote": null }, { "vote": 1 }], "sent": [], "n": 1 });
        let after = json!({ "node": [{ "vote": 2 }, { "vote": 1 }], "sent": ["a"], "n": 1 });
        assert_eq!(told(before, after), ["node.0.vote: –→2", "sent +a"]);
    }

    #[test]
    fn a_variant_is_replaced_and_a_missing_field_is_null() {
        let before = json!({ "pc": { "Running": 1 }, "word": 0 });
        let after = json!({ "pc": { "Done": 1 }, "word": 0, "memory": 3 });
        assert_eq!(told(before, after), ["pc: Running(1)→Done(1)", "memory: –→3"]);
    }

    #[test]
    fn a_list_is_shown_whole_unless_its_members_are_the_whole_change() {
        for (before, after, expected) in [
            (json!([5, 7, 7]), json!([7, 9]), "state: [5,7,7]→[7,9]"),
            (json!(["a", "b"]), json!(["b", "a", "c"]), "state: [a,b]→[b,a,c]"),
            (json!([7, 5, 7]), json!([7, 5]), "state: [7,5,7]→[7,5]"),
            (json!([1, 2]), json!([9, 1, 2]), "state: [1,2]→[9,1,2]"),
            (json!([7]), json!([7, 7]), "state +7"),
            (json!([5, 3, 8]), json!([3, 1]), "state -5, state -8, state +1"),
            (json!([1, 3]), json!([1, 2, 3]), "state +2"),
            (json!({ "a": 1, "b": 2 }), json!({ "a": 1, "b": 2, "c": null }), "c +–"),
            (json!(vec![0; 40]), json!([vec![0; 39], vec![1]].concat()), "39: 0→1"),
        ] {
            assert_eq!(told(before, after).join(", "), expected);
        }
    }

    #[test]
    fn nothing_changes_between_equal_states() {
        assert_eq!(changes(&json!([1, 2]), &json!([1, 2])), []);
        assert_eq!(told(json!(1), json!(2)), ["state: 1→2"]);
    }
}
