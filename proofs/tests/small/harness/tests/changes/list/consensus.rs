//! The changes of Paxos and Raft.

use super::{Change, correct, failing};

#[rustfmt::skip]
pub(super) const PAXOS: &[Change] = &[
    correct("repeats-promise", &[("Body::Prepare if ballot >", "Body::Prepare if ballot >=")]),
    correct("refusal-ends-attempt", &[("Body::Refused => {",
        "Body::Refused => { self.attempt.take_if(|attempt| attempt.ballot < ballot);")]),
    correct("announces-the-value", &[
        ("    Refused,", "Refused, Chosen { value: V },"),
        ("Body::Refused => {", "Body::Chosen { value } => { self.chosen = Some(value); Vec::new() }
         Body::Refused => {"),
        ("match body {", "match body {
         Body::Prepare if self.chosen.is_some() => {
             vec![self.message(from, ballot, Body::Chosen { value: self.chosen.clone().unwrap() })]
         }"),
    ]),
    correct("counts-messages", &[
        ("pub chosen: Option<V>,", "pub chosen: Option<V>, pub received: u64,"),
        ("chosen: None }", "chosen: None, received: 0 }"),
        ("match body {", "self.received += 1; match body {"),
    ]),
    failing("needs-every-node", "learns nothing", &[("count > nodes / 2", "count == nodes")]),
    failing("half-is-a-majority", "violated: agreement",
        &[("count > nodes / 2", "2 * count >= nodes")]),
    failing("answers-refusals", "messages", &[("self.durable.last_ballot.max(ballot);",
        "self.durable.last_ballot.max(ballot); return self.broadcast(ballot, Body::Prepare);")]),
    failing("expects-an-attempt", "violated: no call panics",
        &[("self.attempt.as_mut().filter(", "Some(self.attempt.as_mut().unwrap()).filter(")]),
    failing("never-returns", "`receive` hangs",
        &[("voters.insert(acceptor);", "while !voters.insert(acceptor) { std::thread::park(); }")]),
];

const GO_BACK: &str = "old_next.saturating_sub(step)";
const HAS_MORE: &str = "next != old_next && next <=";

#[rustfmt::skip]
pub(super) const RAFT: &[Change] = &[
    correct("no-op-on-election", &[
        ("impl<C: Clone> Node<C>", "impl<C: Clone + Default> Node<C>"),
        ("self.heartbeat().messages", "self.propose(C::default()).unwrap().messages"),
    ]),
    correct("pipelining", &[
        ("fn heartbeat(&self)", "fn heartbeat(&mut self)"),
        ("self.others().filter_map(", "Vec::from_iter(self.others()).into_iter().filter_map("),
        ("fn send_entries(&self", "fn send_entries(&mut self"),
        ("&self.role else { return None };", "&mut self.role else { return None };"),
        ("followers[&to].next_index - 1;", "followers[&to].next_index - 1;
         let last = (prev_index + MAX_ENTRIES).min(self.durable.log.len());
         followers.get_mut(&to)?.next_index = last + 1;"),
        ("next_index = progress.match_index + 1;",
         "next_index = old_next.max(progress.match_index + 1);"),
        (GO_BACK, "0"),
        (HAS_MORE, "(next != old_next || match_index.is_some()) && next <="),
    ]),
    correct("halving-back-up", &[(GO_BACK, "(old_next / 2)")]),
    correct("back-up-by-one", &[(GO_BACK, "(old_next - 1)")]),
    correct("ignores-stale-requests", &[("let mut reset_timer = false;",
        "if !is_current { return Output { messages: Vec::new(), reset_timer: false }; }
         let mut reset_timer = false;")]),
    correct("conflict-hint", &[
        ("Appended { match_index: Option<Index> }",
         "Appended { match_index: Option<Index>, hint: Index }"),
        ("vec![self.message(from, Body::Appended { match_index })]",
         "let mut hint = prev_index.min(self.durable.log.len() + 1);
          while hint > 1 && self.term_at(hint - 1) == self.term_at(hint) { hint -= 1; }
          vec![self.message(from, Body::Appended { match_index, hint })]"),
        ("Appended { match_index: None }", "Appended { match_index: None, hint: Index::MAX }"),
        ("{ match_index } if is_current => self.track(from,",
         "{ match_index, hint } if is_current => self.track(from, hint,"),
        ("follower: Id, match_index", "follower: Id, hint: Index, match_index"),
        (GO_BACK, "hint.min(old_next - 1)"),
    ]),
    correct("remembers-leader", &[
        ("pub commit_index: Index,", "pub commit_index: Index, pub leader: Option<Id>,"),
        ("commit_index: 0 }", "commit_index: 0, leader: None }"),
        ("reset_timer = true;", "reset_timer = true; self.leader = Some(from);"),
    ]),
    correct("max-entries-64", &[("MAX_ENTRIES: usize = 2", "MAX_ENTRIES: usize = 64")]),
    correct("counted-commit", &[("indices[(self.servers - 1) / 2]",
        "indices.iter().copied().rfind(|&index| {
             is_majority(indices.iter().filter(|&&it| it >= index).count(), self.servers)
         }).unwrap()")]),
    // Half of the servers overlap with every majority of voters (Howard et al., "Flexible Paxos").
    correct("half-commits", &[("indices[(self.servers - 1) / 2]", "indices[self.servers / 2]")]),
    failing("resends-on-every-reply", "message-budget", &[(HAS_MORE, "next <=")]),
    failing("never-sends-more", "catch-up-budget", &[("if has_more {", "if false {")]),
];
