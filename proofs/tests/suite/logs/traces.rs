//! Trace files of earlier versions: a50b77e wrote `traces/1-*`, and 9da70af wrote `traces/2-*`.
//! The name of each later file starts with the commit that wrote it.

use std::fs;
use std::path::{Path, PathBuf};

use bisim_proofs::checker::Verdict;
use bisim_proofs::report::{TraceError, TraceFile, escaped};
use bisim_proofs::targets::targets;

use super::damaged::survives;
use super::target;

fn fixtures() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("logs/traces");
    let paths: Vec<_> = fs::read_dir(folder)
        .expect("it exists")
        .map(|file| file.expect("it exists").path())
        .collect();
    assert!(paths.len() >= 20);
    paths
}

/// Returns the verdict of the stored schedule, or else of a new search, as `bisim replay` does.
fn found(file: &TraceFile) -> Result<Verdict, TraceError> {
    let target = target(&file.target);
    let replayed = target.replay(file).or_else(|why| target.search(file).unwrap_or(Err(why)));
    replayed.map(|it| it.verdict)
}

#[test]
fn stored_traces_replay_with_their_bug_and_not_without() {
    for path in fixtures() {
        let (file, name) = (TraceFile::read(&path).unwrap(), path.display());
        let target = target(&file.target);
        let verdict = |file: &TraceFile| target.replay(file).map(|replayed| replayed.verdict);
        assert_eq!(found(&file), Ok(file.verdict), "{name}");
        assert_ne!(verdict(&TraceFile { bug: None, ..file.clone() }), Ok(file.verdict), "{name}");
        let other = TraceFile { property: "termination".to_owned(), ..file.clone() };
        assert_ne!(verdict(&other), Ok(file.verdict), "{name}");
        let copy = file.write(&Path::new(env!("CARGO_TARGET_TMPDIR")).join("migrated")).unwrap();
        assert_eq!(TraceFile::read(&copy), Ok(file), "{name}");
    }
}

#[test]
fn stored_traces_replay_whatever_their_check_has_said() {
    let files = fixtures().into_iter().map(|path| TraceFile::read(&path).unwrap());
    let with_messages = Vec::from_iter(files.filter(|file| file.last.is_string()));
    assert!(with_messages.len() >= 10);
    for file in with_messages {
        let reworded = TraceFile { last: "an earlier wording".into(), ..file };
        assert_eq!(found(&reworded), Ok(reworded.verdict), "{:?}", reworded.bug);
    }
}

#[test]
fn damaged_traces_cause_no_panic() {
    let targets = targets();
    for path in fixtures() {
        let name = path.file_name().unwrap().to_string_lossy();
        survives(&name, &fs::read_to_string(&path).unwrap(), 40, |path| {
            let file = TraceFile::read(path).map_err(|why| why.to_string())?;
            let target = targets.iter().find(|target| target.name() == file.target);
            let why = target.and_then(|target| target.replay(&file).err());
            Ok(why.map(|why| escaped(&why.to_string())).unwrap_or_default())
        });
    }
}
