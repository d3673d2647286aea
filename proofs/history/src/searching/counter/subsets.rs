//! The subsets of a pool of adds that have a given sum.

/// The work limit of `subsets`, which takes at most `CHOICES * wanted` search steps in total.
const CHOICES: usize = 2_000;

/// Returns up to `wanted` subsets of `pool` whose sum is `gap`, which must not be 0. `pool[i]` is
/// the number of available adds of `amounts[i]`, and each subset has the same form. The search
/// prefers earlier amounts.
pub(super) fn subsets(amounts: &[i64], pool: &[u32], gap: i128, wanted: usize) -> Vec<Vec<u32>> {
    let present: Vec<_> = (0..pool.len()).filter(|at| pool[*at] > 0).collect();
    // `reach[depth]` holds the least and the greatest sum that the adds of the amounts in
    // `present[depth..]` can form.
    let mut reach = vec![(0, 0); present.len() + 1];
    for (depth, &at) in present.iter().enumerate().rev() {
        let (all, (least, most)) =
            (i128::from(amounts[at]) * i128::from(pool[at]), reach[depth + 1]);
        reach[depth] = (least + all.min(0), most + all.max(0));
    }
    // Yields how many adds of the amount at `depth` to try, such that the later amounts can still
    // reach the rest of the gap. Numbers that do not overshoot come first, largest first.
    let numbers = |depth: usize, gap: i128| {
        let (at, (least, most)) = (present[depth], reach[depth + 1]);
        let (size, sign) = (i128::from(amounts[at]).abs(), i128::from(amounts[at].signum()));
        let (one, other) = ((gap - least) * sign, (gap - most) * sign);
        let first = (one.min(other) + size - 1).div_euclid(size).max(0);
        let last = one.max(other).div_euclid(size).min(pool[at].into());
        let fits = (gap * sign).div_euclid(size).min(last).max(first - 1);
        (gap, (first..=fits).rev().chain(fits + 1..=last))
    };
    let (mut taken, mut found, mut choices) = (vec![0; pool.len()], Vec::new(), CHOICES * wanted);
    let mut stack = Vec::from_iter((!present.is_empty()).then(|| numbers(0, gap)));
    while let Some((gap, untried)) = stack.last_mut() {
        let (gap, number, depth) = (*gap, untried.next(), stack.len() - 1);
        let at = present[depth];
        taken[at] = number.unwrap_or(0) as u32;
        let Some(number) = number else {
            stack.pop();
            continue;
        };
        if choices == 0 || found.len() == wanted {
            break;
        }
        choices -= 1;
        match gap - number * i128::from(amounts[at]) {
            0 => found.push(taken.clone()),
            // `depth + 1` is in bounds: for the last amount, `numbers` leaves only a rest of 0.
            rest => stack.push(numbers(depth + 1, rest)),
        }
    }
    found
}
