//! The steps, messages and state of Raft's model and code, in plain words.

mod ending;

use crate::shared::words::{Code, Words};

const SERVER: &str = "is a {volatile.state} in term {durable.current_term} with the log \
    {durable.log}, the vote {durable.voted_for} and commit index {volatile.commit_index}";

pub(super) const WORDS: Words = Words {
    noun: "server",
    legend: Some("a log entry is written as command@term"),
    prepared: Some(SERVER),
    actions: &[
        ("Restart i", "server {i}", "restarts"),
        ("Timeout", "server {i}", "times out"),
        ("RequestVote", "server {i}", ""),
        ("BecomeLeader", "server {i}", "counts its votes"),
        ("ClientRequest", "server {i}", "is asked to propose {v}"),
        ("AdvanceCommitIndex", "server {i}", "counts its replicas"),
        ("AppendEntries", "server {i}", ""),
        ("Receive", "server {m.*.mdest}", "receives {m} from {m.*.msource}"),
        ("DuplicateMessage", "the network", "duplicates {m} from {m.*.msource} to {m.*.mdest}"),
        ("DropMessage", "the network", "loses {m} from {m.*.msource} to {m.*.mdest}"),
        ("StepDown", "server {i}", "gives up"),
        ("SetNextIndex", "server {i}", "sets the next index of {j} to {next}"),
        ("Sync", "server {i}", "syncs its log"),
        ("TakeSnapshot", "server {i}", "takes a snapshot up to index {last}"),
        ("InstallSnapshot", "server {i}", ""),
    ],
    values: &[
        (
            "RequestVoteRequest",
            "a request for a vote (term {mterm}, \
             last index {mlast_log_index}, last term {mlast_log_term})",
        ),
        ("RequestVoteResponse mvote_granted=true", "a vote (term {mterm})"),
        ("RequestVoteResponse", "a refusal to vote (term {mterm})"),
        (
            "AppendEntriesRequest mentries=none",
            "a heartbeat after index {mprev_log_index} \
             (term {mterm}, previous term {mprev_log_term})",
        ),
        (
            "AppendEntriesRequest",
            "the entries {mentries} after index {mprev_log_index} \
             (term {mterm}, previous term {mprev_log_term})",
        ),
        ("AppendEntriesResponse msuccess=false", "a rejection (term {mterm})"),
        ("AppendEntriesResponse", "an acknowledgement of index {mmatch_index} (term {mterm})"),
        ("InstallSnapshotRequest", "a snapshot of {msnapshot} (term {mterm})"),
        (
            "RequestVote",
            "a request for a vote (term {term}, \
             last index {last_log_index}, last term {last_log_term})",
        ),
        ("RequestVoteResponse vote_granted=true", "a vote (term {term})"),
        ("RequestVoteResponse", "a refusal to vote (term {term})"),
        (
            "PreVote",
            "a request for a pre-vote (term {term}, \
             last index {last_log_index}, last term {last_log_term})",
        ),
        ("PreVoteResponse", "a pre-vote (term {term})"),
        (
            "AppendEntries entries=none",
            "a heartbeat after index {prev_log_index} \
             (term {term}, previous term {prev_log_term})",
        ),
        (
            "AppendEntries",
            "the entries {entries} after index {prev_log_index} \
             (term {term}, previous term {prev_log_term})",
        ),
        (
            "CommitIndex",
            "the commit index {leader_commit} after index {prev_log_index} \
             (term {term}, previous term {prev_log_term})",
        ),
        ("AppendEntriesResponse result=Failure", "a rejection (term {term})"),
        ("AppendEntriesResponse", "an acknowledgement of {result} (term {term})"),
        ("Success", "index {match_index}"),
        ("Partial", "a part of a snapshot"),
        (
            "InstallSnapshot",
            "a snapshot up to index {last_included_index} \
             (term {term}, last term {last_included_term})",
        ),
        ("Follower", "follower"),
        ("Candidate", "candidate"),
        ("Leader", "leader"),
        ("Election", "times out"),
        ("Heartbeat", "is due for a heartbeat"),
        ("Lease", "reaches the end of its lease"),
    ],
    fields: &[
        ("durable.current_term", "enters term {}"),
        ("volatile.state=Leader", "becomes the leader"),
        ("volatile.state=Follower", "becomes a follower"),
        ("durable.voted_for=none", "now has no vote"),
        ("durable.voted_for", "votes for {}"),
        ("durable.log", "now has the log {}"),
        ("volatile.commit_index", "sets its commit index to {}"),
        ("server.hard.current_term", "enters term {}"),
        ("server.role=Leader", "becomes the leader"),
        ("server.role=Follower", "becomes a follower"),
        ("server.hard.voted_for=none", ""),
        ("server.hard.voted_for", "votes for {}"),
        ("server.log", "now has the log {}"),
        ("server.commit_index", "sets its commit index to {}"),
        ("replicated.machine", "applies commands until its state is {}"),
    ],
    details: &[
        ("durable.voted_for", "vote"),
        ("durable.snapshot", "snapshot index"),
        ("volatile.votes_granted", "voters"),
        ("volatile.match_index", "match indices"),
        ("*.mcommit_index", "commit index"),
    ],
    ending: ending::describe,
    code: Code {
        states: &["is a {server.role} in term {server.hard.current_term} with the log \
            {server.log}, the vote {server.hard.voted_for} and commit index {server.commit_index}"],
        disks: &["term {hard.current_term}, the vote {hard.voted_for} and the log {log}"],
        ..Code::NONE
    },
};
