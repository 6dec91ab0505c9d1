//! Trials for tests, in which each worker runs one scripted operation.

use std::path::Path;

use history::event::{Event, EventKind, Nanos, OpId, Outcome, StepOutcome};
use history::marks::user_mark::UserMark;
use history::sleeps::Sleeps;
use history::trial::{AgentFacts, TrialFacts};
use history::writer::HistoryWriter;
use history::{Header, Origin};
use serde_json::{Value, json};

use super::{AFTERMATH_FILE, TRIAL_FILE, check_trial};
use crate::check::over_time::terms::{USERS_FILE, UserTerms};
use crate::check::trial_result::TrialMetrics;

pub(crate) const BEGIN: Nanos = 1_000_000_000;
pub(crate) const MS: Nanos = 1_000_000;

/// One operation on key 0. Its times are milliseconds from the start of the window.
#[derive(Clone, Copy, Default)]
pub(crate) struct Op {
    pub(crate) scheduled: u64,
    pub(crate) called: u64,
    pub(crate) returned: u64,
    /// When it called release, which takes 1 ms; `None` if it timed out.
    pub(crate) released: Option<u64>,
    pub(crate) work: Option<u64>,
    pub(crate) flags: u16,
    pub(crate) sleeps: Sleeps,
    pub(crate) user: Option<UserMark>,
}

pub(crate) fn holder(called: u64, returned: u64, released: u64) -> Op {
    Op { scheduled: called, called, returned, released: Some(released), ..Op::default() }
}

fn record(directory: &Path, ops: &[Op]) {
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 0, strategy: "redis-lua" };
    let header = Header::of_this_process(&origin).unwrap();
    let mut writer = HistoryWriter::create(&directory.join("history-0.lbh"), &header).unwrap();

    let time = |ms: u64| BEGIN + ms * MS;
    for (worker, op) in (0..).zip(ops) {
        let id = OpId::new(worker, 0);
        let mut push = |ms, kind, outcome, arg, seq| {
            let flags = op.flags;
            let event = Event { at: time(ms), op: id, key: 0, kind, outcome, flags, arg, seq };
            if kind == EventKind::Finish
                && let Some(mark) = op.user
            {
                writer.push(mark.before(&event));
            }
            writer.push(event);
        };
        let ok = StepOutcome::Ok;
        push(op.called, EventKind::Start, ok, time(op.scheduled), time(op.scheduled));
        push(op.called, EventKind::AcquireCall, ok, 0, 0);

        if let Some(released) = op.released {
            push(op.returned, EventKind::AcquireReturn, ok, time(op.called), 0);
            push(released, EventKind::ReleaseCall, ok, op.work.map_or(0, |ms| ms * MS), 0);
            push(released + 1, EventKind::ReleaseReturn, ok, 0, 0);
            push(released + 1, EventKind::Finish, ok, Outcome::Granted as u64, op.sleeps.pack());
        } else {
            push(op.returned, EventKind::AcquireReturn, StepOutcome::Fail, 0, 0);
            push(op.returned, EventKind::Finish, ok, Outcome::Denied as u64, op.sleeps.pack());
        }
    }
    writer.finish().unwrap();
}

/// The facts of a trial of `ops` in one instance, with a window of `length_ms`.
pub(crate) fn facts(ops: &[Op], length_ms: u64) -> TrialFacts {
    let agent = AgentFacts { histories: vec!["history-0.lbh".to_owned()], ..AgentFacts::default() };
    TrialFacts {
        window_start: BEGIN,
        window_end: BEGIN + length_ms * MS,
        workers: u32::try_from(ops.len()).unwrap(),
        agents: vec![agent],
        ..TrialFacts::new("run", "cell")
    }
}

/// Saves the trial, and checks it.
pub(crate) fn measure(ops: &[Op], facts: &TrialFacts, terms: &UserTerms) -> TrialMetrics {
    measure_with(ops, facts, terms, &json!({}))
}

/// Like [`measure`], with this final state of the resource.
pub(crate) fn measure_with(
    ops: &[Op],
    facts: &TrialFacts,
    terms: &UserTerms,
    aftermath: &Value,
) -> TrialMetrics {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path();
    record(path, ops);
    std::fs::write(path.join(TRIAL_FILE), serde_json::to_vec(facts).unwrap()).unwrap();
    std::fs::write(path.join(USERS_FILE), serde_json::to_vec(terms).unwrap()).unwrap();
    std::fs::write(path.join(AFTERMATH_FILE), aftermath.to_string()).unwrap();
    check_trial(path).unwrap().result.figures
}
