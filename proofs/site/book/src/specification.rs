//! The named declarations of a specification in mypyvy's language.

use std::ops::RangeInclusive;

pub(crate) struct Declaration<'a> {
    pub(crate) name: &'a str,
    pub(crate) is_transition: bool,
    /// Its lines with the comment above it, counted from 1.
    pub(crate) lines: RangeInclusive<usize>,
}

/// Returns the declarations. Each begins in the first column, and its further lines are indented.
pub(crate) fn declarations(text: &str) -> Vec<Declaration<'_>> {
    let lines: Vec<_> = text.lines().collect();
    let declared = |at: usize| {
        let line = lines[at];
        let (keyword, rest) = ["transition ", "definition ", "invariant [", "safety ["]
            .into_iter()
            .find_map(|keyword| Some((keyword, line.split_once(keyword)?.1)))
            .filter(|_| !line.starts_with([' ', '#']))?;
        let comment = lines[..at].iter().rev().take_while(|line| line.starts_with('#')).count();
        let body = lines[at + 1..].iter().take_while(|line| line.starts_with(' ')).count();
        Some(Declaration {
            name: rest.split(['(', ']', ' ']).next()?,
            is_transition: keyword == "transition ",
            lines: at + 1 - comment..=at + 1 + body,
        })
    };
    (0..lines.len()).filter_map(declared).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_declaration_has_its_comment_and_its_body() {
        let text = "sort node\n\n# The transition of a lock.\ntransition take(n: node)\n  & free\n\
                    safety [alone] true\nonestate definition held() = true\n";
        let found = super::declarations(text).into_iter();
        let found: Vec<_> = found.map(|it| (it.name, it.is_transition, it.lines)).collect();
        assert_eq!(found, [("take", true, 3..=5), ("alone", false, 6..=6), ("held", false, 7..=7)]);
    }
}
