//! Suggestions for misspelt names.

use strsim::levenshtein;

/// The name that a misspelt word most likely means, as a question, if one is near.
pub(super) fn did_you_mean<'a>(
    word: &str,
    names: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    // A bug may be meant by its name without its folder.
    let distance = |name: &str| {
        let last = name.rsplit('/').next().unwrap_or(name);
        levenshtein(word, name).min(levenshtein(word, last))
    };
    let nearest = names.into_iter().map(|name| (distance(name), name)).min();
    let (_, name) = nearest.filter(|(far, _)| *far <= word.chars().count().div_ceil(3))?;
    Some(format!("did you mean {name}?"))
}
