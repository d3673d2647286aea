//! The seeded bugs of Paxos.

use super::Edit;

pub(super) const EDITS: &[Edit] = &[
    Edit {
        slug: "ignores-reported-votes",
        from: "|vote| &vote.value",
        to: "|_| &*wanted",
        rule: "Phase 2a: propose the highest reported vote",
        says: "A proposer proposes its own value, although an acceptor has reported a vote.",
        only_progress: false,
    },
    Edit {
        slug: "adopts-lowest-vote",
        from: ".max_by_key(",
        to: ".min_by_key(",
        rule: "Phase 2a: propose the highest reported vote",
        says: "A proposer adopts the reported vote with the lowest ballot.",
        only_progress: false,
    },
    Edit {
        slug: "stale-promise",
        from: "attempt.ballot == ballot",
        to: "attempt.ballot >= ballot",
        rule: "Phase 2a: propose the highest reported vote",
        says: "A proposer counts a promise for one of its earlier ballots.",
        only_progress: false,
    },
    Edit {
        slug: "breaks-promise",
        from: "if ballot >= self.durable.promised =>",
        to: "=>",
        rule: "Phase 2b: vote unless a promise forbids it",
        says: "An acceptor votes in a ballot below its promise.",
        only_progress: false,
    },
    Edit {
        slug: "vote-is-no-promise",
        from: "self.durable.promised = ballot; // This",
        to: "// This",
        rule: "Phase 2b: vote unless a promise forbids it",
        says: "An acceptor that has voted in a ballot may still vote in a lower one.",
        only_progress: false,
    },
    Edit {
        slug: "forgets-promise",
        from: "Self { id, nodes, durable, attempt",
        to: "Self { id, nodes, durable: Durable { promised: 0, ..durable }, attempt",
        rule: "Store promises and votes first",
        says: "An acceptor forgets its promise when it restarts.",
        only_progress: false,
    },
    Edit {
        slug: "mixes-ballots",
        from: "self.voters.entry(ballot)",
        to: "self.voters.entry(1)",
        rule: "Learn from a majority in one ballot",
        says: "A learner adds up the votes of different ballots.",
        only_progress: false,
    },
    Edit {
        slug: "ignores-refusal",
        from: "self.durable.last_ballot.max(ballot)",
        to: "self.durable.last_ballot",
        rule: "Retry above every refusal",
        says: "A proposer that is far behind needs many ballots to catch up.",
        only_progress: true,
    },
];
