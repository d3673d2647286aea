//! The changes of the hash ring.

use super::{Change, correct, failing};

const LABEL: &str = "[node.as_bytes(), &index.to_le_bytes()].concat()";

#[rustfmt::skip]
pub(super) const RING: &[Change] = &[
    correct("text-labels", &[(LABEL, "format!(\"{node}#{index}\").into_bytes()")]),
    correct("counterclockwise", &[
        ("range(start..).next()", "range(..start).next_back()"),
        ("self.points.first()", "self.points.last()"),
    ]),
    failing("keeps-old-points", "owner(", &[("self.remove(node);", "")]),
    failing("one-position", "instead of about", &[(LABEL, "node.as_bytes().to_vec()")]),
];
