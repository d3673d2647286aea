//! A corpus of run prefixes that have reached coverage goals, from which later runs can resume.

use super::Scheduled;
use super::case::Prefix;
use crate::rng::Rng;

/// For each coverage goal, the number of runs that reached it and the latest prefixes that did.
pub(super) struct Corpus<C, R: Scheduled> {
    pub(super) cases: Vec<u64>,
    prefixes: Vec<Vec<(C, Prefix<R>)>>,
    /// The maximum number of actions in a stored prefix.
    longest: usize,
}

impl<C: Clone, R: Scheduled> Corpus<C, R> {
    /// The maximum number of run prefixes that are kept for each coverage goal.
    const KEPT: usize = 16;
    /// The probability that a run resumes from a stored prefix, in thousandths.
    const CONTINUES: u64 = 400;

    pub(super) fn new(situations: usize, longest: usize) -> Self {
        let prefixes = (0..situations).map(|_| Vec::new()).collect();
        Self { cases: vec![0; situations], prefixes, longest }
    }

    /// Counts the coverage goals that one run has `reached`, and stores its prefixes up to them.
    pub(super) fn add(&mut self, config: &C, reached: Vec<Option<Prefix<R>>>) {
        for ((cases, kept), prefix) in self.cases.iter_mut().zip(&mut self.prefixes).zip(reached) {
            let Some(prefix) = prefix else { continue };
            *cases += 1;
            if prefix.actions.len() <= self.longest {
                kept.insert(0, (config.clone(), prefix));
                kept.truncate(Self::KEPT);
            }
        }
    }

    /// Picks a prefix for the next run to resume from, or `None` for a fresh start. To favour rare
    /// coverage goals, it draws three goals and uses the one that was reached least often.
    pub(super) fn draw(&self, rng: &mut Rng) -> Option<&(C, Prefix<R>)> {
        if !rng.permille(Self::CONTINUES) {
            return None;
        }
        let reached = self.cases.iter().zip(&self.prefixes).filter(|(_, kept)| !kept.is_empty());
        let reached: Vec<_> = reached.collect();
        let drawn = (0..3).filter_map(|_| rng.pick(&reached));
        let (_, kept) = drawn.min_by_key(|(cases, _)| **cases)?;
        rng.pick(kept)
    }
}
