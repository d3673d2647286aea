//! The table of the first screen: a row for each family of algorithms, and a column for each kind
//! of evidence.

use super::exit::Exit;
use crate::evidence::{ConformReport, Evidence};
use crate::report::count;

/// The columns, each with the name of the figure that it adds up.
const COLUMNS: [(Evidence, &str); 6] = [
    (Evidence::Explored, "states"),
    (Evidence::Sampled, "cases"),
    (Evidence::Refined, "edges"),
    (Evidence::Covered, "pairs"),
    (Evidence::Interleaved, "executions"),
    (Evidence::Simulated, "seeds"),
];

/// The meaning of the columns.
pub(super) const LEGEND: &str = "\
explored     the checker visits every state of the model within small bounds
sampled      the code and the model take the same random steps, and are compared after each
refined      every step of the code, or of a detailed model, is a step of the model
covered      in each state, the code can take each action of the model, with listed exceptions
interleaved  loom explores the thread interleavings of the code that uses atomics
simulated    a cluster runs in virtual time, with clients and injected faults";

/// The result of one check.
pub(super) struct Entry {
    pub(super) evidence: Evidence,
    /// The work that was done, in the unit of the column.
    pub(super) amount: u64,
    pub(super) exit: Exit,
    /// The details, for `--verbose` and for a check that does not hold.
    pub(super) lines: Vec<String>,
}

/// The figure of a report that its column adds up.
pub(super) fn amount(report: &ConformReport) -> u64 {
    let figures = report.figures.iter();
    let shown = figures.filter(|figure| COLUMNS.contains(&(report.evidence, &figure.name)));
    shown.filter_map(|figure| figure.value.as_u64()).sum()
}

/// The worst result of some checks.
pub(super) fn worst<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Exit {
    entries.into_iter().fold(Exit::Holds, |exit, entry| exit.worst(entry.exit))
}

/// The two lines above the rows.
pub(super) fn header() -> String {
    let kinds = line("family", "models", COLUMNS.map(|(kind, _)| kind.to_string()));
    format!("{kinds}\n{}", line("", "", COLUMNS.map(|(_, unit)| unit.to_owned())))
}

/// The row of a family.
pub(super) fn row(family: &str, models: usize, entries: &[Entry]) -> String {
    let cells = COLUMNS.map(|(kind, _)| {
        let entries = entries.iter().filter(|entry| entry.evidence == kind);
        let mark = match worst(entries.clone()) {
            Exit::Holds => "✓",
            Exit::Violated => "✗",
            _ => "!",
        };
        let sum = entries.map(|entry| entry.amount).reduce(u64::saturating_add);
        sum.map_or("–".to_owned(), |sum| format!("{} {mark}", count(sum)))
    });
    line(family, &models.to_string(), cells)
}

fn line(family: &str, models: &str, cells: [String; COLUMNS.len()]) -> String {
    format!("{family:<10}{models:>7}{}", cells.map(|cell| format!("{cell:>13}")).concat())
}

#[cfg(test)]
mod tests {
    use super::{Entry, Evidence, Exit, row};

    #[test]
    fn a_cell_has_the_sum_and_the_worst_result_of_its_checks() {
        let entries = [
            (Evidence::Explored, Exit::BaselineChanged),
            (Evidence::Sampled, Exit::Violated),
            (Evidence::Sampled, Exit::Holds),
            (Evidence::Simulated, Exit::Holds),
        ]
        .map(|(evidence, exit)| Entry { evidence, amount: 600, exit, lines: Vec::new() });
        let row = row("lock", 2, &entries);
        let words: Vec<_> = row.split_whitespace().collect();
        assert_eq!(words.join(" "), "lock 2 600 ! 1,200 ✗ – – – 600 ✓");
    }
}
