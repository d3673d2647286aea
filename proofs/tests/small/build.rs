//! Writes the edited copies of the small files, and the macros that list the copies.

// The library and the tests use the items that this script does not.
#[allow(dead_code, unreachable_pub)]
#[path = "src/edits/mod.rs"]
mod edits;
#[allow(dead_code)]
#[path = "harness/tests/changes/list/mod.rs"]
mod changes;
#[path = "properties/copy.rs"]
mod copy;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;

const ALLOW: &str = "#[allow(warnings, missing_docs, clippy::all, clippy::restriction)]";

/// The slug of an edit, with the edited source or the reason why the edit does not apply.
type Edited = (&'static str, Result<String, String>);

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let mut macros = String::new();
    for edits::File { name, edits } in edits::FILES {
        let source = copy::read("../../../impls/small", name)?;
        let seeded = edits.iter().map(|edit| (edit.slug, edit.apply(&source)));
        macros += &list(&format!("{name}_copies"), seeded, &out)?;
        let changed = changes::of(name).iter().map(|change| (change.slug, change.apply(&source)));
        macros += &list(&format!("{name}_changes"), changed, &out)?;

        if copy::THREADED.contains(name) {
            let path = out.join(format!("{name}.rs"));
            fs::write(&path, source)?;
            macros += &format!(
                "/// Declares a module that is `{name}.rs`, compiled against the stand-in.\n\
                 #[macro_export]\n\
                 macro_rules! {name}_on_stand_in {{ ($name:ident) => {{\n\
                     #[allow(dead_code, unreachable_pub, unused_imports)]\n\
                     #[path = {path:?}] mod $name;\n\
                 }} }}\n"
            );
        }
    }
    fs::write(out.join("copies.rs"), macros)
}

/// Writes some edited copies, and returns a macro that lists them. The module `edits` describes it.
fn list(name: &str, copies: impl Iterator<Item = Edited>, out: &Path) -> io::Result<String> {
    let (mut list, mut tests) = (String::new(), String::new());
    for (slug, source) in copies {
        let module = slug.replace('-', "_");
        let items = match source {
            Ok(source) => {
                let path = out.join(format!("{name}_{module}.rs"));
                fs::write(&path, source)?;
                list += &format!("({module}, {slug:?}, {path:?}) ");
                format!("{ALLOW} #[path = {path:?}] mod copy; $test!(copy, {slug:?});")
            }
            // A reader may have changed the line. That fails the test of this edit, not the build.
            Err(why) => format!("#[test] fn applies() {{ panic!(\"{{}}\", {why:?}); }}"),
        };
        tests += &format!("mod {module} {{ {items} }}\n");
    }
    Ok(format!(
        "/// Lists edited copies of a small file. See [`edits`].\n\
         #[macro_export]\n\
         macro_rules! {name} {{\n\
             ($call:ident) => {{ $call! {{ {list} }} }};\n\
             (test each with $test:ident) => {{ {tests} }};\n\
         }}\n"
    ))
}
