//! The printed labels of a report's statistics. JSON and the API keep the original names.

use crate::report::count;

/// Returns the printed label of a statistic. It replaces names that could be misread as failures.
pub(super) fn label(name: &str) -> &str {
    match name {
        "writes lost" => "unsynced writes discarded",
        "two leaders at once" => "an old leader has not yet heard of its successor",
        "killed by" => "the weakened copy fails with",
        _ => name,
    }
}

/// Formats a count with its label. For a count of 1, the label's first plural becomes singular.
pub(super) fn labelled(number: u64, name: &str) -> String {
    let mut words: Vec<String> = label(name).split(' ').map(str::to_owned).collect();
    // The counted noun comes before the first preposition, so stop searching there.
    let is_link = |word: &str| ["after", "at", "from", "in", "of", "with"].contains(&word);
    let mut head = words.iter_mut().take_while(|word| !is_link(word));
    if let Some(noun) = head.find(|word| number == 1 && word.ends_with('s')) {
        *noun =
            [("ies", "y"), ("shes", "sh"), ("ches", "ch"), ("sses", "ss"), ("ss", "ss"), ("s", "")]
                .iter()
                .find_map(|(plural, singular)| {
                    Some(format!("{}{singular}", noun.strip_suffix(plural)?))
                })
                .unwrap_or_default();
    }
    format!("{} {}", count(number), words.join(" "))
}
