//! Bugs in the history that a leader sends.

use bisim::zab::{Message, NewLeader, Zxid};

use super::{Code, ZabNodes, Zabs};
use crate::cluster::{Bounds, NodeMapping as _};
use crate::evidence::{Bug, known};
use crate::refinement::Failure;
use crate::shared::script::Script;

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
    let script = Script {
        cluster: || ZabNodes::cluster(&Bounds { nodes: 3, crashes: 1, ..Bounds::SMALL }),
        bug: code,
        steps: "hide 1 Fire node:0; hide 30 Deliver; show 1 Propose node:0; show 1 Crash node:0; \
                hide 9 Tell; hide 1 Fire node:1; hide 30 Deliver !to:0; show 1 Restart; \
                hide 9 Tell; hide 1 Fire node:1; hide 1 Deliver; show 5 Deliver",
        is_harmed: |state| {
            let server = state.sites[0].node.as_ref().and_then(|node| node.server());
            server.is_some_and(|it| (it.epochs().current.0, it.last_zxid().epoch.0) == (2, 1))
        },
    };
    known("zab/keeps-uncommitted-tail", "Z7")
        .title("a follower keeps transactions that its new leader does not have")
        .source("ZOOKEEPER-2845")
        .killed_by([script.mutant(), Zabs::sampled(code, Failure::WrongEnd)])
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
