//! Tests on third-party histories with known verdicts (`data/LICENSE-porcupine.md`).

use std::fs::{File, read_to_string};
use std::path::PathBuf;

use bisim_history::{Options, Outcome, check};

#[test]
fn third_party_histories_get_their_known_verdicts() {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data");
    let table = read_to_string(folder.join("VERDICTS.tsv")).unwrap();
    for line in table.lines().skip(1) {
        let fields: Vec<_> = line.split('\t').collect();
        let report = check(File::open(folder.join(fields[0])).unwrap(), &Options::default());
        let outcome =
            if fields[3] == "no" { Outcome::NotLinearizable } else { Outcome::Linearizable };
        assert_eq!(report.unwrap().outcome(), outcome, "{line}");
    }
}
