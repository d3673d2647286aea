//! The report on a seeded bug: the bug, the steps, their harm, and the rule that prevents it.

mod notes;
mod rules;
mod wrong_step;

use bisim_models::common::Params;

use super::shown;
use crate::evidence::{Bug, PropertyInfo, Target};
use crate::report::{Trace, fold, render};
use crate::targets::ending;
pub(super) use notes::meaning;
pub(super) use wrong_step::WrongStep;

/// A property that a seeded bug breaks, with all that its report needs.
pub(super) struct Lesson<'a> {
    pub(super) target: &'a Target,
    pub(super) bug: &'a Bug,
    /// The bounds at which `trace` was found.
    pub(super) params: &'a Params,
    pub(super) property: &'a PropertyInfo,
    /// The counterexample, or `None` if `property` is a state that the bug makes unreachable.
    pub(super) trace: Option<&'a Trace>,
    /// A sentence about another property that the bug breaks.
    pub(super) remark: Option<String>,
}

impl Lesson<'_> {
    /// Prints the four parts. With `verbose`, the steps are raw actions instead of sentences.
    pub(super) fn print(&self, verbose: bool) {
        println!();
        labelled("bug", self.bug.title);
        labelled("source", self.bug.source);
        notes::legend(self.target.name()).inspect(|legend| labelled("legend", legend));
        println!();
        let name = self.property.name;
        match self.trace {
            Some(trace) => {
                self.print_steps(trace, verbose);
                self.print_harm(trace);
            }
            None => labelled("harm", &format!("with this bug, no run reaches \"{name}\"")),
        }
        self.remark.iter().for_each(|remark| labelled("note", remark));
        println!();
        for rule in rules::against(self.target.name(), self.bug.slug) {
            labelled("rule", &format!("{}. {}", rule.title, rule.says.trim().replace('\n', " ")));
        }
        labelled("chapter", &rules::chapter(self.target.name()));
    }

    fn print_steps(&self, trace: &Trace, verbose: bool) {
        let mut text = render(&shown(self.target.name(), trace, verbose), "✗");
        let wrong = WrongStep::first(self.target, self.params, trace);
        let hint = notes::hint(self.bug.slug);
        let cause = match wrong {
            Some(WrongStep { number, instead }) => {
                let hint = hint.map(|hint| format!("\n{}", fold(&format!("      ({hint})"), 7)));
                let marked = format!("{}\n▶{number:>3}  ", hint.unwrap_or_default());
                text = text.replacen(&format!("\n{number:>4}  "), &marked, 1);
                format!("step {number} (▶) is the first wrong one: {instead}")
            }
            None => format!("each step is correct, but {}", hint.unwrap_or("one is missing")),
        };
        println!("  counterexample: {}\n{text}", trace.extent());
        labelled("cause", &cause);
    }

    fn print_harm(&self, trace: &Trace) {
        let name = self.property.name;
        let demand = meaning(name).map(|demand| format!(", which says that {demand}"));
        labelled("harm", &format!("this run violates \"{name}\"{}", demand.unwrap_or_default()));
        let mut last = trace.stem.last().map_or(&trace.initial, |step| &step.state).clone();
        if let Some(fields) = last.as_object_mut() {
            fields.shift_remove("memory_of_bug");
        }
        let state = ending(self.target.name(), self.params, last);
        if !state.is_empty() {
            let when = if trace.cycle.is_empty() { "at the end" } else { "after each repetition" };
            labelled("", &format!("{when}, {state}"));
        }
    }
}

fn labelled(label: &str, text: &str) {
    println!("{}", fold(&format!("  {label:<9}{text}"), 11));
}
