use history::timeline::{Kind, Step};
use results::audit::{Finding, Outcome};
use results::run::{CellResult, RunResult, file, sample};
use serde_json::{Value, json};
use text::audit::{Code, Message};
use text::lang::Lang;

use super::changes::AuditComparison;
use super::conclusion::conclusion;
use crate::commands;
use crate::model::View;
use crate::reporters::REPORTERS;
use crate::reporters::tests::{HOSTILE, render_as};

const SUMMARY: View = View { lang: Lang::En, details: false };
const DETAILS: View = View { lang: Lang::En, details: true };

fn finding(property: &str, result: Outcome) -> Finding {
    let mut finding = Finding::new("redis-set-nx", property, result, Vec::new());
    if result != Outcome::Pass {
        let messages = vec![Code::ReplyLost.into(), Code::Delivered.into()];
        finding = Finding::new("redis-set-nx", property, result, messages);
    }
    if result.fails() || result == Outcome::Inherent {
        finding.timeline = vec![Step::new(0, Kind::Call, "A", format!("step of {property}"))];
    }
    finding
}

fn late_release() -> Finding {
    let wire = |at, kind, text: &str| Step {
        server: "redis-1".to_owned(),
        ..Step::new(at, kind, "A", text.to_owned())
    };
    let script = "EVAL \"if redis.call('exists', KEYS[1]) == 1 then return redis.call('del', KEYS[1]) end\" 1 lock:a-1";
    let timeline = vec![
        Step::new(0, Kind::Call, "A", "release".to_owned()),
        wire(140, Kind::Request, script),
        wire(145, Kind::Request, "DEL lock:a-1"),
        Step::event(150, "A", Code::RequestHeld.into()),
        Step::new(301_200, Kind::Return, "B.2", "granted".to_owned()),
        wire(1_302_000, Kind::Reply, "1"),
        Step::new(1_303_000, Kind::State, "", "no key".to_owned()),
    ];
    Finding { timeline, ..finding("release.late", Outcome::Defect) }
}

/// An audit of one lock with these findings, whose load did not run.
fn audit_with(findings: Vec<Finding>) -> RunResult {
    let mut run = sample::run();
    run.cells = vec![CellResult::empty(run.cells[1].head.clone(), Vec::new())];
    (run.partial, run.controls, run.gates) = (false, Vec::new(), Vec::new());
    run.environment.facts["warnings"] = json!(run.warnings);
    run.scenario = serde_json::from_value(
        json!({ "name": "mine", "audit": { "target": "my lock", "only": null } }),
    )
    .unwrap();
    run.attach_audit(findings);
    run
}

/// An audit with every result, out of order, and a violated load.
fn audit() -> RunResult {
    let mut run = audit_with(vec![
        finding("later.property", Outcome::Defect),
        finding("servers.failover", Outcome::Inherent),
        finding("release.delayed", Outcome::Defect),
        late_release(),
        finding("release.frees", Outcome::Pass),
        finding("acquire.timeout", Outcome::Inconclusive),
        finding("lease.crash", Outcome::Defect),
        finding("exclusion.readers", Outcome::NotApplicable),
        finding("exclusion.processes", Outcome::Pass),
    ]);
    run.cells = vec![sample::run().cells.remove(1)];
    run.attach_audit(run.audit());
    run
}

#[test]
fn summary() {
    insta::assert_snapshot!(render_as("text", &audit(), SUMMARY));
}

#[test]
fn chinese_summary() {
    insta::assert_snapshot!(render_as("text", &audit(), View { lang: Lang::Zh, details: false }));
}

#[test]
fn markdown() {
    let text = render_as("markdown", &audit(), SUMMARY);
    insta::assert_snapshot!(text.split_once("## Notes and warnings").unwrap().0);
}

#[test]
fn junit() {
    insta::assert_snapshot!(render_as("junit", &audit(), SUMMARY));
}

#[test]
fn details_and_the_page_have_every_timeline_and_reason_and_then_the_load() {
    for format in ["text", "html"] {
        let text = render_as(format, &audit(), DETAILS);
        let parts = ["later.property", "acquire.timeout", "servers.failover"]
            .map(|it| format!("step of {it}"));
        let parts =
            parts.iter().map(String::as_str).chain(["exclusion.readers", "reply is lost", "p99"]);
        let rest = parts.fold(&*text, |rest, part| rest.split_once(part).expect(part).1);
        assert!(
            rest.contains("--only exclusion.load") && !text.contains("lockbench run"),
            "{text}"
        );
        assert!(!text.contains("Gates"), "{text}");
    }
}

#[test]
fn a_load_that_did_not_run_is_not_shown() {
    let run = audit_with(vec![finding("release.frees", Outcome::Pass)]);
    for format in ["text", "markdown", "html", "junit"] {
        let text = render_as(format, &run, DETAILS);
        assert!(text.contains("frees") && !text.contains("seckill"), "{text}");
    }
}

#[test]
fn only_a_whole_and_decided_audit_concludes_that_there_is_no_defect() {
    let said = |result, change: fn(&mut RunResult)| {
        let mut run = audit_with(vec![finding("release.frees", result)]);
        change(&mut run);
        conclusion(&run, Lang::En).concat().replace("redis-set-nx: ", "")
    };
    let only =
        |run: &mut RunResult| run.scenario.audit.as_mut().unwrap().only = Some("release.*".into());
    let all = [
        said(Outcome::Pass, |_| ()),
        said(Outcome::Pass, only),
        said(Outcome::Pass, |run| run.partial = true),
        said(Outcome::Pass, |run| run.trusted = false),
        said(Outcome::Inconclusive, |_| ()),
        said(Outcome::NotApplicable, |_| ()),
        said(Outcome::Defect, only),
    ];
    let expected = [
        "no defect found (1 passed).",
        "no verdict, because only release.* was selected (1 passed).",
        "no verdict, because the audit is incomplete (1 passed).",
        "no verdict, because the run is untrusted (1 passed).",
        "no verdict, because not every check could decide (0 passed, 1 inconclusive).",
        "no verdict, because no check passed (0 passed, 1 not applicable).",
        "1 defect found: contract, and only release.* was selected (0 passed).",
    ];
    assert_eq!(all, expected);
}

#[test]
fn findings_are_saved_at_the_top_level_and_read_back() {
    let run = audit();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("run.json");
    file::save(&path, &run).unwrap();
    assert_eq!(file::load(&path).unwrap(), run);
    let mut saved: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    assert_eq!(saved, render_as("json", &run, SUMMARY).parse::<Value>().unwrap());
    assert_eq!(saved["audit"][3]["property"], "release.late");
    assert!(saved["environment"].get("audit").is_none());
    jsonschema::validate(&file::schema(), &saved).unwrap();
    // Unreadable findings must not pass for none.
    saved["audit"][3]["result"] = "fine".into();
    assert!(file::parse(saved.to_string().as_bytes()).is_err());
}

#[test]
fn an_audit_is_repeated_instead_of_resumed() {
    assert_eq!(commands::resume(&audit().scenario, "runs/a"), "lockbench audit 'my lock'");
}

/// An audit in which every name, value and step is `text`.
fn hostile(text: &str) -> RunResult {
    let finding = |result| {
        let message = Code::LoadViolated.with([text, text]);
        let step =
            Step { server: text.to_owned(), ..Step::new(0, Kind::Request, text, text.into()) };
        Finding {
            command: Some(text.to_owned()),
            timeline: vec![step, Step::event(1, text, message.clone())],
            ..Finding::new(text, &format!("{text}.{text}"), result, vec![message])
        }
    };
    let mut run = audit_with(super::OUTCOMES.map(finding).into());
    run.scenario.audit.as_mut().unwrap().only = Some(text.into());
    run.scenario.audit.as_mut().unwrap().policy.accept =
        serde_json::from_value(json!([{ "property": format!("{text}.{text}"), "reason": text }]))
            .unwrap();
    run.attach_audit(run.audit());
    run
}

#[test]
fn hostile_text_stays_text() {
    for text in HOSTILE.iter().chain(&["```\n# a", "]]>\u{ffff}"]) {
        let shown = |format, text| render_as(format, &hostile(text), DETAILS);
        for entry in REPORTERS {
            let bad = |c: char| c != '\n' && c.is_control() || "\u{202e}\u{200b}".contains(c);
            assert!(!shown(entry.name, text).contains(bad), "{} of {text:?}", entry.name);
        }
        for (format, c) in [("text", '\n'), ("markdown", '\n'), ("junit", '<'), ("html", '<')] {
            let count = |text| shown(format, text).matches(c).count();
            assert_eq!(count(text), count("x"), "{format} of {text:?}");
        }
        assert!(!shown("junit", text).contains('\u{ffff}'));
        let document = shown("markdown", text);
        let prose: String = document.split("\n```").step_by(2).collect();
        for raw in ["<img", "](javascript", "`code`", "| cell |", "**b**"] {
            assert!(!prose.contains(raw), "{raw} in {prose}");
        }
    }
}

#[test]
fn checks_that_one_defect_blocks_share_one_entry_in_the_summary() {
    let blocked = |property| {
        let reason = vec![Code::DependsOn.with(["release.frees"])];
        Finding::new("redis-set-nx", property, Outcome::Inconclusive, reason)
    };
    let run = audit_with(["lease.crash", "release.late"].map(blocked).into());
    for (view, count) in [(SUMMARY, 1), (DETAILS, 2)] {
        let text = render_as("text", &run, view);
        assert_eq!(text.matches("because release.frees has a defect").count(), count, "{text}");
        assert!(text.contains("lease.crash") && text.contains("release.late"), "{text}");
    }
}

/// A missing lock, as the audit of an application reports it, and a worse and a milder defect of
/// other causes.
fn application() -> RunResult {
    let found = |property, result, messages: &[Message]| {
        Finding::new("redis-set-nx", property, result, messages.to_vec())
    };
    let oversold = [Code::Violated.with(["oversell", "2 orders"]), Code::NoLockCommand.into()];
    let skipped = [Code::DependsOn.with(["race.commit"])];
    audit_with(vec![
        found("holder.crash", Outcome::Defect, &[Code::UnitsUnsold.with([5, 0, 1, 0])]),
        found("race.interleaved", Outcome::Defect, &oversold),
        found("race.commit", Outcome::Defect, &oversold),
        found("holder.slow", Outcome::Inconclusive, &skipped),
        found("lock-server.down", Outcome::Inconclusive, &skipped),
    ])
}

#[test]
fn the_conclusion_has_each_cause_once_and_the_worst_first() {
    let text = render_as("text", &application(), SUMMARY);
    insta::assert_snapshot!(text.split_once("\n── ").unwrap().0);
    assert_eq!(text.matches("── DEFECT").count(), 2, "{text}");
    assert!(!text.contains("── INCONCLUSIVE"), "{text}");
}

#[test]
fn accepting_a_defect_does_not_accept_what_it_kept_from_being_tested() {
    let fails = |accepted: &[&str]| {
        let mut run = application();
        let accept =
            accepted.iter().map(|property| json!({ "property": property, "reason": "known" }));
        run.scenario.audit.as_mut().unwrap().policy.accept =
            serde_json::from_value(accept.collect()).unwrap();
        run.attach_audit(run.audit());
        let junit = render_as("junit", &run, SUMMARY);
        assert_eq!(junit.matches("<skipped message=\"[accepted: known]").count(), accepted.len());
        run.audit().iter().any(Finding::fails)
    };
    let all =
        ["holder.crash", "race.interleaved", "race.commit", "holder.slow", "lock-server.down"];
    assert!(fails(&all[..3]) && !fails(&all));
}

#[test]
fn a_finding_that_was_saved_without_its_consequence_gets_one() {
    let mut saved: Value = render_as("json", &application(), SUMMARY).parse().unwrap();
    saved["audit"][0]
        .as_object_mut()
        .unwrap()
        .retain(|key, _| key != "consequence" && key != "trigger");
    assert_eq!(
        file::parse(saved.to_string().as_bytes()).unwrap().assessed_audit(),
        application().audit()
    );
}

#[test]
fn a_comparison_passes_only_if_both_audits_tested_the_same() {
    let of = |properties: &[&str]| {
        audit_with(properties.iter().map(|id| finding(id, Outcome::Pass)).collect())
    };
    let passes =
        |base, candidate| AuditComparison::new(&of(base), &of(candidate)).unwrap().passes();
    let one = &["lease.ends"][..];
    let both = &["lease.ends", "release.late"][..];
    assert!(passes(one, both) && !passes(both, one) && !passes(&[], one));
}
