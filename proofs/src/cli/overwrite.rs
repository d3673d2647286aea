//! Keeps `--html FILE` from replacing an input.
//!
//! A user may take the flag for a switch, as in `history --html *.txt`. The shell then makes the
//! first input the flag's value, so the command does not even read that file.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use super::args::Command;

/// The title of each of our pages is within this many bytes of its start.
const HEAD_BYTES: u64 = 512;
/// The reader of histories refuses a longer text.
const HISTORY_BYTES: u64 = (1 << 28) - 1;

/// Fails with a one-line message if the page of `command` would replace what looks like an input.
pub(super) fn check(command: &Command) -> Result<(), String> {
    let (page, inputs) = match command {
        Command::Check(args) => (&args.html, args.hosts.as_slice()),
        Command::Conform(args) => (&args.html, args.log.as_slice()),
        Command::History(args) => (&args.html, args.files.as_slice()),
        _ => return Ok(()),
    };
    let Some(page) = page.as_ref().filter(|page| page.is_file()) else { return Ok(()) };
    if is_empty_or_page(page) {
        return Ok(());
    }
    let reads_histories = matches!(command, Command::History(_));
    if inputs.iter().any(|input| are_alike(page, input)) || (reads_histories && is_history(page)) {
        return Err(format!(
            "--html would replace {page:?}, which looks like an input: give the page a name of its \
             own, as in --html page.html"
        ));
    }
    Ok(())
}

/// Returns whether two paths name one file, or have the same extension.
fn are_alike(page: &Path, input: &Path) -> bool {
    let extension = |path: &Path| path.extension().map(OsStr::to_ascii_lowercase);
    extension(page).is_some_and(|own| Some(own) == extension(input))
        || matches!((page.canonicalize(), input.canonicalize()), (Ok(a), Ok(b)) if a == b)
}

/// Returns whether the reader of histories gets an event from the file at `path`.
fn is_history(path: &Path) -> bool {
    let Ok(head) = head(path, HISTORY_BYTES) else { return false };
    // `read` has no type for some valid events, and its error then refers to `check`.
    let first_malformed_line = |text: &[u8]| {
        let error = bisim_history::read(text).err()?;
        (!error.why.contains("call `check`")).then_some(error.line)
    };
    let Some(line) = first_malformed_line(&head) else { return true };
    let lines_before = head.split_inclusive(|&byte| byte == b'\n').take(line.saturating_sub(1));
    first_malformed_line(&head[..lines_before.map(<[u8]>::len).sum()]).is_none()
}

fn is_empty_or_page(path: &Path) -> bool {
    let Ok(head) = head(path, HEAD_BYTES) else { return false };
    let head = String::from_utf8_lossy(&head);
    head.is_empty()
        || (head.starts_with("<!doctype html>") && head.contains("<title>bisim</title>"))
}

/// Reads at most `max_bytes` from the start of a file.
fn head(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    File::open(path)?.take(max_bytes).read_to_end(&mut head)?;
    Ok(head)
}
