//! Drives a z3 process through its standard input and output.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};
use std::{fmt, thread};

/// The line that the solver echoes after each request.
const END: &str = "end-of-answer";
/// The time between two checks of the [`Limit`].
const POLL: Duration = Duration::from_millis(50);

/// An error that means the solver could not be started, exited early, or did not respond like z3.
#[derive(Clone, Debug)]
pub struct SolverError(String);

impl SolverError {
    pub(super) fn new(program: &Path, what: &str) -> Self {
        Self(format!("the solver {program:?} {what}"))
    }
}

impl fmt::Display for SolverError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for SolverError {}

/// The end of a run, by its time or by an interrupt.
#[derive(Clone, Copy)]
pub(super) struct Limit<'a> {
    pub(super) started: Instant,
    pub(super) timeout: Duration,
    pub(super) interrupt: &'a AtomicBool,
}

impl Limit<'_> {
    pub(super) fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }

    pub(super) fn is_reached(&self) -> bool {
        self.is_interrupted() || self.started.elapsed() >= self.timeout
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Sat,
    Unsat,
    Unknown,
}

/// A running solver. Threads serve its pipes, so that no call blocks beyond the limit.
pub(super) struct Z3<'a> {
    program: &'a Path,
    pub(super) limit: Limit<'a>,
    child: Child,
    input: Sender<String>,
    output: Receiver<String>,
}

impl<'a> Z3<'a> {
    pub(super) fn start(program: &'a Path, limit: Limit<'a>) -> Result<Self, SolverError> {
        let mut command = Command::new(program);
        command.arg("-in").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let failed = |why| SolverError::new(program, &format!("cannot be started: {why}"));
        let mut child = command.spawn().map_err(failed)?;
        let mut stdin = child.stdin.take().expect("the input is a pipe");
        let stdout = BufReader::new(child.stdout.take().expect("the output is a pipe"));
        let ((input, requests), (lines, output)) = (channel::<String>(), channel());
        thread::spawn(move || {
            requests.iter().try_for_each(|text| stdin.write_all(text.as_bytes()))
        });
        thread::spawn(move || stdout.lines().map_while(Result::ok).try_for_each(|l| lines.send(l)));
        Ok(Self { program, limit, child, input, output })
    }

    /// Returns the lines that answer the commands; `None` from the moment the limit is reached.
    pub(super) fn ask(&mut self, commands: &str) -> Result<Option<Vec<String>>, SolverError> {
        // If the solver has ended, the end of its output says so below.
        let _ = self.input.send(format!("{commands}\n(echo \"{END}\")\n"));
        let (mut lines, mut ended) = (Vec::new(), false);
        while !self.limit.is_reached() {
            match self.output.recv_timeout(POLL) {
                Ok(line) if line.trim_matches('"') == END => return Ok(Some(lines)),
                Ok(line) => lines.push(line),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) if ended => {
                    return Err(SolverError::new(self.program, "exited without a response"));
                }
                // Ctrl-C may end the solver a moment before it sets the interrupt.
                Err(RecvTimeoutError::Disconnected) => {
                    thread::sleep(POLL);
                    ended = true;
                }
            }
        }
        // A late answer must never pass for that of another request.
        self.limit.timeout = Duration::ZERO;
        Ok(None)
    }

    /// Solves a script from scratch. `effort` counts z3's own steps, so the answer does not depend
    /// on the speed or the load of the machine.
    pub(super) fn check(
        &mut self,
        script: &str,
        seed: u32,
        effort: u32,
    ) -> Result<Answer, SolverError> {
        self.check_after(
            &format!("(reset)\n(set-option :smt.random_seed {seed})\n{script}"),
            effort,
        )
    }

    /// Runs a script in the solver's present state, and solves what is then asserted.
    pub(super) fn check_after(&mut self, script: &str, effort: u32) -> Result<Answer, SolverError> {
        let commands =
            format!("{script}(set-option :rlimit {effort})\n(check-sat)\n(set-option :rlimit 0)");
        let Some(lines) = self.ask(&commands)? else { return Ok(Answer::Unknown) };
        let gave_up = |line: &String| {
            line == "unknown" || line.contains("resource limit") || line.contains("canceled")
        };
        match lines.as_slice() {
            [line] if line == "sat" => Ok(Answer::Sat),
            [line] if line == "unsat" => Ok(Answer::Unsat),
            lines if lines.first().is_some_and(gave_up) => Ok(Answer::Unknown),
            lines => {
                let answer = format!("{:.200}", lines.join(" "));
                Err(SolverError::new(
                    self.program,
                    &format!("gave the unexpected response {answer:?}"),
                ))
            }
        }
    }
}

impl Drop for Z3<'_> {
    fn drop(&mut self) {
        // Both fail only if the process is already gone.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
