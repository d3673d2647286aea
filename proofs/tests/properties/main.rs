//! One named test for each target and kind of evidence. `bisim-family` builds the same tests for
//! one family alone.

mod suite;

fn main() -> std::process::ExitCode {
    suite::run(|_| "cargo test --release --test properties".to_owned())
}
