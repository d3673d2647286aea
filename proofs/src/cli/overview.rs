//! The results of `bisim` without arguments, and their table under `--verbose`: a row for each
//! family of algorithms, and a column for each kind of evidence.

use std::collections::BTreeSet;

use super::exit::Exit;
use super::layout::Layout;
use crate::checker::PropertyVerdict;
use crate::evidence::{CheckReport, ConformReport, Evidence, Target};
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
const LEGEND: &str = "\
explored     the checker visits every state of each model within small bounds. The mark also covers
             the random walks through larger models of consensus, whose states are not counted
sampled      random runs of the code, most of them compared with the model after each step. For
             consensus, most cases are instead single steps from random states
refined      every step (edge) of the code, or of a detailed model, is a step of the model
covered      the code, or a detailed model, can take the model's action in that state (a pair)
excused      it cannot take the action, for a stated reason
interleaved  loom explores the thread interleavings of the code that uses atomics
simulated    a cluster runs in virtual time, with clients and injected faults
1/9          one of the family's nine models has this kind of evidence";

/// The kind of a check, which decides where the summary counts it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// An exhaustive search of a model.
    Search(Progress),
    /// This number of random walks through a model.
    Walks(u64),
    /// A comparison of a model with a more abstract one.
    TwoModels,
    /// A check of the code, other than single steps.
    Code,
    /// Single steps of the code, each from a random state.
    SingleSteps,
    /// A comparison of a theorem's specification with the model and the code.
    Tie,
}

/// The result of a search on a model's temporal properties.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    /// At these bounds, the model has no temporal property that every behaviour must satisfy.
    Unstated,
    /// Every temporal property either holds or is violated.
    Decided,
    /// At least one temporal property is undecided.
    Undecided,
}

impl Kind {
    /// Returns the kind of the search that made `report`.
    pub(super) fn of_search(report: &CheckReport) -> Self {
        let mut temporal = report.properties.iter().filter(|it| it.info.fairness.is_some());
        Self::Search(if temporal.clone().any(|it| it.verdict == PropertyVerdict::Undecided) {
            Progress::Undecided
        } else if temporal.any(|it| it.verdict != PropertyVerdict::Reached) {
            Progress::Decided
        } else {
            Progress::Unstated
        })
    }

    /// Classifies a conformance check by its `Conformance::name`.
    fn of_system(name: &str) -> Self {
        match name {
            "one-step" => Self::SingleSteps,
            _ if name.contains(" refines ") => Self::TwoModels,
            _ => Self::Code,
        }
    }

    pub(super) fn is_of_model(self) -> bool {
        matches!(self, Self::Search(_) | Self::Walks(_) | Self::TwoModels)
    }

    pub(super) fn is_of_code(self) -> bool {
        matches!(self, Self::Code | Self::SingleSteps)
    }

    pub(super) fn has_progress(self) -> bool {
        matches!(self, Self::Search(Progress::Decided | Progress::Undecided))
    }
}

/// The result of one check.
pub(super) struct Entry {
    pub(super) family: &'static str,
    /// The name of the target to which the check belongs.
    pub(super) model: &'static str,
    pub(super) kind: Kind,
    /// The table column that counts this check, or `None` for `Kind::Tie`.
    pub(super) evidence: Option<Evidence>,
    /// The work that was done, in the unit of the column.
    pub(super) amount: u64,
    /// The (state, action) pairs that an exception excuses from coverage. `amount` excludes them.
    pub(super) excused: u64,
    pub(super) exit: Exit,
    /// The details, for `--verbose` and for a check that does not hold.
    pub(super) lines: Vec<String>,
}

impl Entry {
    /// Returns the entry for a check of `target`. A check of a model is in the first column.
    pub(super) fn new(
        target: &Target,
        kind: Kind,
        amount: u64,
        exit: Exit,
        lines: Vec<String>,
    ) -> Self {
        let (family, model) = (target.folder, target.name());
        let evidence = kind.is_of_model().then_some(Evidence::Explored);
        Self { family, model, kind, evidence, amount, excused: 0, exit, lines }
    }

    /// Returns the entry for a check of the named `system` against the model of `target`.
    pub(super) fn of_report(
        target: &Target,
        system: &str,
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
            // Count only the covered pairs of a state and an action. The report's total, "pairs",
            // also includes those that an `Exception` exempts from coverage.
            Evidence::Covered => sum("covered"),
            _ => column.map_or(0, |(_, unit, _)| sum(unit)),
        };
        let entry =
            Self::new(target, Kind::of_system(system), amount, report.verdict.into(), lines);
        Self { evidence: Some(evidence), excused: sum("excused"), ..entry }
    }
}

pub(super) fn worst<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Exit {
    entries.into_iter().fold(Exit::Holds, |exit, entry| exit.worst(entry.exit))
}

/// Returns the table with its legend. The entries of each family must be adjacent.
pub(super) fn table(entries: &[Entry], layout: Layout) -> String {
    let kinds = line("family", COLUMNS.map(|(kind, ..)| kind.to_string()), "excused");
    let units = line("", COLUMNS.map(|(_, unit, _)| unit.to_owned()), "pairs");
    let rows = Vec::from_iter(entries.chunk_by(|a, b| a.family == b.family).map(row)).join("\n");
    let table = layout.table(&format!("{kinds}\n{units}\n{rows}"), 9, 52);
    format!("{table}\n\n{}", layout.paragraph(LEGEND, 13))
}

/// Returns the row of a family, which has at least one entry.
fn row(entries: &[Entry]) -> String {
    let family = entries[0].family;
    let models = entries.iter().map(|entry| entry.model).collect::<BTreeSet<_>>().len();
    let cells = COLUMNS.map(|(kind, ..)| {
        let entries = entries.iter().filter(|entry| entry.evidence == Some(kind));
        let mark = match worst(entries.clone()) {
            Exit::Holds => "✓",
            Exit::Violated => "✗",
            _ => "!",
        };
        let checked: BTreeSet<_> = entries.clone().map(|entry| entry.model).collect();
        let sum = count(entries.map(|entry| entry.amount).fold(0, u64::saturating_add));
        match checked.len() {
            0 => "–".to_owned(),
            // Omit the fraction of models in this column, because every model is explored.
            _ if kind == Evidence::Explored => format!("{sum} {mark}"),
            checked => format!("{sum} {mark} {checked}/{models}"),
        }
    });
    match entries.iter().map(|entry| entry.excused).sum() {
        0 => line(family, cells, "–"),
        excused => line(family, cells, &count(excused)),
    }
}

/// Formats one row of the table, with `excused` as an extra column after the `Covered` column.
fn line(family: &str, cells: [String; COLUMNS.len()], excused: &str) -> String {
    let cells = cells.iter().zip(COLUMNS).map(|(cell, (kind, _, width))| match kind {
        Evidence::Covered => format!("{cell:>width$}{excused:>9}"),
        _ => format!("{cell:>width$}"),
    });
    format!("{family:<9}{}", cells.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::{Entry, Evidence, Exit, Kind, row};
    use crate::targets::targets;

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
            family: "lock",
            model,
            kind: Kind::Code,
            evidence: Some(evidence),
            amount: 600,
            excused,
            exit,
            lines: Vec::new(),
        });
        let row = row(&entries);
        let words: Vec<_> = row.split_whitespace().collect();
        assert_eq!(words.join(" "), "lock 600 ! 1,200 ✗ 1/2 – 1,200 ✓ 2/2 34 – –");
    }

    #[test]
    fn the_names_of_the_systems_tell_their_kinds() {
        let with = |kind| {
            let mut all = targets();
            all.retain(|target| target.systems.iter().any(|it| Kind::of_system(it.name()) == kind));
            Vec::from_iter(all.iter().map(super::Target::name)).join(" ")
        };
        assert_eq!(with(Kind::TwoModels), "channel voting paxos multi-paxos peterson");
        assert_eq!(with(Kind::SingleSteps), "paxos multi-paxos raft zab");
    }
}
