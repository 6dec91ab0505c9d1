use history::aftermath::Aftermath;
use history::books::{Account, Job, Move, Numbered, OrderFile, Pool, Run, Series, Transition};
use history::event::OpId;
use history::hold::Hold;
use history::injection::sample::pause;
use history::trial::{AgentFacts, ServerFacts};
use history::verdict::ViolationKind;

use super::*;
use crate::analysis::arrays::Arrays;
use crate::analysis::checker::Wait;
use crate::analysis::tally::Tally;

const MS: Nanos = 1_000_000;
const BEGIN: Nanos = 10 * SECOND;

fn facts() -> TrialFacts {
    TrialFacts {
        trial: 2,
        window_start: BEGIN,
        window_end: BEGIN + 2 * SECOND,
        workers: 4,
        open_load: true,
        scheduled: Some(4),
        slo_response_ns: Some(20 * MS),
        ..TrialFacts::new("run", "cell")
    }
}

/// An operation that calls acquire at `from` and holds the lock from `got` to `gave`, in
/// milliseconds since the start of the window.
fn operation(worker: u32, [from, got, gave]: [u64; 3]) -> Operation {
    let at = |ms: u64| BEGIN + ms * MS;
    Operation {
        op: OpId::new(worker, from),
        key: 0,
        flags: 0,
        intended: at(from),
        released: at(from),
        taken: at(from),
        acquire_call: at(from),
        acquire_return: at(got),
        acquired: StepOutcome::Ok,
        request_sent: at(from),
        valid_until: u64::MAX,
        token: 0,
        told_of_loss: 0,
        release_call: at(gave),
        release_return: at(gave) + 100_000,
        release: Some(history::event::Released::Removed),
        definite_end: at(gave),
        gave_up: false,
        again: None,
        finished: at(gave) + 101_000,
        outcome: Outcome::Granted,
    }
}

fn denied(worker: u32, [from, until]: [u64; 2]) -> Operation {
    let base = operation(worker, [from, until, until]);
    Operation {
        acquired: StepOutcome::Fail,
        release_call: 0,
        release_return: 0,
        release: None,
        definite_end: 0,
        finished: base.acquire_return + 1_000,
        outcome: Outcome::Denied,
        ..base
    }
}

fn measured(facts: &TrialFacts, operations: &[Operation]) -> (TrialMetrics, LatencySet) {
    let mut figures = MetricsCollector::new(facts).unwrap();
    for operation in operations {
        figures.operation(operation);
    }
    let mut holds: Vec<Hold> = operations.iter().filter_map(Hold::of).collect();
    holds.sort_by_key(|hold| hold.start);
    let mut waits: Vec<Wait> = operations
        .iter()
        .filter(|operation| operation.acquired == StepOutcome::Fail)
        .map(|operation| Wait {
            op: operation.op,
            key: 0,
            from: operation.acquire_call,
            to: operation.acquire_return,
            flags: operation.flags,
            perhaps: false,
            unanswered: false,
        })
        .collect();
    waits.sort_by_key(|wait| wait.from);
    let history = History {
        arrays: Arrays { holds: holds.into(), waits: waits.into(), ..Arrays::default() },
        workers: facts.workers,
        ..History::default()
    };
    figures.finish(&history)
}

#[test]
fn outcomes_count_by_scheduled_start_and_acquisitions_by_completion() {
    let mut early = operation(0, [0, 100, 110]);
    early.intended = BEGIN - MS;
    let late = operation(1, [1_990, 2_010, 2_020]);
    let (figures, _) = measured(&facts(), &[early, late, denied(2, [500, 700])]);
    assert_eq!((figures.outcomes.granted, figures.outcomes.denied), (1, 1));
    assert_eq!((figures.outside, figures.grants), (1, 1));
    assert!((figures.throughput - 0.5).abs() < 1e-9);
    assert_eq!((figures.series.granted, figures.series.denied), (vec![1, 0], vec![1, 0]));
}

#[test]
fn goodput_is_a_share_of_what_was_scheduled() {
    let (figures, _) = measured(
        &facts(),
        &[operation(0, [0, 1, 5]), operation(1, [0, 10, 30]), denied(2, [0, 2])],
    );
    assert_eq!((figures.good, figures.offered), (Some(1), 4));
    assert_eq!(figures.generator_saturated, ["only 3 of 4 scheduled operations were started"]);
}

#[test]
fn goodput_excludes_operations_that_lost_the_lock() {
    let gave_up = Operation { gave_up: true, ..operation(1, [10, 11, 15]) };
    let refused = Operation { flags: flags::STALE, ..operation(2, [20, 21, 25]) };
    let (figures, _) = measured(&facts(), &[operation(0, [0, 1, 5]), gave_up, refused]);
    assert_eq!((figures.good, figures.outcomes.granted), (Some(1), 3));
}

#[test]
fn dead_agent_lowers_goodput_without_saturation() {
    let mut facts = facts();
    facts.agents = vec![AgentFacts {
        histories: vec!["h".to_owned()],
        obituary: Some("killed by SIGKILL".to_owned()),
        ..AgentFacts::default()
    }];
    let (figures, _) = measured(&facts, &[operation(0, [0, 1, 5])]);
    assert_eq!((figures.good, figures.offered), (Some(1), 4));
    assert!(figures.generator_saturated.is_empty(), "{:?}", figures.generator_saturated);
}

#[test]
fn denied_and_granted_latencies_are_separate() {
    let (_, latencies) = measured(&facts(), &[operation(0, [0, 10, 30]), denied(1, [0, 2])]);
    let max = |kind, outcome| latencies.percentiles(Tag::new(kind, outcome)).unwrap().max;
    assert_eq!(max(LatencyKind::Wait, Outcome::Granted), Some(10_000.0));
    assert_eq!(max(LatencyKind::Wait, Outcome::Denied), Some(2_000.0));
    assert_eq!(max(LatencyKind::Response, Outcome::Granted), Some(30_100.0));
    assert_eq!(max(LatencyKind::Response, Outcome::Denied), Some(2_001.0));
    assert_eq!(max(LatencyKind::Hold, Outcome::Granted), Some(20_000.0));
}

#[test]
fn a_closed_load_has_neither_lag_nor_queue() {
    let closed = TrialFacts { open_load: false, scheduled: None, ..facts() };
    let (figures, latencies) = measured(&closed, &[operation(0, [0, 1, 5])]);
    assert_eq!(latencies.percentiles(Tag::whole(LatencyKind::Queue)), None);
    assert_eq!(latencies.percentiles(Tag::whole(LatencyKind::PacerLag)), None);
    assert_eq!(figures.offered, 1);
}

#[test]
fn handoffs_are_classified_as_waiter_barged_or_idle() {
    // Worker 1 waits from 2 and acquires at 11. Worker 2 arrives at 22, after the release at 20,
    // and overtakes worker 3, which waits from 15 and acquires at 31. Worker 0 then finds the lock
    // idle.
    let (figures, latencies) = measured(
        &facts(),
        &[
            operation(0, [0, 1, 10]),
            operation(1, [2, 11, 20]),
            operation(2, [22, 23, 30]),
            operation(3, [15, 31, 40]),
            operation(0, [100, 101, 110]),
        ],
    );
    let counts = figures.hand_overs;
    assert_eq!((counts.to_waiter, counts.barged, counts.idle, counts.overlapped), (2, 1, 1, 0));
    let hand_over = latencies.percentiles(Tag::whole(LatencyKind::HandOver)).unwrap();
    assert_eq!((hand_over.count, hand_over.max), (2, Some(1_000.0)));
    assert_eq!(figures.overtakes, 1);
    // The holds last 9, 9, 7, 9 and 9 ms; the contended handoffs take 1, 3 and 1 ms.
    let (possible, _) = figures.ceiling.unwrap();
    assert!((possible - 1e3 / (43.0 / 5.0 + 5.0 / 3.0)).abs() < 0.01, "{possible}");
}

#[test]
fn overtaking_a_denied_waiter_counts_as_barging() {
    let (figures, _) = measured(
        &facts(),
        &[operation(0, [0, 1, 10]), operation(1, [12, 13, 20]), denied(2, [5, 50])],
    );
    assert_eq!((figures.hand_overs.barged, figures.overtakes), (1, 1));
}

#[test]
fn unreleased_hold_has_no_handoff() {
    let mut dead = operation(0, [0, 1, 10]);
    (dead.release_call, dead.release_return, dead.release) = (0, 0, None);
    dead.outcome = Outcome::Unknown;
    let (figures, _) = measured(&facts(), &[dead, operation(1, [2, 500, 510])]);
    assert_eq!(figures.hand_overs, crate::run::HandOvers::default());
}

#[test]
fn time_split_and_throughput_limit_of_the_busiest_key() {
    let (figures, _) =
        measured(&facts(), &[operation(0, [0, 0, 500]), operation(1, [100, 600, 1_100])]);
    let split = figures.time_split.unwrap();
    assert!((split.work - 0.5).abs() < 1e-6, "{split:?}");
    assert!((split.hand_over - 0.05).abs() < 1e-6, "{split:?}");
    assert!((split.idle - 0.45).abs() < 1e-6, "{split:?}");
    let (possible, achieved) = figures.ceiling.unwrap();
    assert!((possible - 1.0 / 0.6).abs() < 1e-3 && (achieved - 1.0).abs() < 1e-9);
}

#[test]
fn fairness_counts_workers_that_got_nothing() {
    let all =
        [operation(0, [0, 1, 2]), operation(1, [3, 4, 5]), denied(2, [0, 5]), denied(3, [0, 5])];
    let closed = TrialFacts { open_load: false, ..facts() };
    assert_eq!(measured(&closed, &all[..2]).0.jain, Some(0.5));
    assert_eq!(measured(&facts(), &all).0.jain, Some(0.5));
    assert_eq!(measured(&facts(), &all[..2]).0.jain, Some(1.0), "an open load left two idle");
    let (none, _) = measured(&facts(), &[denied(0, [0, 30])]);
    assert_eq!((none.jain, none.longest_wait_ns), (None, Some(30 * MS)));
}

#[test]
fn each_second_has_its_faults_its_violations_and_its_cpu() {
    let mut facts = facts();
    facts.counted = vec![ViolationKind::MutualExclusion];
    facts.injections = vec![pause(BEGIN + SECOND + 5, Some(vec![(0, 0)]))];
    let agent = |used: [u64; 2]| AgentFacts {
        cpu_per_second_us: Some(used.to_vec()),
        ..AgentFacts::default()
    };
    facts.agents = vec![agent([30, 40]), agent([1, 2])];
    let overlaps = |kind| {
        let mut tally = Tally::new(kind);
        for at in [BEGIN - 1, BEGIN, BEGIN + SECOND + 7, BEGIN + SECOND + 8] {
            tally.overlap(at, None, || (String::new().into(), Vec::new()));
        }
        tally.conclude(&History::default(), &"".into())
    };
    let mut figures = MetricsCollector::new(&facts).unwrap();
    // The second kind does not count for the cell.
    figures
        .findings(&[ViolationKind::MutualExclusion, ViolationKind::PermitOverIssue].map(overlaps));
    let (figures, _) = figures.finish(&History::default());
    let series = figures.series;
    assert_eq!((series.violations, series.faults), (vec![1, 2], vec![0, 1]));
    assert_eq!(series.agent_cpu_us, Some(vec![31, 42]));
}

#[test]
fn unreported_costs_stay_unknown() {
    let mut facts = facts();
    let agent = AgentFacts {
        histories: vec!["h".to_owned()],
        cpu_us: Some(1_900_000),
        errors: [("lost".to_owned(), 2)].into(),
        ..AgentFacts::default()
    };
    facts.agents = vec![agent.clone(), AgentFacts { agent: 1, cpu_us: None, ..agent }];
    facts
        .servers
        .insert("redis".to_owned(), ServerFacts { commands: Some(10), ..ServerFacts::default() });
    facts.servers.insert(
        "witness".to_owned(),
        ServerFacts { cpu_us: Some(1_850_000), ..ServerFacts::default() },
    );
    let (figures, _) = measured(&facts, &[operation(0, [0, 1, 2])]);
    assert_eq!((figures.commands, figures.bytes, figures.agent_cpu_us), (Some(10), None, None));
    assert_eq!(figures.witness_saturated, Some(true));
    assert_eq!(figures.errors["lost"], 4);
    assert_eq!(figures.generator_saturated[0], "agent 0 used 0.95 of 1 cores");
}

#[test]
fn server_costs_use_acquisitions_between_counter_samples() {
    let mut facts = facts();
    facts.servers_seen = Some((BEGIN + 500 * MS, BEGIN + 2_300 * MS));
    let grants = [100, 600, 2_100, 2_400].map(|at| operation(0, [at - 1, at, at + 1]));
    let (figures, _) = measured(&facts, &grants);
    assert_eq!((figures.grants, figures.locks_seen), (2, Some(2)));
    let (figures, _) = measured(&facts, &grants[1..]);
    assert_eq!((figures.grants, figures.locks_seen), (1, Some(2)));
}

fn pool(takings: &[u64], exhausted: bool, sold_out_after: Option<Nanos>) -> Pool {
    Pool {
        name: "item 0, round 0".to_owned(),
        key: 0,
        initial: 3,
        remaining: 0,
        exhausted,
        takings: takings.iter().map(|id| OpId(*id)).collect(),
        acknowledged: Vec::new(),
        orders: Vec::new(),
        sold_out_after,
    }
}

#[test]
fn sale_metrics() {
    let pools = vec![pool(&[1, 2, 2], true, Some(4 * MS)), pool(&[4, 5, 6], true, Some(2 * MS))];
    let history = History {
        aftermath: Aftermath { pools: Some(pools), ..Aftermath::default() },
        ..History::default()
    };
    let facts = facts();
    let sale = MetricsCollector::new(&facts).unwrap().finish(&history).0.sale.unwrap();
    assert_eq!((sale.sold, sale.rounds, sale.undersold, sale.duplicates), (5, 2, 1, 1));
    assert_eq!(sale.sell_out_us, Some(3_000.0));
}

#[test]
fn order_rate_excludes_operations_that_lost_the_lock() {
    let gave_up = Operation { gave_up: true, ..operation(1, [10, 11, 15]) };
    let refused = Operation { flags: flags::STALE, ..operation(2, [20, 21, 25]) };
    let facts = facts();
    let mut figures = MetricsCollector::new(&facts).unwrap();
    for operation in [operation(0, [0, 1, 5]), gave_up, refused] {
        figures.operation(&operation);
    }
    let aftermath =
        Aftermath { pools: Some(vec![pool(&[0], false, None)]), ..Aftermath::default() };
    let (figures, _) = figures.finish(&History { aftermath, ..History::default() });
    assert_eq!(figures.sale.unwrap().orders_per_second, Some(0.5));
    assert_eq!((figures.grants, figures.throughput), (3, 1.5), "the lock was granted all the same");
}

/// The workload metrics for this final state, with operation 9 interrupted.
fn business(aftermath: Aftermath) -> Business {
    let history = History { aftermath, cut_short: vec![OpId(9)], ..History::default() };
    MetricsCollector::new(&facts()).unwrap().finish(&history).0.business
}

#[test]
fn serial_number_metrics() {
    let all = |numbers: &[(u64, u64)]| {
        numbers.iter().map(|&(number, op)| Numbered { number, op: OpId(op) }).collect()
    };
    let series = Series {
        name: "series 0".to_owned(),
        key: 0,
        // 2 was allocated twice; 3 went to an interrupted operation and was never used; 4 and 5
        // were used in reverse order.
        drawn: all(&[(1, 1), (2, 2), (2, 3), (3, 9), (4, 4), (5, 5), (6, 6)]),
        issued: all(&[(1, 1), (2, 2), (2, 3), (5, 5), (4, 4)]),
    };
    let serials = Some(vec![series.clone(), series]);
    let numbers = business(Aftermath { serials, ..Aftermath::default() }).numbers.unwrap();
    assert_eq!((numbers.drawn, numbers.issued, numbers.out_of_order), (14, 10, 4));
    assert_eq!((numbers.gaps, numbers.torn), (4, 2));
}

#[test]
fn scheduled_job_metrics() {
    let run = |tick, op, begun, ended| Run { tick, op: OpId(op), begun, ended };
    let runs = vec![
        run(10, 1, 1, Some(3)),
        run(10, 2, 2, Some(4)),
        // Tick 11 was missed. The first run of 12 was interrupted, and another client reran it.
        run(12, 9, 5, None),
        run(12, 3, 6, Some(7)),
        run(13, 4, 8, Some(9)),
        // Abandoned.
        run(14, 5, 10, None),
    ];
    let jobs = Some(vec![Job { name: "job 0".to_owned(), key: 0, runs }]);
    let runs = business(Aftermath { jobs, ..Aftermath::default() }).runs.unwrap();
    assert_eq!((runs.ticks, runs.missed, runs.retried), (3, 2, 1));
    assert_eq!((runs.doubled, runs.overlapping), (1, 1));
}

#[test]
fn order_state_and_transfer_metrics() {
    let step = |order, from, to, op| Transition { order, from, to, op: OpId(op) };
    let transitions = vec![step(1, 0, 1, 1), step(2, 0, 1, 2), step(1, 0, 1, 3), step(1, 0, 4, 9)];
    let states = ["new", "paid"].map(str::to_owned).to_vec();
    let file = OrderFile { name: "file 0".to_owned(), key: 0, states, transitions };
    let orders = Some(vec![file]);
    let orders = business(Aftermath { orders, ..Aftermath::default() }).transitions.unwrap();
    assert_eq!((orders.orders, orders.made, orders.stale), (2, 4, 1));

    let account = |key, balance, moves: &[(u64, i64, i64)]| Account {
        name: format!("account {key}"),
        key,
        initial: 100,
        balance,
        moves: moves.iter().map(|&(op, seen, left)| Move { op: OpId(op), seen, left }).collect(),
    };
    // Operation 9 was interrupted and its write arrived late. Operation 3 missed the preceding
    // write.
    let one = account(0, 80, &[(1, 100, 90), (9, 90, 88), (2, 90, 85), (3, 90, 80)]);
    let other = account(1, 125, &[(1, 100, 110), (2, 110, 115), (3, 115, 125)]);
    let accounts = Some(vec![one, other]);
    let transfers = business(Aftermath { accounts, ..Aftermath::default() }).transfers.unwrap();
    assert_eq!((transfers.made, transfers.overwritten, transfers.torn), (4, 1, 1));
    assert_eq!(transfers.missing, -5);
    assert_eq!(business(Aftermath::default()), Business::default());
}

#[test]
fn invalid_window_is_rejected() {
    let backwards = TrialFacts { window_end: 5, ..facts() };
    assert!(MetricsCollector::new(&backwards).is_err());
    let endless = TrialFacts { window_end: u64::MAX, ..facts() };
    assert!(MetricsCollector::new(&endless).is_err());
}
