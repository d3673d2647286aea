//! The harness of the benchmarks of threads, which have overheads and loads.
//!
//! An *overhead* is the time of a call in an empty loop, and predicts nothing about contention.
//! criterion measures the overheads, and takes its usual arguments:
//!
//! ```sh
//! cargo bench -p bisim-benches --bench lock -- 'Mutex/.*/bisim' --save-baseline before
//! ```
//!
//! A *load* does a few microseconds of [`work`] in each operation, as programs do. It runs on idle
//! cores, on one core, and beside one busy process for each core. Its row has the throughput, the
//! CPU time of the whole process for one operation (work included), and the median, the 99th and
//! the 99.9th percentile of the wait. Each benchmark says which wait it measures.
//!
//! The subjects take turns, and each figure is the median of three rounds. A cell lists the figures
//! of all subjects. Contended figures vary from run to run, so compare them within one run.
//!
//! `--loads` runs the loads instead of criterion, and prints Markdown tables. Further arguments
//! select the rows that contain all of them, and `--quick` runs only one round:
//!
//! ```sh
//! cargo bench -p bisim-benches --bench lock -- --loads rwlock writer "one core"
//! ```

mod machine;
mod meter;

use std::env;

use criterion::Bencher;
use machine::Machine;
pub use meter::{Figures, Meter, Thread, run, run_each, work};

/// The number of rounds of which a figure is the median.
const ROUNDS: usize = 3;

/// A function that runs one round of a load.
type Load = fn() -> Figures;

/// A function that gives criterion a call to time.
type Overhead = fn(&mut Bencher<'_>);

/// One library's version of a primitive, with the cases that it can run.
#[derive(Debug)]
pub struct Subject {
    name: &'static str,
    loads: Vec<(&'static str, Load)>,
    overheads: Vec<(&'static str, Overhead)>,
}

impl Subject {
    /// Creates a subject without cases.
    pub fn new(name: &'static str) -> Self {
        Self { name, loads: Vec::new(), overheads: Vec::new() }
    }

    /// Adds a load.
    #[must_use]
    pub fn load(mut self, name: &'static str, load: Load) -> Self {
        self.loads.push((name, load));
        self
    }

    /// Adds an overhead.
    #[must_use]
    pub fn overhead(mut self, name: &'static str, overhead: Overhead) -> Self {
        self.overheads.push((name, overhead));
        self
    }
}

/// Measures the selected cases of the first subject, together with the cases of the same name of
/// the other subjects.
pub fn compare(title: &str, subjects: &[Subject]) {
    machine::be_busy_if_asked();
    let Some(ours) = subjects.first() else { return };
    if env::args().any(|word| word == "--loads") {
        return compare_loads(title, ours, subjects);
    }
    let mut criterion = crate::few_samples().configure_from_args();
    for (name, _) in &ours.overheads {
        let mut group = criterion.benchmark_group(format!("{title}/{name}"));
        for subject in subjects {
            if let Some(overhead) = find(&subject.overheads, name) {
                group.bench_function(subject.name, overhead);
            }
        }
    }
}

/// Prints the table of the selected loads.
fn compare_loads(title: &str, ours: &Subject, subjects: &[Subject]) {
    let is_known = |word: &str| ["--bench", "--loads", "--quick"].contains(&word);
    if let Some(flag) = env::args().skip(1).find(|word| word.starts_with('-') && !is_known(word)) {
        eprintln!("error: --loads has no {flag}: write --quick, or words that select rows");
        std::process::exit(2);
    }
    let names: Vec<_> = subjects.iter().map(|subject| subject.name).collect();
    let heading = format!("{title}: {}", names.join(" / "));

    let loads = ours.loads.iter().flat_map(|(name, _)| Machine::ALL.iter().map(move |m| (name, m)));
    let loads = loads.filter(|(name, machine)| is_selected(&[title, name, machine.name()]));
    let columns = [
        "cores",
        "operations a ms",
        "CPU, µs",
        "median wait, µs",
        "99th percentile, µs",
        "99.9th percentile, µs",
    ];
    let rows = loads.map(|(name, machine)| {
        let cases = subjects.iter().map(|subject| find(&subject.loads, name));
        let rounds = machine.run(|| take_turns(cases.collect()));
        let cells = [
            cell(&rounds, |figures| figures.throughput),
            cell(&rounds, |figures| figures.cpu),
            cell(&rounds, |figures| figures.median_wait),
            cell(&rounds, |figures| figures.tail_wait),
            cell(&rounds, |figures| figures.far_tail_wait),
        ];
        format!("{name} | {} | {}", machine.name(), cells.join(" | "))
    });
    print_table(&heading, &columns, rows);
}

/// Returns whether each argument that is no flag occurs in one of a row's `labels`, in any case.
fn is_selected(labels: &[&str]) -> bool {
    let row = labels.join(" ").to_lowercase();
    env::args().skip(1).all(|word| word.starts_with("--") || row.contains(&word.to_lowercase()))
}

fn find<T: Copy>(cases: &[(&str, T)], name: &str) -> Option<T> {
    cases.iter().find(|case| case.0 == name).map(|case| case.1)
}

/// Runs the subjects' cases in turns. Returns the results of each subject, which are empty if it
/// lacks the case.
fn take_turns(cases: Vec<Option<Load>>) -> Vec<Vec<Figures>> {
    let rounds = if env::args().any(|word| word == "--quick") { 1 } else { ROUNDS };
    let mut results: Vec<_> = cases.iter().map(|_| Vec::new()).collect();
    for _ in 0..rounds {
        for (case, results) in cases.iter().zip(&mut results) {
            results.extend(case.map(|case| case()));
        }
    }
    results
}

/// Formats each subject's median of one figure.
fn cell(subjects: &[Vec<Figures>], figure: fn(&Figures) -> f64) -> String {
    let median = |rounds: &Vec<Figures>| {
        let mut figures: Vec<_> = rounds.iter().map(figure).collect();
        figures.sort_by(f64::total_cmp);
        match figures.get(figures.len() / 2) {
            None => "–".to_owned(),
            Some(small @ ..0.995) => format!("{small:.2}"),
            Some(middle @ ..9.95) => format!("{middle:.1}"),
            Some(large) => format!("{large:.0}"),
        }
    };
    subjects.iter().map(median).collect::<Vec<_>>().join(" / ")
}

/// Prints each row as soon as it is measured. Prints nothing if there is no row.
fn print_table(heading: &str, columns: &[&str], rows: impl Iterator<Item = String>) {
    for (number, row) in rows.enumerate() {
        if number == 0 {
            println!("\n| {heading} | {} |", columns.join(" | "));
            println!("|---|{}", "---|".repeat(columns.len()));
        }
        println!("| {row} |");
    }
}
