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
//! In each round the subjects take turns, and the next round begins with the next subject, because
//! the order affects the result. A cell lists the median of each subject's rounds. The column of
//! ratios divides our throughput by each peer's in the same round, and gives the three quartiles.
//! Contended figures vary from run to run, so compare them within one run.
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
pub use meter::{Figures, Meter, Thread, cpu_time, run, run_each, work};

/// The least number of rounds. There may be more, so that each subject goes first equally often.
const LEAST_ROUNDS: usize = 5;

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

/// Runs a benchmark, whose tables each have a title and subjects. Measures the selected cases of a
/// table's first subject, together with the cases of the same name of its other subjects.
pub fn compare(tables: &[(&str, &[Subject])]) {
    machine::be_busy_if_asked();
    if !env::args().any(|word| word == "--loads") {
        return tables.iter().for_each(|(title, subjects)| compare_overheads(title, subjects));
    }
    let rows: usize = tables.iter().map(|(title, subjects)| compare_loads(title, subjects)).sum();
    if rows == 0 {
        eprintln!("no load is selected: a row must contain every word after --loads");
    }
}

fn compare_overheads(title: &str, subjects: &[Subject]) {
    let Some(ours) = subjects.first() else { return };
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

/// Prints the table of the selected loads, and returns the number of its rows.
fn compare_loads(title: &str, subjects: &[Subject]) -> usize {
    let Some(ours) = subjects.first() else { return 0 };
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
        "quartiles of our ratio to each peer",
        "CPU, µs",
        "median wait, µs",
        "99th percentile, µs",
        "99.9th percentile, µs",
    ];
    let rows = loads.clone().map(|(name, machine)| {
        let cases = subjects.iter().map(|subject| find(&subject.loads, name));
        let rounds = machine.run(|| take_turns(cases.collect()));
        let cells = [
            cell(&rounds, |figures| figures.throughput),
            ratios(&rounds),
            cell(&rounds, |figures| figures.cpu),
            cell(&rounds, |figures| figures.median_wait),
            cell(&rounds, |figures| figures.tail_wait),
            cell(&rounds, |figures| figures.far_tail_wait),
        ];
        format!("{name} | {} | {}", machine.name(), cells.join(" | "))
    });
    print_table(&heading, &columns, rows);
    loads.count()
}

/// Returns whether each argument that is no flag occurs in one of a row's `labels`, in any case.
pub fn is_selected(labels: &[&str]) -> bool {
    let row = labels.join(" ").to_lowercase();
    env::args().skip(1).all(|word| word.starts_with("--") || row.contains(&word.to_lowercase()))
}

fn find<T: Copy>(cases: &[(&str, T)], name: &str) -> Option<T> {
    cases.iter().find(|case| case.0 == name).map(|case| case.1)
}

/// Runs the subjects' cases in turns. Returns the results of each subject, which are empty if it
/// lacks the case.
fn take_turns(cases: Vec<Option<Load>>) -> Vec<Vec<Figures>> {
    let mut results: Vec<_> = cases.iter().map(|_| Vec::new()).collect();
    let turns = cases.into_iter().zip(&mut results);
    let mut turns: Vec<_> = turns.filter_map(|(case, results)| Some((case?, results))).collect();
    let is_quick = env::args().any(|word| word == "--quick");
    let rounds = if is_quick { 1 } else { LEAST_ROUNDS.next_multiple_of(turns.len()) };
    for _ in 0..rounds {
        for (case, results) in &mut turns {
            results.push(case());
        }
        turns.rotate_left(1);
    }
    results
}

/// Formats each subject's median of one figure.
fn cell(subjects: &[Vec<Figures>], figure: fn(&Figures) -> f64) -> String {
    let median = |rounds: &Vec<Figures>| quartile(rounds.iter().map(figure).collect(), 2);
    subjects.iter().map(median).collect::<Vec<_>>().join(" / ")
}

/// Formats the quartiles of the first subject's throughput, as a ratio to each other subject's.
fn ratios(subjects: &[Vec<Figures>]) -> String {
    let quartiles = |peer: &Vec<Figures>| {
        let rounds = subjects[0].iter().zip(peer);
        let ratios = rounds.map(|(ours, theirs)| ours.throughput / theirs.throughput);
        [1, 2, 3].map(|number| quartile(ratios.clone().collect(), number)).join(" ")
    };
    subjects[1..].iter().map(quartiles).collect::<Vec<_>>().join(" / ")
}

/// Formats the first, second or third quartile. One that lies between two values is their mean.
pub fn quartile(mut values: Vec<f64>, number: usize) -> String {
    values.sort_by(f64::total_cmp);
    let Some(last) = values.len().checked_sub(1) else { return "–".to_owned() };
    match values[last * number / 4].midpoint(values[(last * number).div_ceil(4)]) {
        small @ ..0.995 => format!("{small:.2}"),
        middle @ ..9.95 => format!("{middle:.1}"),
        large => format!("{large:.0}"),
    }
}

/// Prints each row as soon as it is measured. Prints nothing if there is no row.
pub fn print_table(heading: &str, columns: &[&str], rows: impl Iterator<Item = String>) {
    for (number, row) in rows.enumerate() {
        if number == 0 {
            println!("\n| {heading} | {} |", columns.join(" | "));
            println!("|---|{}", "---|".repeat(columns.len()));
        }
        println!("| {row} |");
    }
}
