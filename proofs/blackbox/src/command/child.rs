//! The child processes. A child serves many runs, and none outlives the command.

use std::ffi::OsString;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::process::{self, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use super::guard::Guard;
use super::stderr::{Stderr, Tail};

/// The most bytes in a line of a child.
pub(super) const LONGEST_LINE: usize = 16 << 20;

/// [`Server::new`](crate::Server::new) has no argument for this state, so it is global.
static POOL: Mutex<Pool> =
    Mutex::new(Pool { program: Vec::new(), idle: Vec::new(), all: Vec::new() });

struct Pool {
    /// The program with its arguments. It is empty before [`begin`] and after [`end`].
    program: Vec<OsString>,
    idle: Vec<Child>,
    /// The children that have not been waited for.
    all: Vec<Arc<Mutex<Shared>>>,
}

/// The part of a child that other threads use too.
struct Shared {
    process: process::Child,
    guard: Guard,
    tail: Tail,
    /// Whether it has yet to reply to a request.
    is_asked: bool,
}

pub(super) struct Child {
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    shared: Arc<Mutex<Shared>>,
    pub(super) stderr: Stderr,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sets the program, and starts the first child.
pub(super) fn begin(program: &[OsString]) -> io::Result<()> {
    lock(&POOL).program = program.to_vec();
    Child::take().map(Child::give_back)
}

/// Kills all children. Returns the end of the standard error of one that owes a reply.
pub(super) fn end() -> String {
    let mut pool = lock(&POOL);
    pool.program.clear();
    let hung =
        pool.all.iter().map(|it| lock(it)).find(|it| it.is_asked).map(|it| it.tail.last_lines());
    pool.all.iter().for_each(|shared| _ = lock(shared).stop());
    hung.unwrap_or_default()
}

impl Shared {
    fn stop(&mut self) -> io::Result<process::ExitStatus> {
        self.guard.kill();
        _ = self.process.kill();
        self.process.wait()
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
        let (stderr, writer) = Stderr::new()?;
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(writer);
        let (mut process, guard) = Guard::spawn(command)?;
        let input = process.stdin.take().expect("it is a pipe");
        let output = BufReader::new(process.stdout.take().expect("it is a pipe"));
        let tail = stderr.tail.clone();
        let shared = Arc::new(Mutex::new(Shared { process, guard, tail, is_asked: false }));
        pool.all.push(Arc::clone(&shared));
        Ok(Self { input, output, shared, stderr })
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
        let reader = self.stderr.close();
        // A child that is ending may still write. One that keeps running is not waited for.
        for _ in 0..2_000 {
            if reader.is_finished() && matches!(lock(&self.shared).process.try_wait(), Ok(Some(_)))
            {
                break;
            }
            thread::sleep(Duration::from_millis(1));
        }
        lock(&POOL).all.retain(|it| !Arc::ptr_eq(it, &self.shared));
        let mut shared = lock(&self.shared);
        (
            shared.stop().map_or_else(|it| it.to_string(), |it| it.to_string()),
            shared.tail.last_lines(),
        )
    }
}
