//! Values as JSON by their `Debug` form, for types that have no other.

use std::fmt::{Debug, Write as _};

use serde_json::{Map, Value};

use super::brief;

/// Converts the `Debug` output of `value` to JSON. Derived output keeps its structure: a struct or
/// a variant becomes an object with its name as the only key, as serde writes a variant. Any other
/// text becomes a string.
pub fn from_debug(value: &(impl Debug + ?Sized)) -> Value {
    let mut text = String::new();
    if write!(text, "{value:?}").is_err() {
        return Value::String(text + "<`Debug` fails>");
    }
    let mut reader = Reader { rest: &text };
    let value = reader.value();
    if reader.rest.is_empty() { value } else { Value::String(text) }
}

/// Converts a state like `from_debug`, but omits the name of its struct, which never varies.
pub(crate) fn state_from_debug<S: Debug>(state: &S) -> Value {
    let path = std::any::type_name::<S>().split('<').next().unwrap_or_default();
    let name = path.rsplit("::").next().unwrap_or_default();
    match from_debug(state) {
        Value::Object(mut fields) if fields.len() == 1 && fields.contains_key(name) => {
            fields.swap_remove(name).unwrap_or_default()
        }
        value => value,
    }
}

/// The length from which a list is stored as an object with one string for each chunk of items. A
/// `Value` takes many times the memory of its text, and a trace copies the state for each step.
const LONG: usize = 1 << 14;
/// The number of items in each chunk of a very long list, which is stored as one string per chunk.
const RUN: usize = 64;

/// Converts `Some(value)` to just `value`, unless that would be confused with a `None`.
fn some(value: Value) -> Value {
    let is_none = value.is_null() || value.as_object().is_some_and(|it| it.keys().eq(["Some"]));
    if is_none { named("Some", value) } else { value }
}

/// Parses `word` as a number or a boolean if JSON represents it exactly, and else as a string.
fn scalar(word: &str) -> Value {
    let value = serde_json::from_str::<Value>(word).ok();
    let is_exact = |value: &Value| !value.is_f64() || word.contains(['.', 'e']);
    value.filter(is_exact).unwrap_or_else(|| Value::String(word.to_owned()))
}

/// Returns a single item as itself and several as an array, as serde writes tuple fields.
fn one_or_all(mut items: Vec<Value>) -> Value {
    if items.len() == 1 { items.remove(0) } else { Value::Array(items) }
}

fn named(name: &str, fields: Value) -> Value {
    Value::Object(Map::from_iter([(name.to_owned(), fields)]))
}

struct Reader<'a> {
    rest: &'a str,
}

impl<'a> Reader<'a> {
    fn value(&mut self) -> Value {
        if self.rest.starts_with(['"', '\'']) {
            return Value::String(self.quoted());
        }
        let name = self.word();
        if self.passes(" {") {
            let fields = self.fields();
            return named(name, fields);
        }
        match (name, self.rest.chars().next()) {
            ("", Some('{')) => {
                self.passes("{");
                self.fields()
            }
            ("", Some('(' | '[')) => self.list(),
            ("Some", Some('(')) => some(one_or_all(self.items())),
            (_, Some('(')) => {
                let fields = one_or_all(self.items());
                named(name, fields)
            }
            ("None", _) => Value::Null,
            _ => scalar(name),
        }
    }

    /// Consumes a quoted string or character, and returns it without the quotes.
    fn quoted(&mut self) -> String {
        let quote = self.rest.chars().next();
        let mut escaped = false;
        let end = self.rest.char_indices().skip(1).find(|&(_, c)| {
            let ends = !escaped && Some(c) == quote;
            escaped = !escaped && c == '\\';
            ends
        });
        let end = end.map_or(self.rest.len(), |(end, _)| end + 1);
        let (text, rest) = self.rest.split_at(end);
        self.rest = rest;
        let text = &text[1..];
        text.strip_suffix(|c| Some(c) == quote).unwrap_or(text).to_owned()
    }

    /// Consumes a name, a number or other plain text, up to the next bracket or separator.
    fn word(&mut self) -> &'a str {
        let ends = |at: usize| {
            let rest = &self.rest[at..];
            let separates = [" {", " }", ": "].iter().any(|end| rest.starts_with(end));
            separates || rest.starts_with(['(', ')', '[', ']', '{', '}', ','])
        };
        let mut places = self.rest.char_indices().map(|(at, _)| at);
        let end = places.find(|&at| ends(at)).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        word
    }

    /// Consumes a bracketed list, and returns its items.
    fn items(&mut self) -> Vec<Value> {
        let mut items = Vec::new();
        self.rest = &self.rest[1..];
        while self.has_item() {
            items.push(self.value());
        }
        items
    }

    /// Consumes a bracketed list, and returns it as an array. A list of at least `LONG` items
    /// becomes an object instead, with one string for each chunk of `RUN` items.
    fn list(&mut self) -> Value {
        let (mut items, mut runs) = (Vec::new(), Map::new());
        let flush = |items: &mut Vec<Value>, runs: &mut Map<_, _>| {
            for run in std::mem::take(items).chunks(RUN) {
                runs.insert(format!("{}..", runs.len() * RUN), Value::from(run).to_string().into());
            }
        };
        self.rest = &self.rest[1..];
        while self.has_item() {
            items.push(self.value());
            if items.len() == LONG {
                flush(&mut items, &mut runs);
            }
        }
        if runs.is_empty() {
            return Value::Array(items);
        }
        flush(&mut items, &mut runs);
        Value::Object(runs)
    }

    /// Consumes the contents of braces. Returns fields or map entries as an object, and anything
    /// else as an array, which is sorted because a hash set prints its members in any order.
    fn fields(&mut self) -> Value {
        let (mut fields, mut members) = (Map::new(), Vec::new());
        while !self.closes() {
            let first = self.value();
            if self.passes(": ") {
                fields.insert(brief(&first), self.value());
            } else {
                members.push(first);
            }
        }
        members.sort_by_cached_key(Value::to_string);
        if fields.is_empty() { Value::Array(members) } else { Value::Object(fields) }
    }

    /// Returns whether a list has another item. A colon, as in the hand-written `[a: 1]`, ends the
    /// list unread, so that [`from_debug`] returns the whole text.
    fn has_item(&mut self) -> bool {
        !self.closes() && !self.rest.starts_with(": ")
    }

    /// Skips the separators after a value, and any closing bracket. Returns whether the list ends.
    fn closes(&mut self) -> bool {
        self.rest = self.rest.trim_start_matches([' ', ',']);
        self.passes(")") || self.passes("]") || self.passes("}") || self.rest.is_empty()
    }

    fn passes(&mut self, text: &str) -> bool {
        let rest = self.rest.strip_prefix(text);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, HashSet};
    use std::time::Duration;

    use serde_json::json;

    use super::{from_debug, state_from_debug};

    #[derive(Debug)]
    #[expect(dead_code, reason = "the fields are read by Debug alone")]
    enum Message {
        Ask { from: usize, text: &'static str },
        Answer(Option<u8>, Duration),
        Stop,
    }

    #[test]
    fn derived_forms_keep_their_structure() {
        let ask = Message::Ask { from: 1, text: "a \"b\", (c" };
        assert_eq!(from_debug(&ask), json!({ "Ask": { "from": 1, "text": "a \\\"b\\\", (c" } }));
        let answers = [Message::Answer(None, Duration::ZERO), Message::Stop];
        assert_eq!(from_debug(&answers), json!([{ "Answer": [null, "0ns"] }, "Stop"]));
        assert_eq!(from_debug(&(true, 'x', -1.5, ())), json!([true, "x", -1.5, []]));
    }

    #[test]
    fn a_state_has_the_fields_of_its_struct() {
        #[derive(Debug)]
        #[expect(dead_code, reason = "the fields are read by Debug alone")]
        struct State<T> {
            word: T,
        }
        assert_eq!(state_from_debug(&State { word: Some(1) }), json!({ "word": 1 }));
        let ask = Message::Ask { from: 1, text: "" };
        assert_eq!(state_from_debug(&ask), from_debug(&ask));
    }

    #[test]
    fn maps_are_objects_and_sets_are_sorted() {
        let map = BTreeMap::from([(Some(2), HashSet::from([3, 1, 2]))]);
        assert_eq!(from_debug(&map), json!({ "2": [1, 2, 3] }));
        assert_eq!(from_debug(&HashSet::<u8>::new()), json!([]));
    }

    #[test]
    fn unequal_values_stay_unequal() {
        let options = [None, Some(None), Some(Some(None)), Some(Some(Some(1)))];
        let expected = json!([null, { "Some": null }, { "Some": { "Some": null } }, 1]);
        assert_eq!(from_debug(&options), expected);
        assert_eq!(from_debug(&("'a'", "", '"')), json!(["'a'", "", "\""]));
        assert_ne!(from_debug(&u128::MAX), from_debug(&(u128::MAX - 1)));
    }

    #[test]
    fn a_very_long_list_is_kept_in_runs() {
        let list = from_debug(&(0..20_000).collect::<Vec<_>>());
        assert_eq!(list.as_object().unwrap().len(), 313);
        assert!(list["19968.."].as_str().unwrap().ends_with(",19998,19999]"));
    }

    #[test]
    fn other_text_is_a_string() {
        for text in ["half past 2", "a) b", "->", "", "[a: 1]", "S { clock: At(a: 1), n: 2 }"] {
            assert_eq!(from_debug(&format_args!("{text}")), json!(text));
        }
    }
}
