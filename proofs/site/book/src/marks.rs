//! The lines that carry a rule, which the site marks in its excerpts.

use serde::Deserialize;

use crate::{Excerpt, Rule};

/// A rule's table `marks`. Each text names one line in the excerpts of that pane.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Marks {
    small_model: Vec<String>,
    small: Vec<String>,
    /// This may be empty. Only the rules on tasks and futures, which no pair shows, have it.
    model: Vec<String>,
    /// If this is empty, the line that the rule's edit breaks is marked.
    code: Vec<String>,
}

impl Marks {
    /// Marks the excerpts of `rule`. Returns an error for each text that does not name one line,
    /// and for each pane that has code or a small model, but no mark.
    pub(crate) fn apply(&self, rule: &mut Rule) -> Vec<String> {
        let of_edit = Vec::from_iter(rule.edit.iter().map(|edit| edit.from.clone()));
        let code = if self.code.is_empty() { &of_edit } else { &self.code };
        let mut errors = Vec::new();
        for (key, texts, excerpts) in [
            ("small_model", &self.small_model, &mut rule.small_model),
            ("small", &self.small, &mut rule.small),
            ("model", &self.model, &mut rule.model),
            ("code", code, &mut rule.code),
        ] {
            if texts.is_empty() && !excerpts.is_empty() && key != "model" {
                errors.push(format!("the rule needs `marks.{key}`"));
            }
            let faults = texts.iter().filter_map(|text| mark(excerpts, text).err());
            errors.extend(faults.map(|why| format!("in `marks.{key}`, {why}")));
        }
        errors
    }
}

/// Marks the only line of code in `excerpts` that contains `text`. A line includes its final `\n`,
/// so that a text can tell it from a longer line. Comments do not count.
fn mark(excerpts: &mut [Excerpt], text: &str) -> Result<(), String> {
    let mut found = Vec::new();
    for (item, excerpt) in excerpts.iter().enumerate() {
        for (offset, line) in excerpt.text.split_inclusive('\n').enumerate() {
            if line.contains(text) && !line.trim_start().starts_with("//") {
                found.push((item, offset));
            }
        }
    }
    let [(item, offset)] = found[..] else {
        let count = found.len();
        return Err(format!("{text:?} fits {count} lines: quote a part of exactly one"));
    };
    excerpts[item].marked_offsets.push(offset);
    Ok(())
}

#[test]
fn a_mark_fits_exactly_one_line_of_code() {
    let source = "/// Calls `wake`.\nfn f() {\n  lock();\n  lock(); // Again.\n  wake();\n}";
    let mut excerpts = [1..=3, 4..=6].map(|lines| Excerpt::cut("f", "f.rs", source, &lines));
    assert_eq!(["wake", "fn f"].map(|text| mark(&mut excerpts, text)), [Ok(()), Ok(())]);
    for (text, words) in [("lock", "fits 2 lines"), ("Calls", "fits 0 lines")] {
        assert!(mark(&mut excerpts, text).is_err_and(|why| why.contains(words)), "{text}");
    }
    assert_eq!(excerpts.map(|excerpt| excerpt.marked_offsets), [[1], [1]]);
}
