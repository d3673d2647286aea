//! Keeps `--html FILE` from replacing an input.
//!
//! A user may take the flag for a switch, as in `history --html *.txt`. The shell then makes the
//! first input the flag's value, so the command does not even read that file.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use super::args::Command;

/// The title of each of our pages is within this many bytes of its start.
const HEAD_BYTES: u64 = 512;

/// Fails with a one-line message if the page of `command` would replace what looks like an input.
pub(super) fn check(command: &Command) -> Result<(), String> {
    let (page, inputs) = match command {
        Command::Check(args) => (&args.html, args.hosts.as_slice()),
        Command::Conform(args) => (&args.html, args.log.as_slice()),
        Command::History(args) => (&args.html, args.files.as_slice()),
        _ => return Ok(()),
    };
    let Some(page) = page.as_ref().filter(|page| page.is_file()) else { return Ok(()) };
    if inputs.iter().any(|input| are_alike(page, input)) && !is_empty_or_page(page) {
        return Err(format!(
            "--html would replace {page:?}, which looks like an input: give the page a name of its \
             own, as in --html page.html"
        ));
    }
    Ok(())
}

/// Returns whether two paths name one file, have the same extension, or both have none.
fn are_alike(page: &Path, input: &Path) -> bool {
    let extension = |path: &Path| path.extension().map(OsStr::to_ascii_lowercase);
    extension(page) == extension(input)
        || matches!((page.canonicalize(), input.canonicalize()), (Ok(a), Ok(b)) if a == b)
}

fn is_empty_or_page(path: &Path) -> bool {
    let mut head = Vec::new();
    let read = File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
    let head = String::from_utf8_lossy(&head);
    let is_page = head.starts_with("<!doctype html>") && head.contains("<title>bisim</title>");
    read.is_ok() && (head.is_empty() || is_page)
}
