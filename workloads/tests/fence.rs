//! Every workload that supports fencing tokens, under leases that expire while their holders work.

use std::collections::HashMap;
use std::time::Duration;

use history::event::{Event, EventKind, OpId, Outcome, StepOutcome, flags};
use history::verdict::Verdict;
use serde_json::{Value, json};
use strategies::strategy::ServerAddress;
use test_servers::RedisServer;
use workloads::catalog::WORKLOADS;
use workloads::register::guard::Guard;
use workloads::register::{Fence, Register, RegisterSetup, Step};

use crate::support::verdict::findings;
use crate::support::{Outcomes, Trial, run, runtime};

/// Options for 30 ms of work, which outlasts the 20 ms lease. `None` if the workload does not
/// support fencing.
fn slow_options(workload: &str) -> Option<Value> {
    Some(match workload {
        "seckill" => json!({ "stock": 5, "work": "30ms" }),
        "serial-number" | "order-states" | "transfer" => json!({ "work": "30ms" }),
        "scheduled-job" => json!({ "every": "40ms", "work": "30ms" }),
        "cache-rebuild" => json!({ "expire-after": "5ms", "rebuild": "30ms" }),
        "rate-limit" => json!({ "limit": 2, "window": "100ms", "work": "30ms" }),
        _ => return None,
    })
}

fn trial(workload: &str, guard: Guard) -> Trial<'_> {
    Trial {
        strategy: "redis-lua-fenced",
        workload,
        options: slow_options(workload).expect("it has a register"),
        guard,
        lease: Duration::from_millis(20),
        length: Duration::from_millis(1_500),
        ..Trial::default()
    }
    .until_granted(1)
}

fn stale_rejections(outcomes: &Outcomes) -> Vec<&Event> {
    outcomes.events.iter().filter(|event| event.flags & flags::STALE != 0).collect()
}

#[test]
fn fencing_is_supported_by_exactly_the_tested_workloads() {
    for entry in WORKLOADS {
        let Some(options) = slow_options(entry.name) else {
            let workload = (entry.build)(&Value::Null).expect("it has defaults");
            let answer = workload.supports(Guard::Fence);
            assert!(answer.is_err(), "{} has a fence that nobody tries", entry.name);
            continue;
        };
        let workload = (entry.build)(&options).expect("good options");
        assert_eq!(workload.supports(Guard::Fence), Ok(()), "{}", entry.name);
    }
}

#[test]
fn fencing_rejects_stale_holders_and_prevents_anomalies() {
    for entry in WORKLOADS.iter().filter(|entry| slow_options(entry.name).is_some()) {
        let outcomes = run(&trial(entry.name, Guard::Fence));
        assert!(!stale_rejections(&outcomes).is_empty(), "{}: nobody came late", entry.name);
        assert!(outcomes.of(Outcome::Granted) > 0, "{}", entry.name);
        // Fencing protects the resource, but cannot prevent duplicate rebuilds.
        for finding in findings(&outcomes).iter().filter(|_| entry.name != "cache-rebuild") {
            assert_ne!(finding.verdict, Verdict::Violated, "{}: {finding:?}", entry.name);
        }
        let left = outcomes.left_after_clearing();
        assert!(left.iter().all(|key| key.starts_with("t:lock:")), "{}: {left:?}", entry.name);
    }
}

#[test]
fn rejected_holder_writes_nothing() {
    let outcomes = run(&trial("seckill", Guard::Fence));
    let mut ended: HashMap<OpId, u64> = HashMap::new();
    for event in stale_rejections(&outcomes) {
        assert_eq!(event.outcome, StepOutcome::Fail);
        assert!(matches!(event.kind, EventKind::Enter | EventKind::Write), "{event:?}");
        ended.insert(event.op, event.seq);
    }
    assert!(!ended.is_empty(), "no holder was rejected");
    let wrote = |event: &&Event| event.kind == EventKind::Write && event.outcome == StepOutcome::Ok;
    for write in outcomes.events.iter().filter(wrote) {
        assert!(!ended.contains_key(&write.op), "{write:?}");
    }
}

#[test]
fn without_a_guard_no_access_is_rejected() {
    let outcomes = run(&trial("seckill", Guard::None));
    assert_eq!(stale_rejections(&outcomes), [] as [&history::event::Event; 0]);
}

/// A resource with a single value, protected by fencing.
async fn register(redis: &RedisServer) -> (Register, Step) {
    let setup = RegisterSetup { witness: ServerAddress::new(redis.url()), prefix: "f".into() };
    let helpers = "local function leave() redis.call('INCR', P .. ':left') end ";
    let put = "redis.call('SET', P .. ':value', ARGV[2]) return answer(true, false, 0, arg(2), 0)";
    (Register::connect(&setup).await.expect("the witness answers"), Step::fenced(helpers, &[put]))
}

#[test]
fn only_tokens_below_the_highest_are_rejected() {
    let redis = RedisServer::start(&[]);
    runtime().block_on(async {
        let (register, step) = register(&redis).await;
        let mut taken = Vec::new();
        for (token, value) in [(7, 1), (7, 2), (6, 3), (9, 4), (8, 5), (10, 6)] {
            let fence = Some(Fence { key: 3, token });
            let answer = register.take(&step, (1, &[value]), fence, || {}).await.expect("answered");
            assert_eq!(answer.stale, !answer.applied);
            taken.push(answer.applied);
        }
        assert_eq!(taken, [true, true, false, true, false, true]);
    });
    let number = |key| redis.ask::<u64>(&["GET", key]);
    assert_eq!([number("f:value"), number("f:fence:3"), number("f:left")], [6, 10, 2]);
}

#[test]
fn restarted_token_counter_is_rejected_until_it_catches_up() {
    let redis = RedisServer::start(&[]);
    runtime().block_on(async {
        let (register, step) = register(&redis).await;
        let passes = async |token| {
            let fence = Some(Fence { key: 0, token });
            register.take(&step, (1, &[1]), fence, || {}).await.expect("answered").applied
        };
        assert!(passes(3).await);
        // The lock server has lost its data, and its tokens restart from 1.
        assert_eq!([passes(1).await, passes(2).await, passes(3).await], [false, false, true]);
    });
}
