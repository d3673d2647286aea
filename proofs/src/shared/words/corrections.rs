//! The differences between a wrong and a correct step that have the same sentence.

use serde_json::Value;

use super::{Words, network, nodes, phrases};

impl Words {
    /// Returns clauses that are true of the `correct` state, and not of the `wrong` one.
    pub(crate) fn corrections(&self, wrong: &Value, correct: &Value) -> Vec<String> {
        let mut clauses = Vec::new();
        for (id, (wrong, correct)) in nodes(wrong).into_iter().zip(nodes(correct)).enumerate() {
            clauses.extend(self.details_of(&format!("{} {id}", self.noun), wrong, correct));
        }
        let (surplus, missing) = (network::added(correct, wrong), network::added(wrong, correct));
        if let ([(_, wrong)], [(_, correct)]) = (&surplus[..], &missing[..]) {
            clauses.extend(self.details_of("the message", wrong, correct));
        }
        if clauses.is_empty() {
            for (messages, fate) in [(surplus, "gone"), (missing, "in flight")] {
                for (to, message) in messages {
                    let to = to.map(|to| format!(" to {} {to}", self.noun)).unwrap_or_default();
                    clauses.push(format!("the message \"{}\"{to} is {fate}", self.show(message)));
                }
            }
        }
        clauses
    }

    fn details_of(&self, owner: &str, wrong: &Value, correct: &Value) -> Vec<String> {
        let clauses = self.details.iter().filter_map(|(path, name)| {
            let shown = |value| Some(self.show(phrases::select(path, value)?.1));
            let (old, new) = (shown(wrong)?, shown(correct)?);
            (old != new).then(|| format!("{owner} has the {name} {new} instead of {old}"))
        });
        clauses.collect()
    }
}
