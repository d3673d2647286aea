//! Sets the cfg that the `sync` facade switches on, for this package alone.

fn main() {
    if !std::path::Path::new("src").is_dir() {
        println!(
            "cargo::error=`src` must be a symbolic link: clone again with \
             `git clone -c core.symlinks=true` (on Windows, in Developer Mode)"
        );
    }
    println!("cargo::rustc-cfg=model_loom");
    println!("cargo::rerun-if-changed=build.rs");
}
