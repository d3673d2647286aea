//! Writes the files that use threads as modules that are compiled against the stand-in for `std`.

mod copy;

use std::path::PathBuf;
use std::{env, fs, io};

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let mut modules = String::new();
    for name in copy::THREADED {
        let path = out.join(format!("{name}.rs"));
        fs::write(&path, copy::read("../../../../impls/small", name)?)?;
        modules += &format!("#[allow(warnings)] #[path = {path:?}] mod {name};\n");
    }
    fs::write(out.join("modules.rs"), modules)
}
