//! The comments and titles that people put around the events of a file.

/// Returns the length of the comment at the start of `text`, if any. A Markdown code fence counts
/// as a line comment.
pub(crate) fn length(text: &str) -> Option<usize> {
    if let Some(rest) = text.strip_prefix("/*") {
        return rest.find("*/").map(|end| end + 4);
    }
    let is_comment = ["//", "--", ";", "```"].iter().any(|mark| text.starts_with(mark))
        || text.strip_prefix('#').is_some_and(|rest| !rest.starts_with('_') && !is_tag(rest));
    is_comment.then(|| text.find('\n').unwrap_or(text.len()))
}

/// Returns whether the text after a `#` is the tag of a map in EDN, as in `jepsen.history.Op{`.
fn is_tag(text: &str) -> bool {
    let end = text.find(|next: char| next.is_whitespace() || next == '{').unwrap_or(text.len());
    text.starts_with(|first: char| first.is_ascii_alphabetic() || first == ':')
        && text[end..].trim_start_matches([' ', '\t']).starts_with('{')
}

/// Skips white space, comments, and the brackets that may open a sequence of maps.
pub(crate) fn skip_opening(mut text: &str) -> &str {
    loop {
        text = text.trim_start_matches(|next: char| next.is_whitespace() || "[(".contains(next));
        let Some(length) = length(text) else { return text };
        text = &text[length..];
    }
}

/// Returns the length in bytes of the title: the lines above the first line that has a brace.
/// Returns `None` if there is no brace, or if the first line has one.
pub(crate) fn title(text: &str) -> Option<usize> {
    let brace = text.find(['{', '}'])?;
    let mut start = text[..brace].rfind('\n')? + 1;
    // A lone `[` or `(` above the first map opens the list of events and is not part of the title.
    let above = text[..start].trim_end();
    let last = above.rfind('\n').map_or(0, |end| end + 1);
    if matches!(above[last..].trim_start(), "[" | "(") {
        start = last;
    }
    Some(start)
}

/// Returns the note in which the report says that the first `lines` lines were skipped as a title.
pub(crate) fn title_note(lines: usize) -> String {
    format!("the text above line {} is a title and contains no events", lines + 1)
}
