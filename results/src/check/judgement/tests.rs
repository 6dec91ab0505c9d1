use std::collections::BTreeMap;

use super::*;
use crate::history::event::{Event, EventKind, OpId, Outcome, Released, StepOutcome};
use crate::history::host::HostFacts;
use crate::history::trial::{AgentFacts, Check};
use crate::history::verdict::{Verdict, ViolationKind};
use crate::history::writer::HistoryWriter;
use crate::history::{Header, Origin};
use crate::metrics::latency::{LatencyKind, Tag};

const BEGIN: Nanos = 1_000_000_000;
const SECOND: Nanos = 1_000_000_000;

fn facts(finished: u64) -> TrialFacts {
    TrialFacts {
        format: 1,
        run: "run".to_owned(),
        cell: "cell".to_owned(),
        trial: 1,
        window_start: BEGIN,
        window_end: BEGIN + 2 * SECOND,
        workers: 2,
        keys: 1,
        open_load: false,
        scheduled: None,
        slo_response_ns: Some(80_000_000),
        checks: vec![Check::MutualExclusion],
        counted: vec![ViolationKind::MutualExclusion],
        agents: vec![AgentFacts {
            agent: 0,
            histories: vec!["history-0.lbh".to_owned()],
            lost: None,
            obituary: None,
            cpu_us: Some(100_000),
            finished: Some(finished),
            errors: BTreeMap::new(),
            scripts_reloaded: 0,
            requests: None,
            ..AgentFacts::default()
        }],
        servers: BTreeMap::new(),
        renewed_lease_ns: None,
        driver: None,
        driver_cpu_us: None,
        servers_seen: None,
        partial: None,
        injections: Vec::new(),
        host: HostFacts::default(),
    }
}

fn writer(directory: &Path) -> HistoryWriter {
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 0, strategy: "redis-lua" };
    let header = Header::of_this_process(&origin).unwrap();
    HistoryWriter::create(&directory.join("history-0.lbh"), &header).unwrap()
}

/// Two workers take turns for `rounds`, 10 ms each; `overlap` makes each come 1 ms early.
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
fn a_trial_is_judged_from_its_files() {
    let folder = trial(100, 0, &facts(100));
    let Judgement { result, latencies } = judge(folder.path()).unwrap();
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
fn an_overlap_is_convicted_and_no_hand_over() {
    let folder = trial(100, 1_000_000, &facts(100));
    let result = judge(folder.path()).unwrap().result;
    assert_eq!(result.findings[0].verdict, Verdict::Violated);
    assert_eq!(
        (result.figures.hand_overs.to_waiter, result.figures.hand_overs.overlapped),
        (0, 99)
    );
    assert_eq!(result.figures.ceiling, None);
}

#[test]
fn books_that_do_not_balance_are_told() {
    let folder = trial(100, 0, &facts(101));
    let imbalance = judge(folder.path()).unwrap().result.imbalance.unwrap();
    assert!(imbalance.contains("101") && imbalance.contains("100"), "{imbalance}");
}

/// Worker 0 has the lock for 10 ms and worker 1 begins `after` so many; the register tells the latter that somebody is there.
/// Whether it saw the former leave is `left`.
fn meeting(after: Nanos, left: StepOutcome) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let mut writer = writer(folder.path());
    for (worker, begin, others, left) in [(0, 0, 0, left), (1, after, 1, StepOutcome::Ok)] {
        let mut push = |after: Nanos, kind, outcome, arg| {
            let (at, op) = (BEGIN + (begin + after) * 1_000_000, OpId::new(worker, 0));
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
    judge(folder.path()).unwrap().result.imbalance
}

#[test]
fn a_register_that_sees_somebody_whom_the_histories_do_not_know_is_told() {
    let told = meeting(20, StepOutcome::Ok).unwrap();
    assert!(told.contains("during 1 operations") && told.contains("worker 1"), "{told}");
    assert_eq!(meeting(5, StepOutcome::Ok), None, "they had the lock together");
    assert_eq!(meeting(20, StepOutcome::Info), None, "the first may be there for ever");
}

#[test]
fn an_overlap_that_the_clocks_may_have_made_convicts_nobody() {
    let count = |clock_step_back_ns| {
        let host = HostFacts { clock_step_back_ns, ..HostFacts::default() };
        let folder = trial(100, 1_000_000, &TrialFacts { host, ..facts(100) });
        judge(folder.path()).unwrap().result.findings[0].count
    };
    assert_eq!((count(400_000), count(600_000)), (99, 0), "each lasts for half a millisecond");
}

#[test]
fn a_clock_that_was_set_leaves_open_what_was_not_seen() {
    let verdict = |overlap| {
        let host = HostFacts { anomaly: Some("it slept".to_owned()), ..HostFacts::default() };
        let folder = trial(100, overlap, &TrialFacts { host, ..facts(100) });
        let found = judge(folder.path()).unwrap().result.findings.remove(0);
        (found.verdict, found.reason)
    };
    assert_eq!(verdict(0), (Verdict::Unknown, Some("it slept".to_owned())));
    assert_eq!(verdict(1_000_000), (Verdict::Violated, None));
}

#[test]
fn the_dead_come_to_no_end_of_their_own() {
    let mut facts = facts(100);
    let agent = &mut facts.agents[0];
    (agent.obituary, agent.finished) = (Some("was killed by SIGKILL".to_owned()), None);
    let result = judge(trial(100, 0, &facts).path()).unwrap().result;
    assert!(result.partial.unwrap().contains("agent 0 was reported as killed"));
    assert_eq!(result.findings[0].verdict, Verdict::Unknown);
}

#[test]
fn a_judgement_comes_back_as_it_was_saved() {
    let folder = trial(100, 0, &facts(100));
    let judgement = judge(folder.path()).unwrap();
    assert!(!folder.path().join(RESULT_FILE).exists());
    save(folder.path(), &judgement).unwrap();
    let loaded = load(folder.path()).unwrap();
    assert_eq!(loaded.result, judgement.result);
    for (tag, samples) in judgement.latencies.iter() {
        assert_eq!(loaded.latencies.percentiles(tag).unwrap(), samples.percentiles(), "{tag}");
    }
}

#[test]
fn files_that_are_not_what_they_should_be_are_told() {
    let folder = trial(2, 0, &facts(2));
    let judgement = judge(folder.path()).unwrap();
    save(folder.path(), &judgement).unwrap();
    std::fs::write(folder.path().join(LATENCY_FILE), "nonsense\n").unwrap();
    assert!(matches!(load(folder.path()), Err(JudgeError::Histograms { .. })));
    std::fs::write(folder.path().join(TRIAL_FILE), "{}").unwrap();
    assert!(matches!(judge(folder.path()), Err(JudgeError::Malformed { .. })));
    std::fs::remove_file(folder.path().join(TRIAL_FILE)).unwrap();
    assert!(matches!(judge(folder.path()), Err(JudgeError::File { .. })));
    let mut endless = facts(2);
    endless.window_end = u64::MAX;
    let folder = trial(2, 0, &endless);
    assert!(matches!(judge(folder.path()), Err(JudgeError::Figures(_))));
}
