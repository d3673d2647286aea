//! A line between process 0 and another process: one JSON value in each line of text.

use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::Cut;
use crate::search::found::Found;

/// The exit code of a process in a distributed search that has lost contact with another process.
pub const LOST: i32 = 69;

/// The time between two signs of life.
const EVERY: Duration = Duration::from_millis(500);
/// After this time without a sign of life a process is lost.
pub(super) const SILENCE: Duration = Duration::from_secs(20);

/// The part of a running search that the signs of life read and change.
pub(crate) trait Status: Send + Sync {
    /// The distinct states of this process, and whether the search is over early.
    fn own(&self) -> (u64, bool);

    /// Takes the number of states that another process has found since its last sign of life, and
    /// whether it has ended the search.
    fn update(&self, new: u64, ended: bool);
}

/// The words that process 0 and another process exchange during a search.
#[derive(Serialize, Deserialize)]
pub(super) enum Word {
    /// A sign of life, with the number of states so far; true if the search is over early.
    Alive(u64, bool),
    /// The findings of each worker, and the reason why the search was cut.
    Found(Vec<Found>, Option<Cut>),
    /// Process 0 asks for the parent of a state in a worker's shard.
    Parent { worker: usize, of: u64 },
    /// The answer.
    Is(Option<u64>),
    /// Process 0 has the verdict.
    Over,
    /// Process 0 has lost another process.
    Lost(String),
}

/// A connection between process 0 and another process.
pub(super) struct Line {
    /// The other process.
    name: String,
    reader: Mutex<Option<BufReader<TcpStream>>>,
    writer: Mutex<TcpStream>,
    /// The words that are no signs of life.
    heard: (Sender<Word>, Mutex<Receiver<Word>>),
    /// True if the other process may end.
    over: AtomicBool,
}

impl Line {
    pub(super) fn new(name: String, stream: TcpStream) -> std::io::Result<Self> {
        stream.set_write_timeout(Some(SILENCE))?;
        let (sender, receiver) = channel();
        Ok(Self {
            name,
            reader: Mutex::new(Some(BufReader::new(stream.try_clone()?))),
            writer: Mutex::new(stream),
            heard: (sender, Mutex::new(receiver)),
            over: AtomicBool::new(false),
        })
    }

    /// The same line to a process whose name is known now.
    pub(super) fn named(self, name: String) -> Self {
        Self { name, ..self }
    }

    /// Reads a value: the first one that the other process sends.
    pub(super) fn first<T: DeserializeOwned>(&self) -> Option<T> {
        let mut reader = self.reader.lock().unwrap_or_else(PoisonError::into_inner);
        read(reader.as_mut()?).ok()
    }

    /// Sends a value. If the other process is gone, its reader notices.
    pub(super) fn say(&self, word: &impl Serialize) {
        let mut text = serde_json::to_string(word).expect("words are plain data");
        text.push('\n');
        let mut writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        let _ = writer.write_all(text.as_bytes());
    }

    /// Waits for the next word.
    pub(super) fn hear(&self) -> Word {
        let heard = self.heard.1.lock().unwrap_or_else(PoisonError::into_inner);
        heard.recv().expect("the line keeps a sender")
    }

    /// Asks for the parent of a state in the shard of a worker there.
    pub(super) fn parent(&self, worker: usize, of: u64) -> Option<u64> {
        self.say(&Word::Parent { worker, of });
        match self.hear() {
            Word::Is(parent) => parent,
            _ => None,
        }
    }

    /// Lets the other process end.
    pub(super) fn end(&self) {
        self.over.store(true, Ordering::Relaxed);
        self.say(&Word::Over);
    }

    /// Listens to the other process, and tells it that this one is alive, as long as there is a
    /// search. Its loss is reported on the lines `to_notify`.
    pub(super) fn keep_in_touch(
        self: &Arc<Self>,
        status: &Arc<dyn Status>,
        to_notify: Vec<Arc<Self>>,
    ) {
        let reader = self.reader.lock().unwrap_or_else(PoisonError::into_inner).take();
        let reader = reader.filter(|reader| {
            // From now on there are signs of life.
            reader.get_ref().set_read_timeout(Some(SILENCE)).is_ok()
        });
        let (line, shared) = (Arc::clone(self), Arc::clone(status));
        if let Some(reader) = reader {
            thread::spawn(move || line.listen(reader, &*shared, &to_notify));
        }
        let (line, shared) = (Arc::clone(self), Arc::clone(status));
        thread::spawn(move || {
            while !line.over.load(Ordering::Relaxed) {
                let (distinct, ended) = shared.own();
                line.say(&Word::Alive(distinct, ended));
                thread::sleep(EVERY);
            }
        });
    }

    fn listen(
        &self,
        mut reader: BufReader<TcpStream>,
        status: &dyn Status,
        to_notify: &[Arc<Self>],
    ) {
        let mut last = 0;
        loop {
            let word = read(&mut reader);
            if self.over.load(Ordering::Relaxed) {
                return;
            }
            match word {
                Ok(Word::Alive(distinct, ended)) => {
                    status.update(distinct.saturating_sub(last), ended);
                    last = distinct;
                }
                Ok(Word::Lost(why)) => lost(to_notify, &why),
                Ok(word) => {
                    self.over.fetch_or(matches!(word, Word::Over), Ordering::Relaxed);
                    // This line has the receiver.
                    let _ = self.heard.0.send(word);
                }
                Err(why) => lost(to_notify, &format!("{} {why}", self.name)),
            }
        }
    }
}

/// Ends this process, because another one is lost. The others hear of it from process 0.
fn lost(to_notify: &[Arc<Line>], why: &str) -> ! {
    // Other lines break at the same time. One tells of it.
    let mut stderr = std::io::stderr().lock();
    to_notify.iter().for_each(|line| line.say(&Word::Lost(why.to_owned())));
    let _ = writeln!(stderr, "error: {why}");
    std::process::exit(LOST)
}

fn read<T: DeserializeOwned>(reader: &mut BufReader<TcpStream>) -> Result<T, String> {
    const ENDED: &str = "has ended before the search was over";
    let mut text = String::new();
    match reader.read_line(&mut text) {
        // A killed process may leave half a line. If it had unread input, the connection is reset.
        Ok(_) if !text.ends_with('\n') => Err(ENDED.to_owned()),
        Err(why) if why.kind() == ErrorKind::ConnectionReset => Err(ENDED.to_owned()),
        Ok(_) => {
            serde_json::from_str(&text).map_err(|why| format!("sent an invalid message: {why}"))
        }
        Err(why) if matches!(why.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
            Err(format!("has been silent for {} seconds", SILENCE.as_secs()))
        }
        Err(why) => Err(format!("is unreachable: {why}")),
    }
}
