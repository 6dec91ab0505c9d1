//! Windows that serve nothing, and final states that cannot be read.

use super::*;

/// A trial whose warm-up has 100 contended holds. Its window then has ten operations that end with
/// `outcome`, after an acquire that succeeds if `locked`.
fn after_warm_up(overlap: Nanos, locked: bool, outcome: Outcome) -> TrialResult {
    with_fault(None, overlap, locked, outcome)
}

/// Like `after_warm_up`, with a fault at this time into the window.
fn with_fault(after: Option<Nanos>, overlap: Nanos, locked: bool, outcome: Outcome) -> TrialResult {
    with_operations(after, overlap, &[Scripted { queued: 0, locked, outcome }; 10])
}

/// An operation that starts in the window.
#[derive(Clone, Copy)]
struct Scripted {
    /// How long before its start it was scheduled.
    queued: Nanos,
    locked: bool,
    outcome: Outcome,
}

/// Like `with_fault`, with these operations, which start 10 ms apart.
fn with_operations(after: Option<Nanos>, overlap: Nanos, ops: &[Scripted; 10]) -> TrialResult {
    let start = BEGIN + 2 * SECOND;
    let mut facts = TrialFacts { window_start: start, window_end: start + SECOND, ..facts(110) };
    facts.injections.extend(after.map(|after| {
        let fault = serde_json::json!({
            "fault": "pause-server", "target": "redis", "planned": start + after,
            "begun": start + after, "ended": start + SECOND, "proof": "it stopped",
        });
        serde_json::from_value::<history::injection::Injection>(fault).unwrap()
    }));

    let agent = &mut facts.agents[0];
    agent.histories.push("history-1.lbh".to_owned());
    agent.request_errors.add("acquire", "BUSY", 1);
    agent.request_errors.add("resource", "READONLY", 9);

    let folder = trial(100, overlap, &facts);
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 1, strategy: "redis-lua" };
    let header = Header::of_this_process(&origin).unwrap();
    let mut writer = HistoryWriter::create(&folder.path().join("history-1.lbh"), &header).unwrap();
    for (round, &Scripted { queued, locked, outcome }) in (0..).zip(ops) {
        let op = OpId::new(2, round);
        let begin = start + round * 10_000_000;
        let mut push = |after, kind, outcome, arg| {
            let at = begin + after;
            writer.push(Event { at, op, key: 0, kind, outcome, flags: 0, arg, seq: 0 });
        };
        push(0, EventKind::Start, StepOutcome::Ok, begin - queued);
        push(1_000, EventKind::AcquireCall, StepOutcome::Ok, 0);
        if locked {
            push(2_000, EventKind::AcquireReturn, StepOutcome::Ok, begin + 1_000);
            push(3_000, EventKind::ReleaseCall, StepOutcome::Ok, 0);
            push(4_000, EventKind::ReleaseReturn, StepOutcome::Ok, Released::Removed as u64);
        } else {
            push(2_000, EventKind::AcquireReturn, StepOutcome::Fail, 0);
        }
        push(5_000, EventKind::Finish, StepOutcome::Ok, outcome as u64);
    }
    writer.finish().unwrap();

    check_trial(folder.path()).unwrap().result
}

#[test]
fn a_window_that_served_nothing_is_unknown_and_names_the_cause() {
    let failed = "10 operations failed; most frequent error: READONLY";
    for (locked, outcome, cause) in [
        (true, Outcome::Error, failed),
        (false, Outcome::Error, failed),
        (true, Outcome::Unknown, failed),
        (false, Outcome::Denied, "10 acquires timed out or were denied"),
        (true, Outcome::Cancelled, "none was completed in it; measure longer"),
    ] {
        let result = after_warm_up(0, locked, outcome);
        let reason = format!("no request was served in the window: {cause}");
        assert_eq!(result.findings[0].verdict, Verdict::Unknown);
        assert_eq!(result.findings[0].reason, Some(reason.into()));
        assert!(!result.figures.uncontended);
    }
}

#[test]
fn rejections_are_served_and_a_violation_stands() {
    let verdict = |overlap, outcome| after_warm_up(overlap, true, outcome).findings[0].verdict;
    assert_eq!(verdict(0, Outcome::Refused), Verdict::Valid);
    assert_eq!(verdict(1_000_000, Outcome::Error), Verdict::Violated);
}

#[test]
fn a_fault_excuses_only_the_failures_after_it() {
    let blames_window = |after| {
        let found = with_fault(Some(after), 0, true, Outcome::Error).findings.remove(0);
        found.reason.is_some_and(|reason| reason.starts_with("no request was served"))
    };
    assert_eq!([0, SECOND / 2].map(blames_window), [false, true]);
}

#[test]
fn work_of_the_warm_up_that_outlives_a_fault_excuses_earlier_failures() {
    let blames_window = |position: usize| {
        let mut ops = [Scripted { queued: 0, locked: true, outcome: Outcome::Error }; 10];
        ops[position] = Scripted { queued: SECOND, locked: true, outcome: Outcome::Granted };
        let found = with_operations(Some(SECOND / 20), 0, &ops).findings.remove(0);
        found.reason.is_some_and(|reason| reason.starts_with("no request was served"))
    };
    assert_eq!([0, 9].map(blames_window), [true, false]);
}

#[test]
fn a_failed_check_quotes_its_error() {
    let checks = vec![Check::Leak, Check::LostUpdate, Check::Balance];
    let folder = trial(100, 0, &TrialFacts { checks, ..facts(100) });
    let errors = r#"{"resource": "LOADING", "leftovers": "error 1064"}"#;
    std::fs::write(folder.path().join(CHECK_ERRORS_FILE), errors).unwrap();
    let findings = check_trial(folder.path()).unwrap().result.findings;
    assert!(findings.len() >= 2, "{findings:?}");
    for Finding { kind, reason, .. } in findings {
        let error = if kind == ViolationKind::Leak { "error 1064" } else { "LOADING" };
        assert!(reason.unwrap().ends_with(&format!("failed with: {error}")), "{kind:?}");
    }
}
