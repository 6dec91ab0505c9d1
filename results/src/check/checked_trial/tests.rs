mod paging;
mod unserved;

use history::event::{Event, EventKind, Nanos, OpId, Outcome, Released, StepOutcome};
use history::host::HostFacts;
use history::trial::{AgentFacts, Check};
use history::verdict::{Verdict, ViolationKind};
use history::writer::HistoryWriter;
use history::{Header, Origin};

use super::*;
use crate::metrics::latency::{LatencyKind, Tag};

const BEGIN: Nanos = 1_000_000_000;
const SECOND: Nanos = 1_000_000_000;

fn facts(finished: u64) -> TrialFacts {
    TrialFacts {
        window_start: BEGIN,
        window_end: BEGIN + 2 * SECOND,
        workers: 2,
        slo_response_ns: Some(80_000_000),
        checks: vec![Check::MutualExclusion],
        counted: vec![ViolationKind::MutualExclusion],
        agents: vec![AgentFacts {
            histories: vec!["history-0.lbh".to_owned()],
            cpu_us: Some(100_000),
            finished: Some(finished),
            ..AgentFacts::default()
        }],
        ..TrialFacts::new("run", "cell")
    }
}

fn writer(directory: &Path) -> HistoryWriter {
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 0, strategy: "redis-lua" };
    let header = Header::of_this_process(&origin).unwrap();
    HistoryWriter::create(&directory.join("history-0.lbh"), &header).unwrap()
}

/// Two workers alternate for `rounds` holds of 10 ms each. Every acquisition is `overlap`
/// nanoseconds early.
fn record(directory: &Path, rounds: u64, overlap: Nanos) {
    let mut writer = writer(directory);
    for round in 0..rounds {
        let op = OpId::new(u32::try_from(round % 2).unwrap(), round / 2);
        let granted = BEGIN + round * 10_000_000 - overlap;
        let begin = granted.saturating_sub(15_000_000).max(BEGIN);
        let release = BEGIN + (round + 1) * 10_000_000 - 500_000;
        let mut push = |at, kind, arg, seq| {
            let outcome = StepOutcome::Ok;
            writer.push(Event { at, op, key: 0, kind, outcome, flags: 0, arg, seq });
        };
        push(begin, EventKind::Start, begin, begin);
        push(begin + 1_000, EventKind::AcquireCall, 0, 0);
        push(granted.max(begin + 2_000), EventKind::AcquireReturn, begin + 1_000, 0);
        push(release, EventKind::ReleaseCall, 0, 0);
        push(release + 100_000, EventKind::ReleaseReturn, Released::Removed as u64, 0);
        push(release + 101_000, EventKind::Finish, Outcome::Granted as u64, 0);
    }
    writer.finish().unwrap();
}

fn trial(rounds: u64, overlap: Nanos, facts: &TrialFacts) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    record(folder.path(), rounds, overlap);
    describe(folder.path(), facts);
    folder
}

fn describe(folder: &Path, facts: &TrialFacts) {
    std::fs::write(folder.join(TRIAL_FILE), serde_json::to_vec(facts).unwrap()).unwrap();
    let aftermath = "{\"pools\":null,\"leftovers\":null}";
    std::fs::write(folder.join(AFTERMATH_FILE), aftermath).unwrap();
}

#[test]
fn trial_is_checked_from_its_files() {
    let folder = trial(100, 0, &facts(100));
    let CheckedTrial { result, latencies } = check_trial(folder.path()).unwrap();
    let figures = &result.figures;
    assert_eq!(result.imbalance, None);
    assert_eq!((figures.grants, figures.outcomes.granted), (100, 100));
    assert!((figures.throughput - 50.0).abs() < 1e-9);
    assert_eq!(figures.good, Some(100));
    assert_eq!(figures.series.granted, [100, 0]);
    assert!(figures.jain.unwrap() > 0.999);
    let hand_over = latencies.percentiles(Tag::whole(LatencyKind::HandOver)).unwrap();
    assert_eq!((hand_over.count, hand_over.max), (99, Some(500.0)));
    assert_eq!(result.findings[0].verdict, Verdict::Valid);
}

#[test]
fn overlap_is_a_violation_and_not_a_handoff() {
    let folder = trial(100, 1_000_000, &facts(100));
    let result = check_trial(folder.path()).unwrap().result;
    assert_eq!(result.findings[0].verdict, Verdict::Violated);
    assert_eq!(
        (result.figures.hand_overs.to_waiter, result.figures.hand_overs.overlapped),
        (0, 99)
    );
    assert_eq!(result.figures.ceiling, None);
}

#[test]
fn operation_count_mismatch_is_reported() {
    let folder = trial(100, 0, &facts(101));
    let imbalance = check_trial(folder.path()).unwrap().result.imbalance.unwrap();
    assert!(imbalance.contains("101") && imbalance.contains("100"), "{imbalance}");
}

/// Returns the consistency error, if any, of this trial: worker 0 holds the lock for 10 ms, and
/// worker 1 starts `after` ms and finds another client inside the resource. `left` is the outcome
/// of worker 0's exit from the resource.
fn consistency_error(after: Nanos, left: StepOutcome) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let mut writer = writer(folder.path());
    for (worker, begin, others, left) in [(0, 0, 0, left), (1, after, 1, StepOutcome::Ok)] {
        let mut push = |after: Nanos, kind, outcome, arg| {
            let at = BEGIN + (begin + after) * 1_000_000;
            let op = OpId::new(worker, 0);
            writer.push(Event { at, op, key: 0, kind, outcome, flags: 0, arg, seq: 0 });
        };
        push(0, EventKind::AcquireCall, StepOutcome::Ok, 0);
        push(1, EventKind::AcquireReturn, StepOutcome::Ok, BEGIN);
        push(2, EventKind::Enter, StepOutcome::Ok, others);
        push(9, EventKind::Exit, left, 0);
        push(11, EventKind::ReleaseCall, StepOutcome::Ok, 0);
        push(12, EventKind::ReleaseReturn, StepOutcome::Ok, Released::Removed as u64);
        push(13, EventKind::Finish, StepOutcome::Ok, Outcome::Granted as u64);
    }
    writer.finish().unwrap();
    describe(folder.path(), &facts(2));
    check_trial(folder.path()).unwrap().result.imbalance
}

#[test]
fn unexplained_resource_access_is_reported() {
    let message = consistency_error(20, StepOutcome::Ok).unwrap();
    assert!(message.contains("during 1 operations") && message.contains("worker 1"), "{message}");
    assert_eq!(consistency_error(5, StepOutcome::Ok), None, "they had the lock together");
    assert_eq!(consistency_error(20, StepOutcome::Info), None, "the first may be there for ever");
}

#[test]
fn overlap_within_clock_error_is_not_a_violation() {
    let count = |clock_step_back_ns| {
        let host = HostFacts { clock_step_back_ns, ..HostFacts::default() };
        let folder = trial(100, 1_000_000, &TrialFacts { host, ..facts(100) });
        check_trial(folder.path()).unwrap().result.findings[0].count
    };
    assert_eq!((count(400_000), count(600_000)), (99, 0), "each lasts for half a millisecond");
}

#[test]
fn clock_anomaly_makes_valid_unknown_but_keeps_violations() {
    let verdict = |overlap| {
        let host = HostFacts { anomaly: Some("it slept".to_owned()), ..HostFacts::default() };
        let folder = trial(100, overlap, &TrialFacts { host, ..facts(100) });
        let found = check_trial(folder.path()).unwrap().result.findings.remove(0);
        (found.verdict, found.reason)
    };
    assert_eq!(verdict(0), (Verdict::Unknown, Some("it slept".into())));
    assert_eq!(verdict(1_000_000), (Verdict::Violated, None));
}

#[test]
fn complete_history_of_a_killed_agent_makes_the_trial_partial() {
    let mut facts = facts(100);
    let agent = &mut facts.agents[0];
    (agent.obituary, agent.finished) = (Some("was killed by SIGKILL".to_owned()), None);
    let result = check_trial(trial(100, 0, &facts).path()).unwrap().result;
    assert!(result.partial.unwrap().contains("agent 0 was reported as killed"));
    assert_eq!(result.findings[0].verdict, Verdict::Unknown);
}

#[test]
fn result_round_trips_through_save_and_load() {
    let folder = trial(100, 0, &facts(100));
    let checked = check_trial(folder.path()).unwrap();
    assert!(!folder.path().join(RESULT_FILE).exists());
    save(folder.path(), &checked).unwrap();
    let loaded = load(folder.path()).unwrap();
    assert_eq!(loaded.result, checked.result);
    for (tag, samples) in checked.latencies.iter() {
        assert_eq!(loaded.latencies.percentiles(tag).unwrap(), samples.percentiles(), "{tag}");
    }
}

#[test]
fn invalid_files_are_reported() {
    let folder = trial(2, 0, &facts(2));
    let checked = check_trial(folder.path()).unwrap();
    save(folder.path(), &checked).unwrap();
    std::fs::write(folder.path().join(LATENCY_FILE), "nonsense\n").unwrap();
    assert!(matches!(load(folder.path()), Err(CheckError::Histograms { .. })));
    std::fs::write(folder.path().join(TRIAL_FILE), "{}").unwrap();
    assert!(matches!(check_trial(folder.path()), Err(CheckError::Malformed { .. })));
    std::fs::remove_file(folder.path().join(TRIAL_FILE)).unwrap();
    assert!(matches!(check_trial(folder.path()), Err(CheckError::File { .. })));
    let mut endless = facts(2);
    endless.window_end = u64::MAX;
    let folder = trial(2, 0, &endless);
    assert!(matches!(check_trial(folder.path()), Err(CheckError::Figures(_))));
}
