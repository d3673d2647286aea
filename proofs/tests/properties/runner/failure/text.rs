//! The text of a failed test: what differed, the rules, the trace, and the command that repeats it.

use std::path::PathBuf;

use bisim_proofs::checker::fingerprint;
use bisim_proofs::report::{counted, fold, write_whole};

use super::{Failure, Step, rules};

/// The most lines of a failure. With the 14 lines of the test harness around it, that makes 60.
pub(crate) const MOST_LINES: usize = 46;
/// The most lines of the first sentence.
const WHAT_LINES: usize = 5;
/// The most lines of one further remark, and of all of them.
const REMARK_LINES: (usize, usize) = (3, 11);

/// A named test, and the places that the text of its failure refers to.
#[derive(Clone)]
pub(crate) struct Test {
    /// The name, such as `mutex::sampled`.
    pub(crate) name: String,
    pub(crate) family: &'static str,
    /// The command that runs this test alone.
    pub(crate) command: String,
    /// The variables of the environment that the user has set, each followed by a space.
    pub(crate) variables: String,
    /// The root of the repository, which has the rules and the chapters.
    pub(crate) root: PathBuf,
    /// The folder for failures that are too long to print.
    pub(crate) folder: PathBuf,
}

impl Failure {
    /// Returns the text of the failure. If that must leave something out, it writes the whole text
    /// to a file.
    pub(crate) fn text(&self, test: &Test) -> String {
        let what = fold(&format!("✗ {}", self.what), 2) + "\n";
        let remarks = self.details.iter();
        let remarks: Vec<_> = remarks.map(|line| fold(&format!("  {line}"), 4) + "\n").collect();
        let rules = paragraph(rules::governing(test, self));
        let variables = self.variables.as_ref().unwrap_or(&test.variables);
        let again = format!("  again: {variables}{}", test.command);
        let trace = paragraph(self.heading.clone() + &end_of(&self.steps, usize::MAX));
        let whole = format!("{what}{}{rules}{trace}{}\n{again}", remarks.concat(), self.states);

        let remarks: String = remarks.iter().map(|lines| head(lines, REMARK_LINES.0)).collect();
        let above = head(&what, WHAT_LINES) + &head(&remarks, REMARK_LINES.1) + &rules;
        let short = format!("{above}{trace}\n{again}");
        if short == whole && lines(&whole) <= MOST_LINES {
            return whole;
        }
        // The name depends on the content, so the file of another failure is never replaced.
        let name = format!("{}-{:016x}.txt", test.name.replace("::", "-"), fingerprint(&whole));
        let path = test.folder.join(name);
        let file = match write_whole(&path, &(whole + "\n")) {
            Ok(()) => format!("  whole failure: {}", path.display()),
            Err(why) => {
                format!("  the failure report cannot be written to {}: {why}", path.display())
            }
        };
        // Two lines are empty, and two are the file and the command.
        let room = MOST_LINES.saturating_sub(lines(&above) + lines(&self.heading) + 4);
        let trace = paragraph(self.heading.clone() + &end_of(&self.steps, room));
        format!("{above}{trace}\n{file}\n{again}")
    }
}

fn lines(text: &str) -> usize {
    text.lines().count()
}

/// Puts an empty line before a text, unless it is empty.
fn paragraph(text: String) -> String {
    if text.is_empty() { text } else { format!("\n{text}") }
}

/// Returns the first lines of a text, and marks the cut.
fn head(text: &str, most: usize) -> String {
    let kept: String = text.split_inclusive('\n').take(most).collect();
    if kept.len() == text.len() { kept } else { format!("{} …\n", kept.trim_end()) }
}

/// Returns as much of a trace as fits in `room` lines: first the last step, then the actions before
/// it, and then the changes of the latest ones. If those actions need the room, the changes of the
/// last step get only a quarter of it.
fn end_of(steps: &[Step], room: usize) -> String {
    let all = steps.iter().map(|step| lines(&step.whole)).sum::<usize>();
    let Some((last, earlier)) = steps.split_last().filter(|_| all > room) else {
        return steps.iter().map(|step| step.whole.as_str()).collect();
    };
    // One line says how much is left out.
    let room = room.saturating_sub(1).max(1);
    let actions = earlier.iter().map(|step| lines(&step.short)).sum::<usize>();
    let least = (lines(&last.short) + room / 4).min(room);
    let mut end = head(&last.whole, room.saturating_sub(actions).max(least));
    if last.whole.contains('✗') && !end.contains('✗') {
        end = format!("{}  ✗\n", end.trim_end());
    }
    let mut left = room - lines(&end);
    let mut fits = |more: usize| left.checked_sub(more).map(|rest| left = rest).is_some();
    let mut shown: Vec<_> = earlier
        .iter()
        .rev()
        .map(|step| &step.short)
        .take_while(|short| fits(lines(short)))
        .collect();
    let mut is_whole = true;
    for (text, step) in shown.iter_mut().zip(earlier.iter().rev()) {
        let more = lines(&step.whole).saturating_sub(lines(text));
        is_whole = is_whole && fits(more);
        if is_whole || more == 0 {
            *text = &step.whole;
        }
    }
    let shown = shown.into_iter().rev().map(String::as_str).collect::<String>() + &end;
    let omitted = counted(all.saturating_sub(lines(&shown)), "line");
    format!("      … {omitted} of the trace left out; its last steps follow\n{shown}")
}
