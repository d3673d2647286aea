//! Canonical names for servers whose states refer to each other.

use std::cmp::Ordering;

use smallvec::SmallVec;

/// The new name of a server, when `order[i]` becomes `i`.
pub(super) fn new_name(order: &[usize], old: u8) -> u8 {
    let new = order.iter().position(|&server| server == usize::from(old));
    new.expect("an order has every server") as u8
}

/// The least of the renamed states in which the servers are sorted by their `facts`.
///
/// The facts must not depend on names. They need not be complete: every order of servers with equal
/// facts is tried.
pub(super) fn least<S, F: Ord>(
    facts: impl Iterator<Item = F>,
    rename: impl Fn(&[usize]) -> S,
    compare: impl Fn(&S, &S) -> Ordering,
) -> S {
    let facts: SmallVec<[F; 8]> = facts.collect();
    let mut order: SmallVec<[usize; 8]> = (0..facts.len()).collect();
    order.sort_by_key(|&server| &facts[server]);
    let mut least = rename(&order);
    while order.chunk_by_mut(|&a, &b| facts[a] == facts[b]).any(next_permutation) {
        least = std::cmp::min_by(least, rename(&order), &compare);
    }
    least
}

/// Steps to the next permutation in lexical order. After the last one it steps to the first, and
/// returns false.
fn next_permutation(items: &mut [usize]) -> bool {
    let Some(pivot) = items.windows(2).rposition(|pair| pair[0] < pair[1]) else {
        items.reverse();
        return false;
    };
    let larger = items.iter().rposition(|&item| item > items[pivot]);
    items.swap(pivot, larger.expect("the item after the pivot is larger"));
    items[pivot + 1..].reverse();
    true
}
