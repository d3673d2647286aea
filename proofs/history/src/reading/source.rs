//! Reads a file as text. Handles encodings, byte order marks, and inputs that block or never end.

use std::fs::File;
use std::io::{self, Cursor, ErrorKind, Read};
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::thread;
use std::time::Duration;

use crate::budget::Budget;
use crate::error::ReadError;

/// The size limit of the input, in bytes.
const LONGEST: usize = 1 << 28;
const CHUNK: usize = 1 << 16;
pub(crate) const NO_UTF8: &str = "the input is not valid UTF-8";

/// Reads all of `input` as UTF-8 or UTF-16 text, and removes any byte order mark.
///
/// # Errors
/// Fails if the input cannot be read, is not valid in either encoding, or has 256 MiB or more.
pub fn text(input: impl Read) -> Result<String, ReadError> {
    let (text, damage) = text_within(input, &Budget::unlimited())?;
    damage.map_or(Ok(text), Err)
}

/// A decoded text, and the error for its first invalid UTF-8 sequence, if U+FFFD replaced any.
type Decoded = (String, Option<ReadError>);

/// Reads and decodes all of `input` within `budget`. The memory of the returned text is not charged
/// to `budget`; the caller must do that.
pub(crate) fn text_within(mut input: impl Read, budget: &Budget<'_>) -> Result<Decoded, ReadError> {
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
    let length = bytes.len();
    let (mut text, damage) = decode(bytes)?;
    budget.refund(2 * length);
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    text.shrink_to_fit();
    Ok((text, damage))
}

fn after(bytes: &[u8], why: &str) -> ReadError {
    let ends = bytes.iter().filter(|byte| **byte == b'\n').count();
    ReadError { line: ends + 1, why: why.to_owned() }
}

fn decode(bytes: Vec<u8>) -> Result<Decoded, ReadError> {
    match bytes[..] {
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => {
            Err(after(&[], "UTF-32 is not supported: save the file as UTF-8"))
        }
        [0x1f, 0x8b, ..] | [b'P', b'K', 3, 4, ..] => {
            Err(after(&[], "the file is compressed: unpack it first"))
        }
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0, ..] => utf16(&bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127, ..] => utf16(&bytes, u16::from_be_bytes),
        _ => String::from_utf8(bytes).map(|text| (text, None)).or_else(|why| {
            let bytes = why.as_bytes();
            let damage = after(&bytes[..why.utf8_error().valid_up_to()], NO_UTF8);
            let wrong: usize = bytes.utf8_chunks().map(|chunk| chunk.invalid().len()).sum();
            match wrong > bytes.len() / 8 {
                true => Err(damage),
                false => Ok((String::from_utf8_lossy(bytes).into_owned(), Some(damage))),
            }
        }),
    }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<Decoded, ReadError> {
    let (units, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(units.len());
    let wrong = |text: &str| after(text.as_bytes(), "the input is not valid UTF-16");
    for next in char::decode_utf16(units.iter().copied().map(unit)) {
        text.push(next.map_err(|_| wrong(&text))?);
    }
    if rest.is_empty() { Ok((text, None)) } else { Err(wrong(&text)) }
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
