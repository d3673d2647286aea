//! The report on a seeded bug as a picture for an HTML page.

use super::{Lesson, Paragraph, Run, rules};
use crate::report::{Picture, Trace};
use crate::shared::sentences::sentence;
use crate::targets::words_of_code;

impl Lesson<'_> {
    /// Returns the lesson for an HTML page. With `verbose`, the steps are raw actions.
    pub(in crate::cli) fn picture(&self, verbose: bool) -> Picture {
        let Self { target, bug, check, options, run, explanation } = self;
        let name = format!("{}: {check}", target.name());
        // The most important paragraphs come first. A legend may refer to the options.
        let mut paragraphs = self.introduction();
        paragraphs.splice(1..1, explanation.iter().cloned().chain(rules(target, bug)));
        paragraphs.extend((!bug.note.is_empty()).then(|| ("note", bug.note.to_owned())));
        paragraphs.extend(options.clone().map(|options| ("options", options)));
        let start = run.as_ref().and_then(|run| run.worded.initial.as_str()).filter(|_| !verbose);
        paragraphs.extend(start.map(|start| ("start", start.to_owned())));

        let text = lines(&paragraphs);
        let Some(Run { raw, worded, wrong, hint }) = run else {
            return Picture { name, text, ..Picture::default() };
        };
        let violated = options.as_ref().map(|_| format!("Violated: {check}"));
        let end = Vec::from_iter(violated.into_iter().chain(lines(explanation))).join("\n");
        let mut picture = Picture::new(name, text, raw, Some(end));
        picture.lanes = words_of_code(target.name()).lanes(raw);
        if !verbose {
            reword(&mut picture, worded);
        }
        // The page finds the wrong step by the start of its label.
        if let Some(drawn) = wrong.and_then(|number| picture.steps.get_mut(number - 1)) {
            drawn.label.insert_str(0, "▶ ");
            drawn.title.insert_str(0, "▶ ");
            drawn.title.extend(hint.map(|hint| format!(" ({hint})")));
        }
        picture
    }
}

/// Formats paragraphs for the page, which prints a capitalized label in bold.
fn lines(paragraphs: &[Paragraph]) -> Vec<String> {
    let line = |(label, text): &Paragraph| match *label {
        "mark" => format!("Wrong step: {text}"),
        "missing" => format!("Missing step: {text}"),
        _ => format!("{}{}: {text}", label[..1].to_uppercase(), &label[1..]),
    };
    paragraphs.iter().map(line).collect()
}

/// Replaces the raw actions in `picture` by the sentences of `worded`.
fn reword(picture: &mut Picture, worded: &Trace) {
    for (drawn, step) in picture.steps.iter_mut().zip(worded.stem.iter().chain(&worded.cycle)) {
        drawn.title = sentence(step);
        // Sentences number the threads of all roles together, so their columns do too.
        if let Some(lane) = drawn.lane
            && drawn.title.starts_with(&format!("thread {lane} "))
        {
            picture.lanes[lane] = format!("thread {lane}");
        }
        // The column of a step names its subject, and a lone subject needs no name.
        let lane = drawn.lane.and_then(|lane| picture.lanes.get(lane));
        let subject = lane.map_or("the caller", String::as_str);
        let predicate = drawn.title.split_once(subject).filter(|(before, _)| before.len() < 20);
        let predicate =
            predicate.map_or(&*drawn.title, |(_, rest)| rest.trim_start_matches([':', ' ']));
        drawn.label = first_words(predicate.trim_start_matches("in the model, "));
    }
}

/// Returns as many words of the first clause of `sentence` as fit into a box of the page.
fn first_words(sentence: &str) -> String {
    const ROOM_IN_BYTES: usize = 27;
    let clause = sentence.split_once(", ").map_or(sentence, |(first, _)| first);
    let clause = clause.split([';', '(', '[']).next().unwrap_or_default().trim_end();
    let cut = clause.get(..=ROOM_IN_BYTES).and_then(|start| start.rsplit_once(' '));
    cut.map_or_else(|| clause.to_owned(), |(words, _)| format!("{words}…"))
}
