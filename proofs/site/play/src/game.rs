//! The interface that the six algorithms offer to the page.

use serde::Serialize;
use serde_json::Value;

/// A run of an algorithm, in which the reader chooses each step.
pub(crate) trait Game {
    /// Returns the moves that are possible now.
    fn moves(&self) -> Vec<Move>;

    /// Makes a move. Returns `None`, and changes nothing, if no possible move has this name.
    fn play(&mut self, name: &str) -> Option<Step>;

    /// Drops the messages that an isolation cuts off, and adds their loss to the last step.
    fn drop_cut_off(&mut self, _step: &mut Step) {}

    /// Returns whether a name is a shortcut, which stands for any number of moves.
    fn is_shortcut(&self, _name: &str) -> bool {
        false
    }

    /// Returns the next move of a shortcut, or `None` if the shortcut is complete.
    fn next_move_of(&self, _shortcut: &str) -> Option<String> {
        None
    }

    /// Returns the name of the next move of a run without faults, given the number of steps so far.
    fn suggestion(&self, steps: usize) -> Option<String>;

    /// Returns each invariant's name, and whether it holds now.
    fn invariants(&self) -> Vec<(&'static str, bool)>;

    /// If the run only looks as if it broke an invariant, returns a sentence on what is missing.
    fn near_miss(&self, _invariant: &str) -> Option<String> {
        None
    }

    /// Returns the state, in the form in which the page draws it.
    fn scene(&self) -> Value;
}

/// A move that the reader can make.
#[derive(Serialize)]
pub(crate) struct Move {
    /// Its name in a link: letters, digits and hyphens. Other moves do not affect the name.
    pub(crate) name: String,
    /// The node or the thread beside which its button stands. A message's moves have none.
    pub(crate) actor: Option<usize>,
    /// The text of its button.
    pub(crate) label: String,
    /// The move as a sentence.
    pub(crate) says: String,
}

/// A move that the reader has made.
#[derive(Default, Serialize)]
pub(crate) struct Step {
    /// The name of the move.
    pub(crate) name: String,
    /// The move and its result, as a sentence.
    pub(crate) says: String,
    /// The actions that the model has taken.
    pub(crate) actions: Vec<String>,
    /// The title of the rule that applies, or the name of an action that the rule lists. It is
    /// empty if no rule applies.
    pub(crate) rule: &'static str,
    /// The run's first difference from the correct model, if it is in this step.
    pub(crate) difference: Option<String>,
}
