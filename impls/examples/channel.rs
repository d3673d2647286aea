//! A log that writes lines in batches: when five are there, when a thread asks for it, or when no
//! line has come for a while. `cargo run --example channel`

use std::thread;
use std::time::Duration;

use bisim::channel::{Closed, Receiver, Select, Sender, bounded};

/// The events that the writer waits for.
enum Event {
    Line(Result<String, Closed>),
    Flush(Result<Sender<usize>, Closed>),
}

/// Writes lines until their senders are gone. Returns the number of lines.
fn write(lines: &Receiver<String>, flushes: &Receiver<Sender<usize>>) -> usize {
    let (mut batch, mut written) = (Vec::new(), 0);
    loop {
        let (mut flushed, mut ends) = (None, false);
        let select = Select::new().recv(lines, Event::Line).recv(flushes, Event::Flush);
        let why = match select.wait_timeout(Duration::from_millis(20)) {
            Some(Event::Line(Ok(line))) => {
                batch.push(line);
                if batch.len() < 5 {
                    continue;
                }
                "five lines"
            }
            Some(Event::Flush(Ok(reply))) => {
                // Of two events that are ready the select takes any: earlier lines may still wait.
                batch.extend(lines.try_iter());
                flushed = Some(reply);
                "a thread asks"
            }
            Some(Event::Line(Err(Closed)) | Event::Flush(Err(Closed))) => {
                batch.extend(lines);
                ends = true;
                "the end"
            }
            None => "a pause",
        };
        if !batch.is_empty() {
            println!("{why:>13}: {}", batch.join(", "));
        }
        written += batch.drain(..).count();
        if let Some(reply) = flushed {
            reply.send(written).expect("the thread waits for its answer");
        }
        if ends {
            return written;
        }
    }
}

fn main() {
    let ((log, lines), (flush, flushes)) = (bounded(100), bounded(1));
    let writer = thread::spawn(move || write(&lines, &flushes));
    let say = |line: &str| log.send(line.to_owned()).expect("the writer runs");
    "one two three four five six seven".split(' ').for_each(say);
    thread::sleep(Duration::from_millis(50));
    say("eight");
    let (reply, answer) = bounded(1);
    flush.send(reply).expect("the writer runs");
    assert_eq!(answer.recv(), Ok(8));
    say("nine");
    drop((log, flush));
    assert_eq!(writer.join().expect("the writer does not panic"), 9);
}

#[test]
fn it_runs() {
    main();
}
