//! Text and SVG traces of every violation in the golden histories, and the escaping of hostile
//! input.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use history::aftermath::Aftermath;
use history::injection::Injection;
use history::trial::Check;
use history::verdict::Violation;
use reports::trace::testimony::lanes;
use reports::trace::{LeaseTerm, Subject, Trace, swim_lanes, terminal as trace_text};
use results::analysis::assemble::assemble;
use results::checkers::all_findings;
use serde::Deserialize;
use text::lang::Lang;

use crate::facts;

mod chinese;

/// Markup, a Unicode line separator, a bidirectional override and a terminal escape sequence.
const HOSTILE: &str = "<img src=x onerror=alert(1)>\u{2028}\u{202e}`\u{1b}[31m\"'&]]>";

/// A made-up replay command.
const REPLAY: &str = "lockbench run golden/scenario.yaml --only CELL --trial 1  # seed 1";

#[derive(Deserialize)]
struct Golden {
    about: String,
    checks: Vec<Check>,
    workers: u32,
    aftermath: Aftermath,
}

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../results/tests/histories")
}

/// Every golden history, in order of their names.
fn names() -> BTreeSet<String> {
    let entries = std::fs::read_dir(directory()).unwrap();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

fn golden(name: &str) -> Golden {
    let text = std::fs::read_to_string(directory().join(name)).unwrap();
    serde_json::from_str(text.lines().next().unwrap()).unwrap()
}

/// The description of a golden history, and its violations.
fn checked(name: &str) -> (String, Vec<Violation>) {
    let golden = golden(name);
    let facts = facts::of(&[name], golden.workers);
    let history = assemble(&directory(), &facts, golden.aftermath, &mut |_| {}).unwrap();
    let findings = all_findings(&golden.checks, &history);
    (golden.about, findings.into_iter().flat_map(|finding| finding.violations).collect())
}

/// Calls `inspect` with the trace of `violation` in the history `name`.
fn traced<T>(name: &str, violation: &Violation, inspect: impl FnOnce(&Trace<'_>) -> T) -> T {
    traced_with(name, violation, &[], inspect)
}

/// Like `traced`, for a trial with these `injections`.
fn traced_with<T>(
    name: &str,
    violation: &Violation,
    injections: &[Injection],
    inspect: impl FnOnce(&Trace<'_>) -> T,
) -> T {
    let mut facts = facts::of(&[name], 2);
    facts.checks = golden(name).checks;
    facts.injections = injections.to_vec();
    let cell = name.trim_end_matches(".jsonl");
    let subject = Subject {
        run: "golden",
        cell,
        trial: 1,
        window_start: 0,
        number: 1,
        counted: true,
        violation,
        replay: Some(REPLAY),
    };
    inspect(&Trace::read(subject, &directory(), &facts, LeaseTerm::Endless, Lang::En).unwrap())
}

fn drawn(name: &str) -> String {
    let (_, violations) = checked(name);
    traced(name, &violations[0], swim_lanes::svg)
}

#[test]
fn every_violation_has_a_short_text_trace() {
    let mut told = String::new();
    for name in names() {
        let (about, violations) = checked(&name);
        for violation in &violations {
            let text = traced(&name, violation, trace_text::text);
            let lines = text.lines().count();
            let further = traced(&name, violation, |trace| trace.lanes.len().saturating_sub(2));
            assert!(lines <= 25 + 4 * further, "{name}: {lines} lines\n{text}");
            writeln!(told, "--- {name}: {about}\n{text}").unwrap();
        }
    }
    insta::assert_snapshot!(told);
}

#[test]
fn every_violation_is_drawn_without_scripts_and_references() {
    for name in names() {
        for violation in &checked(&name).1 {
            let picture = traced(&name, violation, swim_lanes::svg);
            let again = traced(&name, violation, swim_lanes::svg);
            assert!(picture == again, "{name} is drawn differently the second time");
            for forbidden in ["<script", "href", "url(", "<image", "<foreignObject", "NaN", "inf\""]
            {
                assert!(!picture.contains(forbidden), "{name}: {forbidden}");
            }
            let open = picture.matches("<g>").count();
            assert_eq!(open, picture.matches("</g>").count(), "{name}");
        }
    }
}

#[test]
fn an_overlap_is_drawn() {
    insta::assert_snapshot!(drawn("two_holders_after_ttl.jsonl"));
}

#[test]
fn faults_before_an_overlap_appear_in_text_and_svg() {
    let name = "two_holders_after_ttl.jsonl";
    let (_, violations) = checked(name);
    let injection = |fault: &str, target: &str, from, to, workers| Injection {
        fault: fault.into(),
        target: target.into(),
        planned: from,
        begun: Some(from),
        ended: to,
        workers,
        proof: Some("it was seen".into()),
        unproved: None,
        at_point: false,
        missed: None,
        away: false,
        back: None,
        degraded: None,
        cut: None,
    };
    let injections = [
        injection("pause-client", "agent 0", 4_000_000, Some(35_000_000), Some(vec![(0, 1)])),
        injection("flush-all", "redis", 11_500_000, Some(11_500_000), None),
        injection("kill-client", "agent 7", 15_000_000, None, Some(vec![(28, 31)])),
    ];
    let text = traced_with(name, &violations[0], &injections, trace_text::text);
    insta::assert_snapshot!(text);
    insta::assert_snapshot!(traced_with(name, &violations[0], &injections, swim_lanes::svg));
}

#[test]
fn fault_that_had_ended_appears_in_text_and_svg() {
    let name = "two_holders_after_ttl.jsonl";
    let ended: Injection = serde_json::from_str(
        r#"{"fault":"jump-clock","target":"redis","planned":1,"begun":1,"ended":2,"proof":"seen"}"#,
    )
    .unwrap();
    traced_with(name, &checked(name).1[0], &[ended], |trace| {
        let text = trace_text::text(trace);
        let picture = swim_lanes::svg(trace);
        assert!(text.contains("The last fault before it was jump-clock on redis."), "{text}");
        assert!(text.contains("jump-clock ends") && picture.contains("jump-clock: redis, from"));
    });
}

#[test]
fn a_lost_wake_up_is_drawn() {
    insta::assert_snapshot!(drawn("waiter_was_not_woken.jsonl"));
}

#[test]
fn an_overwritten_balance_is_drawn() {
    insta::assert_snapshot!(drawn("balance_was_overwritten.jsonl"));
}

#[test]
fn hostile_names_are_escaped() {
    let name = "two_holders_after_ttl.jsonl";
    let mut violation = checked(name).1.remove(0);
    violation.what = HOSTILE.to_owned().into();
    let lanes = lanes(&directory(), &facts::of(&[name], 2), &violation).unwrap();
    let run = HOSTILE;
    let cell = HOSTILE;
    let subject = Subject {
        run,
        cell,
        trial: 1,
        window_start: 0,
        number: 1,
        counted: true,
        violation: &violation,
        replay: Some(HOSTILE),
    };
    let trace = Trace::of(subject, lanes, &[]);
    let text = trace_text::text(&trace);
    let picture = swim_lanes::svg(&trace);
    for shown in [&text, &picture, &trace_text::headline(&violation, Lang::En)] {
        assert!(!shown.contains(['\u{2028}', '\u{202e}', '\u{1b}']), "{shown}");
        assert!(shown.contains("u{202e}"), "what was taken out is still told: {shown}");
    }
    assert!(!picture.contains("<img") && !picture.contains("]]>"), "{picture}");
    assert!(picture.contains("&lt;img src=x onerror=alert(1)&gt;"), "{picture}");
}

#[test]
fn leak_without_evidence_still_has_a_trace() {
    let name = "left_for_ever.jsonl";
    let violation = checked(name).1.remove(0);
    assert_eq!(violation.evidence, [] as [history::event::Event; 0]);
    traced(name, &violation, |trace| {
        assert!(trace_text::text(trace).contains("not attributable to a specific operation"));
        assert!(swim_lanes::svg(trace).contains("Why this is a violation"));
    });
}
