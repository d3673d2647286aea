//! Text from users' files: read as editors save it, and shown without effect on a terminal.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use serde::Deserialize;

/// The maximum size of an input file, in bytes.
const LARGEST: u64 = 1 << 28;

/// The maximum length of a line of JSON, in bytes. A parsed line can take over 100 times as much
/// memory. The limit admits a Raft server's longest log, which has about 2 MiB.
const LONGEST_LINE: usize = 4 << 20;

/// The number of levels of arrays and objects that `serde_json` parses.
const DEEPEST: usize = 127;

/// The number of characters that [`shortened`] keeps at each end.
const ENDS: usize = 300;

const BOM: char = '\u{feff}';

/// Reads a text file of up to 256 MiB in UTF-8, or in UTF-16 with a byte order mark. An invalid
/// sequence becomes U+FFFD, so a comment in another encoding does no harm.
///
/// # Errors
/// If the file is unreadable, too large or not text. The one-line message does not name the file.
pub fn read_text(path: &Path) -> Result<String, String> {
    let bytes = read_bytes(path).map_err(|why| why.to_string())?;
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    if let Some((before, _)) = text.split_once('\0') {
        let line = before.split('\n').count();
        return Err(format!(
            "line {line} has a NUL byte: save the file as UTF-8, or unpack it if it is compressed"
        ));
    }
    Ok(text.into_owned())
}

fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let (file, mut bytes) = (File::open(path)?, Vec::new());
    // A pipe reports no length, so also limit the number of bytes read.
    if file.metadata()?.len() > LARGEST
        || file.take(LARGEST + 1).read_to_end(&mut bytes)? as u64 > LARGEST
    {
        let most = LARGEST >> 20;
        return Err(io::Error::other(format!("the file exceeds {most} MiB: use its first lines")));
    }
    Ok(bytes)
}

/// Returns the lines that are not blank, trimmed and numbered from 1. Lines end in LF, CRLF or CR.
/// Any line may have a byte order mark, as it does when files were joined.
pub fn numbered_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().flat_map(|line| line.trim_end_matches('\r').split('\r'));
    let lines = lines.map(|line| line.trim_matches(|c: char| c.is_whitespace() || c == BOM));
    (1..).zip(lines).filter(|(_, line)| !line.is_empty())
}

/// Parses `line` as one JSON object. `number` is its line number, for the error message.
///
/// # Errors
/// If the line is not such an object, exceeds 4 MiB, or nests more than 127 levels deep. The
/// one-line message has the line number and the cause.
pub fn json_line<'l, T: Deserialize<'l>>(number: usize, line: &'l str) -> Result<T, String> {
    if !line.starts_with('{') || line == "{" {
        return Err(format!("line {number} is not a JSON object: write one object on each line"));
    }
    if line.len() > LONGEST_LINE {
        let most = LONGEST_LINE >> 20;
        return Err(format!("line {number} exceeds {most} MiB: leave out its largest fields"));
    }
    serde_json::from_str(line).map_err(|why| {
        if why.is_eof() {
            return format!("line {number} is cut off: remove it to check the others");
        }
        let why = why.to_string().replace(" at line 1 column ", " at column ");
        if why.starts_with("recursion limit exceeded") {
            return format!(
                "line {number} nests arrays and objects more than {DEEPEST} levels deep: leave \
                 out that field"
            );
        }
        format!("line {number}: {}", shortened(&escaped(&why)))
    })
}

/// Returns `text` with control characters and bidirectional formatting characters escaped, as in
/// `\u001b`, so that it is safe to print. Compact JSON stays JSON with the same meaning.
pub fn escaped(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}') {
            let _ = write!(plain, "\\u{:04x}", u32::from(c));
        } else {
            plain.push(c);
        }
    }
    plain
}

/// Returns `text`, with its middle replaced by `…` if it has more than about 600 characters.
pub fn shortened(text: &str) -> String {
    match (text.char_indices().nth(ENDS), text.char_indices().nth_back(ENDS)) {
        (Some((head, _)), Some((tail, _))) if head < tail => {
            format!("{} … {}", &text[..head], &text[tail..])
        }
        _ => text.to_owned(),
    }
}
