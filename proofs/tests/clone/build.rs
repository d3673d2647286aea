//! Runs again whenever this package has a new absolute path.

fn main() {
    // Cargo compares the watched paths relative to the package. In a new place, the recorded path
    // lies outside the package, so cargo takes the instructions to have changed.
    let package = std::env::var("CARGO_MANIFEST_DIR").expect("cargo sets CARGO_MANIFEST_DIR");
    println!("cargo::rerun-if-changed={package}/build.rs");
}
