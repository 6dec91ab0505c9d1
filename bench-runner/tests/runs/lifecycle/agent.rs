//! The agent process against a real server: its reports, its histories and its shutdown.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use agents::agent::protocol::{Assignment, Done, Order, Report};
use generator::schedule::due_within;
use history::event::{Event, EventKind, Outcome, flags};
use history::reader::HistoryReader;
use plan::load::{Arrivals, Load, Spread};
use plan::{Clients, Lock};
use serde_json::{Value, json};
use strategies::clock::Moment;
use test_servers::RedisServer;

use crate::support::promised;

const SECOND: u64 = 1_000_000_000;

/// A server whose password must not appear in any output.
fn with_password() -> RedisServer {
    RedisServer::start(&["--requirepass", "canary"])
}

/// `lockbench agent`, killed on drop.
struct Agent {
    child: Child,
    output: BufReader<ChildStdout>,
}

impl Agent {
    fn start(assignment: &Assignment) -> Self {
        let mut child = Command::new(env!("CARGO_BIN_EXE_lockbench"))
            .arg("agent")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the agent starts");
        let output = BufReader::new(child.stdout.take().expect("it is piped"));
        let mut agent = Self { child, output };
        agent.send_line(&serde_json::to_string(assignment).expect("plain JSON"));
        agent
    }

    fn send_line(&mut self, line: &str) {
        let input = self.child.stdin.as_mut().expect("it is piped");
        writeln!(input, "{line}").expect("the agent listens");
    }

    fn order(&mut self, order: &Order) {
        self.send_line(&serde_json::to_string(order).expect("plain JSON"));
    }

    fn receive(&mut self) -> Option<Report> {
        let mut line = String::new();
        self.output.read_line(&mut line).expect("the agent speaks");
        assert!(!line.contains("canary"), "a secret in {line}");
        (!line.is_empty()).then(|| serde_json::from_str(&line).expect("a report"))
    }

    /// Waits until the agent is ready, orders it to start, and returns the start time.
    fn begin(&mut self) -> Moment {
        assert_eq!(self.receive(), Some(Report::Ready));
        let start = Moment::now() + Duration::from_millis(50);
        self.order(&Order::Start(start.0));
        start
    }

    /// Starts an agent on `assignment`, and waits for its first acquisition.
    fn at_work(assignment: &Assignment) -> Self {
        prepare(assignment);
        let mut agent = Self::start(assignment);
        agent.begin();
        while !matches!(agent.receive(), Some(Report::Progress(progress)) if progress.granted > 0) {
        }
        agent
    }

    /// Waits for the final report.
    fn done(&mut self) -> Done {
        loop {
            match self.receive().expect("a last word") {
                Report::Progress(_) => {}
                Report::Done(done) => return done,
                other => panic!("{other:?}"),
            }
        }
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn assignment(redis: &RedisServer, directory: &Path) -> Assignment {
    Assignment {
        format: 1,
        run: "run".into(),
        cell: "cell".into(),
        trial: 1,
        agent: 0,
        clients: Clients { agents: 1, instances: 2, workers: 4 },
        instances: vec![0, 1],
        strategy: "redis-lua".into(),
        strategy_options: Value::Null,
        workload: "seckill".into(),
        workload_options: json!({ "items": 2, "stock": 1_000_000, "work": "200us" }),
        load: Load::Closed { think: Duration::ZERO, spread: Spread::None },
        caller: "deadline".into(),
        guard: "none".into(),
        lock: Lock {
            lease: Duration::from_secs(2),
            renewed: false,
            patience: Duration::from_millis(500),
        },
        redis: Some(redis.url_as(":canary")),
        redis_quorum: Vec::new(),
        services: BTreeMap::new(),
        witness: Some(redis.url_as(":canary")),
        folder: directory.to_owned(),
        lock_prefix: "t:lock".into(),
        register_prefix: "t:reg".into(),
        seed: 42,
        directory: directory.to_owned(),
        warmup_ns: SECOND / 5,
        measure_ns: SECOND,
        drain_ns: SECOND / 2,
    }
}

/// Initialises the protected resource, as the controller would.
fn prepare(assignment: &Assignment) {
    let entry = workloads::catalog::find(&assignment.workload).expect("it exists");
    let workload = (entry.build)(&assignment.workload_options).expect("good options");
    let setup = workloads::register::RegisterSetup {
        witness: strategies::strategy::ServerAddress::new(assignment.witness.clone().expect("one")),
        prefix: assignment.register_prefix.clone(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.expect("a runtime").block_on(workload.prepare(&setup)).expect("the witness answers");
}

/// The numbers of started and finished operations in the histories of `directory`, and the count of each outcome.
fn read(directory: &Path) -> (u64, u64, [u64; 6]) {
    let mut starts = 0;
    let mut ends = 0;
    let mut outcomes = [0; 6];
    for instance in 0..2 {
        let path = directory.join(format!("history-{instance}.lbh"));
        let reader = HistoryReader::open(&path).expect("a readable history");
        for event in reader {
            match event.kind {
                EventKind::Start => starts += 1,
                EventKind::Finish => {
                    ends += 1;
                    outcomes[usize::try_from(event.arg).expect("a code")] += 1;
                }
                _ => {}
            }
        }
    }
    (starts, ends, outcomes)
}

/// The start events in the histories of `directory`: those with `flag`, and those without.
fn starts(directory: &Path, flag: u16) -> (Vec<Event>, Vec<Event>) {
    let history = |instance| {
        let path = directory.join(format!("history-{instance}.lbh"));
        HistoryReader::open(&path).expect("a readable history")
    };
    let events = [0, 1].into_iter().flat_map(history);
    let starts = events.filter(|event| event.kind == EventKind::Start);
    starts.partition(|start| start.flags & flag != 0)
}

/// Twenty operations within the first second, and none afterwards.
fn twenty() -> Load {
    let each = Duration::from_secs(1);
    Load::Steps { rates: vec![20.0, 0.0], each, arrivals: Arrivals::Uniform }
}

#[test]
fn closed_loop_load_is_generated_and_recorded() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment { measure_ns: 120 * SECOND, ..assignment(&redis, folder.path()) };
    prepare(&assignment);
    let mut agent = Agent::start(&assignment);
    agent.begin();
    for count in 1.. {
        let Some(Report::Progress(progress)) = agent.receive() else {
            panic!("it ended after {count} reports")
        };
        if count >= 2 && progress.granted > 50 {
            break;
        }
    }
    agent.order(&Order::Stop);
    let done = agent.done();
    assert!(agent.child.wait().expect("it ends").success());
    assert_eq!(done.histories, ["history-0.lbh", "history-1.lbh"]);
    assert_eq!((done.scheduled, done.recording_stopped.clone()), (None, None));
    assert!(done.errors.is_empty(), "{:?}", done.errors);
    assert!(done.cpu_us > 0, "no CPU time");
    let (starts, ends, outcomes) = read(folder.path());
    assert_eq!(starts, ends);
    assert_eq!(done.outcomes.values().sum::<u64>(), starts);
    assert_eq!(done.outcomes["granted"], outcomes[Outcome::Granted as usize]);
    assert!(done.outcomes["granted"] > 50, "{:?}", done.outcomes);
}

#[test]
fn wake_ups_are_counted_by_cause() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment {
        strategy: "redisson-lock".into(),
        workload: "lock-only".into(),
        workload_options: json!({ "keys": 1, "hold": "1ms" }),
        ..assignment(&redis, folder.path())
    };
    let mut agent = Agent::start(&assignment);
    agent.begin();
    let done = agent.done();
    let woken = done.wake_ups.message + done.wake_ups.lease_end;
    assert!(done.wake_ups.message > 0, "eight callers want one lock: {done:?}");
    assert!(woken <= done.outcomes.values().sum(), "{done:?}");
}

#[test]
fn every_scheduled_operation_is_accounted_for() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment {
        strategy: "control-in-process".into(),
        workload: "lock-only".into(),
        workload_options: Value::Null,
        load: Load::Constant { rate: 1000.0, arrivals: Arrivals::Uniform },
        drain_ns: 5 * SECOND,
        ..assignment(&redis, folder.path())
    };
    let mut agent = Agent::start(&assignment);
    agent.begin();
    let done = agent.done();
    assert_eq!(done.scheduled, Some(1000), "one second at 1000/s");
    assert_eq!(
        due_within(&assignment, None, assignment.measure_ns),
        done.scheduled,
        "known without it, should it die"
    );
    let (starts, ends, _) = read(folder.path());
    assert_eq!((starts, ends), (1200, 1200), "with the warm-up");
    assert_eq!(done.outcomes.values().sum::<u64>(), 1200);
}

#[test]
fn unserved_operations_are_cancelled_and_recorded() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment {
        strategy: "control-in-process".into(),
        workload: "lock-only".into(),
        workload_options: json!({ "hold": "100ms" }),
        load: Load::Constant { rate: 1000.0, arrivals: Arrivals::Poisson },
        ..assignment(&redis, folder.path())
    };
    let mut agent = Agent::start(&assignment);
    agent.begin();
    let done = agent.done();
    let (starts, ends, outcomes) = read(folder.path());
    assert_eq!(starts, ends);
    assert_eq!(done.outcomes.values().sum::<u64>(), starts);
    assert!(starts.abs_diff(1200) < 200, "{starts} of about 1200");
    assert!(outcomes[Outcome::Cancelled as usize] > 500, "{outcomes:?}");
}

#[test]
fn retry_pause_does_not_block_the_worker() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    test_servers::ask::<()>(&redis.url_as(":canary"), &["SET", "t:lock:0", "a stranger"]);
    let usual = assignment(&redis, folder.path());
    let assignment = Assignment {
        clients: Clients { agents: 1, instances: 2, workers: 1 },
        workload_options: json!({ "stock": 1_000_000, "retries": 2, "retry-pause": "3s" }),
        load: twenty(),
        lock: Lock { patience: Duration::ZERO, ..usual.lock },
        warmup_ns: 0,
        measure_ns: 10 * SECOND,
        ..usual
    };
    prepare(&assignment);
    let mut agent = Agent::start(&assignment);
    let begin = agent.begin();
    let done = agent.done();
    assert_eq!((done.outcomes["denied"], done.scheduled), (60, Some(60)), "{:?}", done.outcomes);
    let (retries, firsts) = starts(folder.path(), flags::RETRY);
    assert_eq!((retries.len(), firsts.len()), (40, 20));
    assert!(retries.iter().all(|start| start.at >= begin.0 + 3 * SECOND), "somebody did not pause");
    // If the worker slept through the retry pauses, the next buyer would queue for six seconds.
    let queued = firsts.iter().map(|start| start.at - start.seq).max();
    assert!(queued < Some(9 * SECOND / 2), "{queued:?} ns");
}

#[test]
fn duplicate_submission_stores_one_order() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let usual = assignment(&redis, folder.path());
    let assignment = Assignment {
        strategy: "control-in-process".into(),
        workload_options: json!({ "stock": 1_000_000, "duplicates": 1.0 }),
        load: twenty(),
        lock: Lock { patience: Duration::from_secs(10), ..usual.lock },
        warmup_ns: 0,
        measure_ns: 2 * SECOND,
        drain_ns: 5 * SECOND,
        ..usual
    };
    prepare(&assignment);
    let mut agent = Agent::start(&assignment);
    agent.begin();
    let done = agent.done();
    let ended = ["granted", "refused"].map(|outcome| done.outcomes[outcome]);
    assert_eq!((ended, done.scheduled), ([20, 20], Some(40)), "{:?}", done.outcomes);
    let (doubles, firsts) = starts(folder.path(), flags::DOUBLE);
    assert_eq!((doubles.len(), firsts.len()), (20, 20));
}

#[test]
fn a_killed_agent_leaves_a_readable_history() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment { measure_ns: 60 * SECOND, ..assignment(&redis, folder.path()) };
    prepare(&assignment);
    let mut agent = Agent::start(&assignment);
    agent.begin();
    let granted = loop {
        if let Some(Report::Progress(progress)) = agent.receive()
            && progress.granted > 20
        {
            break progress.granted;
        }
    };
    agent.child.kill().expect("it still runs");
    agent.child.wait().expect("it is dead");
    let (starts, ends, _) = read(folder.path());
    assert!(starts >= granted && ends <= starts, "{starts} starts, {ends} ends, {granted} told");
}

#[test]
fn agent_exits_within_two_seconds_after_stdin_closes() {
    let redis = with_password();
    let folder = tempfile::tempdir().expect("a folder");
    let assignment = Assignment { measure_ns: 3_600 * SECOND, ..assignment(&redis, folder.path()) };
    let mut agent = Agent::at_work(&assignment);
    drop(agent.child.stdin.take());
    let asked = Moment::now();
    let done = agent.done();
    agent.child.wait().expect("it ends");
    assert!(Moment::now().since(asked) < promised(2));
    let (starts, ends, _) = read(folder.path());
    assert_eq!((starts, ends), (ends, done.outcomes.values().sum()));
}

#[test]
fn an_unreachable_server_is_named_without_secrets() {
    let folder = tempfile::tempdir().expect("a folder");
    let redis = with_password();
    let assignment = Assignment {
        redis: Some("redis://:canary@127.0.0.1:1/".into()),
        ..assignment(&redis, folder.path())
    };
    let mut agent = Agent::start(&assignment);
    let Some(Report::Failed(reason)) = agent.receive() else { panic!("it claims to be ready") };
    assert!(reason.contains("could not reach redis://127.0.0.1:1"), "{reason}");
    assert_eq!(agent.child.wait().expect("it ends").code(), Some(3));
}

mod slow {
    use super::*;

    #[test]
    fn stop_order_lets_running_operations_finish() {
        let redis = with_password();
        let folder = tempfile::tempdir().expect("a folder");
        let assignment =
            Assignment { measure_ns: 60 * SECOND, ..assignment(&redis, folder.path()) };
        let mut agent = Agent::at_work(&assignment);
        agent.order(&Order::Stop);
        let asked = Moment::now();
        let done = agent.done();
        let took = Moment::now().since(asked);
        assert!(took < promised(2), "{took:?}");
        assert_eq!(done.outcomes["cancelled"], 0, "{:?} after {took:?}", done.outcomes);
    }
}
