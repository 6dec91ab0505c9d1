//! Small synthetic histories with their expected verdicts. The first line of each file describes
//! its case.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use history::aftermath::Aftermath;
use history::event::OpId;
use history::host::{ClientStall, HostFacts};
use history::injection::Injection;
use history::marks::late_reply::LateReply;
use history::trial::{Check, TrialFacts};
use history::verdict::{Verdict, ViolationKind};
use results::analysis::assemble::assemble;
use results::checkers::all_findings;
use serde::Deserialize;
use serde_json::Value;

use crate::facts;

/// The test metadata on the first line of a golden history, next to the header fields.
#[derive(Deserialize)]
pub(crate) struct Golden {
    about: String,
    expect: Vec<Expected>,
    pub(crate) checks: Vec<Check>,
    pub(crate) workers: u32,
    pub(crate) aftermath: Aftermath,
    #[serde(default)]
    pub(crate) injections: Vec<Injection>,
}

#[derive(Deserialize)]
struct Expected {
    kind: ViolationKind,
    verdict: Verdict,
    count: u64,
}

pub(crate) fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/histories")
}

pub(crate) fn names() -> Vec<String> {
    let entries = std::fs::read_dir(directory()).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

pub(crate) fn golden(name: &str) -> Golden {
    let text = std::fs::read_to_string(directory().join(name)).unwrap();
    serde_json::from_str(text.lines().next().unwrap())
        .unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn golden_histories_get_their_verdicts() {
    let mut wrong = Vec::new();
    for name in names() {
        let golden = golden(&name);
        let facts =
            TrialFacts { injections: golden.injections, ..facts::of(&[&name], golden.workers) };
        let history = assemble(&directory(), &facts, golden.aftermath, &mut |_| {}).unwrap();
        let findings = all_findings(&golden.checks, &history);
        assert_eq!(findings.len(), golden.expect.len(), "{name}");
        for (expected, finding) in golden.expect.iter().zip(&findings) {
            let asked = (expected.kind, expected.verdict, expected.count);
            if asked != (finding.kind, finding.verdict, finding.count) {
                wrong.push(format!("{name} ({}): {finding:?}", golden.about));
            }
            assert_eq!(finding.verdict == Verdict::Unknown, finding.reason.is_some(), "{name}");
            assert_eq!(finding.count == 0, finding.violations.is_empty(), "{name}");
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn paused_waiter_is_neither_starved_nor_a_lost_wake_up() {
    let stopped = Injection {
        fault: "pause-client".to_owned(),
        target: "agent 0".to_owned(),
        planned: 0,
        begun: Some(0),
        ended: None,
        workers: Some(vec![(0, 9)]),
        proof: Some("it stood still".to_owned()),
        unproved: None,
        at_point: false,
        missed: None,
        away: false,
        back: None,
        degraded: None,
        cut: None,
    };
    for name in ["waiter_passed_over_by_101.jsonl", "waiter_was_not_woken.jsonl"] {
        let golden = golden(name);
        let count = |injections| {
            let facts = TrialFacts { injections, ..facts::of(&[name], golden.workers) };
            let aftermath = golden.aftermath.clone();
            let history = assemble(&directory(), &facts, aftermath, &mut |_| {}).unwrap();
            all_findings(&golden.checks, &history)[0].count
        };
        assert_eq!((count(Vec::new()), count(vec![stopped.clone()])), (1, 0), "{name}");
    }
}

#[test]
fn one_late_reply_explains_a_free_lock_but_several_rejections_do_not() {
    // The lock is free from 13 ms to 200 ms, and a waiter may sleep for 50 ms.
    let name = "waiter_was_not_woken.jsonl";
    let count = |replies_ms: &[(u64, u64)]| {
        let events = replies_ms.iter().map(|(sent, at)| {
            let reply = LateReply { key: 0, at: at * 1_000_000, length: (at - sent) * 1_000_000 };
            serde_json::to_string(&reply.event(OpId::new(2, 0))).unwrap()
        });
        let text = std::fs::read_to_string(directory().join(name)).unwrap();
        let text = text.replace(r#""end": 10"#, &format!(r#""end": {}"#, 10 + replies_ms.len()));
        let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
        lines.splice(7..7, events);

        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(name), lines.join("\n") + "\n").unwrap();
        let Golden { checks, workers, aftermath, .. } = golden(name);
        let history = assemble(folder.path(), &facts::of(&[name], workers), aftermath, &mut |_| {});
        all_findings(&checks, &history.unwrap())[0].count
    };

    assert_eq!(count(&[(10, 195)]), 0);
    assert_eq!(count(&[(3, 145)]), 1, "it then slept for 55 ms");
    assert_eq!(count(&[(10, 70), (75, 135), (140, 195)]), 1);
}

#[test]
fn host_stall_does_not_count_against_the_lock() {
    let name = "waiter_was_not_woken.jsonl";
    let golden = golden(name);
    let found = |standstills| {
        let host = HostFacts { standstills, ..HostFacts::default() };
        let facts = TrialFacts { host, ..facts::of(&[name], golden.workers) };
        let aftermath = golden.aftermath.clone();
        let history = assemble(&directory(), &facts, aftermath, &mut |_| {}).unwrap();
        all_findings(&golden.checks, &history)[0].verdict
    };
    // The lock was free from 13 to 200 ms, and the wake-up bound is 50 ms.
    let ms = |from: u64, to: u64| (from * 1_000_000, to * 1_000_000);
    assert_eq!(found(vec![ms(20, 100)]), Verdict::Violated);
    assert_eq!(found(vec![ms(300, 900)]), Verdict::Violated);
    assert_eq!(found(vec![ms(20, 170)]), Verdict::Unknown, "there was no other chance");
}

#[test]
fn a_stall_of_one_client_does_not_count_against_the_lock() {
    let name = "waiter_was_not_woken.jsonl";
    let golden = golden(name);
    let found = |from: u64, to: u64| {
        let mut facts = facts::of(&[name], golden.workers);
        let stall = ClientStall { worker: 0, from: from * 1_000_000, to: to * 1_000_000 };
        facts.agents[0].stalls.push(stall);
        let history =
            assemble(&directory(), &facts, golden.aftermath.clone(), &mut |_| {}).unwrap();
        all_findings(&golden.checks, &history)[0].verdict
    };
    assert_eq!([found(20, 100), found(20, 170)], [Verdict::Violated, Verdict::Unknown]);
}

/// The name of a check in `trial.json`.
fn name_of(check: &Check) -> String {
    match serde_json::to_value(check).unwrap() {
        Value::Object(options) => options.keys().next().unwrap().clone(),
        name => name.as_str().unwrap().to_owned(),
    }
}

#[test]
fn every_checker_has_a_valid_a_violated_and_an_unknown_history() {
    let mut seen: BTreeMap<String, Vec<Verdict>> = BTreeMap::new();
    for Golden { checks, expect, .. } in names().iter().map(|name| golden(name)) {
        for (check, expected) in checks.iter().zip(expect) {
            seen.entry(name_of(check)).or_default().push(expected.verdict);
        }
    }
    for (check, verdicts) in &seen {
        for verdict in [Verdict::Valid, Verdict::Violated, Verdict::Unknown] {
            assert!(verdicts.contains(&verdict), "no history where {check} says {verdict:?}");
        }
    }
    let files = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/checkers");
    let checkers = |folder| std::fs::read_dir(files.join(folder)).unwrap().count() - 1;
    assert_eq!(seen.len(), checkers("lock") + checkers("data"), "a file each, beside `mod.rs`");
}

#[test]
fn evidence_is_sorted_and_descriptions_have_durations() {
    let name = "two_holders_after_ttl.jsonl";
    let golden = golden(name);
    let history =
        assemble(&directory(), &facts::of(&[name], 2), golden.aftermath, &mut |_| {}).unwrap();
    let finding = &all_findings(&golden.checks, &history)[0];
    let violation = &finding.violations[0];
    assert_eq!((finding.within_lease, finding.past_lease), (0, 1));
    assert_eq!(
        violation.what,
        "operation 0 of worker 1 and operation 0 of worker 2 held key 0 together for 8.000 ms; the first lease had expired 1.000 ms \
         before the second acquisition"
    );
    assert!(violation.evidence.is_sorted_by_key(|event| event.at));
    assert!((2..=6).contains(&violation.evidence.len()));
}

#[test]
fn overlap_with_unknown_expiry_is_neither_within_nor_past_lease() {
    let name = "two_sessions_overlap.jsonl";
    let golden = golden(name);
    let facts = facts::of(&[name], golden.workers);
    let history = assemble(&directory(), &facts, golden.aftermath, &mut |_| {}).unwrap();
    let finding = &all_findings(&golden.checks, &history)[0];
    assert_eq!((finding.count, finding.within_lease, finding.past_lease), (1, 0, 0));
    let violation = &finding.violations[0];
    assert_eq!(violation.within_lease, None);
    assert!(violation.what.ends_with("; lease expiry is not recorded"), "{violation:?}");
}
