//! The report on a seeded bug as pictures for an HTML page.

use bisim_models::common::Preset;

use super::notes::{self, CodeNote};
use super::{Lesson, Paragraph, introduction, rules, steps, violates};
use crate::cli::select;
use crate::evidence::{Bug, Evidence, Fate, Mutant, Target};
use crate::report::{Picture, Trace};
use crate::targets::{Explanation, in_words};

impl Lesson<'_> {
    /// Returns the lesson for an HTML page. With `verbose`, the steps are raw actions.
    pub(in crate::cli) fn picture(&self, verbose: bool) -> Picture {
        let (target, property, wrong) = (self.target.name(), self.property, self.wrong_step());
        let (name, explanation) =
            (format!("{target}: {property}"), self.explanation(wrong.as_ref()));
        let mut text = text(self.target, self.bug, &explanation);
        // A legend may refer to the options, which the terminal shows in its heading.
        text.push(format!("Options: {}", select::bounds(self.target, self.params)));
        let Some(trace) = self.trace else { return Picture { name, text, ..Picture::default() } };
        let end = format!("Violated: {property}\n{}", lines(&explanation).join("\n"));
        let mut picture = Picture::new(name, text, trace, Some(end));
        if !verbose {
            reword(&mut picture, target, self.bug.slug, trace);
        }
        mark(&mut picture, wrong.map(|step| step.number), notes::hint(self.bug.slug));
        picture
    }
}

/// Returns the pictures of the counterexamples that have killed the mutants of `bug`. The first is
/// the one that `check --bug` shows, if the bug is seeded in the model.
pub(in crate::cli) fn of_mutants(
    (target, bug): (&Target, &Bug),
    preset: Preset,
    fates: &[(&Mutant, Fate)],
) -> Vec<Picture> {
    let mut fates = Vec::from_iter(fates);
    let is_shown = |mutant| bug.harm().is_some_and(|shown| std::ptr::eq(shown, mutant));
    fates.sort_by_key(|(mutant, _)| (!is_shown(*mutant), mutant.system.model().is_none()));
    let traces =
        fates.iter().filter_map(|(mutant, fate)| Some((*mutant, fate, fate.trace.as_ref()?)));
    let pictures = traces.enumerate().map(|(index, (mutant, fate, trace))| {
        let name = format!("{}, run {} ({})", bug.slug, index + 1, mutant.evidence);
        if let Some(model) = mutant.system.model() {
            let (params, property, trace) = (&model.params(preset), mutant.check, Some(trace));
            let lesson = Lesson { target, bug, params, property, trace, remark: None };
            return Picture { name, ..lesson.picture(false) };
        }
        let mut picture = Picture::new(name, Vec::new(), trace, None);
        reword(&mut picture, target.name(), bug.slug, trace);
        let note = notes::of_code(bug.slug).filter(|_| index == 0);
        let (wrong, mut explanation) = match note {
            Some(note) => noted_step(note, &picture),
            None => reported_step(mutant, fate, trace),
        };
        explanation.extend(consequences(bug));
        mark(&mut picture, wrong, note.map(|note| &*note.wrong));
        picture.text.splice(..0, text(target, bug, &explanation));
        Picture { end: Some(lines(&explanation).join("\n")), ..picture }
    });
    pictures.collect()
}

/// Returns the number of the step that `note` describes, and that description.
fn noted_step(note: &CodeNote, picture: &Picture) -> (Option<usize>, Vec<Paragraph>) {
    let mut steps = (1..).zip(&picture.steps).filter(|(_, step)| step.title.contains(&note.at));
    let number = if note.first { steps.next() } else { steps.last() }.map(|(number, _)| number);
    let text = number.map(|number| ("mark", format!("in step {number} (▶), {}", note.wrong)));
    (number, Vec::from_iter(text))
}

/// Says why a check has rejected a run of code. If the model does not allow the last step, it also
/// returns the number of that step.
fn reported_step(mutant: &Mutant, fate: &Fate, trace: &Trace) -> (Option<usize>, Vec<Paragraph>) {
    // Loom would repeat its whole search, and `by` already has its reason.
    let file = fate.file.as_ref().filter(|_| mutant.evidence != Evidence::Interleaved);
    let why = file.and_then(|file| mutant.system.replay(file).ok()?.why);
    let why = Explanation::of_text(why.as_ref().unwrap_or(&fate.by)).headline;
    let Some(instead) = instead_of_last_step(&why) else {
        let failure = match &*why {
            "the system violates this invariant" => {
                format!("this run violates \"{}\"", mutant.check)
            }
            _ => why.replace("the system", "the code"),
        };
        return (None, vec![("failure", format!("{failure}; run 1 shows the cause"))]);
    };
    let text =
        format!("step {} (▶) is the first that differs from the model: {instead}", trace.len());
    (Some(trace.len()), vec![("mark", text)])
}

/// Says what the correct model does instead, if a check's reason `why` is about the last step.
fn instead_of_last_step(why: &str) -> Option<String> {
    let after = |words: &str| why.split_once(words).map(|(_, rest)| rest);
    let refused = after("the model refuses ").and_then(|rest| Some(rest.split_once(": ")?.1));
    Some(if let Some(guard) = after(" is disabled: ").or(refused) {
        format!("the correct model refuses it, because {guard}")
    } else if let Some(fields) = after("the next states differ: ") {
        fields.replace("the system", "this run")
    } else if let Some(fields) = after("differ (model → node): ") {
        format!("from the model's result to this run's, {fields}")
    } else if let Some(fields) = after("(a stutter), but it changes ") {
        format!("the correct model changes nothing here, but this run changes {fields}")
    } else if why.ends_with("the writes lead from the disk to the memory") {
        "a correct node stores all that it must remember, and this one does not".to_owned()
    } else if let Some(invariant) = after("violates the local invariant: ") {
        format!("after a correct step, {invariant}")
    } else if let Some((reply, _)) = why.split_once(" with the steps ") {
        format!("{reply}, and the correct model does not")
    } else if why.ends_with(" is not enabled") && why.starts_with("divergence") {
        "the correct model refuses it".to_owned()
    } else {
        Explanation::difference(why)?
    })
}

/// Says what the correct algorithm does, and what harm the bug causes, for any run of its code.
fn consequences(bug: &Bug) -> Vec<Paragraph> {
    if let Some(CodeNote { correct, harm, .. }) = notes::of_code(bug.slug) {
        return vec![("correct", correct.clone()), ("harm", harm.clone())];
    }
    let harm =
        bug.harm().map(|mutant| format!("run 1 shows that the bug {}", violates(mutant.check)));
    Vec::from_iter(harm.map(|harm| ("harm", harm)))
}

/// Returns the paragraphs above a picture, with the most important ones first.
fn text(target: &Target, bug: &Bug, explanation: &[Paragraph]) -> Vec<String> {
    let introduction = introduction(target, bug);
    let note = Some(("note", bug.note.to_owned())).filter(|_| !bug.note.is_empty());
    let (title, background) = introduction.split_at(1);
    lines(&[title, explanation, &rules(target, bug), background, note.as_slice()].concat())
}

/// Formats paragraphs for the page, which prints a capitalized label in bold.
fn lines(paragraphs: &[Paragraph]) -> Vec<String> {
    let line = |(label, text): &Paragraph| match *label {
        "mark" => format!("Wrong step: {text}"),
        _ => format!("{}{}: {text}", label[..1].to_uppercase(), &label[1..]),
    };
    paragraphs.iter().map(line).collect()
}

/// Replaces the raw actions in the picture of `trace` by sentences, and describes its start.
fn reword(picture: &mut Picture, target: &str, slug: &str, trace: &Trace) {
    let start =
        in_words(target, trace).and_then(|it| Some(format!("Start: {}", it.initial.as_str()?)));
    let is_generated = trace.initial.get("node").is_some();
    let generated = "Start: one node in a generated state, which the page shows before step 1";
    picture.text.extend(start.or(is_generated.then(|| generated.to_owned())));
    for (drawn, sentence) in picture.steps.iter_mut().zip(Explanation::steps(target, trace)) {
        let (event, rest) = sentence.split_at(sentence.find(';').unwrap_or(sentence.len()));
        let sentence = steps::sentence(target, slug, event).unwrap_or(event.to_owned()) + rest;
        if sentence != drawn.title {
            // The column of a step names its subject, and a lone subject needs no name.
            let lane = drawn.lane.and_then(|lane| trace.lanes.get(lane)).map_or("", String::as_str);
            let (header, subject) = (format!("{lane}: "), format!("{lane} "));
            let prefixes = [&header, "in the model, ", &subject, "the caller ", "the node "];
            let rest = prefixes.iter().fold(&*sentence, |it, prefix| it.trim_start_matches(prefix));
            drawn.label = first_words(rest);
            drawn.title = sentence;
        }
    }
}

/// Marks the wrong step, which has this `number`. The page finds it by the start of its label.
fn mark(picture: &mut Picture, number: Option<usize>, hint: Option<&str>) {
    if let Some(drawn) = number.and_then(|number| picture.steps.get_mut(number.checked_sub(1)?)) {
        drawn.label.insert_str(0, "▶ ");
        drawn.title.insert_str(0, "▶ ");
        drawn.title.extend(hint.map(|hint| format!(" ({hint})")));
    }
}

/// Returns as many words of the first clause of `sentence` as fit into a box of the page.
fn first_words(sentence: &str) -> String {
    const ROOM_IN_BYTES: usize = 27;
    let clause = sentence.split_once(", ").map_or(sentence, |(first, _)| first);
    let clause = clause.split([';', '(']).next().unwrap_or_default().trim_end();
    let cut = clause.get(..=ROOM_IN_BYTES).and_then(|start| start.rsplit_once(' '));
    cut.map_or_else(|| clause.to_owned(), |(words, _)| format!("{words}…"))
}
