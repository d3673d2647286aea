//! Known bugs of Multi-Paxos.

use bisim::consensus::Opaque;
use bisim::paxos::multi_paxos::{Durable, Entries, Message, Node, Role, Suffix, Timer};
use bisim::protocol::{Event, NodeId};
use bisim_conformance::one_step::mutant;
use bisim_models::common::Spec as _;
use bisim_models::paxos::multi_paxos::{Action, Message as Sent, MultiPaxos, State};

use super::one_step::AnyState;
use super::{FaultyMultiPaxos, SimulatedMultiPaxos};
use crate::checker::Mutation;
use crate::cluster::{Checked, NodeMapping, NodeMutation, Nodes};
use crate::evidence::{Bug, explored_at, known};
use crate::refinement::Failure;
use crate::shared::consensus::{Host, after};
use crate::simulation::failures::OTHER_DECISION;
use crate::simulation::simulated;

type Code = NodeMutation<<FaultyMultiPaxos as NodeMapping>::Node>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        new_slots_without_phase_1(),
        closes_gap_up(),
        known("paxos/local-read", "X15")
            .title("a leader without a lease serves a read from its local state")
            .source("MultiPaxos-SMR; as service/deposed-leader-reads")
            .cannot_show(
                "Multi-Paxos orders each read in a slot; see service/deposed-leader-reads.",
            ),
        small_quorum(),
        quorum_of_phase_2(),
        lost_disk(),
        super::recovery::never_retransmits(),
        super::recovery::leaves_acceptor_behind(),
        super::recovery::campaigns_once(),
    ]
}

fn new_slots_without_phase_1() -> Bug {
    let model = Mutation::new(|model: &MultiPaxos, state: &State, action| {
        let Action::Phase2a { bal, slot, val } = *action else { return None };
        let proposed =
            |m: &Sent| matches!(m, Sent::TwoA { bal: b, slot: s, .. } if (*b, *s) == (bal, slot));
        // A ballot that has proposed in slot 0 may use any later slot, whatever phase 1 found.
        let leads = |m: &Sent| matches!(m, Sent::TwoA { bal: b, slot: 0, .. } if *b == bal);
        if slot == 0 || slot >= model.slots || state.msgs.iter().any(proposed) {
            return None;
        }
        let mut next = state.clone();
        next.msgs.insert(Sent::TwoA { bal, slot, val });
        state.msgs.iter().any(leads).then_some(Ok(next))
    });
    let code = Code::on_arrival(|_, _, message| {
        if let Message::Promise(_, votes) = message {
            votes.entries = Entries::default();
        }
    });
    known("paxos/new-slots-without-phase-1", "X13")
        .title("a new leader treats slots as free although an earlier leader has used them")
        .source("Lamport 2001, section 3")
        .killed_by([
            explored_at(model, "agreement", &[("values", 2)]),
            Nodes::<FaultyMultiPaxos>::sampled(code, Failure::Disabled),
        ])
}

fn closes_gap_up() -> Bug {
    fn code<C: Opaque + 'static, N: Checked + Host<Node<C>>>() -> NodeMutation<N> {
        NodeMutation::<N>::on_arrival(|node, _, message| {
            if let Message::Accept(accept) = message
                && let Some(server) = node.core().server()
            {
                accept.after = accept.after.min(server.log().last_index());
            }
        })
    }
    known("paxos/closes-gap-up", "X14")
        .title("an acceptor that has missed some slots stores later proposals in the missed slots")
        .source("MultiPaxos-SMR; Lamport 2001, section 3")
        .killed_by([
            simulated::<SimulatedMultiPaxos>(code(), OTHER_DECISION),
            mutant::<AnyState>(code()),
        ])
}

fn small_quorum() -> Bug {
    let model = Mutation::new(|model: &MultiPaxos, state, action| {
        let small = MultiPaxos { quorums: [1, model.quorums[1]], ..model.clone() };
        matches!(action, Action::Phase2a { .. }).then(|| small.step(state, action))
    });
    // The code's mutant forges one promise whenever a node becomes a candidate.
    let code = Code::on_event(|node, event| {
        let next = after(node, &event);
        let campaigns = event == Event::Fired(Timer::Election);
        let server = next.server().filter(|it| campaigns && it.role() == Role::Candidate);
        let promise = server.map(|server| {
            let votes =
                Suffix { after: server.decided(), snapshot: None, entries: Entries::default() };
            let from = NodeId(u32::from(node.id() == NodeId(0)));
            Event::Message { from, message: Message::Promise(server.promised(), Box::new(votes)) }
        });
        std::iter::once(event).chain(promise).collect()
    });
    known("paxos/small-quorum", "X16")
        .title("a phase 1 quorum is too small to intersect every phase 2 quorum")
        .source("Lamport, Fast Paxos, 2006; Howard, Malkhi, Spiegelman 2016")
        .killed_by([
            explored_at(model, "agreement", &[("values", 2)]),
            Nodes::<FaultyMultiPaxos>::sampled(code, Failure::Disabled),
        ])
        .note("Fast Paxos is not implemented, but its quorums must intersect too.")
}

fn quorum_of_phase_2() -> Bug {
    const UNEQUAL: &[(&str, u32)] =
        &[("values", 2), ("slots", 1), ("phase1_quorum", 3), ("phase2_quorum", 1)];
    let model = Mutation::new(|model: &MultiPaxos, state, action| {
        Some(MultiPaxos { quorums: [model.quorums[1]; 2], ..model.clone() }.step(state, action))
    });
    known("paxos/quorum-of-phase-2", "own")
        .title("a leader ends phase 1 with as few promises as phase 2 needs votes")
        .source("own, after Howard, Malkhi, Spiegelman 2016")
        .killed_by([explored_at(model, "agreement", UNEQUAL)])
        .note("Only the model has unequal quorums. The code uses majorities in both phases.")
}

fn lost_disk() -> Bug {
    fn code<C: Opaque + 'static, N: Checked + Host<Node<C>>>() -> NodeMutation<N> {
        NodeMutation::<N>::on_recovery(|durable| *durable = Durable::default())
    }
    known("paxos/lost-disk", "X17")
        .title("a node that has lost its disk rejoins under its old id")
        .source("palantir/atlasdb 1504")
        .killed_by([
            simulated::<SimulatedMultiPaxos>(code(), OTHER_DECISION),
            mutant::<AnyState>(code()),
        ])
}
