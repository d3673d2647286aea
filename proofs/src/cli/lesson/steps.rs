//! The sentences of `steps.toml`, for the steps that their target has no wording for.

use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Returns the sentence for the raw `step` of a run of the named target and bug.
pub(super) fn sentence(target: &str, slug: &str, step: &str) -> Option<String> {
    static TABLES: LazyLock<BTreeMap<String, BTreeMap<String, String>>> =
        LazyLock::new(|| toml::from_str(include_str!("steps.toml")).expect("the file is valid"));
    let (sentence, values) = [slug, target].into_iter().find_map(|name| {
        let tables = TABLES.iter().filter(|(names, _)| names.split(' ').any(|it| it == name));
        let entries = tables.flat_map(|(_, table)| table);
        let matches = entries.filter_map(|(key, text)| Some((text, values(key, step)?)));
        matches.min_by_key(|(_, values)| values.concat().len())
    })?;
    let fill = |text: String, (index, value)| text.replace(&format!("{{{index}}}"), value);
    Some(values.into_iter().enumerate().fold(sentence.clone(), fill))
}

/// Returns the text that each `*` of `pattern` stands for, or `None` if `step` does not match.
fn values<'a>(pattern: &str, step: &'a str) -> Option<Vec<&'a str>> {
    let mut literals = pattern.split('*');
    let rest = step.strip_prefix(literals.next()?)?;
    let Some(last) = literals.next_back() else { return rest.is_empty().then(Vec::new) };
    let (mut rest, mut values) = (rest.strip_suffix(last)?, Vec::new());
    for literal in literals {
        let (value, after) = rest.split_once(literal)?;
        values.push(value);
        rest = after;
    }
    values.push(rest);
    Some(values)
}
