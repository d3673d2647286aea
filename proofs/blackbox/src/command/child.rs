//! The child processes. A child serves many runs, and none outlives the command.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::process::{self, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use crate::transcript::shorten;

/// The most bytes in a line of a child.
pub(super) const LONGEST_LINE: usize = 16 << 20;
/// The number of last bytes of a child's standard error that are kept.
const TAIL: usize = 8_000;
/// The number of their last lines that are shown. Some languages print a stack after the message.
const SHOWN: usize = 40;

/// [`Server::new`](crate::Server::new) has no argument for this state, so it is global.
static POOL: Mutex<Pool> =
    Mutex::new(Pool { program: Vec::new(), guard: None, idle: Vec::new(), all: Vec::new() });

struct Pool {
    /// The program with its arguments. It is empty before [`begin`] and after [`end`].
    program: Vec<OsString>,
    /// On Unix, a shell that leads the children's process group. It kills that group when its
    /// input ends, which happens however this process ends.
    guard: Option<process::Child>,
    idle: Vec<Child>,
    /// The children that have not been waited for.
    all: Vec<Arc<Mutex<Shared>>>,
}

/// The part of a child that other threads use too.
struct Shared {
    process: process::Child,
    /// The last bytes of its standard error.
    tail: VecDeque<u8>,
    /// Whether it has yet to reply to a request.
    is_asked: bool,
}

pub(super) struct Child {
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    shared: Arc<Mutex<Shared>>,
    /// The thread that fills [`Shared::tail`].
    reader: JoinHandle<()>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sets the program, and starts the first child.
pub(super) fn begin(program: &[OsString]) -> io::Result<()> {
    lock(&POOL).program = program.to_vec();
    #[cfg(unix)]
    {
        use std::os::unix::process::CommandExt as _;
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "trap '' HUP; read -r line; kill -s KILL 0"]).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        lock(&POOL).guard = Some(shell.spawn()?);
    }
    Child::take().map(Child::give_back)
}

/// Kills all children. Returns the end of the standard error of one that owes a reply.
pub(super) fn end() -> String {
    let mut pool = lock(&POOL);
    pool.program.clear();
    let hung = pool.all.iter().map(|it| lock(it)).find(|it| it.is_asked).map(|it| it.tail());
    // `wait` closes the input of the guard.
    pool.guard.iter_mut().for_each(|guard| _ = guard.wait());
    pool.all.iter().for_each(|shared| _ = lock(shared).stop());
    hung.unwrap_or_default()
}

impl Shared {
    fn stop(&mut self) -> io::Result<process::ExitStatus> {
        _ = self.process.kill();
        self.process.wait()
    }

    /// Returns the last lines of the standard error, to follow a sentence.
    fn tail(&self) -> String {
        let bytes: Vec<u8> = self.tail.iter().copied().collect();
        let text = String::from_utf8_lossy(&bytes);
        let lines: Vec<_> = text.trim_end().lines().map(|line| shorten(line, 200)).collect();
        match &lines[lines.len().saturating_sub(SHOWN)..] {
            [] => String::new(),
            last => format!("\nThe end of its standard error:\n    {}", last.join("\n    ")),
        }
    }
}

impl Child {
    /// Takes an idle child, or starts one.
    pub(super) fn take() -> io::Result<Self> {
        let mut pool = lock(&POOL);
        if let Some(child) = pool.idle.pop() {
            return Ok(child);
        }
        let (program, arguments) = pool.program.split_first().ok_or(io::ErrorKind::Interrupted)?;
        let mut command = Command::new(program);
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        #[cfg(unix)]
        if let Some(guard) = &pool.guard {
            std::os::unix::process::CommandExt::process_group(
                &mut command,
                guard.id().cast_signed(),
            );
        }
        let mut process = command.spawn()?;
        let input = process.stdin.take().expect("it is a pipe");
        let output = BufReader::new(process.stdout.take().expect("it is a pipe"));
        let mut errors = process.stderr.take().expect("it is a pipe");
        let shared =
            Arc::new(Mutex::new(Shared { process, tail: VecDeque::new(), is_asked: false }));
        pool.all.push(Arc::clone(&shared));
        let sink = Arc::clone(&shared);
        let reader = thread::spawn(move || {
            let mut buffer = [0; TAIL];
            while let Ok(length @ 1..) = errors.read(&mut buffer) {
                let tail = &mut lock(&sink).tail;
                tail.extend(&buffer[..length]);
                tail.drain(..tail.len().saturating_sub(TAIL));
            }
        });
        Ok(Self { input, output, shared, reader })
    }

    pub(super) fn give_back(self) {
        lock(&POOL).idle.push(self);
    }

    /// Writes a line, and reads the next one. The result is empty if the child has gone, and cut if
    /// it is longer than [`LONGEST_LINE`].
    pub(super) fn exchange(&mut self, request: &str) -> Vec<u8> {
        lock(&self.shared).is_asked = true;
        // A child that has gone may have left a line, and the read shows its end in any case.
        _ = self.input.write_all(request.as_bytes());
        let mut line = Vec::new();
        _ = (&mut self.output).take(LONGEST_LINE as u64 + 1).read_until(b'\n', &mut line);
        lock(&self.shared).is_asked = false;
        line
    }

    /// Returns the output that has already arrived after the latest line.
    pub(super) fn surplus(&self) -> &[u8] {
        self.output.buffer().trim_ascii()
    }

    /// Ends the child. Returns its exit status, and the end of its standard error.
    pub(super) fn stop(self) -> (String, String) {
        drop(self.input);
        // A child that is ending may still write. One that keeps running is not waited for.
        for _ in 0..2_000 {
            if self.reader.is_finished()
                && matches!(lock(&self.shared).process.try_wait(), Ok(Some(_)))
            {
                break;
            }
            thread::sleep(Duration::from_millis(1));
        }
        lock(&POOL).all.retain(|it| !Arc::ptr_eq(it, &self.shared));
        let mut shared = lock(&self.shared);
        (shared.stop().map_or_else(|it| it.to_string(), |it| it.to_string()), shared.tail())
    }
}
