//! Users with `default-features = false`. Cargo unifies features within a build, so no program in
//! this workspace could show that an item has moved behind a new default feature.

use std::path::Path;

/// The folder of each released crate, with its default features.
const DEFAULTS: [(&str, &[&str]); 12] = [
    ("models", &["algorithms"]),
    ("impls", &["std"]),
    ("impls/client", &[]),
    ("impls/node", &[]),
    ("proofs", &[]),
    ("proofs/blackbox", &[]),
    ("proofs/checker", &[]),
    ("proofs/conformance", &[]),
    ("proofs/history", &[]),
    ("proofs/loom", &["std"]),
    ("proofs/prover", &[]),
    ("proofs/shuttle", &["std"]),
];

/// A crate without default features is the same for these users, so the other programs stand for
/// them. `.ci/deep semver` compares the rest without their defaults.
#[test]
fn no_crate_has_gained_a_default_feature() {
    for (folder, released) in DEFAULTS {
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(folder).join("Cargo.toml");
        let manifest: toml::Table = std::fs::read_to_string(path).unwrap().parse().unwrap();
        let defaults = manifest.get("features").and_then(|all| all.get("default")?.as_array());
        let defaults = defaults.into_iter().flatten().filter_map(toml::Value::as_str);
        assert_eq!(Vec::from_iter(defaults), released, "{folder}");
    }
}
