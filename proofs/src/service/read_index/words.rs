//! The states and steps of the model of linearizable reads, in plain words.

use bisim_models::service::read_index::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, ids, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let nodes = each("node", &state.nodes, |node| match node.leads {
        true => format!(
            "is at index {}, and acts as the leader of term {}",
            node.applied, node.promised.1
        ),
        false => format!("is at index {}", node.applied),
    });
    format!("the log is decided up to index {}; {nodes}", state.log.len())
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    if let Action::Read(client) = action {
        return Some(format!("client {client} begins a read"));
    }
    let id = action.node()?;
    let (old, new) = (before.nodes.get(id)?, after.nodes.get(id)?);
    let index = new.applied;
    let event = match action {
        Action::Elect(_, term, voters) => {
            format!("is elected for term {term} by {}", named("node", voters.iter()))
        }
        Action::Ready(_) => "learns that it has applied all entries of earlier leaders".to_owned(),
        Action::Decide(_, None) => format!("decides and applies a command at index {index}"),
        Action::Decide(_, Some(voters)) => format!(
            "decides and applies a stop at index {index}, which hands over to {}",
            named("node", voters.iter())
        ),
        Action::Learn(..) => format!("applies the log up to index {index}"),
        Action::Crash(..) => format!("crashes, and restarts at index {index}"),
        Action::BeginRound(_) => {
            let round = new.round?;
            let (clients, voters) =
                (named("client", round.clients.iter()), named("node", round.confirmed.iter()));
            format!(
                "begins a round at index {} for {clients}, and counts it as confirmed by {voters}",
                round.index
            )
        }
        Action::Confirm(_, leader) => format!("confirms that node {leader} still leads"),
        Action::EndRound(_) => {
            let served = ids(before.reads.iter().zip(&after.reads), |(old, new)| old != new);
            format!(
                "ends its round with the read index {1}, which it gives to {0}",
                named("client", served),
                old.round?.index
            )
        }
        Action::Answer(_, client) => match (*before.reads.get(client)?)?.decided {
            decided if decided > index => format!(
                "answers client {client} from index {index}, although index {decided} was \
                 decided before the read began"
            ),
            _ => format!("answers client {client} from index {index}"),
        },
        _ => return None,
    };
    Some(format!("node {id} {event}"))
}
