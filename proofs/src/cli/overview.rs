//! The table of the first screen: a row for each family of algorithms, and a column for each kind
//! of evidence.

use std::collections::BTreeSet;

use super::exit::Exit;
use crate::evidence::{ConformReport, Evidence};
use crate::report::count;

/// The columns of evidence, each with its unit and its width in characters.
const COLUMNS: [(Evidence, &str, usize); 6] = [
    (Evidence::Explored, "states", 13),
    (Evidence::Sampled, "cases", 14),
    (Evidence::Refined, "edges", 16),
    (Evidence::Covered, "pairs", 15),
    (Evidence::Interleaved, "executions", 14),
    (Evidence::Simulated, "seeds", 10),
];

/// The meaning of the columns.
pub(super) const LEGEND: &str = "\
explored     the checker visits every state of each model within small bounds
sampled      the code and the model take the same random steps, and are compared after each
refined      every step of the code, or of a detailed model, is a step of the model
covered      the code can take the model's action in that state; excused: it cannot, for a reason
interleaved  loom explores the thread interleavings of the code that uses atomics
simulated    a cluster runs in virtual time, with clients and injected faults
1/9          one of the family's nine models has this kind of evidence";

/// The bounds of the default searches of consensus: of each model, and of its code.
pub(super) const CONSENSUS_BOUNDS: &str = "\
bounds       explored                                                refined and covered code
Paxos        3 acceptors, 3 ballots                                  3 acceptors, 2 ballots
Multi-Paxos  3 acceptors; 2 ballots and 2 slots, or 4 ballots and 1  2 nodes, 2 timeouts, 1 crash
Raft         2 servers, or 3 from Figure 8; 1 message in flight      2 nodes, 1 election, 1 crash
Zab          3 servers, 1 fault, 2 transactions                      2 nodes, 4 timeouts, 1 crash";

/// The result of one check.
pub(super) struct Entry {
    /// The name of the target to which the check belongs.
    pub(super) model: &'static str,
    pub(super) evidence: Evidence,
    /// The work that was done, in the unit of the column.
    pub(super) amount: u64,
    /// The (state, action) pairs that an exception excuses from coverage. `amount` excludes them.
    pub(super) excused: u64,
    pub(super) exit: Exit,
    /// The details, for `--verbose` and for a check that does not hold.
    pub(super) lines: Vec<String>,
}

impl Entry {
    /// Returns the entry for a check of code against `model`.
    pub(super) fn of_report(
        model: &'static str,
        report: &ConformReport,
        lines: Vec<String>,
    ) -> Self {
        let sum = |name: &str| -> u64 {
            let figures = report.figures.iter().filter(|figure| figure.name == name);
            figures.filter_map(|figure| figure.value.as_u64()).sum()
        };
        let evidence = report.evidence;
        let column = COLUMNS.iter().find(|(kind, ..)| *kind == evidence);
        let amount = match evidence {
            // The figure "pairs" includes the excused ones.
            Evidence::Covered => sum("covered"),
            _ => column.map_or(0, |(_, unit, _)| sum(unit)),
        };
        Self {
            model,
            evidence,
            amount,
            excused: sum("excused"),
            exit: report.verdict.into(),
            lines,
        }
    }
}

/// The worst result of some checks.
pub(super) fn worst<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Exit {
    entries.into_iter().fold(Exit::Holds, |exit, entry| exit.worst(entry.exit))
}

/// The two lines above the rows.
pub(super) fn header() -> String {
    let kinds = line("family", COLUMNS.map(|(kind, ..)| kind.to_string()), "excused");
    format!("{kinds}\n{}", line("", COLUMNS.map(|(_, unit, _)| unit.to_owned()), "pairs"))
}

/// The row of a family that has this number of `models`.
pub(super) fn row(family: &str, models: usize, entries: &[Entry]) -> String {
    let cells = COLUMNS.map(|(kind, ..)| {
        let entries = entries.iter().filter(|entry| entry.evidence == kind);
        let mark = match worst(entries.clone()) {
            Exit::Holds => "✓",
            Exit::Violated => "✗",
            _ => "!",
        };
        let checked: BTreeSet<_> = entries.clone().map(|entry| entry.model).collect();
        let sum = count(entries.map(|entry| entry.amount).fold(0, u64::saturating_add));
        match checked.len() {
            0 => "–".to_owned(),
            // Every model is explored.
            _ if kind == Evidence::Explored => format!("{sum} {mark}"),
            checked => format!("{sum} {mark} {checked}/{models}"),
        }
    });
    match entries.iter().map(|entry| entry.excused).sum() {
        0 => line(family, cells, "–"),
        excused => line(family, cells, &count(excused)),
    }
}

/// Aligns the cells of a line, with the excused pairs after the covered ones.
fn line(family: &str, cells: [String; COLUMNS.len()], excused: &str) -> String {
    let cells = cells.iter().zip(COLUMNS).map(|(cell, (kind, _, width))| match kind {
        Evidence::Covered => format!("{cell:>width$}{excused:>9}"),
        _ => format!("{cell:>width$}"),
    });
    format!("{family:<9}{}", cells.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::{Entry, Evidence, Exit, row};

    #[test]
    fn a_cell_has_the_sum_the_worst_result_and_the_models_of_its_checks() {
        let entries = [
            ("mutex", Evidence::Explored, 0, Exit::BaselineChanged),
            ("mutex", Evidence::Sampled, 0, Exit::Violated),
            ("mutex", Evidence::Sampled, 0, Exit::Holds),
            ("mutex", Evidence::Covered, 30, Exit::Holds),
            ("condvar", Evidence::Covered, 4, Exit::Holds),
        ]
        .map(|(model, evidence, excused, exit)| Entry {
            model,
            evidence,
            amount: 600,
            excused,
            exit,
            lines: Vec::new(),
        });
        let row = row("lock", 3, &entries);
        let words: Vec<_> = row.split_whitespace().collect();
        assert_eq!(words.join(" "), "lock 600 ! 1,200 ✗ 1/3 – 1,200 ✓ 2/3 34 – –");
    }
}
