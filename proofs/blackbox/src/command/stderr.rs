//! The standard error of a child, divided into runs.

use std::collections::VecDeque;
use std::io::{self, PipeWriter, Read as _, Write as _};
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use crate::transcript::shorten;

/// The most bytes that are kept of one run.
const TAIL_BYTES: usize = 32 << 10;
/// The most lines that are shown of a failing run.
const RUN_LINES: usize = 200;
/// The most lines that are shown after a crash. Some languages print a stack after the message.
const CRASH_LINES: usize = 40;
/// The byte that the command writes to the pipe at the end of a run. UTF-8 text never contains it.
const MARK: u8 = 0xFF;

/// A pipe, and a thread that keeps reading it so that the child never blocks.
pub(super) struct Stderr {
    pub(super) tail: Tail,
    writer: PipeWriter,
    /// Gets a message when `reader` has read a [`MARK`], and so all earlier text.
    marks: Receiver<()>,
    reader: JoinHandle<()>,
}

/// The last bytes of the current run, at most [`TAIL_BYTES`].
#[derive(Clone, Default)]
pub(super) struct Tail(Arc<Mutex<VecDeque<u8>>>);

impl Stderr {
    /// Creates the pipe, and also returns the end for the child.
    pub(super) fn new() -> io::Result<(Self, PipeWriter)> {
        let (mut pipe, writer) = io::pipe()?;
        let (sender, marks) = mpsc::sync_channel(1);
        let tail = Tail::default();
        let sink = tail.clone();
        let reader = thread::spawn(move || {
            let mut buffer = [0; TAIL_BYTES];
            while let Ok(length @ 1..) = pipe.read(&mut buffer) {
                let bytes = &mut *sink.bytes();
                bytes.extend(buffer[..length].iter().filter(|&&byte| byte != MARK));
                bytes.drain(..bytes.len().saturating_sub(TAIL_BYTES));
                if buffer[..length].contains(&MARK) {
                    _ = sender.try_send(());
                }
            }
        });
        Ok((Self { tail, writer: writer.try_clone()?, marks, reader }, writer))
    }

    /// Ends a run, and returns the last lines that the child has written during it, if any.
    pub(super) fn take(&mut self) -> Option<String> {
        // A child that writes binary data may have written a mark too.
        _ = self.marks.try_recv();
        if self.writer.write_all(&[MARK]).is_ok() {
            _ = self.marks.recv();
        }
        let lines = self.tail.indented(RUN_LINES);
        self.tail.bytes().clear();
        lines
    }

    /// Closes the command's end of the pipe. The returned thread ends when the child's end closes.
    pub(super) fn close(self) -> JoinHandle<()> {
        self.reader
    }
}

impl Tail {
    fn bytes(&self) -> MutexGuard<'_, VecDeque<u8>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the last lines with a heading, to follow a sentence about a crash or a hang.
    pub(super) fn last_lines(&self) -> String {
        let lines = self.indented(CRASH_LINES);
        lines.map_or(String::new(), |lines| format!("\nThe end of its standard error:{lines}"))
    }

    /// Returns up to `count` last lines, each after a line break, or `None` if there is no text.
    fn indented(&self, count: usize) -> Option<String> {
        let text = String::from_utf8_lossy(self.bytes().make_contiguous()).into_owned();
        let mut earlier = text.trim_end().lines().rev();
        let mut lines: Vec<_> = earlier.by_ref().take(count).map(|it| shorten(it, 200)).collect();
        lines.extend(earlier.next().map(|_| "...".to_owned()));
        lines.reverse();
        (!lines.is_empty()).then(|| format!("\n    {}", lines.join("\n    ")))
    }
}
