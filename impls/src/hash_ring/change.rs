//! Computes the members after a batch of changes, and the points to add and remove.

use alloc::vec::Vec;
use core::cmp::Ordering;
use core::ops::Range;

use super::member::MOST_POINTS;
use super::points::{Point, Unsorted};
use super::{Change, HashRing, Member, RingHash, TooManyPoints, places};

/// The result of a batch of changes: the new members, and the changes to make to the points.
pub(super) struct Changed<N> {
    /// The members, sorted by name.
    pub(super) members: Vec<Member<N>>,
    /// For each old member: its new index, and how many virtual nodes it now has.
    renumbered: Vec<(u32, u64)>,
    /// The points to add.
    pub(super) fresh: Unsorted,
    /// True if the points need no update: none is added or removed, and their owners keep their
    /// indices.
    pub(super) same_points: bool,
}

impl<N> Changed<N> {
    /// Returns an old point with its node's new index, or `None` if the change removes it. Indices
    /// follow the order of the names, so the points stay sorted.
    pub(super) fn kept(&self, point: &Point) -> Option<Point> {
        let (node, keeps) = self.renumbered[point.node as usize];
        (u64::from(point.replica) < keeps).then_some(Point { node, ..*point })
    }
}

/// Computes the members and points after the changes. A node's points are numbered from 0, and a
/// new weight adds or removes only the last ones.
///
/// A member that is set again takes the new name. That name has the same bytes, but may carry other
/// data, such as a new address.
pub(super) fn changed<N: AsRef<[u8]> + Clone, H: RingHash>(
    ring: &HashRing<N, H>,
    changes: Vec<Change<N>>,
) -> Result<Changed<N>, TooManyPoints> {
    // A member has this many points for each unit of its weight.
    let per_weight = u64::from(ring.virtual_nodes());
    let (mut members, mut renumbered, mut grown) = (Vec::new(), Vec::new(), Vec::new());
    let mut same_points = true;
    for (old_member, change) in pair_by_name(ring.members(), last_of_each(changes)) {
        let node = members.len() as u32;
        let old_weight = old_member.map_or(0, |member| member.weight);
        let new_member = match change {
            Some(Change::Set(new)) => Some(new),
            Some(Change::Remove(_)) => None,
            None => old_member.cloned(),
        };
        let new_weight = new_member.as_ref().map_or(0, |member| member.weight);

        // The points stay the same only if no weight changes and each owner keeps its index.
        same_points &= new_weight == old_weight;
        if old_member.is_some() {
            // `renumbered.len()` is the member's old index, and `node` is its new one.
            same_points &= old_weight == 0 || node as usize == renumbered.len();
            // It keeps the points whose numbers are below its new count: none if it is removed.
            renumbered.push((node, per_weight * u64::from(new_weight)));
        }
        if new_weight > old_weight {
            // It gains the points that are numbered from its old count up to its new one.
            grown.push((
                node,
                per_weight * u64::from(old_weight)..per_weight * u64::from(new_weight),
            ));
        }
        members.extend(new_member);
    }

    let weights = members.iter().map(|member: &Member<N>| u64::from(member.weight));
    let points = weights.fold(0, |sum: u64, weight| sum.saturating_add(per_weight * weight));
    if points > MOST_POINTS {
        return Err(TooManyPoints { points });
    }

    let added = added_points(ring.hash(), &members, &grown);
    Ok(Changed { members, renumbered, fresh: added, same_points })
}

/// Computes the points to add. `grown` lists each member whose weight has grown, by index, with the
/// range of its new virtual nodes. The caller has checked the limit on points.
fn added_points<N: AsRef<[u8]>, H: RingHash>(
    hash: &H,
    members: &[Member<N>],
    grown: &[(u32, Range<u64>)],
) -> Unsorted {
    let count = grown.iter().map(|(_, range)| (range.end - range.start) as usize).sum();
    let mut added = Unsorted::with_capacity(count);
    for (node, Range { start, end }) in grown {
        let replicas = *start as u32..*end as u32;
        let name = members[*node as usize].name.as_ref();
        added.add(*node, replicas.clone(), places(hash, name, replicas));
    }
    added
}

/// Sorts the changes by node name, and keeps only the last change of each node.
fn last_of_each<N: AsRef<[u8]>>(mut changes: Vec<Change<N>>) -> Vec<Change<N>> {
    // A stable sort: changes of one node stay in the order in which they were made.
    changes.sort_by(|one, other| one.name().as_ref().cmp(other.name().as_ref()));
    changes.dedup_by(|later, earlier| {
        let same = later.name().as_ref() == earlier.name().as_ref();
        if same {
            core::mem::swap(later, earlier);
        }
        same
    });
    changes
}

/// Merges two lists that are sorted by name. Yields one pair for each name: the existing member, if
/// any, and the change, if any.
fn pair_by_name<N: AsRef<[u8]>>(
    members: &[Member<N>],
    changes: Vec<Change<N>>,
) -> impl Iterator<Item = (Option<&Member<N>>, Option<Change<N>>)> {
    let (mut members, mut changes) = (members.iter().peekable(), changes.into_iter().peekable());
    core::iter::from_fn(move || {
        let order = match (members.peek(), changes.peek()) {
            (None, None) => return None,
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some(member), Some(change)) => member.name.as_ref().cmp(change.name().as_ref()),
        };
        let member = if order.is_le() { members.next() } else { None };
        let change = if order.is_ge() { changes.next() } else { None };
        Some((member, change))
    })
}
