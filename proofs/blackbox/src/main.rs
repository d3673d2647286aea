//! The command `bisim-blackbox`.

fn main() -> std::process::ExitCode {
    bisim_blackbox::command::main()
}
