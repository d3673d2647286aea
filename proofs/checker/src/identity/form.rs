//! The `Debug` form of a value, without the order in which its sets and maps list their members.

use std::fmt::{Debug, Write as _};

use crate::fingerprint;

/// Returns whether two values have the same `Debug` form, ignoring the order within sets.
pub(crate) fn same(a: &dyn Debug, b: &dyn Debug) -> bool {
    same_text(&text_of(a), &text_of(b))
}

/// Returns whether two texts differ at most in the order within their sets.
pub(super) fn same_text(a: &str, b: &str) -> bool {
    a == b || read(a.as_bytes()) == read(b.as_bytes())
}

/// Returns a digest of the `Debug` form of `value` that ignores the order within sets.
pub(crate) fn digest(value: &dyn Debug) -> u64 {
    digest_of_text(&text_of(value))
}

pub(super) fn digest_of_text(text: &str) -> u64 {
    read(text.as_bytes())
}

/// Returns a digest of where the sets and maps in `text` end. It distinguishes values that have the
/// same hash but hold a member in different sets.
///
/// It covers as little other text as it can. That text may show a field that `Hash` leaves out,
/// such as a timestamp, and the search would then find new states without end.
pub(super) fn sets(text: &str) -> u64 {
    let (mut rest, mut digest) = (text.as_bytes(), 0);
    while enter_set(&mut rest) {
        digest = fingerprint(&(digest, read_set(&mut rest, sets_of_member)));
    }
    digest
}

/// Returns the contribution of one member of an outermost set to the digest of [`sets`].
fn sets_of_member(member: &[u8]) -> u64 {
    let mut rest = member;
    if !enter_set(&mut rest) {
        // A member without nested sets only counts towards the size of its set. That size is enough
        // to tell where the set ends in the sequence of hashed digests.
        return 1;
    }
    // If the member contains several sets, its hash may not show which of them holds an element.
    // Digest the member's whole text then, because only the text around the sets identifies it.
    if enter_set(&mut { rest }) { read(member) } else { fingerprint(&read_set(&mut rest, read)) }
}

/// Returns whether the text has two sets, not both empty, with no value between them that is
/// certain to be hashed.
pub(super) fn has_adjacent_sets(mut rest: &[u8]) -> bool {
    // `ended` is `Some` from the closing brace of a set until the next value that is certain to be
    // hashed. It holds true if that set is nonempty.
    let mut ended: Option<bool> = None;
    while let Some((plain, token)) = next_token(&mut rest) {
        if ended.is_some() && has_value(plain) {
            ended = None;
        }
        match token {
            b"{" => match rest.strip_prefix(b"}") {
                Some(_) if ended == Some(true) => return true,
                Some(after) => (rest, ended) = (after, Some(false)),
                None if ended.is_some() => return true,
                None => {}
            },
            // A closing brace without a space before it ends a set. With a space, it ends a struct.
            b"}" if !plain.ends_with(b" ") => ended = Some(true),
            // A literal or a list separates two sets: even an empty list hashes its length.
            [b'"' | b'\'' | b'[', ..] => ended = None,
            _ => {}
        }
    }
    false
}

/// Returns whether a text without brackets shows a value that is surely hashed. A name does not
/// count: it may be that of a type without data.
fn has_value(plain: &[u8]) -> bool {
    let mut words = plain.split(|&byte| matches!(byte, b' ' | b'-' | b':'));
    words.any(|word| matches!(word, [b'0'..=b'9', ..] | b"true" | b"false" | b"None" | b"Some"))
}

pub(super) fn text_of(value: &dyn Debug) -> String {
    // Reserve room to avoid reallocations, because a search may format the state after each step.
    let mut text = String::with_capacity(1024);
    write!(text, "{value:?}").expect("a string takes any text, so the value's `Debug` has failed");
    text
}

/// Returns a digest of the text that ignores the order within its sets.
fn read(mut rest: &[u8]) -> u64 {
    let mut digest = 0;
    loop {
        let from = rest;
        if !enter_set(&mut rest) {
            return fingerprint(&(digest, from));
        }
        let before = &from[..from.len() - rest.len()];
        digest = fingerprint(&(digest, before, read_set(&mut rest, read)));
    }
}

/// Consumes the members of a set and its closing brace. Returns the sum of the members' digests.
fn read_set(rest: &mut &[u8], digest: fn(&[u8]) -> u64) -> u64 {
    let (mut sum, mut depth, mut from) = (0u64, 0usize, *rest);
    loop {
        let token = next_token(rest).map_or(&[][..], |(_, token)| token);
        match (token, depth) {
            (b"{" | b"{ " | b"(" | b"[", _) => depth += 1,
            (b"}" | b")" | b"]", 1..) => depth -= 1,
            (b"," | b"}", 0) | (b"", _) => {
                let member = from[..from.len() - rest.len() - token.len()].trim_ascii();
                if !member.is_empty() {
                    sum = sum.wrapping_add(digest(member));
                }
                if token != b"," {
                    return sum;
                }
                from = rest;
            }
            _ => {}
        }
    }
}

/// Consumes the text up to the first member of the next set. Returns whether there is a set.
fn enter_set(rest: &mut &[u8]) -> bool {
    std::iter::from_fn(|| next_token(rest)).any(|(_, token)| token == b"{")
}

/// Consumes the next bracket, comma or literal. Returns the text before it, and the token itself.
#[inline]
fn next_token<'t>(rest: &mut &'t [u8]) -> Option<(&'t [u8], &'t [u8])> {
    let plain = rest.iter().position(|&byte| IS_SYNTAX[usize::from(byte)]);
    let plain = rest.split_off(..plain.unwrap_or(rest.len()))?;
    Some((plain, rest.split_off(..token_length(rest))?))
}

/// For each byte, whether it can begin or end a set, a member or a literal.
const IS_SYNTAX: [bool; 256] = {
    let (mut table, mut bytes) = ([false; 256], br#"{}()[],"'"#.as_slice());
    while let [byte, others @ ..] = bytes {
        (table[*byte as usize], bytes) = (true, others);
    }
    table
};

/// Returns the length of the token that begins `text`. A string literal, a literal of an ASCII
/// character (also with a simple escape), and a struct's opening brace with its space are each one
/// token. Any other token is one byte.
fn token_length(text: &[u8]) -> usize {
    match text {
        [b'"', ..] => {
            let mut end = 1;
            while let Some(&byte) = text.get(end).filter(|&&byte| byte != b'"') {
                end += if byte == b'\\' { 2 } else { 1 };
            }
            text.len().min(end + 1)
        }
        [b'\'', b'\\', _, b'\'', ..] => 4,
        [b'\'', _, b'\'', ..] => 3,
        [b'{', b' ', ..] => 2,
        _ => 1,
    }
}

#[cfg(test)]
mod tests {
    fn same(a: &str, b: &str) -> bool {
        super::same(&format_args!("{a}"), &format_args!("{b}"))
    }

    #[test]
    fn only_the_order_within_sets_and_maps_is_ignored() {
        assert!(same("S { a: {1: {2, 3}, 4: {}} }", "S { a: {4: {}, 1: {3, 2}} }"));
        assert!(same(r#"{"\"}", '"', M { a: (1, 2) }}"#, r#"{M { a: (1, 2) }, '"', "\"}"}"#));
        for (a, b) in [
            ("({1}, {})", "({}, {1})"),
            ("[1, 2]", "[2, 1]"),
            ("{(1, 2), (3, 4)}", "{(1, 4), (3, 2)}"),
            ("{1: {2}, 3: {}}", "{1: {}, 3: {2}}"),
            (r#""{1, 2}""#, r#""{2, 1}""#),
            ("{{\"\\", "}}'"),
        ] {
            assert!(!same(a, b), "{a} and {b}");
        }
    }

    #[test]
    fn the_set_digest_covers_set_boundaries_and_no_other_text() {
        let sets = super::sets;
        assert_eq!(sets("S { a: 1, b: {1, 2} }"), sets("S { a: 2, b: {2, 1} }"));
        assert_ne!(sets("({1}, {})"), sets("({}, {1})"));
        assert_ne!(sets("{A({1}, {})}"), sets("{A({}, {1})}"));
        assert_ne!(sets("{A({1}, {}), B({}, {1})}"), sets("{B({1}, {}), A({}, {1})}"));
        assert_ne!(sets("{{1}, {2, 3}}"), sets("{{1, 2}, {3}}"));
        assert_eq!(sets("{T { time: 9 }}"), sets("{T { time: 10 }}"));
        assert_eq!(sets("{T(9, {1})}"), sets("{T(10, {1})}"));
    }

    #[test]
    fn sets_are_adjacent_unless_a_value_stands_between_them() {
        for adjacent in [
            "S { n: 1, set1: {1}, set2: {} }",
            "[Timers({}), Timers({}), Timers({A})]",
            "{7: P { a: {}, b: {2} }}",
            "(Some({1}), (), Marker, Q { b: {} })",
            "({1: {}}, {})",
            "{{1}, {2}}",
        ] {
            assert!(super::has_adjacent_sets(adjacent.as_bytes()), "{adjacent}");
        }
        for apart in [
            "S { a: {}, b: {} }",
            "S { a: {1}, n: -1, b: {1} }",
            "[N { term: 1, votes: {1} }, N { term: 2, votes: {1} }]",
            "(P { a: 1 }, {1}, Some({1}), [{1}])",
            r#"({1}, "{}", {1})"#,
            "{1: {1}, 2: {1}}",
            "{{\"\\",
        ] {
            assert!(!super::has_adjacent_sets(apart.as_bytes()), "{apart}");
        }
    }
}
