//! Writes a copy of Raft's model that lacks one guard, for the end of the tour.

use std::path::PathBuf;
use std::{env, fs, io};

const MODEL: &str = "../../models/small/raft.rs";
const GUARD: &str = "require(me.term_at(index) == me.term)?;";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={MODEL}");
    // An absolute path makes cargo build the tour again in a copied or moved clone, as
    // `bisim-clone` explains.
    let package = env::var("CARGO_MANIFEST_DIR").expect("cargo sets CARGO_MANIFEST_DIR");
    println!("cargo::rerun-if-changed={package}/tour/build.rs");
    let source = fs::read_to_string(MODEL)?;
    // A reader may have changed that line. The tour then skips its seeded bug.
    println!("cargo::rustc-env=REMOVED_GUARD={}", if source.contains(GUARD) { GUARD } else { "" });
    // `include!` accepts no inner doc comments.
    let copy = source.replace(GUARD, "").replace("//!", "//");
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    fs::write(folder.join("raft_without_guard.rs"), copy)
}
