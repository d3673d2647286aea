//! The part of the model's state that a valid log reports. A bug in any other part may pass.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Serialize;
use serde_json::Value;

use crate::report::{counted, escaped, numbered_lines, shortened};

#[derive(Default, Serialize)]
pub(super) struct Compared {
    /// The number of lines that report at least one field.
    lines: usize,
    /// The path of each field that some line reports, without the indices of lists.
    fields: BTreeSet<String>,
}

impl Compared {
    /// Reads the text of a valid log. Returns `None` if `interrupt` is set meanwhile.
    pub(super) fn of(log: &str, interrupt: &AtomicBool) -> Option<Self> {
        let mut compared = Self::default();
        // Only these lines can have the key `state`, which JSON may also spell with escapes.
        let lines = numbered_lines(log).filter(|(_, it)| it.contains("state") || it.contains('\\'));
        for line in lines.filter_map(|(_, line)| line.parse::<Value>().ok()) {
            if interrupt.load(Ordering::Relaxed) {
                return None;
            }
            if !line["action"].is_null() && !line["state"].is_null() {
                let values = compared.add(&mut String::from("state"), &line["state"]);
                compared.lines += usize::from(values > 0);
            }
        }
        Some(compared)
    }

    /// Adds the fields of `logged`, which stands at `path`, and returns the number of their values.
    fn add(&mut self, path: &mut String, logged: &Value) -> usize {
        match logged {
            Value::Object(parts) => {
                let (parent_len, mut values) = (path.len(), 0);
                for (key, part) in parts {
                    if key.parse::<usize>().is_err() {
                        path.extend([".", key]);
                    }
                    values += self.add(path, part);
                    path.truncate(parent_len);
                }
                values
            }
            Value::Array(items) if !items.is_empty() => {
                items.iter().map(|item| self.add(path, item)).sum()
            }
            _ => {
                let field = path.strip_prefix("state.").unwrap_or(path);
                if !self.fields.contains(field) {
                    self.fields.insert(field.to_owned());
                }
                1
            }
        }
    }
}

impl fmt::Display for Compared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.fields.is_empty() {
            return f
                .write_str("only the actions; no line reports a `state`, so a wrong one passes");
        }
        let fields = Vec::from_iter(self.fields.iter().map(String::as_str)).join(", ");
        let (lines, fields) = (counted(self.lines, "line"), shortened(&escaped(&fields)));
        write!(f, "the actions, and the `state` of {lines}, which has only {fields}")
    }
}
