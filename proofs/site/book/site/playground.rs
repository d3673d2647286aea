//! Builds only the playground: `cargo playground`. This needs neither `bisim-proofs` nor mdBook.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use bisim_book::playground;

fn main() -> ExitCode {
    if !playground::can_build() {
        eprintln!("error: {}", playground::NO_TARGET);
        return ExitCode::from(69);
    }
    match build() {
        Ok(page) => {
            println!("Open {}", page.display());
            ExitCode::SUCCESS
        }
        Err(why) => {
            eprintln!("error: {why}");
            ExitCode::FAILURE
        }
    }
}

fn build() -> Result<PathBuf, Box<dyn Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").canonicalize()?;
    // This program is in the folder of a profile, which is in Cargo's target folder.
    let program = env::current_exe()?;
    let target_folder = program.ancestors().nth(2).ok_or("the program has no folder")?;
    let page = target_folder.join(playground::PAGE);
    let text = playground::build(&root, target_folder, false)?;
    fs::write(&page, text).map_err(|why| format!("{}: {why}", page.display()))?;
    Ok(page)
}
