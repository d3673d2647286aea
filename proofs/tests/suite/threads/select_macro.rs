//! The messages with which `select!` refuses an arm.

use std::fs;
use std::path::Path;
use std::process::Command;

/// Returns the compiler's errors on a `select!` with these arms.
fn errors(arms: &str) -> String {
    let source = bisim_tidy::text("impls/src/channel/select/select_macro.rs");
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("refused_select.rs");
    let program = format!("{source}\nasync fn refused() {{ select! {{ {arms} }} }}");
    fs::write(&path, program).expect("the folder can be written");
    let flags = ["--edition=2024", "--crate-type=lib", "--emit=metadata", "--error-format=short"];
    let output = bisim_test_support::output(Command::new("rustc").args(flags).arg(path));
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn a_wrong_arm_gets_its_cure() {
    for (arms, cure) in [
        ("recv(a) => first() recv(b) => second()", "commas separate the arms"),
        ("recv(a) => {} default(timeout) => {}", "`recv(bisim::task::after(timeout)) => ...`"),
        ("send(a, 7) => {}", "write `send(...) -> result`"),
    ] {
        let errors = errors(arms);
        assert!(errors.contains(cure), "{arms}: {errors}");
    }
}
