//! One named test for each target and kind of evidence. `bisim-family` builds the same tests for
//! one family alone.

mod runner;

fn main() -> std::process::ExitCode {
    runner::run(|_| "cargo test --release --test properties".to_owned())
}
