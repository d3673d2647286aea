//! Rewrites a counterexample of `bisim-blackbox`, which knows only the `Debug` form of a message.

use bisim_conformance::checker::report::from_debug;
use bisim_small::raft::Body;
use bisim_small_harness::Answer;
use bisim_small_proofs::cluster::Algorithm;
use bisim_small_proofs::raft::{Entry, Message, Raft};

/// Describes each message of the small Raft in the words that the comparison with the model uses.
/// A kind of message that an edit has added keeps its `Debug` form.
pub(crate) fn in_plain_words(answer: Answer) -> Answer {
    let Answer::Violated(text) = answer else { return answer };
    let rewritten = |line: &str| {
        let (event, message) = line.split_at(line.find("Message {")?);
        Some(format!("{event}{}", Raft::describe_message(&parse(message)?)))
    };
    let lines = text.split('\n').map(|line| rewritten(line).unwrap_or_else(|| line.to_owned()));
    Answer::Violated(lines.collect::<Vec<_>>().join("\n"))
}

/// Reads the fields that a description shows. The others are 0.
fn parse(debug: &str) -> Option<Message> {
    let message = &from_debug(&format_args!("{debug}"))["Message"];
    let (kind, fields) = message["body"].as_object()?.iter().next()?;
    let index = |name: &str| fields[name].as_u64().map(|index| index as usize);
    let body = match kind.as_str() {
        "RequestVote" => Body::RequestVote { last_term: 0, last_index: 0 },
        "Vote" => Body::Vote { granted: fields["granted"].as_bool()? },
        "AppendEntries" => {
            let terms = fields["entries"].as_array()?.iter().map(|it| it["Entry"]["term"].as_u64());
            let entries = terms.map(|term| Some(Entry { term: term?, command: 0 }));
            let (prev_index, entries) = (index("prev_index")?, entries.collect::<Option<_>>()?);
            Body::AppendEntries { prev_index, prev_term: 0, entries, commit: 0 }
        }
        "Appended" if fields.get("match_index").is_some() => {
            Body::Appended { match_index: index("match_index") }
        }
        _ => return None,
    };
    Some(Message { from: 0, to: 0, term: message["term"].as_u64()?, body })
}
