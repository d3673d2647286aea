//! The steps, messages and state of Zab's model and code, in plain words.

use bisim_models::common::Params;
use serde_json::Value;

use crate::shared::consensus::words::Words;

pub(super) const WORDS: Words = Words {
    noun: "server",
    legend: Some("a transaction is written as value@(epoch, counter) or value@epoch"),
    prepared: None,
    actions: &[
        ("UpdateLeader", "server {i}", "is elected"),
        ("FollowLeader", "server {i}", "learns of the election"),
        ("Timeout", "server {i}", "loses contact with {j}"),
        ("Restart i", "server {i}", "restarts"),
        ("ConnectAndFollowerSendCEPOCH", "server {j}", "connects to {i}"),
        ("LeaderProcessCEPOCH", "server {i}", "receives the last epoch of {j}"),
        ("FollowerProcessNEWEPOCH", "server {i}", "receives the new epoch from {j}"),
        ("LeaderProcessACKEPOCH", "server {i}", "receives the history of {j}"),
        ("FollowerProcessNEWLEADER", "server {i}", "receives the new history from {j}"),
        ("LeaderProcessACKLD", "server {i}", "learns that {j} has the new history"),
        ("FollowerProcessCOMMITLD", "server {i}", "receives the commit of the history from {j}"),
        ("LeaderProcessRequest", "server {i}", "is asked to propose {v}"),
        ("LeaderBroadcastPROPOSE", "server {i}", "broadcasts its next transaction"),
        ("FollowerProcessPROPOSE", "server {i}", "receives a proposal from {j}"),
        ("LeaderProcessACK", "server {i}", "receives an acknowledgement from {j}"),
        ("FollowerProcessCOMMIT", "server {i}", "receives a commit from {j}"),
        ("FilterNonexistentMessage", "server {i}", "receives an illegal message from {j}"),
        ("Disconnected", "server {i}", "notices that its link to {j} is broken"),
        ("GiveUp", "server {i}", "gives up"),
        ("Refuse", "server {i}", "turns {j} away"),
    ],
    values: &[
        ("CEPOCH", "its last epoch {mepoch}"),
        ("NEWEPOCH", "the new epoch {mepoch}"),
        ("ACKEPOCH", "its history {history} of epoch {current_epoch}"),
        ("NEWLEADER", "the history {mhistory} for epoch {mepoch}"),
        ("ACKLD", "an acknowledgement of the history"),
        ("COMMITLD", "a commit of the history up to {mzxid}"),
        ("PROPOSE", "the proposal {mdata}@{mzxid}"),
        ("ACK", "an acknowledgement of {mzxid}"),
        ("COMMIT", "a commit of {mzxid}"),
        ("Broken", ""),
        ("Invite 0", "an invitation (epoch {0}, last zxid {1})"),
        ("CEpoch", "the last epoch {}"),
        ("NewEpoch", "the new epoch {}"),
        ("AckEpoch", "an acknowledgement of the epoch (current epoch {0}, last zxid {1})"),
        ("NewLeader", "the history {} after {after} for epoch {epoch}"),
        ("AckLeader", "an acknowledgement of the history up to {}"),
        ("CommitLeader", "a commit of the history up to {}"),
        ("Propose", "the proposals {1} after {0}"),
        ("Ack", "an acknowledgement of {}"),
        ("Commit", "a commit of {}"),
        ("Election", "times out"),
        ("Invite", "is due to invite followers"),
    ],
    fields: &[
        ("state=Leading", "starts to lead"),
        ("state=Following", "starts to follow"),
        ("state=Looking", "looks for a leader"),
        ("accepted_epoch", "accepts epoch {}"),
        ("current_epoch", "enters epoch {}"),
        ("history", "now has the history {}"),
        ("last_committed.zxid", "commits up to {}"),
        ("server.role=Leading", "starts to lead"),
        ("server.role=Following", "starts to follow {*}"),
        ("server.role=Looking", "looks for a leader"),
        ("server.durable.hard.accepted", "accepts epoch {}"),
        ("server.durable.hard.current", "enters epoch {}"),
        ("server.durable.log", "now has the history {}"),
        ("server.committed", "commits up to index {}"),
    ],
    ending,
};

/// Names the flags of `ShouldNotBeTriggered` that are set, and describes each server.
fn ending(_: &Params, state: &Value) -> Vec<String> {
    const SERVER: &str = "is {state} in epoch {current_epoch} with the history {history}, and has \
                          committed up to {last_committed.zxid}";
    let flags =
        state["violated"].as_array().into_iter().flatten().map(|flag| match flag.as_str() {
            Some("StateInconsistent") => "a message has arrived in the wrong phase",
            Some("ProposalInconsistent") => {
                "a follower lacks a transaction that its leader builds on"
            }
            Some("CommitInconsistent") => {
                "a commit does not name the next transaction of the history"
            }
            Some("AckInconsistent") => "an acknowledgement has arrived twice or out of order",
            _ => "a message has reached a server that has no connection to its sender",
        });
    flags.map(str::to_owned).chain(WORDS.each_node(SERVER, state)).collect()
}
