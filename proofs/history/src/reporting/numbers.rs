//! Numbers as a report prints them.

/// Formats a count with its noun: `1 key`, `10,000 keys`.
pub(super) fn count(number: usize, thing: &str) -> String {
    format!("{} {thing}{}", grouped(number), if number == 1 { "" } else { "s" })
}

/// Prints a number with its digits in groups of three.
pub(super) fn grouped(number: impl ToString) -> String {
    let mut digits = number.to_string();
    let second = 1 + usize::from(digits.starts_with('-'));
    (second..digits.len().saturating_sub(2)).rev().step_by(3).for_each(|at| digits.insert(at, ','));
    digits
}
