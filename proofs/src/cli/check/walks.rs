//! `bisim check --walks`.

use serde_json::{Value, json};

use super::plan::Plan;
use super::situations::{Situations, picture};
use super::{Checked, add_pictures, brief, witnesses};
use crate::checker::walk::{Finding, WalkOptions, WalkReport, WalkVerdict};
use crate::cli::args::CheckArgs;
use crate::cli::exit::Exit;
use crate::cli::lesson::{Lesson, formatted, harm};
use crate::cli::select::Subject;
use crate::cli::{marks, shown, write};
use crate::report::Picture;

/// Runs the random walks of `plan`, and prints the result unless `--json` is given.
pub(super) fn run(
    args: &CheckArgs,
    plan: &Plan<'_>,
    options: &WalkOptions,
    is_late: &dyn Fn() -> bool,
) -> Checked {
    let (subject, target) = (&plan.subject, plan.subject.target.name());
    let mut report = plan.walk(None, options);
    let mut pictures = Vec::new();
    if args.html.is_some() {
        pictures.extend(lesson(subject, &report).map(|lesson| lesson.picture(args.verbose)));
        add_pictures(&mut pictures, self::pictures(&report));
    }
    let situations = Situations::of_walks(plan, &mut report);
    let missed = match subject.slug() {
        Some(slug) => {
            Some(format!("no walk finds the bug; to see it, run bisim check {target} --bug {slug}"))
        }
        None => situations
            .missed()
            .map(|name| format!("no walk reaches \"{name}\"; try another --seed")),
    };
    let mut conclusion = report.conclusion();
    if let Some(missed) = missed.filter(|_| report.verdict == WalkVerdict::Sampled) {
        report.verdict = WalkVerdict::Vacuous;
        conclusion = format!("! {target}: vacuous: {missed}");
    }
    let timed_out = report.verdict == WalkVerdict::Truncated && is_late();
    if timed_out {
        conclusion =
            format!("! {target}: truncated at --seconds: no violation in the walks so far");
    }
    if timed_out || report.verdict == WalkVerdict::Sampled {
        conclusion += &situations.advice(plan);
    }
    let file = report.violated().and_then(|property| property.file.as_ref()).and_then(write);
    let mut document = json!(report);
    document["params"] = json!(subject.params.to_map());
    document["bug"] = json!(subject.slug());
    document["bug_shows"] = json!(subject.slug().map(|_| report.violated().is_some()));
    document["complete"] = json!(false);
    document["situations"] = json!(situations);
    document["seconds"] = json!(report.elapsed.as_secs_f64());
    document["timed_out"] = json!(timed_out);
    document["file"] = json!(file);
    for (index, property) in report.properties.iter().enumerate() {
        document["properties"][index]["applies"] = json!(property.verdict != Finding::Inapplicable);
    }
    let exit = exit_of(&report);
    if plan.is_reported(args, exit) {
        print(args, plan, &report, &situations, &document);
    }
    Checked { exit, verdict: report.verdict.to_string(), conclusion, document, pictures }
}

/// Prints the report of random walks, without its last line.
fn print(
    args: &CheckArgs,
    plan: &Plan<'_>,
    report: &WalkReport,
    situations: &Situations,
    document: &Value,
) {
    let replay = document["file"].as_str().map(|file| format!("  replay   bisim replay {file}\n"));
    let (replay, lesson) = (replay.unwrap_or_default(), lesson(&plan.subject, report));
    plan.print_heading(args, || {
        if let Some(lesson) = &lesson {
            lesson.print(args.verbose);
            println!("{replay}");
        }
    });
    if args.stats {
        marks::print(&report.findings());
    } else {
        brief::print(&report.property_lines(), document, lesson.is_some());
    }
    situations.print(plan, report.violated().is_some(), args.stats);
    if args.witnesses {
        let properties = report.properties.iter().map(|it| (&it.info, &it.trace));
        witnesses::print(report.target, properties, args.verbose);
    }
    let mut printed = report.clone();
    for trace in printed.properties.iter_mut().filter_map(|property| property.trace.as_mut()) {
        *trace = shown(report.target, trace, args.verbose);
    }
    if let Some(trace) = printed.counterexample().filter(|_| lesson.is_none()) {
        let ending = report.violated().and_then(|it| {
            Some(harm(report.target, &plan.subject.params, it.info.name, it.trace.as_ref()?))
        });
        marks::print(&format!("\n{trace}{}{replay}", formatted(ending.as_slice())));
    }
}

/// Returns the explanation of the seeded bug, if a random walk has found it.
fn lesson<'a>(subject: &'a Subject<'_>, report: &'a WalkReport) -> Option<Lesson<'a>> {
    let (bug, found) = (subject.record()?, report.violated()?);
    let missed = Some(bug.harm()?.check).filter(|&declared| declared != found.info.name);
    let remark =
        missed.map(|name| format!("the bug also breaks \"{name}\", but the walks end here"));
    let run = (found.info.name, Some(found.trace.as_ref()?));
    Some(Lesson::of_model((subject.target, bug), &subject.params, run, remark))
}

pub(super) fn exit_of(report: &WalkReport) -> Exit {
    report.verdict.failure().map_or(Exit::Holds, Exit::from)
}

/// The traces of a report, counterexamples first.
fn pictures(report: &WalkReport) -> Vec<Picture> {
    let of = |verdict, result| {
        let found = report.properties.iter().filter(move |found| found.verdict == verdict);
        found.filter_map(move |p| {
            Some(picture(report.target, result, p.info.name, p.trace.as_ref()?))
        })
    };
    of(Finding::Violated, "Violated").chain(of(Finding::Reached, "Reached")).collect()
}
