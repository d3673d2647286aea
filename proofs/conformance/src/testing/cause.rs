//! The classification of failures, which keeps shrinking from turning one failure into another.

use std::collections::BTreeSet;

/// The cause of a failure. Shrinking accepts a smaller case only if it fails with an equal cause.
#[derive(PartialEq)]
pub(super) enum Cause {
    /// A check with a name has failed, such as an invariant.
    Check(String),
    /// A panic or an error. `origin` comes from [`origin_of`].
    Other { origin: String, phase: Phase },
}

/// The part of a run in which it fails.
#[derive(PartialEq)]
pub(super) enum Phase {
    /// The model was computing its next state.
    Model,
    /// The run was starting, or the implementation was taking a step or being checked after it.
    Code,
    /// A `check_last` check or the implementation's destructor was running.
    End,
}

/// Returns the part of the failure message `why` that stays the same when the case shrinks.
///
/// For a panic, that is its location. For an error, it is the set of words in the first line. The
/// values are left out: numbers, single letters, and everything in quotes or brackets.
pub(crate) fn origin_of(why: &str) -> String {
    let line = why.lines().next().unwrap_or_default();
    if let Some(location) = line.split_whitespace().find(|word| is_location(word)) {
        return location.to_owned();
    }
    let (mut prose, mut depth, mut is_quoted) = (String::new(), 0_usize, false);
    for letter in line.chars() {
        match letter {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ if depth == 0 => prose.push(letter),
            _ => {}
        }
    }
    let words =
        prose.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    let words = words.filter(|word| word.len() > 1 && word.chars().all(char::is_alphabetic));
    // Ignore plural endings, because shrinking may turn "2 jobs" into "1 job".
    let words: BTreeSet<_> = words.map(|word| word.trim_end_matches('s')).collect();
    Vec::from_iter(words).join(" ")
}

/// Returns whether `word` has the form `FILE.EXTENSION:LINE:COLUMN:`, as the location of a panic.
fn is_location(word: &str) -> bool {
    let ending = word.rsplit_once('.').map(|(_, ending)| Vec::from_iter(ending.split(':')));
    matches!(ending.as_deref(), Some([extension, line, column, ""])
        if extension.starts_with(char::is_alphabetic)
            && [line, column].iter().all(|number| number.parse::<u32>().is_ok()))
}

#[cfg(test)]
mod tests {
    use super::origin_of;

    #[test]
    fn an_origin_ignores_values_and_nothing_else() {
        for (one, other, is_same) in [
            ("panicked at a.rs:1:2: key ab", "panicked at a.rs:1:2: key a\nleft: 1", true),
            ("panicked at a.rs:1:2: wrong", "panicked at a.rs:3:2: wrong", false),
            ("node 2 lost 3 jobs: [Big, Big]", "node 0 lost 1 job: []", true),
            ("\"a ( key\" has value B", "\"other\" has value A", true),
            ("job 1 is lost", "job 1 is duplicated", false),
        ] {
            assert_eq!(origin_of(one) == origin_of(other), is_same, "{one} and {other}");
        }
    }
}
