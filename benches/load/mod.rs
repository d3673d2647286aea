//! The harness of the benchmarks of threads. It runs loads, and prints Markdown tables.
//!
//! A *load* does a few microseconds of [`work`] in each operation, as programs do. It runs on idle
//! cores, on one core, and beside one busy process for each core. Its row has the throughput, the
//! CPU time of the whole process for one operation (work included), and the median and the 99th
//! percentile of the wait. Each benchmark says which wait it measures.
//!
//! An *overhead* row times an empty loop on idle cores. It shows the cost of a call, and predicts
//! nothing about contention.
//!
//! The subjects take turns, and each figure is the median of three rounds. A cell lists the figures
//! of all subjects. Contended figures vary from run to run, so compare them within one run.
//!
//! The arguments select the rows that contain all of them, and `--quick` runs only one round:
//!
//! ```sh
//! cargo bench -p bisim-benches --bench lock -- rwlock writer "one core"
//! ```

mod machine;
mod meter;

use std::env;

use machine::Machine;
pub use meter::{Figures, Meter, Thread, empty_loop, run, run_each, work};

/// The number of rounds of which a figure is the median.
const ROUNDS: usize = 3;

/// The name of a row, and the function that measures it once.
type Case<T> = (&'static str, fn() -> T);

/// One library's version of a primitive, with the cases that it can run.
#[derive(Debug)]
pub struct Subject {
    name: &'static str,
    loads: Vec<Case<Figures>>,
    overheads: Vec<Case<f64>>,
}

impl Subject {
    /// Creates a subject without cases.
    pub fn new(name: &'static str) -> Self {
        Self { name, loads: Vec::new(), overheads: Vec::new() }
    }

    /// Adds a load.
    #[must_use]
    pub fn load(mut self, name: &'static str, load: fn() -> Figures) -> Self {
        self.loads.push((name, load));
        self
    }

    /// Adds an empty loop, which returns the nanoseconds of one iteration.
    #[must_use]
    pub fn overhead(mut self, name: &'static str, empty_loop: fn() -> f64) -> Self {
        self.overheads.push((name, empty_loop));
        self
    }
}

/// Measures the selected cases of the first subject, together with the cases of the same name of
/// the other subjects. Prints a table of loads and a table of overheads.
pub fn compare(title: &str, subjects: &[Subject]) {
    machine::be_busy_if_asked();
    let Some(ours) = subjects.first() else { return };
    let names: Vec<_> = subjects.iter().map(|subject| subject.name).collect();
    let heading = format!("{title}: {}", names.join(" / "));

    let loads = ours.loads.iter().flat_map(|(name, _)| Machine::ALL.iter().map(move |m| (name, m)));
    let loads = loads.filter(|(name, machine)| is_selected(&[title, name, machine.name()]));
    let columns = ["cores", "operations a ms", "CPU, µs", "median wait, µs", "99th percentile, µs"];
    let rows = loads.map(|(name, machine)| {
        let cases = subjects.iter().map(|subject| find(&subject.loads, name));
        let rounds = machine.run(|| take_turns(cases.collect()));
        let cells = [
            cell(&rounds, |figures| figures.throughput),
            cell(&rounds, |figures| figures.cpu),
            cell(&rounds, |figures| figures.median_wait),
            cell(&rounds, |figures| figures.tail_wait),
        ];
        format!("{name} | {} | {}", machine.name(), cells.join(" | "))
    });
    print_table(&heading, &columns, rows);

    let overheads =
        ours.overheads.iter().filter(|(name, _)| is_selected(&[title, "overhead", name]));
    let rows = overheads.map(|(name, _)| {
        let rounds = take_turns(subjects.iter().map(|it| find(&it.overheads, name)).collect());
        format!("overhead: {name} | {}", cell(&rounds, |nanoseconds| *nanoseconds))
    });
    print_table(&heading, &["time, ns"], rows);
}

/// Returns whether each argument that is no flag occurs in one of a row's `labels`, in any case.
fn is_selected(labels: &[&str]) -> bool {
    let row = labels.join(" ").to_lowercase();
    env::args().skip(1).all(|word| word.starts_with("--") || row.contains(&word.to_lowercase()))
}

fn find<T>(cases: &[Case<T>], name: &str) -> Option<fn() -> T> {
    cases.iter().find(|case| case.0 == name).map(|case| case.1)
}

/// Runs the subjects' cases in turns. Returns the results of each subject, which are empty if it
/// lacks the case.
fn take_turns<T>(cases: Vec<Option<fn() -> T>>) -> Vec<Vec<T>> {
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
fn cell<T>(subjects: &[Vec<T>], figure: fn(&T) -> f64) -> String {
    let median = |rounds: &Vec<T>| {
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
