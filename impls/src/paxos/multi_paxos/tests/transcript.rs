//! The transcripts of the README.

use super::*;
use crate::consensus::Request;
use crate::protocol::Event;

const WORDS: testing::Words<Node<&str>> = testing::Words {
    message: |message| match message {
        Message::Prepare(ballot, slot) => format!("Prepare b{}, after slot {}", ballot.0, slot.0),
        Message::Promise(ballot, of) => {
            format!("Promise b{}, {} votes", ballot.0, of.entries.len())
        }
        Message::Accept(Accept { ballot, after, entries, .. }) => {
            format!("Accept b{}, after slot {}: {} new", ballot.0, after.0, entries.len())
        }
        Message::Accepted(ballot, slot) => format!("Accepted b{}, up to slot {}", ballot.0, slot.0),
        Message::Decided(ballot, slot) => format!("Decided b{}, up to slot {}", ballot.0, slot.0),
        other => format!("{other:?}"),
    },
    written: |before, after| match before.log == after.log {
        true => format!("its promise of b{}", after.hard.0),
        false => format!("its vote in slot {}", after.log.last_index().0),
    },
    news: |before, after| {
        let leads = (after.leads() && !before.leads()).then(|| "leads now".into());
        let decided =
            (before.decided()..after.decided()).map(|of| format!("learns slot {}", of + 1));
        leads.into_iter().chain(decided).collect()
    },
};

#[test]
fn the_readme_shows_an_election_and_a_command() {
    let mut cluster = cluster(3);
    for event in [Event::Fired(Timer::Election), Event::Request(Request::Propose("x = 1"))] {
        let block = format!("```text\n{}```\n", WORDS.tell(&mut cluster, 2, 0, event));
        assert!(include_str!("../README.md").contains(&block), "the README should have\n{block}");
    }
}
