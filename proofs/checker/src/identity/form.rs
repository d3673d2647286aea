//! The `Debug` form of a value, without the order in which its sets and maps list their members.

use std::fmt::Debug;

use crate::fingerprint;

/// Returns whether two values have the same form.
pub(crate) fn same(a: &dyn Debug, b: &dyn Debug) -> bool {
    let (a, b) = (format!("{a:?}"), format!("{b:?}"));
    a == b || Form::read(&mut a.as_bytes(), false) == Form::read(&mut b.as_bytes(), false)
}

/// A digest of the form of a value.
pub(crate) fn digest(value: &dyn Debug) -> u64 {
    fingerprint(&Form::read(&mut format!("{value:?}").as_bytes(), false))
}

/// A digest of each outermost set and map of a value, in their order.
pub(super) fn sets(value: &dyn Debug) -> Vec<u64> {
    Form::read(&mut format!("{value:?}").as_bytes(), false).sets
}

#[derive(Default, PartialEq, Hash)]
struct Form {
    /// The text, in which each set is cut down to its opening brace.
    text: Vec<u8>,
    sets: Vec<u64>,
}

impl Form {
    /// Reads to the end of the text, or to the end of a member of a set.
    fn read(rest: &mut &[u8], is_member: bool) -> Self {
        let (mut form, mut depth) = (Self::default(), 0usize);
        while let Some(token) = rest.get(..token_length(rest)) {
            if is_member && depth == 0 && matches!(token, b"," | b"}") {
                break;
            }
            *rest = &rest[token.len()..];
            form.text.extend_from_slice(token);
            match token {
                b"{" => form.sets.push(Self::read_set(rest)),
                b"{ " | b"(" | b"[" => depth += 1,
                b"}" | b")" | b"]" => depth = depth.saturating_sub(1),
                _ => {}
            }
        }
        form
    }

    /// Reads the members of a set, and its closing brace.
    fn read_set(rest: &mut &[u8]) -> u64 {
        let mut digest = 0u64;
        loop {
            *rest = rest.trim_ascii_start();
            digest = digest.wrapping_add(fingerprint(&Self::read(rest, true)));
            if rest.split_off_first() != Some(&b',') {
                return digest;
            }
        }
    }
}

/// The length of a string, a character, or the brace of a struct, which a space follows. Anything
/// else is read byte by byte.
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
}
