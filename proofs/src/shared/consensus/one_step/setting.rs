//! The bounds of a generated single-step case, and the offsets that test large terms and indices.
//!
//! The generator chooses *small* terms and indices. Some cases add a large *base* to each nonzero
//! one, and the node runs on those numbers. The check subtracts the bases again, because models and
//! specifications hold only small numbers.

use std::borrow::Cow;
use std::ops::RangeInclusive;

use bisim::consensus::{Entry, LogIndex, Term};
use bisim::protocol::NodeId;
use bisim_conformance::one_step::{Choices, Outcome};
use serde_json::Value;

use crate::cluster::Checked;
use crate::report::to_value;

/// The maximum number of nodes in a generated case.
pub(crate) const MOST_NODES: usize = 7;

/// The maximum distance from a base at which `lower` treats a number as that base plus an offset.
const NEAR: u64 = 100;

/// The upper bounds of a protocol's generated cases, each as `[enumerated, sampled]`.
pub(crate) struct Limits {
    pub(crate) nodes: [u64; 2],
    pub(crate) terms: [u64; 2],
    pub(crate) length: [u64; 2],
    /// The number of terms that must fit between the highest generated term and an overflow.
    pub(crate) spare_terms: u64,
}

/// The bounds of one generated case, and the offsets that it adds to terms and indices.
#[derive(Clone, Copy)]
pub(crate) struct Setting {
    pub(crate) nodes: u32,
    /// The highest term, before `term_base` is added.
    pub(crate) terms: u64,
    /// The highest log index, before `index_base` is added.
    pub(crate) length: u64,
    term_base: u64,
    index_base: u64,
}

impl Setting {
    pub(crate) fn draw(choices: &mut Choices, limits: &Limits) -> Self {
        let [nodes, terms, length] = [limits.nodes, limits.terms, limits.length]
            .map(|[enumerated, sampled]| choices.bound(enumerated, sampled));
        let (term_base, index_base) = match choices.detail(0..=23) {
            21 => ((1 << 32) - 2, (1 << 32) - 2),
            22 => ((1 << 63) - 2, 1 << 62),
            23 => (u64::MAX - terms - limits.spare_terms, 0),
            _ => (0, 0),
        };
        Self { nodes: choices.mostly(3, 2..=nodes) as u32, terms, length, term_base, index_base }
    }

    /// Chooses a random node, or always node 0 in an exhaustive enumeration.
    pub(crate) fn node(&self, choices: &mut Choices) -> NodeId {
        NodeId(choices.detail(0..=u64::from(self.nodes) - 1) as u32)
    }

    /// Chooses a random node other than `me`, or always the next one in an exhaustive enumeration.
    pub(crate) fn other(&self, choices: &mut Choices, me: NodeId) -> NodeId {
        NodeId((me.0 + choices.detail(1..=u64::from(self.nodes) - 1) as u32) % self.nodes)
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.nodes).map(NodeId)
    }

    /// Adds the term base to a ballot of single-decree Paxos. Unlike `term`, it also shifts 0.
    pub(crate) fn ballot(&self, small: u64) -> u64 {
        self.term_base.saturating_add(small)
    }

    pub(crate) fn term(&self, small: u64) -> Term {
        Term(if small == 0 { 0 } else { self.ballot(small) })
    }

    pub(crate) fn index(&self, small: u64) -> LogIndex {
        LogIndex(if small == 0 { 0 } else { self.index_base + small })
    }

    pub(crate) fn small_index(&self, index: LogIndex) -> u64 {
        index.0.saturating_sub(self.index_base)
    }

    /// Returns the minimum number of generated entries that a log has discarded. It is 1 with an
    /// index base, because the log cannot hold the entries below that base, and 0 otherwise.
    pub(crate) fn least(&self) -> u64 {
        u64::from(self.index_base > 0)
    }

    /// Returns the term, with its base added, of entry `index` (from 1), or 0 if `index` is 0.
    pub(crate) fn term_at(&self, entries: &[Entry<u64>], index: u64) -> Term {
        self.term(entries[..index as usize].last().map_or(0, |entry| entry.term.0))
    }

    /// Extends `entries` to `length`, with non-decreasing terms from `terms` and commands from
    /// `commands`. Returns `None` if no term in `terms` is high enough.
    pub(crate) fn extend(
        choices: &mut Choices,
        entries: &mut Vec<Entry<u64>>,
        length: u64,
        terms: RangeInclusive<u64>,
        commands: RangeInclusive<u64>,
    ) -> Option<()> {
        Self::extend_mostly(choices, entries, length, 0, terms, commands)
    }

    /// Adds entries as [`extend`](Self::extend) does, and prefers the term `usual` in a sample.
    pub(crate) fn extend_mostly(
        choices: &mut Choices,
        entries: &mut Vec<Entry<u64>>,
        length: u64,
        usual: u64,
        terms: RangeInclusive<u64>,
        commands: RangeInclusive<u64>,
    ) -> Option<()> {
        while (entries.len() as u64) < length {
            let least = entries.last().map_or(0, |last| last.term.0).max(*terms.start());
            if least > *terms.end() {
                return None;
            }
            let term = Term(choices.mostly(usual.max(least), least..=*terms.end()));
            entries.push(Entry { term, command: choices.detail(commands.clone()) });
        }
        Some(())
    }

    /// Returns `outcome` with the bases subtracted from its terms and indices.
    pub(crate) fn lowered<'o, P: Checked>(&self, outcome: &'o Outcome<P>) -> Cow<'o, Outcome<P>> {
        if self.term_base == 0 {
            return Cow::Borrowed(outcome);
        }
        let mut value = to_value(outcome);
        self.lower(&mut value);
        Cow::Owned(serde_json::from_value(value).expect("only numbers have changed"))
    }

    fn lower(&self, value: &mut Value) {
        match value {
            Value::Array(items) => items.iter_mut().for_each(|item| self.lower(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.lower(field)),
            _ => {
                let Some(number) = value.as_u64() else { return };
                let mut bases = [self.term_base, self.index_base].into_iter();
                if let Some(base) = bases.find(|base| number.abs_diff(*base) <= NEAR) {
                    *value = number.saturating_sub(base).into();
                }
            }
        }
    }
}
