//! Draws the state of a Paxos node, in any of the three roles, and one input.

use std::collections::BTreeMap;

use bisim::paxos::{Ballot, Durable, Members, Message, Node, Phase, Propose, Record, Timer, Vote};
use bisim::protocol::{Event, NodeId};
use bisim_conformance::one_step::{Case, Choices, Input, State};
use serde::Serialize;

use super::{AnyState, Context, LIMITS, Learner, Proposal, is_possible};
use crate::shared::consensus::one_step::{Setting, convert};

/// The fields of [`bisim::paxos::Proposer`].
#[derive(Serialize)]
struct Proposer {
    tried: Option<Ballot>,
    refused: Option<Ballot>,
    wanted: Option<Proposal>,
    phase: Phase<Proposal>,
}

/// The fields of [`bisim::paxos::Acceptor`].
#[derive(Serialize)]
struct Acceptor {
    promised: Option<Ballot>,
    accepted: Option<Vote<Proposal>>,
}

/// A test case under construction.
struct Draw<'c> {
    choices: &'c mut Choices,
    context: Context,
    /// The ballot that the node works on, relative to the base. Most drawn messages carry it.
    focus: u64,
}

pub(super) fn case(choices: &mut Choices) -> Option<Case<AnyState>> {
    let setting = Setting::draw(choices, &LIMITS);
    let values = (0..=setting.terms).map(|_| choices.flag().into()).collect();
    // An enumeration gives the node one role at a time.
    let [accepts, proposes, learns] = match choices.is_enumerated() {
        true => choices.one_of([[true, false, false], [false, true, false], [false, false, true]]),
        false => [(); 3].map(|()| !choices.seldom()),
    };
    // The acceptors have the lowest ids. Another node, `peer`, always proposes and learns.
    let me = if accepts { setting.node(choices) } else { NodeId(setting.nodes) };
    let peer = setting.other(choices, me);
    let with_me = |plays: bool| [peer].into_iter().chain(plays.then_some(me));
    let members = Members::new(with_me(proposes), setting.ids(), with_me(learns));
    let context = Context { setting, values, chosen_in: None };
    let mut draw = Draw { choices, context, focus: 0 };
    let acceptor = accepts.then(|| draw.acceptor());
    let learner = learns.then(|| draw.learner());
    let proposer = proposes.then(|| draw.proposer(&members, me));
    let disk = Durable {
        tried: proposer.as_ref().and_then(|of| of.tried),
        promised: acceptor.as_ref().and_then(|of| of.promised),
        accepted: acceptor.as_ref().and_then(|of| of.accepted.clone()),
    };
    let node: Node<Proposal> = convert(&(me, members, proposer, acceptor, learner));
    if draw.context.chosen_in.is_some_and(|small| !is_possible(&node, &[], &draw.vote(small))) {
        return None;
    }
    let mut state = State::new(node, disk);
    state.waits = draw.choices.seldom();
    let input = draw.input(peer);
    Some((draw.context, state, input))
}

impl Draw<'_> {
    fn ballot(&self, small: u64) -> Ballot {
        Ballot(self.context.setting.ballot(small))
    }

    fn vote(&self, small: u64) -> Vote<Proposal> {
        Vote { ballot: self.ballot(small), value: self.context.values[small as usize] }
    }

    /// Draws `None`, or a ballot or an index below `end`.
    fn below(&mut self, end: u64) -> Option<u64> {
        self.choices.within(0..=end).checked_sub(1)
    }

    /// Chooses less than a quorum of the acceptors, mostly one less.
    fn minority(&mut self) -> Vec<NodeId> {
        let setting = self.context.setting;
        let (first, most) = (setting.node(self.choices), u64::from(setting.nodes / 2));
        let count = self.choices.mostly(most, 0..=most) as u32;
        (0..count).map(|place| NodeId((first.0 + place) % setting.nodes)).collect()
    }

    fn acceptor(&mut self) -> Acceptor {
        let promised = self.below(self.context.setting.terms + 1);
        let accepted = promised.and_then(|promised| self.below(promised + 1));
        Acceptor {
            promised: promised.map(|small| self.ballot(small)),
            accepted: accepted.map(|small| self.vote(small)),
        }
    }

    fn learner(&mut self) -> Learner {
        self.focus = self.choices.within(0..=self.context.setting.terms);
        let Vote { ballot, value } = self.vote(self.focus);
        if self.choices.seldom() {
            self.context.chosen_in = Some(self.focus);
            return Learner { learned: Some(value), ..Learner::default() };
        }
        let voters = self.minority();
        if voters.is_empty() {
            return Learner {
                proposal: self.choices.flag().then_some(value),
                ..Learner::default()
            };
        }
        let voters = voters.into_iter().collect();
        Learner { ballot: Some(ballot), voters, proposal: Some(value), learned: None }
    }

    fn proposer(&mut self, members: &Members, me: NodeId) -> Proposer {
        let terms = self.context.setting.terms;
        let rank = members.proposers().iter().position(|id| *id == me).map(|rank| rank as u64);
        let own: Vec<_> = (0..=terms).filter(|small| self.ballot(*small).rank(2) == rank).collect();
        let tried = self.below(own.len() as u64).map(|place| own[place as usize]);
        let phase = match (tried, self.choices.mostly(1, 0..=2)) {
            (None, _) | (_, 0) => Phase::Resting,
            (Some(tried), 1) => {
                self.focus = tried;
                let mut promises = BTreeMap::new();
                for acceptor in self.minority() {
                    promises.insert(acceptor, self.below(tried).map(|small| self.vote(small)));
                }
                Phase::One(promises)
            }
            _ => Phase::Two,
        };
        Proposer {
            tried: tried.map(|small| self.ballot(small)),
            refused: self.below(terms + 1).map(|small| self.ballot(small)),
            wanted: (!self.choices.seldom()).then(|| self.choices.flag().into()),
            phase,
        }
    }

    fn input(&mut self, peer: NodeId) -> Input<Node<Proposal>> {
        match self.choices.mostly(4, 0..=4) {
            0 => Input::Restart,
            1 => Input::Written(Record::Tried(Ballot(0))),
            2 => Input::Event(Event::Fired(Timer::Retry)),
            3 => Input::Event(Event::Request(Propose(self.choices.flag().into()))),
            _ => {
                let setting = self.context.setting;
                let from = self.choices.mostly(peer.0.into(), 0..=setting.nodes.into());
                Input::message(NodeId(from as u32), self.message())
            }
        }
    }

    fn message(&mut self) -> Message<Proposal> {
        let small = self.choices.mostly(self.focus, 0..=self.context.setting.terms);
        let Vote { ballot, value } = self.vote(small);
        match self.choices.mostly(1, 0..=6) {
            0 => Message::Prepare { ballot },
            1 => Message::Promise { ballot, accepted: self.below(small).map(|of| self.vote(of)) },
            2 => Message::Accept { ballot, value },
            3 => Message::Accepted { ballot, value },
            4 => Message::Refused { promised: ballot },
            5 => Message::Learn,
            _ => Message::Propose { value },
        }
    }
}
