//! The transcripts of the README.

use super::*;

fn text(message: &Message<&str>) -> String {
    let name = format!("{message:?}");
    let name = name.split('(').next().unwrap();
    let what = match message {
        Message::Invite(epoch, last) | Message::AckEpoch(epoch, last) => {
            format!("current epoch {}, last transaction {last}", epoch.0)
        }
        Message::CEpoch(epoch) => format!("accepted epoch {}", epoch.0),
        Message::NewEpoch(epoch) => format!("{}", epoch.0),
        Message::NewLeader(new) => {
            format!("{}, after {}: {} new", new.epoch.0, new.after, new.entries.len())
        }
        Message::Propose(after, entries) => format!("after {after}: {} new", entries.len()),
        Message::AckLeader(last)
        | Message::CommitLeader(last)
        | Message::Ack(last)
        | Message::Commit(last) => format!("{last}"),
    };
    format!("{name} {what}")
}

const WORDS: testing::Words<Core> = testing::Words {
    message: text,
    written: |before, after| {
        let mut changes = Vec::new();
        if after.hard.accepted != before.hard.accepted {
            changes.push(format!("accepted epoch {}", after.hard.accepted.0));
        }
        if after.hard.current != before.hard.current {
            changes.push(format!("current epoch {}", after.hard.current.0));
        }
        if after.log != before.log {
            changes.push(format!("the history up to {}", after.log.last_index().0));
        }
        changes.join(", ")
    },
    news: |before, after| {
        let of = |node: &Core| {
            let server = node.server().unwrap();
            (server.role(), server.phase(), server.committed())
        };
        let ((old_role, old_phase, old_committed), (role, phase, committed)) =
            (of(before), of(after));
        let role = (role != old_role).then(|| format!("is {role:?} now"));
        let phase = (phase != old_phase).then(|| format!("is in {phase:?} now"));
        let committed =
            (committed != old_committed).then(|| format!("has committed {}", committed.0));
        role.into_iter().chain(phase).chain(committed).collect()
    },
};

#[test]
fn the_readme_shows_an_election_and_a_broadcast() {
    let mut cluster = cluster(3);
    let mut run = |id, event| WORDS.tell(&mut cluster, 2, id, event);
    let election = run(0, Event::Fired(Timer::Election));
    let broadcast = run(0, Event::Request(Request::Propose("x = 1")));
    for transcript in [election, broadcast] {
        let block = format!("```text\n{transcript}```\n");
        assert!(include_str!("../README.md").contains(&block), "the README should have\n{block}");
    }
}
