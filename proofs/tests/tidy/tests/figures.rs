//! README's ratios are those of the page on performance.

use super::text;

/// For each row of README's table, texts that select its rows in the page's tables.
const SOURCES: [(&str, &[&str]); 6] = [
    ("raft-rs", &["`raft-rs` 0.7"]),
    ("OmniPaxos", &["OmniPaxos 0.2"]),
    ("hashring", &["hashring 0.3"]),
    ("std", &["8 threads | std"]),
    ("TLC", &["TLC 2.15"]),
    ("Stateright", &["our model of Raft", "`election`", "`replicas`", "`commit`"]),
];

/// Returns the rows of the tables whose last column is "ratio".
fn rows(page: &str) -> Vec<String> {
    let page = text(page);
    let tables = page.split("| ratio |\n").skip(1);
    let rows =
        tables.flat_map(|table| table.lines().skip(1).take_while(|line| line.starts_with('|')));
    rows.map(str::to_owned).collect()
}

/// Returns the two ends of a row's range, as in `**0.22 to 0.23**`.
fn range(row: &str) -> [f64; 2] {
    let cell = row.rsplit('|').nth(1).expect("a row has cells");
    let mut numbers = cell.split([' ', '*', ',']).filter_map(|word| word.parse().ok());
    [(); 2].map(|()| numbers.next().unwrap_or_else(|| panic!("{row} must end with a range")))
}

#[test]
fn each_ratio_of_the_readme_is_the_whole_range_of_its_rows_on_the_page() {
    let (readme, page) = (rows("README.md"), rows("docs/performance.md"));
    assert_eq!(readme.len(), SOURCES.len(), "each row of README.md needs its entry in SOURCES");
    for (row, (peer, texts)) in readme.iter().zip(SOURCES) {
        assert!(row.contains(peer), "README.md must have the row of {peer} in place of {row}");
        let sources = page.iter().filter(|row| texts.iter().any(|text| row.contains(text)));
        let ranges = sources.map(|row| range(row));
        let whole = ranges.reduce(|one, other| [one[0].min(other[0]), one[1].max(other[1])]);
        assert_eq!(Some(range(row)), whole, "README.md differs from docs/performance.md in {row}");
    }
}
