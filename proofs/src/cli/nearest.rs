//! Suggestions for misspelt names.

use strsim::levenshtein;

/// Returns "did you mean NAME?" for the name closest to `word`, or `None` if none is close.
pub(super) fn did_you_mean<'a>(
    word: &str,
    names: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    // Also match the part after the slash, because users may omit a bug's family.
    let distance = |name: &str| {
        let last = name.rsplit('/').next().unwrap_or(name);
        levenshtein(word, name).min(levenshtein(word, last))
    };
    let nearest = names.into_iter().map(|name| (distance(name), name)).min();
    let (_, name) = nearest.filter(|(far, _)| *far <= word.chars().count().div_ceil(3))?;
    Some(format!("did you mean {name}?"))
}
