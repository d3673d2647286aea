//! A report as text and as JSON.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::json;

use crate::datum::Datum;
use crate::object::{Call, Function, Object};
use crate::reading::entry::Verb;
use crate::reading::number::number;
use crate::reporting::evidence::{blames_failed_write, failed_write, unfinished_writes};
use crate::reporting::report::{KeyReport, Outcome, Report, Span};
use crate::searching::decide::Decision;
use crate::searching::explain::accesses;
use crate::specification::Operation;
use crate::value::Value;

/// The most operations, and the most undecided keys, that the text lists.
const LISTED: usize = 12;
/// The most operations that it lists for a mutex, whose earlier hand-overs are all alike.
const LISTED_FOR_MUTEX: usize = 6;

impl Report {
    /// Returns the assumptions on which the verdict depends, one for each line of the report. The
    /// first names the format, the objects, their initial values and the number of keys. The list
    /// is empty if the check stopped while it was reading the history.
    pub fn assumptions(&self) -> Vec<String> {
        let Some(format) = self.plan.format else { return Vec::new() };
        let object = |key: KeyReport<'_>| {
            format!("object {}, initial value {}", key.object().name(), initial(key))
        };
        let objects: BTreeSet<_> = self.keys().map(object).collect();
        let keys = match self.keys().filter(|key| !key.of.key.is_nil()).count() {
            0 => "no keys".to_owned(),
            keys if self.plan.has_tuples => {
                format!("{} from [key value] pairs", count(keys, "key"))
            }
            keys => format!("{} from the field `key`", count(keys, "key")),
        };
        let first = [format!("format {format}")].into_iter().chain(objects).chain([keys]);
        let mut lines = vec![first.collect::<Vec<_>>().join(" · ")];
        match self.keys().find(|key| key.outcome() == Outcome::NotLinearizable) {
            None => lines.extend(self.plan.lenient.iter().cloned()),
            Some(key) => {
                lines.extend(self.plan.strict.iter().cloned());
                let witness = key.witness();
                if witness.iter().any(|span| span.0.reads_nil()) {
                    lines.push(
                        "a read that returns nil means that the object had no value (--strict-nil \
                         false ignores such reads)"
                            .to_owned(),
                    );
                }
                lines.extend(text_and_number(key));
                if self.passing_initial.is_some() || may_show_initial_value(key) {
                    lines.push(
                        "the object starts with the initial value shown above (set another with \
                         --initial)"
                            .to_owned(),
                    );
                }
            }
        }
        lines
    }

    /// Returns the report as JSON, as `bisim history --json` prints it for each history. `file` is
    /// the file name to put in the report.
    pub fn to_json(&self, file: &str) -> serde_json::Value {
        let object = |key: KeyReport<'_>| {
            let is_violated = key.outcome() == Outcome::NotLinearizable;
            let part = if is_violated { key.witness() } else { Vec::new() };
            json!({
                "key": key.of.key.plain().to_string(), "object": key.object().name(),
                "verdict": word(key.outcome()), "operations": key.of.requests.len(),
                "part": part.into_iter().map(|span| self.row(span)).collect::<Vec<_>>(),
                "initial": initial(key), "notes": self.notes(key),
            })
        };
        let (mut objects, verdict) =
            (self.keys().map(object).collect::<Vec<_>>(), word(self.outcome()));
        if objects.is_empty() {
            // A program that asks whether all objects hold must not hear yes.
            objects.push(json!({
                "key": "nil", "object": "", "verdict": verdict, "operations": 0, "part": [],
                "initial": "", "notes": [],
            }));
        }
        json!({
            "file": file, "objects": objects, "verdict": verdict, "format": self.plan.format,
            "assumed": self.assumptions(), "unknown_outcomes": self.unknown_outcomes(),
            "succeeded": self.plan.successes, "failed": self.plan.failures,
            "depends_on_nil_default": self.with_strict_nil.is_some(),
            "passes_with_initial": self.passing_initial,
        })
    }

    /// Returns the verdict with which the report begins.
    fn headline(&self) -> &'static str {
        match self.outcome() {
            Outcome::Linearizable => match self.with_strict_nil {
                None => "linearizable",
                Some(Outcome::Unknown) => {
                    "linearizable, perhaps only if reads that return nil are ignored (the default \
                     for EDN; --strict-nil true checks them)"
                }
                Some(_) => {
                    "linearizable only if reads that return nil are ignored (the default for EDN; \
                     --strict-nil true checks them)"
                }
            },
            Outcome::NotLinearizable => "not linearizable",
            Outcome::Vacuous => "vacuous: no operation succeeded",
            Outcome::Unknown => "undecided: the check stopped early",
        }
    }

    /// Returns the sentences that follow the operations of a conflict.
    fn notes(&self, key: KeyReport<'_>) -> Vec<String> {
        let Decision::Conflict(conflict) = key.decision else { return Vec::new() };
        let unfinished = unfinished_writes(key.of, conflict).into_iter().map(|write| {
            format!(
                "a value above may come from an operation without a response: {}",
                self.row(Span(write))
            )
        });
        let failed = failed_write(key.of, conflict).map(|write| {
            format!("the last attempt to store a value above failed: {}", self.row(Span(write)))
        });
        let of_object =
            odd_element(key).or_else(|| lost_element(key)).or_else(|| second_holder(key));
        of_object.into_iter().chain(unfinished).chain(failed).collect()
    }

    /// Prints an operation with its place in the file, and with its process if it has one.
    fn row(&self, span: Span<'_>) -> String {
        let lines = match span.lines() {
            (begin, Some(end)) if end != begin => format!("lines {begin}..{end}"),
            (begin, _) => format!("line {begin}"),
        };
        let process = match span.0.process.is_nil() {
            true => String::new(),
            false => format!("process {:<4} ", span.process()),
        };
        // A JSON array often stands in one line.
        let place = match (span.0.record, span.0.end) {
            (Some(record), _) if self.plan.shares_lines => format!(" (record {})", record + 1),
            (None, Some(end)) if end.line == span.0.begin.line => {
                format!(" (client events {}..{})", span.begin() + 1, end.event + 1)
            }
            _ => String::new(),
        };
        format!("{lines:<18} {process}{span}{place}")
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = self.outcome();
        f.write_str(self.headline())?;
        if let Some(initial) = self.passing_initial {
            write!(f, ", but it passes with --initial {initial}")?;
        }
        let mut operations = count(self.plan.successes, "operation");
        if self.plan.failures + self.unknown_outcomes() > 0 {
            operations += " succeeded";
        }
        match &self.plan.subhistories[..] {
            _ if self.plan.format.is_none() => f.write_str(" · the file was not read to its end"),
            _ if outcome == Outcome::Vacuous => Ok(()),
            [one] => write!(f, " · {}, {operations}", one.object.name()),
            all => write!(f, " · {}, {operations}", count(all.len(), "object")),
        }?;
        if self.plan.failures > 0 {
            write!(f, " · {} failed", grouped(self.plan.failures))?;
        }
        if self.unknown_outcomes() > 0 {
            write!(f, " · {}", count(self.unknown_outcomes(), "unknown outcome"))?;
        }
        self.assumptions().iter().try_for_each(|line| write!(f, "\n  assumed: {line}"))?;
        for key in self.keys().filter(|key| key.outcome() == outcome).take(LISTED) {
            let name = key.key().map(|_| format!("{} {}: ", key.object().name(), key.of.key));
            let name = name.unwrap_or_default();
            match key.decision {
                Decision::Order(_) => {}
                Decision::Unknown(length) => {
                    let length = count(*length, "operation");
                    write!(f, "\n  {name}the search had found a valid order for {length}")?;
                }
                Decision::Conflict(ids) => {
                    write!(
                        f,
                        "\n  {name}no sequential order explains these results, whether or not the \
                         other operations took effect"
                    )?;
                    let listed =
                        if key.object() == Object::Mutex { LISTED_FOR_MUTEX } else { LISTED };
                    if ids.len() > listed {
                        let more = count(ids.len() - listed, "earlier operation");
                        write!(f, "\n    {more} (listed by --json), and")?;
                    }
                    key.excerpt(listed)
                        .iter()
                        .try_for_each(|it| write!(f, "\n    {}", self.row(*it)))?;
                    self.notes(key).iter().try_for_each(|line| write!(f, "\n  {line}"))?;
                }
            }
        }
        if outcome == Outcome::Unknown {
            write!(f, "\n  {}", self.limit)?;
        }
        Ok(())
    }
}

fn word(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Linearizable => "holds",
        Outcome::NotLinearizable => "violated",
        Outcome::Vacuous => "vacuous",
        Outcome::Unknown => "truncated",
    }
}

fn initial(key: KeyReport<'_>) -> String {
    match (key.object(), &key.of.initial) {
        (Object::Mutex, (_, None)) => "unlocked".to_owned(),
        (Object::Counter, (_, None)) => "0".to_owned(),
        (Object::Queue | Object::Set, (_, None)) => "[]".to_owned(),
        (_, (initial, _)) => initial.to_string(),
    }
}

/// Returns whether another initial value may explain a conflict: it is one operation that no write
/// precedes, or its last answer is the first that concerns some register. A failed write of the
/// value is the likelier cause.
fn may_show_initial_value(key: KeyReport<'_>) -> bool {
    if matches!(key.decision, Decision::Conflict(ids) if blames_failed_write(key.of, ids)) {
        return false;
    }
    let witness = key.witness();
    let mut writes = key.operations().filter(|span| span.0.function().overwrites());
    if let [only] = witness[..] {
        return writes.all(|write| write.end().is_none_or(|end| end > only.begin()));
    }
    let is_shown = |one: &&Operation<Call>| {
        witness.binary_search_by_key(&one.begin, |span| span.begin()).is_ok()
    };
    let all = &key.of.operations;
    let reads = all.iter().filter(is_shown).filter(|one| !accesses(&one.call, false).is_empty());
    let Some(last) = reads.max_by_key(|one| one.end) else { return false };
    let earlier = all.iter().filter(|one| one.end.is_some_and(|end| end < last.begin));
    let known = earlier.flat_map(|one| [true, false].map(|writes| accesses(&one.call, writes)));
    let known: BTreeSet<_> = known.flatten().map(|access| &access[..access.len() - 1]).collect();
    let is_first = |access: &&[Value]| !known.contains(&access[..access.len() - 1]);
    !matches!(key.object(), Object::Queue | Object::Set)
        && accesses(&last.call, false).iter().any(is_first)
}

/// Names an answer of a conflict that differs from an argument only in being a text or a number.
fn text_and_number(key: KeyReport<'_>) -> Option<String> {
    let witness = key.witness();
    let mut answers = witness.iter().rev().filter_map(|span| span.0.answer.as_ref()).take(LISTED);
    answers.find_map(|answer| {
        let is_twin =
            |text: &Datum, other: &Datum| text.text().and_then(number).as_ref() == Some(other);
        let mut inputs = key.of.requests.iter().map(|request| &request.input);
        let input = inputs.find(|input| is_twin(input, answer) || is_twin(answer, input))?;
        Some(format!("a string never equals a number, so {answer} differs from {input}"))
    })
}

/// Counts the acquires and releases of a mutex, if their numbers show that it had two holders.
fn second_holder(key: KeyReport<'_>) -> Option<String> {
    let acquires = |span: &Span<'_>| span.0.function() == Function::Acquire;
    let ends = key.witness().into_iter().filter(acquires).filter_map(|span| span.0.end);
    let last = ends.max_by_key(|end| end.event).filter(|_| key.object() == Object::Mutex)?;
    let ends = key.operations().filter(acquires).filter_map(Span::end);
    let acquired = ends.filter(|end| *end <= last.event).count();
    let releases = key.operations().filter(|span| span.0.function() == Function::Release);
    let released = releases.filter(|span| span.begin() < last.event).count();
    (acquired > released + 1).then(|| {
        let (acquired, released) = (count(acquired, "acquire"), count(released, "release"));
        format!("by line {}, {acquired} had succeeded, with at most {released}", last.line)
    })
}

/// Names an element of a conflict that a queue has lost before its drain.
fn lost_element(key: KeyReport<'_>) -> Option<String> {
    let witness = key.witness();
    witness.iter().find(|span| span.0.verb == Verb::Drain)?;
    let taken: BTreeSet<_> = key.of.operations.iter().filter_map(|it| it.call.expects()).collect();
    let mut enqueues = witness.iter().filter(|span| span.0.function() == Function::Enqueue);
    let lost = enqueues.rfind(|span| !taken.contains(&span.0.input.exact()))?;
    Some(format!("no dequeue or drain returns the enqueued element {}", lost.0.input))
}

/// Names an element that is wrong in the read of a set, which may be too long to print.
fn odd_element(key: KeyReport<'_>) -> Option<String> {
    let read = key.excerpt(1).pop().filter(|_| key.object() == Object::Set)?;
    let seen: BTreeSet<_> = read.0.answer.as_ref()?.members().iter().collect();
    let before = key.witness().into_iter().filter(|span| span.end() < Some(read.begin()));
    let mut present = before.flat_map(|Span(request)| match &request.answer {
        Some(answer) if request.function().reads() => answer.members(),
        _ => std::slice::from_ref(&request.input),
    });
    if let Some(lost) = present.find(|element| !seen.contains(element)) {
        return Some(format!("the last read is missing the element {lost}"));
    }
    let begun = key.operations().filter(|span| Some(span.begin()) < read.end());
    let added = begun.map(|span| &span.0.input).chain(key.of.initial.0.members()).collect();
    let invented = seen.difference(&added).next()?;
    Some(format!("the last read contains {invented}, which no operation had added"))
}

/// Prints a number of things: `1 key`, `10,000 keys`.
fn count(number: usize, thing: &str) -> String {
    format!("{} {thing}{}", grouped(number), if number == 1 { "" } else { "s" })
}

/// Prints a number with its digits in groups of three.
fn grouped(number: usize) -> String {
    let mut digits = number.to_string();
    (1..digits.len().saturating_sub(2)).rev().step_by(3).for_each(|at| digits.insert(at, ','));
    digits
}
