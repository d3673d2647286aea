//! A script's view of `bisim`: flags, exit codes and JSON keys. `interface.json` records them.
//!
//! A run lists only the keys that no earlier run of its subcommand has.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use bisim_test_support::output;
use serde::Deserialize;
use serde_json::Value;

#[derive(Deserialize)]
struct Interface {
    flags: BTreeMap<String, Vec<String>>,
    files: BTreeMap<String, String>,
    runs: Vec<Run>,
}

#[derive(Deserialize)]
struct Run {
    args: String,
    exit: i32,
    keys: BTreeSet<String>,
}

fn interface() -> Interface {
    serde_json::from_str(include_str!("interface.json")).expect("the record is JSON")
}

fn bisim(args: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bisim-under-test"));
    command.args(args.split(' '));
    command
}

/// Collects the path of every value, and that of a scalar also with its type, and that of a string
/// also with its text.
fn collect(value: &Value, path: &str, keys: &mut BTreeSet<String>) {
    keys.insert(path.to_owned());
    match value {
        Value::Null => {}
        Value::Bool(_) => _ = keys.insert(format!("{path}:bool")),
        Value::Number(_) => _ = keys.insert(format!("{path}:number")),
        Value::String(text) => keys.extend([format!("{path}:string"), format!("{path}={text}")]),
        Value::Array(items) => {
            items.iter().for_each(|item| collect(item, &format!("{path}[]"), keys));
        }
        Value::Object(fields) => {
            fields.iter().for_each(|(key, field)| collect(field, &format!("{path}.{key}"), keys));
        }
    }
}

#[test]
fn every_flag_remains() {
    for (command, flags) in interface().flags {
        let help = String::from_utf8(output(bisim(&command).arg("--help")).stdout).unwrap();
        for flag in flags {
            let declares = |line: &str| line.split_whitespace().take(2).any(|word| word == flag);
            assert!(help.lines().any(declares), "bisim {command} has lost {flag}");
        }
    }
    assert_eq!(output(&mut bisim("check no-such-target")).status.code(), Some(1));
}

#[test]
fn exit_codes_and_json_keys_remain() {
    let Interface { files, runs, .. } = interface();
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("interface");
    let _absent = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    for (name, text) in files {
        fs::write(folder.join(name), text).unwrap();
    }
    for Run { mut args, exit, keys } in runs {
        // `TRACE` stands for the file that the run before has written.
        if args.contains("TRACE") {
            let trace = fs::read_dir(folder.join("out")).unwrap().next().unwrap().unwrap();
            args = args.replace("TRACE", &format!("out/{}", trace.file_name().display()));
        } else {
            let _absent = fs::remove_dir_all(folder.join("out"));
        }
        let output = output(bisim(&args).arg("--json").current_dir(&folder));
        assert_eq!(output.status.code(), Some(exit), "bisim {args}");
        let mut found = BTreeSet::new();
        collect(&serde_json::from_slice(&output.stdout).unwrap(), "", &mut found);
        let lost: Vec<_> = keys.difference(&found).collect();
        assert!(lost.is_empty(), "bisim {args} --json has lost {lost:?}");
    }
}
