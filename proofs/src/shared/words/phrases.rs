//! The patterns and templates of [`Words`], applied to JSON values.

use serde_json::Value;

use super::Words;
use crate::report::brief;

/// The patterns and templates of the request and command variants that all algorithms share.
const COMMON_VALUES: &[(&str, &str)] = &[
    ("Propose", "{}"),
    ("ProposeAll", "{}"),
    ("Command", "{command}"),
    ("Internal", "{}"),
    ("NoOp", "no-op"),
    ("Client", "{}"),
    ("Server", "{}"),
    ("Applied", "the result {output} of request {sequence} of client {client}"),
    ("NotLeader", "the news that it is not the leader"),
    ("Busy", "the news that it is busy"),
    ("Superseded", "the news that request {sequence} is out of date"),
    ("Expired", "the news that the session of client {client} has expired"),
    ("State", "the state {}"),
    ("Session", "a session of client {client}"),
];

/// Returns the name and the fields of an enum variant.
pub(super) fn variant(value: &Value) -> Option<(&str, &Value)> {
    match value {
        Value::String(name) => Some((name, &Value::Null)),
        Value::Object(map) if map.len() == 1 => map.iter().next().map(|(name, it)| (&**name, it)),
        _ => None,
    }
}

/// Follows a path with an optional condition, such as `role=Leader`. Returns the path alone, and
/// the value there. A `*` enters any variant.
pub(super) fn select<'p, 'v>(pattern: &'p str, value: &'v Value) -> Option<(&'p str, &'v Value)> {
    let (path, wanted) = pattern.split_once('=').map_or((pattern, None), |(a, b)| (a, Some(b)));
    let mut keys = path.split('.').filter(|key| !key.is_empty());
    let found = keys.try_fold(value, |value, key| match value {
        Value::Array(items) => items.get(key.parse::<usize>().ok()?),
        _ if key == "*" => variant(value).map(|(_, fields)| fields),
        _ => value.get(key),
    })?;
    let holds = |wanted| match wanted {
        "none" => found.is_null() || found.as_array().is_some_and(Vec::is_empty),
        _ => variant(found).map_or_else(|| brief(found) == wanted, |(name, _)| name == wanted),
    };
    wanted.is_none_or(holds).then_some((path, found))
}

/// Returns the fields of `value` if it matches `pattern`.
pub(super) fn matching<'v>(pattern: &str, value: &'v Value) -> Option<&'v Value> {
    let (wanted, condition) = pattern.split_once(' ').unwrap_or((pattern, ""));
    let (name, fields) = variant(value)?;
    (name == wanted && select(condition, fields).is_some()).then_some(fields)
}

impl Words {
    /// Fills in a template. Returns `None` if `fields` lacks one of its paths.
    pub(super) fn fill(&self, template: &str, fields: &Value) -> Option<String> {
        let (mut text, mut rest) = (String::new(), template);
        while let Some((before, after)) = rest.split_once('{') {
            let (path, after) = after.split_once('}')?;
            text += before;
            text += &match select(path, fields) {
                _ if path == "noun" => self.noun.to_owned(),
                // The code serializes an empty batch of entries as null.
                Some(("entries", Value::Null)) => "[]".to_owned(),
                found => self.show(found?.1),
            };
            rest = after;
        }
        Some(text + rest)
    }

    /// Formats `value` with the first of the vocabulary's own templates that fits.
    pub(crate) fn phrase(&self, value: &Value) -> Option<String> {
        self.values.iter().find_map(|(it, template)| self.fill(template, matching(it, value)?))
    }

    /// Formats `value` with the first template that fits, or in its raw form if none does.
    pub(super) fn show(&self, value: &Value) -> String {
        /// Templates for the algorithms' structs. JSON has no struct names, so fields select one.
        const SHAPES: [&str; 8] = [
            "{command}@{term}",
            "{command}",
            "{value}@{term}",
            "{value}@{zxid}",
            "value {value} in ballot {ballot}",
            "({epoch}, {counter})",
            "{entries} with a snapshot up to {snapshot.last_included_index}",
            "{entries}",
        ];
        let mut patterns = self.values.iter().chain(COMMON_VALUES);
        let named = patterns.find_map(|(it, template)| self.fill(template, matching(it, value)?));
        let named = (self.code.special)(value).or(named);
        let shaped = || SHAPES.iter().find_map(|shape| self.fill(shape, value));
        named.or_else(shaped).unwrap_or_else(|| match value {
            Value::Null => "none".to_owned(),
            Value::Array(items) => {
                let items: Vec<_> = items.iter().map(|item| self.show(item)).collect();
                format!("[{}]", items.join(" "))
            }
            _ => brief(value),
        })
    }
}
