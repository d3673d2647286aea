//! Bugs in the history that a leader sends.

use bisim::zab::{Message, NewLeader, Zxid};

use super::{Code, Zabs};
use crate::evidence::{Bug, known};
use crate::refinement::Failure;

/// Builds a mutation that applies `$change` to each `NewLeader` message that a node sends.
macro_rules! sending {
    ($change:expr) => {
        Code::on_sending(|_, message| {
            if let Message::NewLeader(new) = message {
                let change: fn(&mut NewLeader<u64>) = $change;
                change(new);
            }
        })
    };
}

pub(super) fn keeps_uncommitted_tail() -> Bug {
    let code = Code::on_arrival(|node, _, message| {
        if let Message::NewLeader(new) = message
            && let Some(server) = node.server()
            && new.entries.is_empty()
        {
            new.after = server.last_zxid();
        }
    });
    known("zab/keeps-uncommitted-tail", "Z7")
        .title("a follower keeps transactions that its new leader does not have")
        .source("ZOOKEEPER-2845")
        .killed_by([Zabs::sampled(code, Failure::WrongEnd)])
}

pub(super) fn history_with_gap() -> Bug {
    let code = sending!(|new| {
        if let [first, rest @ ..] = &new.entries[..] {
            new.after = Zxid { epoch: first.term, counter: new.after.counter.next() };
            new.entries = rest.into();
        }
    });
    known("zab/history-with-gap", "Z9")
        .title("a leader omits a transaction when it sends a follower the missing history")
        .source("ZOOKEEPER-2418, 4925, 4352")
        .killed_by([Zabs::sampled(code, Failure::SilentChange)])
        .note("The follower detects the gap and rejects the history.")
}

pub(super) fn truncates_too_much() -> Bug {
    let code = sending!(|new| {
        if new.entries.is_empty() {
            new.after = Zxid::default();
        }
    });
    known("zab/truncates-too-much", "Z10")
        .title("a leader tells a follower to truncate transactions that a majority has stored")
        .source("ZOOKEEPER-3526")
        .killed_by([Zabs::sampled(code, Failure::WrongEnd)])
}
