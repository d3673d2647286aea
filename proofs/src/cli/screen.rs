//! Formats the summary that `bisim` prints without arguments. For each family of algorithms, it
//! says whether the models hold, whether the code follows them, and whether progress is checked.

use std::collections::BTreeSet;

use super::exit::Exit;
use super::layout::Layout;
use super::overview::{Entry, Kind, Progress, worst};
use crate::evidence::Evidence;
use crate::report::{count, counted};

/// The prefix that marks a detail line as a caveat, which is printed even if its check passes.
pub(super) const CAVEAT: &str = "! ";

/// The paragraph above the summary table.
const INTRODUCTION: &str = "\
Each algorithm has a model, whose states are all checked within small bounds. Its code is compared
with it in random runs, and by a search of thread schedules or of a small cluster's steps.";

/// The bounds of `DefaultChecks` for consensus, and those of the quick searches of its code.
const CONSENSUS_BOUNDS: &str = "\
consensus    the model is searched up to                              the code is searched up to
Paxos        3 acceptors, 3 ballots                                   3 acceptors, 2 ballots
Multi-Paxos  3 acceptors; 2 ballots × 2 slots, or 4 ballots × 1 slot  2 nodes, 2 timeouts, 1 crash
Raft         2 servers, or 3 with preset logs; 1 message in flight    2 nodes, 1 election, 1 crash
  elections  4 servers, or 5 that are linked only through one hub     no search, only random runs
Zab          3 servers, 1 fault, 2 transactions                       2 nodes, 4 timeouts, 1 crash";

/// Returns a row of the summary table. A narrow one has the last cell in a line of its own.
fn cells(family: &str, [hold, follows, progress]: [&str; 3], layout: Layout) -> String {
    let start = format!("{family:<10} {hold:<28} {follows:<39}");
    match layout {
        Layout::Wide => format!("{start} {progress}"),
        Layout::Narrow => layout.wrapped(&format!("{}\n{:13}{progress}", start.trim_end(), ""), 11),
    }
}

/// Returns the introduction and the column headings of the summary table.
pub(super) fn header(layout: Layout) -> String {
    let questions = ["do the models hold?", "does the code follow them?", "is progress checked?"];
    format!("{}\n{}", layout.paragraph(INTRODUCTION, 0), cells("family", questions, layout))
}

/// Returns the names of the models that have a check of a kind for which `is_wanted` is true.
fn models(entries: &[Entry], is_wanted: impl Fn(Kind) -> bool) -> BTreeSet<&'static str> {
    entries.iter().filter(|entry| is_wanted(entry.kind)).map(|entry| entry.model).collect()
}

/// Returns `success` if all `checks` hold, and else a pointer to their details.
fn cell<'e>(checks: impl Iterator<Item = &'e Entry>, success: &str) -> String {
    match worst(checks) {
        Exit::Holds => format!("✓ {success}"),
        Exit::Violated => "✗ failed, see below".to_owned(),
        _ => "! see below".to_owned(),
    }
}

/// Returns the row of a family, whose results are `entries`.
pub(super) fn row(family: &str, entries: &[Entry], layout: Layout) -> String {
    let sum = |evidence, unit| {
        let checks = entries.iter().filter(|entry| entry.evidence == Some(evidence));
        let checks = checks.filter(|entry| matches!(entry.kind, Kind::Search(_) | Kind::Code));
        let sum: u64 = checks.map(|entry| entry.amount).sum();
        (sum > 0).then(|| format!("{} {unit}", count(sum)))
    };
    let list = |parts: [Option<String>; 2]| Vec::from_iter(parts.into_iter().flatten()).join(", ");
    let all = Some(counted(models(entries, Kind::is_of_model).len(), "model"));
    let of_models = entries.iter().filter(|entry| entry.kind.is_of_model());
    let hold = cell(of_models, &list([all, sum(Evidence::Explored, "states")]));
    let searched = sum(Evidence::Interleaved, "thread schedules")
        .or_else(|| sum(Evidence::Refined, "cluster steps"));
    let of_code = entries.iter().filter(|entry| entry.kind.is_of_code());
    let follows = match of_code.clone().next() {
        Some(_) => cell(of_code, &list([sum(Evidence::Sampled, "runs"), searched])),
        None => "there is no code".to_owned(),
    };
    let label = if layout == Layout::Narrow { "progress: " } else { "" };
    cells(family, [&hold, &follows, &format!("{label}{}", progress(entries))], layout)
}

/// Returns a family's "progress" cell, which counts the models whose liveness was decided.
fn progress(entries: &[Entry]) -> String {
    let stated = models(entries, Kind::has_progress);
    if stated.is_empty() {
        let is_simulated = entries.iter().any(|entry| entry.evidence == Some(Evidence::Simulated));
        return if is_simulated { "only in random runs" } else { "not checked" }.to_owned();
    }
    let count = models(entries, Kind::is_of_model).len();
    let all = counted(count, "model");
    let decided = match models(entries, |kind| kind == Kind::Search(Progress::Undecided)).len() {
        0 if count > 1 && stated.len() == count => format!("for all {all}"),
        0 => format!("for {} of {all}", stated.len()),
        undecided => format!("for {}; {undecided} undecided", stated.len() - undecided),
    };
    // Any failure of a model may have ended its search before progress was decided.
    let checks = entries.iter().filter(|it| it.kind.is_of_model() && stated.contains(it.model));
    cell(checks, &decided)
}

/// Returns the limits of the results of a complete run: what is not checked, and the bounds.
pub(super) fn limits(entries: &[Entry], layout: Layout) -> String {
    let all = models(entries, Kind::is_of_model).len();
    let without_code = all - models(entries, Kind::is_of_code).len();
    let without_progress = all - models(entries, Kind::has_progress).len();
    let held = entries.iter().filter(|entry| entry.exit == Exit::Holds);
    let caveats = held.flat_map(|entry| &entry.lines).filter(|line| line.starts_with(CAVEAT));
    let caveats: String = caveats.flat_map(|line| [line, "\n"]).collect();
    let walks = entries.iter().map(|it| if let Kind::Walks(walks) = it.kind { walks } else { 0 });
    let bounds = layout.table(CONSENSUS_BOUNDS, 13, 70);
    let text = format!(
        "Across all {all} models, {without_code} have no code, and {without_progress} state no \
         progress property such as \"every call ends\".\n\
         Progress assumes fair scheduling. In Raft it covers elections, once links are stable and \
         fast.\n{caveats}\n{bounds}\n\
         Beyond these bounds, {} random walks sample the models of Multi-Paxos, Raft and Zab.",
        count(walks.sum())
    );
    layout.wrapped(&text, 2)
}

/// Returns a line for the baselines and one for the proofs of a complete run, each if it holds.
pub(super) fn confirmations(entries: &[Entry]) -> String {
    let line = |is_wanted: fn(Kind) -> bool, text: fn(usize) -> String| {
        let holds = worst(entries.iter().filter(|entry| is_wanted(entry.kind))) == Exit::Holds;
        if holds {
            format!("✓ {}\n", text(models(entries, is_wanted).len()))
        } else {
            String::new()
        }
    };
    let baselines =
        |all| format!("all {all} models have the expected number of states, as recorded earlier");
    let proofs = |all| {
        format!("{all} safety proofs describe their models in small tests; `prove` runs them")
    };
    line(Kind::is_of_model, baselines) + &line(|kind| kind == Kind::Tie, proofs)
}

#[cfg(test)]
mod tests {
    use super::{
        Entry, Evidence, Exit, Kind, Layout, Progress, confirmations, header, limits, row,
    };

    /// Returns passing results. `a` has code and liveness, `b` undecided liveness, and `c` neither.
    fn results() -> Vec<Entry> {
        let entries = [
            ("a", Kind::Search(Progress::Decided), Some(Evidence::Explored), 1_000),
            ("a", Kind::Code, Some(Evidence::Sampled), 200),
            ("a", Kind::SingleSteps, Some(Evidence::Sampled), 1_000),
            ("a", Kind::Code, Some(Evidence::Refined), 70),
            ("a", Kind::Walks(30), Some(Evidence::Explored), 0),
            ("a", Kind::Tie, None, 0),
            ("b", Kind::Search(Progress::Undecided), Some(Evidence::Explored), 5),
            ("c", Kind::Search(Progress::Unstated), Some(Evidence::Explored), 5),
            ("c", Kind::TwoModels, Some(Evidence::Refined), 9),
        ];
        let entry = |(model, kind, evidence, amount)| {
            let (exit, lines) = (Exit::Holds, Vec::new());
            Entry { family: "f", model, kind, evidence, amount, excused: 0, exit, lines }
        };
        entries.map(entry).into()
    }

    fn words(entries: &[Entry]) -> String {
        Vec::from_iter(row("f", entries, Layout::Wide).split_whitespace()).join(" ")
    }

    #[test]
    fn single_steps_are_not_runs_and_a_second_model_is_not_code() {
        let mut entries = results();
        let all = "f ✓ 3 models, 1,010 states ✓ 200 runs, 70 cluster steps ✓ for 1; 1 undecided";
        assert_eq!(words(&entries), all);
        assert!(words(&entries[..6]).ends_with("✓ for 1 of 1 model"));
        assert_eq!(words(&entries[7..]), "f ✓ 1 model, 5 states there is no code not checked");
        entries[6].lines = vec!["  details".to_owned(), "! b is undecided".to_owned()];
        let limits = limits(&entries, Layout::Wide);
        for part in ["3 models, 2 have no code, and 1 state", ".\n! b is undecided\n", " 30 random"]
        {
            assert!(limits.contains(part), "{limits}");
        }
    }

    #[test]
    fn the_narrow_tables_have_every_cell_within_80_columns() {
        let bounds = Layout::Narrow.table(super::CONSENSUS_BOUNDS, 13, 70);
        let (header, row) = (header(Layout::Narrow), row("f", &results(), Layout::Narrow));
        let (_, headings) = header.split_once("steps.\n").expect(&header);
        let text = [headings, &row, &bounds].join("\n");
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        let cells = super::CONSENSUS_BOUNDS.lines().flat_map(|line| line.split("  "));
        for cell in cells.chain(["70 cluster steps\n", "progress: ✓ for 1; 1 undecided"]) {
            assert!(text.contains(cell), "{cell}: {text}");
        }
    }

    #[test]
    fn no_check_mark_stands_for_a_check_that_does_not_hold() {
        // How many check marks each entry's failure removes: (in the row, in the confirmations).
        let lost = [(2, 1), (1, 0), (1, 0), (1, 0), (2, 1), (0, 1), (2, 1), (1, 1), (1, 1)];
        for (index, lost) in lost.into_iter().enumerate() {
            for (exit, mark) in [(Exit::Violated, '✗'), (Exit::Truncated, '!')] {
                let mut entries = results();
                entries[index].exit = exit;
                let kept = confirmations(&entries).matches('✓').count();
                assert_eq!((words(&entries).matches(mark).count(), 2 - kept), lost, "{index}");
            }
        }
    }
}
