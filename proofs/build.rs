//! Embeds the baselines, so that an installed command compares them without a checkout.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=baselines");
    let mut baselines = Vec::new();
    for entry in fs::read_dir("baselines")? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if let Some(target) = name.strip_suffix(".toml").filter(|name| !name.starts_with('.')) {
            baselines.push((target.to_owned(), fs::read_to_string(entry.path())?));
        }
    }
    baselines.sort();
    let file = Path::new(&env::var("OUT_DIR")?).join("baselines.rs");
    Ok(fs::write(file, format!("&{baselines:?}"))?)
}
