//! The source lines that a failure names.

use std::panic::Location;
use std::path::Path;
use std::{env, fmt, fs};

/// The folders from which loom and shuttle compile the library, in a clone and as packages.
const COPIES: [&str; 4] = ["proofs/loom/", "proofs/shuttle/", "/bisim-loom", "/bisim-shuttle"];

/// Writes each source location in `text` with slashes, and with the library's own path.
pub(super) fn with_plain_locations(text: &str) -> String {
    let words = text.split_inclusive(char::is_whitespace);
    words.map(|word| if word.contains(".rs") { plain(word) } else { word.to_owned() }).collect()
}

fn plain(path: &str) -> String {
    let path = path.replace('\\', "/");
    match COPIES.iter().find_map(|copy| path.rsplit_once(copy)?.1.split_once("src/")) {
        Some((_, file)) => format!("impls/src/{file}"),
        None => path.replace("proofs/tests/family/../../", "proofs/"),
    }
}

/// A line of a source file. It displays with the name of its function, if the source is at hand.
pub struct SourceLine {
    /// The path, which begins with `impls/src` for a file of the library.
    pub file: String,
    /// The number of the line, counted from 1.
    number: usize,
}

impl SourceLine {
    pub(crate) fn at(location: &Location<'_>) -> Self {
        Self { file: plain(location.file()), number: location.line() as usize }
    }

    /// Parses a word that begins with `FILE.rs:LINE`, as the location of a panic does.
    pub(super) fn parse(word: &str) -> Option<Self> {
        let (stem, rest) = word.split_once(".rs:")?;
        Some(Self { file: format!("{stem}.rs"), number: rest.split(':').next()?.parse().ok()? })
    }

    /// Returns the location without its folders. A `mod.rs` keeps the last one.
    pub(super) fn short(&self) -> String {
        let folders = usize::from(self.file.ends_with("/mod.rs"));
        let start = self.file.rmatch_indices('/').nth(folders).map_or(0, |(slash, _)| slash + 1);
        format!("{}:{}", &self.file[start..], self.number)
    }

    /// Returns the location, followed by the text of the line if the source is at hand.
    pub(crate) fn quoted(&self) -> String {
        let text = self.lines_up_to_here().and_then(|mut lines| lines.pop());
        let text = text.map(|text| format!(": {text}")).unwrap_or_default();
        format!("{}:{}{text}", self.file, self.number)
    }

    /// Returns the name of the last function that begins at or above this line.
    pub fn function(&self) -> Option<String> {
        let lines = self.lines_up_to_here()?;
        let mut code = lines.iter().rev().filter(|line| !line.starts_with("//"));
        let (_, signature) = code.find_map(|line| line.split_once("fn "))?;
        signature.split(['(', '<']).next().map(str::to_owned)
    }

    /// Reads the file from the checkout in which this program was built. Returns `None` if the file
    /// is gone, or if it has changed since then, because its lines may have moved.
    fn lines_up_to_here(&self) -> Option<Vec<String>> {
        let folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
        let path = folders.map(|folder| folder.join(&self.file)).find(|path| path.is_file())?;
        let modified = |path: &Path| fs::metadata(path).ok()?.modified().ok();
        if modified(&path)? > modified(&env::current_exe().ok()?)? {
            return None;
        }
        let text = fs::read_to_string(path).ok()?;
        Some(text.lines().take(self.number).map(|line| line.trim().to_owned()).collect())
    }
}

impl fmt::Display for SourceLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.number)?;
        self.function().map_or(Ok(()), |function| write!(f, " in {function}"))
    }
}

#[test]
fn each_copy_of_the_library_has_the_librarys_path() {
    for copy in ["proofs/loom", "/a b/src/proofs/shuttle/../../impls", "/src/bisim-loom-0.1.10"] {
        assert_eq!(plain(&format!("{copy}/src/lock/mod.rs")), "impls/src/lock/mod.rs");
    }
}
