//! The graph of stuttering steps (transitions that map to no model action), with cycle detection.

/// The stuttering steps of a system, as a directed graph over state ids.
#[derive(Debug, Default)]
pub(super) struct Stutters {
    /// The (source, target) pairs. They are sorted by source, because the search expands states in
    /// the order of their ids.
    edges: Vec<(u32, u32)>,
}

impl Stutters {
    /// Adds an edge; the source must not be smaller than that of the edge before.
    pub(super) fn push(&mut self, source: u32, target: u32) {
        debug_assert!(self.edges.last().is_none_or(|&(last, _)| last <= source));
        self.edges.push((source, target));
    }

    /// Returns the states that `source` reaches by one stuttering step.
    fn targets(&self, source: u32) -> impl Iterator<Item = u32> + '_ {
        let first = self.edges.partition_point(|&(other, _)| other < source);
        self.edges[first..]
            .iter()
            .take_while(move |&&(other, _)| other == source)
            .map(|&(_, target)| target)
    }

    /// Builds an index of each state's predecessors. `states` is the number of states.
    pub(super) fn reversed(&self, states: usize) -> Reversed {
        let mut starts = vec![0_u32; states + 1];
        for &(_, target) in &self.edges {
            starts[target as usize + 1] += 1;
        }
        for state in 0..states {
            starts[state + 1] += starts[state];
        }
        let mut free = starts.clone();
        let mut sources = vec![0; self.edges.len()];
        for &(source, target) in &self.edges {
            let place = &mut free[target as usize];
            sources[*place as usize] = source;
            *place += 1;
        }
        Reversed { starts, sources }
    }

    /// Returns the states of some cycle in their order, or `None` if the graph is acyclic.
    pub(super) fn cycle(&self, reversed: &Reversed, states: usize) -> Option<Vec<u32>> {
        // Repeatedly remove the states without outgoing edges, as in a topological sort. Each state
        // that remains leads to a cycle. `unfinished` counts a state's remaining edges.
        let mut unfinished = vec![0_u32; states];
        for &(source, _) in &self.edges {
            unfinished[source as usize] += 1;
        }
        let mut finished: Vec<u32> =
            (0..).zip(&unfinished).filter(|&(_, &count)| count == 0).map(|(id, _)| id).collect();
        while let Some(target) = finished.pop() {
            for &source in reversed.sources(target) {
                unfinished[source as usize] -= 1;
                if unfinished[source as usize] == 0 {
                    finished.push(source);
                }
            }
        }
        let start = unfinished.iter().position(|&count| count > 0)?;
        let mut path = vec![u32::try_from(start).expect("states are numbered in 32 bits")];
        loop {
            let last = *path.last().expect("the path has a start");
            let next = self
                .targets(last)
                .find(|&target| unfinished[target as usize] > 0)
                .expect("an unfinished state has an edge to another one");
            if let Some(first) = path.iter().position(|&state| state == next) {
                return Some(path.split_off(first));
            }
            path.push(next);
        }
    }
}

/// The predecessors of each state: those of `s` are `sources[starts[s]..starts[s + 1]]`.
#[derive(Debug)]
pub(super) struct Reversed {
    starts: Vec<u32>,
    sources: Vec<u32>,
}

impl Reversed {
    /// The sources of the edges that end in `target`.
    pub(super) fn sources(&self, target: u32) -> &[u32] {
        let target = target as usize;
        &self.sources[self.starts[target] as usize..self.starts[target + 1] as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::Stutters;

    fn cycle(states: usize, edges: &[(u32, u32)]) -> Option<Vec<u32>> {
        let mut stutters = Stutters::default();
        edges.iter().for_each(|&(source, target)| stutters.push(source, target));
        stutters.cycle(&stutters.reversed(states), states)
    }

    #[test]
    fn a_diamond_has_no_cycle() {
        assert_eq!(cycle(5, &[(0, 1), (0, 2), (1, 3), (2, 3), (3, 4)]), None);
    }

    #[test]
    fn a_cycle_is_found_behind_a_stem() {
        let found = cycle(5, &[(0, 1), (1, 2), (2, 3), (2, 4), (3, 1)]).unwrap();
        assert_eq!(found, [1, 2, 3]);
    }
}
