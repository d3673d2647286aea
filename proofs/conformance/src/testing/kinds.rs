//! The kinds of actions, and how often each was drawn and taken.

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write};

use crate::report::count;

/// The kind of the actions whose `Debug` form does not begin with a name.
const OTHER: &str = "other";
/// The number of draws after which a kind of action that was never taken makes a check vacuous.
const DRAWS: u64 = 100;
/// The maximum number of kinds of actions that a report lists.
const LISTED: usize = 32;
/// The number of kinds on one line of a report. A longer line could be wrapped inside a number.
const PER_LINE: usize = 3;

/// Returns the kind of an action: the name of its variant in its `Debug` form, or [`OTHER`].
pub(super) fn kind_name(action: &impl Debug) -> String {
    /// A writer that keeps the leading path of its input, such as `Action::Pop`, and then fails.
    struct Path(String);

    impl Write for Path {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            let end = text.find(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
            self.0.push_str(&text[..end.unwrap_or(text.len())]);
            end.map_or(Ok(()), |_| Err(fmt::Error))
        }
    }

    let mut path = Path(String::new());
    _ = write!(path, "{action:?}");
    let name = path.0.trim_end_matches(':').rsplit("::").next().unwrap_or_default();
    let is_value = ["true", "false", "inf", "NaN"].contains(&name);
    if name.starts_with(char::is_alphabetic) && !is_value { name } else { OTHER }.to_owned()
}

#[derive(Default)]
struct Counts {
    drawn: u64,
    taken: u64,
}

/// The number of drawn and of taken actions of each kind.
#[derive(Default)]
pub(super) struct Tally(BTreeMap<String, Counts>);

impl Tally {
    pub(super) fn count_drawn(&mut self, action: &impl Debug) {
        self.0.entry(kind_name(action)).or_default().drawn += 1;
    }

    pub(super) fn count_taken(&mut self, action: &impl Debug) {
        self.0.entry(kind_name(action)).or_default().taken += 1;
    }

    /// Returns the kinds that were drawn often and never taken, each with its number of draws.
    pub(super) fn untaken(&self) -> impl Iterator<Item = (&str, u64)> {
        let untaken =
            self.0.iter().filter(|(_, counts)| counts.taken == 0 && counts.drawn >= DRAWS);
        untaken.map(|(kind, counts)| (kind.as_str(), counts.drawn))
    }

    /// Formats how often each kind of action was taken, under `title`. Returns `None` if empty.
    pub(super) fn list(&self, title: &str) -> Option<String> {
        let listed = self.0.iter().take(LISTED);
        let listed = listed.map(|(kind, counts)| format!("{kind} {}", count(counts.taken)));
        let more = (self.0.len() > LISTED).then(|| format!("{} more kinds", self.0.len() - LISTED));
        let parts: Vec<_> = listed.chain(more).collect();
        let lines: Vec<_> = parts.chunks(PER_LINE).map(|parts| parts.join(", ")).collect();
        (!lines.is_empty()).then(|| format!("{title}: {}", lines.join(",\n  ")))
    }
}

#[cfg(test)]
mod tests {
    use super::kind_name;

    #[test]
    fn a_kind_is_the_name_of_a_variant() {
        assert_eq!(kind_name(&Some(Some(1))), "Some");
        assert_eq!(kind_name(&Box::new(None::<u8>)), "None");
        assert_eq!(kind_name(&format_args!("Action::Remove {{ key: {} }}", 1)), "Remove");
        let others = [kind_name(&7), kind_name(&"Add"), kind_name(&true), kind_name(&(Some(1), 2))];
        assert_eq!(others, ["other"; 4]);
    }
}
