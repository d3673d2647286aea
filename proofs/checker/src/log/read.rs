//! The format of a log.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use crate::report::{brief, escaped, json_line, numbered_lines, shortened};

/// A parsed log of the steps that another program took, written as actions of a model.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Log {
    /// The parameters of the model that the log sets, each as `NAME=VALUE`.
    pub set: Vec<String>,
    /// The names of the actions that the program does not log, and that validation may insert.
    pub insert: Vec<String>,
    /// The logged steps, in order.
    pub lines: Vec<Line>,
}

/// One line of a log: an action that the program took, and optionally part of its next state.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Line {
    /// The number of the line in the file, counted from 1.
    #[serde(skip)]
    pub number: usize,
    /// The action, in the JSON form of the model's action type.
    pub action: Value,
    /// The number of times that the model takes the action for this line. With `None`, the model
    /// repeats the action as often as needed, for example to handle one message in several steps.
    #[serde(default)]
    pub times: Option<u32>,
    /// The logged fields of the state after this step; `null` if the program logged none.
    #[serde(default)]
    pub state: Value,
    /// A comment for human readers, which validation ignores.
    #[serde(default)]
    pub note: Option<String>,
}

/// A header line of a log, before the first step. It sets parameters of the model, or names the
/// actions that validation may insert.
#[derive(Deserialize)]
struct Head {
    #[serde(default)]
    set: BTreeMap<String, Value>,
    #[serde(default)]
    insert: Vec<String>,
}

impl Log {
    /// Parses a log that has one JSON object on each line.
    ///
    /// # Errors
    /// If a line is malformed, or the log has no step. The message names the first such line.
    pub fn parse(text: &str) -> Result<Self, String> {
        let reader = Reader::new(text)?;
        let lines = reader.lines().collect::<Result<_, _>>()?;
        Ok(Self { set: reader.set, insert: reader.insert, lines })
    }
}

/// A log that is parsed line by line. It takes much less memory than a [`Log`].
#[derive(Clone, Debug)]
pub struct Reader<'t> {
    /// The parameters of the model that the log sets, each as `NAME=VALUE`.
    pub set: Vec<String>,
    /// The names of the actions that the program does not log, and that validation may insert.
    pub insert: Vec<String>,
    text: &'t str,
    /// The number of lines before the first step.
    heads: usize,
}

impl<'t> Reader<'t> {
    /// Creates a reader of the log `text`, and parses the `set` and `insert` lines at its start.
    ///
    /// # Errors
    /// If one of these lines is malformed, or the log has no step.
    pub fn new(text: &'t str) -> Result<Self, String> {
        let (mut set, mut insert) = (BTreeMap::new(), Vec::new());
        for (heads, (number, line)) in numbered_lines(text).enumerate() {
            let fields = fields(number, line)?;
            if fields.contains_key("action") || !is_head(&fields) {
                let set = set.iter().map(|(name, value)| format!("{name}={value}")).collect();
                return Ok(Self { set, insert, text, heads });
            }
            let head: Head = json_line(number, line)?;
            insert.extend(head.insert);
            for (name, value) in head.set {
                let (name, new) = (escaped(&name), brief(&value));
                if let Some(old) = set.insert(name.clone(), new.clone()).filter(|old| *old != new) {
                    return Err(format!("line {number}: {name} is already {old}: set it once"));
                }
            }
        }
        Err("there is no step in the log: write a line with an `action` for each step".to_owned())
    }

    /// Returns the number of logged steps: the non-blank lines after the `set` and `insert` lines.
    pub fn steps(&self) -> usize {
        numbered_lines(self.text).count() - self.heads
    }

    /// Returns an iterator that parses each logged step, and yields an error for a malformed line.
    pub fn lines(&self) -> impl Iterator<Item = Result<Line, String>> {
        numbered_lines(self.text).skip(self.heads).map(|(number, line)| {
            let fields = fields(number, line)?;
            if is_head(&fields) {
                return Err(format!(
                    "line {number}: write `set` and `insert` on a line before the first step"
                ));
            }
            let line = Line::deserialize(fields).map_err(|why| format!("line {number}: {why}"))?;
            if let Some((first, second)) = repeated_index(&line.state) {
                let (first, second) = (shortened(first), shortened(second));
                return Err(format!(
                    "line {number}: \"{first}\" and \"{second}\" in `state` are the same index: \
                     write it once"
                ));
            }
            Ok(Line { number, ..line })
        })
    }
}

/// Returns two keys of one object in `state` that spell the same index, such as "0" and "00".
/// Validation would copy the model's item once for each spelling.
fn repeated_index(state: &Value) -> Option<(&str, &str)> {
    match state {
        Value::Array(items) => items.iter().find_map(repeated_index),
        Value::Object(fields) => {
            let mut spellings = BTreeMap::new();
            for key in fields.keys() {
                let Ok(index) = key.parse::<usize>() else { continue };
                if let Some(first) = spellings.insert(index, key) {
                    return Some((first, key));
                }
            }
            fields.values().find_map(repeated_index)
        }
        _ => None,
    }
}

fn is_head(fields: &Map<String, Value>) -> bool {
    fields.contains_key("set") || fields.contains_key("insert")
}

/// Parses the fields of a line. A logger may add its own, but a misspelt field is an error: to
/// ignore it would leave a part of the log unchecked.
fn fields(number: usize, line: &str) -> Result<Map<String, Value>, String> {
    let fields: Map<String, Value> = json_line(number, line)?;
    for (name, value) in &fields {
        let known: &[&str] = match value {
            Value::Object(_) => &["state", "set"],
            Value::Array(_) => &["insert"],
            _ => &[],
        };
        let mut missing = known.iter().filter(|known| !fields.contains_key(**known));
        if let Some(meant) =
            missing.find(|known| strsim::osa_distance(&name.to_lowercase(), known) <= 1)
        {
            let name = escaped(name);
            return Err(format!("line {number}: unknown field `{name}`: did you mean `{meant}`?"));
        }
    }
    Ok(fields)
}
