//! Reads a file as text. The input may block, or never end.

use std::fs::File;
use std::io::{self, Cursor, ErrorKind, Read};
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::thread;
use std::time::Duration;

use encoding_rs::UTF_8;

use crate::budget::Budget;
use crate::error::ReadError;

/// The size limit of the input, in bytes.
const LONGEST: usize = 1 << 28;
const CHUNK: usize = 1 << 16;
pub(crate) const BAD_ENCODING: &str =
    "the text is neither UTF-8, nor UTF-16 with a byte order mark: save the file as UTF-8";

/// Reads all of `input` within `budget`, and decodes it as UTF-8 or as its byte order mark says.
/// Also returns whether U+FFFD has replaced invalid bytes. The caller must charge the memory of the
/// text to `budget`.
pub(crate) fn text(mut input: impl Read, budget: &Budget<'_>) -> Result<(String, bool), ReadError> {
    let (mut bytes, mut chunk) = (Vec::new(), vec![0; CHUNK]);
    loop {
        budget.poll().map_err(ReadError::at(1))?;
        let length = match input.read(&mut chunk) {
            Ok(0) => break,
            Ok(length) => length,
            Err(why) if why.kind() == ErrorKind::Interrupted => continue,
            Err(why) => return Err(after(&bytes, &why.to_string())),
        };
        // Charge twice the length, because growing or decoding the buffer may need a copy of it.
        budget.spend(2 * length).map_err(ReadError::at(1))?;
        if bytes.len() + length >= LONGEST {
            let why = format!("the input is longer than the limit of {LONGEST} bytes: split it");
            return Err(after(&bytes, &why));
        }
        bytes.extend_from_slice(&chunk[..length]);
    }
    let (text, _, is_damaged) = UTF_8.decode(&bytes);
    if text.chars().take(16).any(|next| next == '\0') {
        return Err(after(&[], &format!("{BAD_ENCODING}, or unpack it if it is compressed")));
    }
    budget.refund(2 * bytes.len());
    Ok((text.trim_start_matches('\u{feff}').to_owned(), is_damaged))
}

fn after(bytes: &[u8], why: &str) -> ReadError {
    let ends = bytes.iter().filter(|byte| **byte == b'\n').count();
    ReadError { line: ends + 1, why: why.to_owned() }
}

/// A pipe or device that a background thread opens and reads in chunks. `read` returns
/// `Interrupted` after waiting 20 ms for the next chunk, so that the caller can check its limits.
pub(crate) struct Pipe {
    chunks: Receiver<io::Result<Vec<u8>>>,
    chunk: Cursor<Vec<u8>>,
}

impl Pipe {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        let (path, (sender, chunks)) = (path.to_owned(), sync_channel(1));
        thread::Builder::new().spawn(move || {
            let copied = File::open(path).and_then(|file| {
                loop {
                    let mut chunk = Vec::new();
                    (&file).take(CHUNK as u64).read_to_end(&mut chunk)?;
                    if chunk.is_empty() || sender.send(Ok(chunk)).is_err() {
                        return Ok(());
                    }
                }
            });
            copied.or_else(|why| sender.send(Err(why)))
        })?;
        Ok(Self { chunks, chunk: Cursor::default() })
    }
}

impl Read for Pipe {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.chunk.position() == self.chunk.get_ref().len() as u64 {
            self.chunk = match self.chunks.recv_timeout(Duration::from_millis(20)) {
                Ok(chunk) => Cursor::new(chunk?),
                Err(RecvTimeoutError::Timeout) => return Err(ErrorKind::Interrupted.into()),
                Err(RecvTimeoutError::Disconnected) => return Ok(0),
            };
        }
        self.chunk.read(buffer)
    }
}
