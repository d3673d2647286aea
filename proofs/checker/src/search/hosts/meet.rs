//! The handshake in which the processes of a distributed search connect to each other.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream, ToSocketAddrs as _};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::{Congestion, Hosts, Line};
use crate::identity::fingerprint::fingerprint;

/// The time that the processes have to connect to each other.
const PATIENCE: Duration = Duration::from_secs(25);
const PAUSE: Duration = Duration::from_millis(10);
/// The time within which a new connection must identify itself.
const FIRST_WORD: Duration = Duration::from_secs(1);

/// The first message that a process sends to process 0.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Hello {
    process: usize,
    processes: usize,
    /// The fingerprint of the executable. Only identical builds can exchange states.
    program: u64,
    /// The model with its parameters and bounds.
    subject: String,
    workers: usize,
}

/// Process 0's reply to `Hello`: the number of workers in each process, or why the search cannot
/// start.
type Begin = Result<usize, String>;

impl Hosts {
    /// Connects to the other processes of a distributed search.
    ///
    /// `addresses` lists where each process listens, and `process` is the index of this one.
    /// `subject` describes the model and its bounds, and must be equal in all processes. All use
    /// the smallest number of `workers` that any of them asks for.
    ///
    /// # Errors
    /// If an address is unusable, a process has not connected after 25 seconds, the processes
    /// differ in their subject or executable, or `interrupt` is set. The message has one line.
    pub fn meet(
        addresses: &[String],
        process: usize,
        subject: &str,
        workers: usize,
        interrupt: &AtomicBool,
    ) -> Result<Self, String> {
        let processes = addresses.len();
        let own = addresses.get(process).ok_or_else(|| {
            format!(
                "there is no process {process}: the hosts file lists {processes}, numbered from 0"
            )
        })?;
        let listener = TcpListener::bind(own)
            .and_then(|listener| listener.set_nonblocking(true).map(|()| listener))
            .map_err(|why| format!("process {process} cannot listen at {own}: {why}"))?;
        let program = std::env::current_exe().and_then(std::fs::read);
        let program =
            fingerprint(&program.map_err(|why| format!("cannot read this executable: {why}"))?);
        let subject = subject.to_owned();
        let hello = Hello { process, processes, program, subject, workers };
        let all = Meeting { addresses, listener, interrupt, end: Instant::now() + PATIENCE };
        let (lines, workers) = match process {
            0 => all.invite(&hello)?,
            _ => all.join(&hello)?,
        };
        let sockets = Mutex::new(all.sockets(process)?);
        let congestion = Congestion::default();
        Ok(Self { process, processes, workers, sockets, lines, congestion })
    }
}

struct Meeting<'a> {
    addresses: &'a [String],
    listener: TcpListener,
    interrupt: &'a AtomicBool,
    end: Instant,
}

type Lines = Vec<Arc<Line>>;

impl Meeting<'_> {
    fn name(&self, process: usize) -> String {
        format!("process {process} ({})", self.addresses[process])
    }

    /// Runs process 0's side of the handshake: waits for every `Hello`, and replies with `Begin`.
    fn invite(&self, own: &Hello) -> Result<(Lines, usize), String> {
        let mut lines: Vec<Option<Arc<Line>>> = vec![None; own.processes];
        let workers = self.greet(own, &mut lines);
        let lines: Lines = lines.into_iter().flatten().collect();
        lines.iter().for_each(|line| line.say(&workers));
        Ok((lines, workers?))
    }

    fn greet(&self, own: &Hello, lines: &mut [Option<Arc<Line>>]) -> Begin {
        let mut workers = own.workers;
        while let Some(missing) = (1..own.processes).find(|process| lines[*process].is_none()) {
            let stream = self.accept(missing)?;
            let line = Line::new(String::new(), stream).map_err(|why| why.to_string())?;
            // Ignore a connection that sends no valid `Hello` in time, and wait for another.
            let Some(hello) = line.first::<Hello>() else { continue };
            let expected = Hello { process: hello.process, workers: hello.workers, ..own.clone() };
            let has_place = lines.get(hello.process).is_some_and(Option::is_none);
            if hello != expected || !has_place || hello.process == 0 {
                let why = difference(own, &hello);
                line.say(&Begin::Err(why.clone()));
                return Err(why);
            }
            workers = workers.min(hello.workers);
            lines[hello.process] = Some(Arc::new(line.named(self.name(hello.process))));
        }
        Ok(workers)
    }

    /// Runs the handshake of any other process: sends `Hello` to process 0, and waits for `Begin`.
    fn join(&self, own: &Hello) -> Result<(Lines, usize), String> {
        let stream = self.connect(0)?;
        // Process 0 may wait up to `PATIENCE` for the other processes before it replies.
        let set = stream.set_read_timeout(Some(PATIENCE * 2));
        set.map_err(|why| why.to_string())?;
        let line = Line::new(self.name(0), stream).map_err(|why| why.to_string())?;
        line.say(own);
        let begin = line.first::<Begin>();
        let workers =
            begin.ok_or_else(|| format!("{} did not start the search", self.name(0)))??;
        Ok((vec![Arc::new(line)], workers))
    }

    /// Opens a socket for states to each other process. In each pair, the process with the higher
    /// number connects, and sends its own number.
    fn sockets(&self, own: usize) -> Result<Vec<Option<TcpStream>>, String> {
        let mut sockets: Vec<Option<TcpStream>> = self.addresses.iter().map(|_| None).collect();
        for (lesser, socket) in sockets.iter_mut().enumerate().take(own) {
            let mut stream = self.connect(lesser)?;
            let said = stream.write_all(&(own as u64).to_le_bytes());
            said.map_err(|why| format!("{}: {why}", self.name(lesser)))?;
            *socket = Some(stream);
        }
        while let Some(missing) = (own + 1..sockets.len()).find(|at| sockets[*at].is_none()) {
            let mut stream = self.accept(missing)?;
            let mut number = [0; 8];
            let said = stream.read_exact(&mut number);
            let number = u64::from_le_bytes(number) as usize;
            if said.is_ok() && number > own && sockets.get(number).is_some_and(Option::is_none) {
                sockets[number] = Some(stream);
            }
        }
        for socket in sockets.iter().flatten() {
            socket.set_read_timeout(None).map_err(|why| why.to_string())?;
        }
        Ok(sockets)
    }

    /// Waits for a connection from any process. A timeout error names the process `missing`.
    fn accept(&self, missing: usize) -> Result<TcpStream, String> {
        loop {
            if let Ok((stream, _)) = self.listener.accept() {
                return ready(stream).map_err(|why| why.to_string());
            }
            self.wait(|| format!("{} has not connected", self.name(missing)))?;
        }
    }

    fn connect(&self, process: usize) -> Result<TcpStream, String> {
        loop {
            let address = self.addresses[process].to_socket_addrs();
            let mut addresses = address.map_err(|why| format!("{}: {why}", self.name(process)))?;
            let connected =
                addresses.find_map(|to| TcpStream::connect_timeout(&to, PAUSE * 100).ok());
            if let Some(stream) = connected {
                return ready(stream).map_err(|why| why.to_string());
            }
            self.wait(|| format!("{} has not connected", self.name(process)))?;
        }
    }

    fn wait(&self, missing: impl Fn() -> String) -> Result<(), String> {
        if self.interrupt.load(Relaxed) {
            return Err("interrupted before all processes had connected".to_owned());
        }
        if Instant::now() > self.end {
            return Err(format!("{} after {} seconds", missing(), PATIENCE.as_secs()));
        }
        sleep(PAUSE);
        Ok(())
    }
}

fn ready(stream: TcpStream) -> std::io::Result<TcpStream> {
    stream.set_nonblocking(false)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(FIRST_WORD))?;
    Ok(stream)
}

/// Returns the error message for the rejected `Hello` `other`. `first` is that of process 0.
fn difference(first: &Hello, other: &Hello) -> String {
    let number = other.process;
    if other.processes != first.processes {
        return format!(
            "process {number} expects {} processes, but process 0 expects {}: use one hosts file",
            other.processes, first.processes
        );
    }
    if other.subject != first.subject {
        return format!(
            "process {number} checks {}, but process 0 checks {}: give both the same arguments",
            other.subject, first.subject
        );
    }
    if other.program != first.program {
        return format!(
            "process {number} is a different build from process 0: use the same executable"
        );
    }
    format!("two processes have the number {number}: give each its own --process")
}
