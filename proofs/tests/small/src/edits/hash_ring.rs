//! The seeded bugs of the hash ring.

use super::Edit;

pub(super) const EDITS: &[Edit] = &[
    Edit {
        slug: "does-not-wrap-around",
        from: "next.or(self.points.first())",
        to: "next",
        rule: "A key belongs to the next point",
        says: "A key beyond the last point has no owner.",
        only_progress: false,
    },
    Edit {
        slug: "strictly-after",
        from: "range(start..).next()",
        to: "range(start.clone()..).find(|point| point.0 > start.0)",
        rule: "A key belongs to the next point",
        says: "A key skips a point at its own position.",
        only_progress: false,
    },
    Edit {
        slug: "points-depend-on-history",
        from: "&index.to_le_bytes()",
        to: "&(self.points.len() as u32).to_le_bytes()",
        rule: "A node's points depend only on its name",
        says: "The points of a node depend on the nodes that joined before it.",
        only_progress: false,
    },
    Edit {
        slug: "removes-by-prefix",
        from: "for position in",
        to: "self.points.retain(|(_, name)| !name.starts_with(node)); for position in",
        rule: "Remove only the node's own points",
        says: "Removing node `A` also removes node `AB`.",
        only_progress: false,
    },
    Edit {
        slug: "first-come-keeps-the-position",
        from: "self.points.insert((position, node.to_owned()));",
        to: "if self.points.iter().all(|p| p.0 != position) { \
             self.points.insert((position, node.into())); }",
        rule: "Break ties by name",
        says: "If two points collide, the ring keeps only the earlier one.",
        only_progress: false,
    },
];
