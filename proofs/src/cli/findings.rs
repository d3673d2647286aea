//! The output of `bisim check` for one target, as text and as JSON.

use serde_json::{Value, json};

use super::check::Findings;
use super::select::Subject;
use super::shown;
use crate::checker::{PropertyVerdict, Verdict};
use crate::evidence::CheckReport;
use crate::report::{count, line};

pub(super) fn print(
    subject: &Subject<'_>,
    report: &CheckReport,
    findings: &Findings,
    verbose: bool,
) {
    println!("{}\n{}", line(&subject.heading()), report.findings());
    findings.situations.print(report.violated().is_some());
    let stateright = findings.stateright.map(|distinct| match distinct {
        same if same == report.outcome.distinct => "= stateright".to_owned(),
        other => format!("✗ stateright counts {} states", count(other)),
    });
    let compared: Vec<_> = stateright.into_iter().chain(findings.baseline.clone()).collect();
    if !compared.is_empty() {
        println!("  {}", compared.join(" · "));
    }
    let mut printed = report.clone();
    for trace in printed.properties.iter_mut().filter_map(|property| property.trace.as_mut()) {
        *trace = shown(report.target, trace, verbose);
    }
    let traces = traces(subject, &printed, findings);
    traces.iter().for_each(|trace| print!("\n{trace}"));
    if !traces.is_empty() {
        println!();
    }
    println!("{}", line(&conclusion(report, findings)));
}

/// The behaviours without end that were to be reached, and the shortest counterexample.
fn traces(subject: &Subject<'_>, report: &CheckReport, findings: &Findings) -> Vec<String> {
    let counterexample = report.counterexample().map(|mut text| {
        if let Some(path) = &findings.file {
            text += &format!("  replay   bisim replay {}\n", path.display());
        }
        text + &format!("  explore  bisim explore {}\n", subject.words())
    });
    report.endless().into_iter().chain(counterexample).collect()
}

fn conclusion(report: &CheckReport, findings: &Findings) -> String {
    if report.verdict == Verdict::Vacuous && findings.shows == Some(false) {
        let (target, slug) = (report.target, report.bug.unwrap_or_default());
        return format!(
            "! {target}: vacuous: the bug {slug} does not show within these bounds; it does in \
             bisim check {target} --bug {slug}"
        );
    }
    let actions = report.outcome.actions.iter().filter(|action| action.taken == 0);
    let goals = report.properties.iter().filter(|it| it.verdict == PropertyVerdict::Unreached);
    let goals = goals.map(|goal| goal.info.name).chain(findings.situations.missed());
    let missed = actions.map(|action| action.name.to_owned());
    let missed: Vec<_> = missed.chain(goals.map(|name| format!("\"{name}\""))).collect();
    if report.verdict == Verdict::Vacuous && report.fault().is_none() && !missed.is_empty() {
        let (target, missed) = (report.target, missed.join(", "));
        return format!("! {target}: vacuous: these bounds never reach {missed}; larger ones may");
    }
    report.conclusion()
}

pub(super) fn document(report: &CheckReport, findings: &Findings) -> Value {
    let outcome = &report.outcome;
    let properties = report.properties.iter().map(|property| {
        json!({
            "name": property.info.name,
            "kind": property.info.kind,
            "fairness": property.info.fairness,
            "source": property.info.source,
            "verdict": match report.is_undecided(property) {
                true => json!("undecided"),
                false => json!(property.verdict),
            },
            "steps": property.trace.as_ref().map(|trace| trace.len()),
            "trace": property.trace,
        })
    });
    let params: serde_json::Map<_, _> =
        report.params.iter().map(|(name, value)| (name.to_owned(), json!(value))).collect();
    json!({
        "target": report.target,
        "params": params,
        "bug": report.bug,
        "bug_shows": findings.shows,
        "distinct": outcome.distinct,
        "generated": outcome.generated,
        "depth": outcome.depth,
        "verdict": report.verdict,
        "complete": outcome.cut.is_none(),
        "cut": outcome.cut,
        "fault": report.fault(),
        "properties": properties.collect::<Vec<_>>(),
        "situations": findings.situations,
        "actions": outcome.actions,
        "graph": outcome.graph.map(|graph| json!({
            "edges": graph.edges,
            "left_boundary": graph.left_boundary,
            "seconds": graph.elapsed.as_secs_f64(),
        })),
        "engine": outcome.engine,
        "workers": outcome.workers,
        "seconds": outcome.elapsed.as_secs_f64(),
        "peak_bytes": outcome.peak_bytes,
        "omission_probability": outcome.omission_probability,
        "hash_audit": report.partial_audit().map_or(json!("complete"), |audit| json!(audit)),
        "stateright": findings.stateright,
        "baseline": findings.baseline,
        "file": findings.file,
    })
}
