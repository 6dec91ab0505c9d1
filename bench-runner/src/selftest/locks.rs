//! The selftest cases that need no fault from the fault catalogue. The checkers must detect every
//! mutant (a deliberately broken lock) and `control-none`, which does no locking. Correct locks
//! must pass. An agent is a load-generating process.

use std::time::Duration;

use history::verdict::ViolationKind;
use plan::Chosen;
use serde_json::{Value, json};
use strategies::mutants::MUTANTS;
use workloads::register::guard::Guard;

use crate::selftest::case::{Answer, LockCase, Shape, Trouble};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Work that outlives its lease.
const WORK_EXCEEDS_LEASE: Shape =
    Shape { lease: ms(20), patience: ms(300), work: ms(30), ..Shape::CONTENDED };

/// Work that ends just before its lease, so that a client that stalls before deleting the key
/// deletes the next holder's lock.
const LATE_RELEASE: Shape = Shape {
    lease: ms(40),
    patience: ms(500),
    work: ms(35),
    measure: ms(1_500),
    ..Shape::CONTENDED
};

/// Work that is long, but not as long as its lease.
const LONG_WORK: Shape = Shape { work: ms(20), ..Shape::CONTENDED };

/// A short lease, and an acquire timeout long enough to outlast it.
const SHORT_LEASE: Shape =
    Shape { lease: ms(100), patience: ms(600), workers: 4, measure: ms(1_200), ..Shape::CONTENDED };

/// A lock that is often free while a waiter sleeps.
const OFTEN_FREE: Shape = Shape {
    patience: Duration::from_secs(2),
    work: ms(50),
    think: ms(450),
    workers: 4,
    measure: ms(1_500),
    ..Shape::CONTENDED
};

/// A lease shorter than the acquire timeout.
const TIMEOUT_EXCEEDS_LEASE: Shape = Shape {
    lease: Duration::from_secs(1),
    patience: Duration::from_secs(2),
    workers: 4,
    measure: ms(1_500),
    ..Shape::CONTENDED
};

/// Long enough to give a correct lock many opportunities for a false positive.
const ONE_AGENT: Shape = Shape { measure: ms(2_500), ..Shape::CONTENDED };

/// Two agents that contend for one lock.
const TWO_AGENTS: Shape = Shape { agents: 2, workers: 4, ..ONE_AGENT };

/// Clients of two agents, which run independently and often overtake each other.
const OVERTAKEN: Shape = Shape { agents: 2, workers: 8, measure: ms(1_500), ..Shape::CONTENDED };

/// Agents are paused and resumed, too briefly for a lease to expire.
const STOPPED: Shape = TWO_AGENTS;

/// One of three agents dies, and any lock that it held is freed when the lease expires.
const KILLED: Shape =
    Shape { lease: ms(2_000), agents: 3, workers: 3, measure: ms(4_000), ..Shape::CONTENDED };

/// Work that outlasts a lease that the client renews.
const RENEWED: Shape = Shape {
    lease: Duration::from_secs(1),
    renewed: true,
    patience: Duration::from_secs(3),
    work: ms(1_500),
    agents: 2,
    workers: 2,
    measure: ms(4_000),
    ..Shape::CONTENDED
};

/// Like [`RENEWED`], but slow enough that a stall on a busy machine does not lose the lock.
const RENEWED_IN_TIME: Shape = Shape {
    lease: ms(3_000),
    work: ms(4_000),
    patience: ms(10_000),
    measure: ms(10_000),
    ..RENEWED
};

/// No contention.
const UNCONTENDED: Shape = Shape { workers: 1, measure: ms(2_000), ..Shape::CONTENDED };

/// All cases of this module, in the order of the result table.
pub(crate) fn cases() -> Vec<LockCase> {
    let mut all = broken_locks();
    all.extend(correct_locks());
    all
}

fn broken_locks() -> Vec<LockCase> {
    let mutants = MUTANTS.iter().filter_map(|mutant| {
        let kind = ViolationKind::ALL.into_iter().find(|kind| kind.name() == mutant.shows);
        let answer = match kind {
            Some(kind) => Answer::Caught(kind),
            None if mutant.shows == "partial" => Answer::Partial,
            None => return None,
        };
        let case = plain(mutant.entry.name, shape_for(mutant.entry.name)?, answer);
        Some(match mutant.entry.name {
            "mutant-reader-beside-writer" => LockCase { workload: documents(), ..case },
            "mutant-permit-returned-twice" => LockCase { workload: resource(), ..case },
            "mutant-silent-expiry" => {
                let mut workload = seckill(1);
                workload.options["work"] = json!("60ms");
                LockCase { workload, ..case }
            }
            _ => case,
        })
    });

    let in_a_sale = [
        ("control-none", Shape::CONTENDED, ViolationKind::MutualExclusion),
        ("control-none", Shape::CONTENDED, ViolationKind::LostUpdate),
        ("mutant-ignores-nx", OVERTAKEN, ViolationKind::StaleWriteAccepted),
    ]
    .map(|(strategy, shape, kind)| LockCase {
        name: format!("{strategy}-by-{}", kind.name()),
        workload: seckill(1),
        ..plain(strategy, shape, Answer::Caught(kind))
    });

    mutants.chain(in_a_sale).collect()
}

/// The settings that expose the defect of a mutant: plain contention for most, `None` if it needs a
/// fault.
fn shape_for(mutant: &str) -> Option<Shape> {
    Some(match mutant {
        "mutant-plain-del" | "mutant-shared-owner" | "mutant-silent-expiry" => WORK_EXCEEDS_LEASE,
        "mutant-get-then-del" | "sketch-held-by-me-then-unlock" => LATE_RELEASE,
        "mutant-lease-too-short" | "sketch-releases-anyway" => LONG_WORK,
        "mutant-token-before-grant" => OVERTAKEN,
        "mutant-no-ttl" | "mutant-lease-too-long" => SHORT_LEASE,
        "mutant-timeout-keeps-lock" => {
            Shape { patience: ms(50), lease: ms(2_000), ..TIMEOUT_EXCEEDS_LEASE }
        }
        "mutant-release-always-succeeds" => {
            Shape { workers: 2, work: ms(100), lease: ms(50), think: ms(200), ..LATE_RELEASE }
        }
        "mutant-sleepy-waiter" => OFTEN_FREE,
        "sketch-never-tells-its-value" => TIMEOUT_EXCEEDS_LEASE,
        "mutant-watchdog-asks-for-a-stranger" => Shape { lease: ms(200), work: ms(600), ..RENEWED },
        "mutant-never-late" | "mutant-two-of-five" => return None,
        _ => Shape::CONTENDED,
    })
}

fn correct_locks() -> Vec<LockCase> {
    let sale = |strategy, shape| LockCase {
        workload: seckill(1),
        ..plain(strategy, shape, Answer::Cleared)
    };
    let stopped = |strategy, agents| LockCase {
        name: format!("{strategy}-stopped"),
        trouble: Trouble::Stops,
        ..sale(strategy, Shape { agents, ..STOPPED })
    };
    let killed = |strategy| LockCase {
        name: format!("{strategy}-killed"),
        trouble: Trouble::Kill,
        answer: Answer::Unharmed,
        ..sale(strategy, KILLED)
    };
    let alone = LockCase {
        name: "nobody-competes".to_owned(),
        ..plain("redis-lua", UNCONTENDED, Answer::Undecided)
    };
    let shared = |strategy: &'static str, workload: Chosen| LockCase {
        name: format!("{strategy}-{}", workload.name),
        workload,
        ..plain(strategy, TWO_AGENTS, Answer::Cleared)
    };

    vec![
        shared("control-witness", documents()),
        shared("control-witness", resource()),
        sale("control-in-process", ONE_AGENT),
        sale("control-flock", TWO_AGENTS),
        sale("control-witness", TWO_AGENTS),
        sale("redis-lua", TWO_AGENTS),
        sale("redis-lua-fenced", TWO_AGENTS),
        stopped("control-in-process", 1),
        stopped("control-witness", 2),
        stopped("redis-lua", 2),
        stopped("redis-lua-fenced", 2),
        killed("control-flock"),
        killed("control-witness"),
        killed("redis-lua"),
        plain("redisson-lock", RENEWED_IN_TIME, Answer::Cleared),
        plain("redlock", TWO_AGENTS, Answer::Cleared),
        alone,
    ]
}

/// A case that runs `strategy` on one key, without faults or disturbances.
pub(crate) fn plain(strategy: &'static str, shape: Shape, answer: Answer) -> LockCase {
    let work = format!("{}ms", shape.work.as_millis());
    LockCase {
        name: strategy.to_owned(),
        strategy,
        options: options_of(strategy),
        workload: Chosen { name: "lock-only".to_owned(), options: json!({ "hold": work }) },
        shape,
        trouble: Trouble::None,
        fault: None,
        guard: Guard::None,
        answer,
    }
}

/// Gives polling locks a short retry interval, so that no waiter sleeps through a trial. Locks that
/// use notifications have no such option and keep their defaults.
fn options_of(strategy: &str) -> Value {
    let entry = strategies::catalog::roster::find(strategy);
    let polls = entry.is_some_and(|entry| {
        let commands = (entry.commands)(&Value::Null);
        !commands.is_empty() && !commands.contains(&"SUBSCRIBE")
    });
    if polls { json!({ "retry": { "fixed": "1ms" } }) } else { Value::Null }
}

/// A flash sale of `items` items that never sells out.
pub(crate) fn seckill(items: u32) -> Chosen {
    let options = json!({ "items": items, "stock": 1_000_000, "work": "2ms" });
    Chosen { name: "seckill".to_owned(), options }
}

/// A document workload in which half of the operations are writes.
fn documents() -> Chosen {
    let options = json!({ "reads": 0.5, "work": "2ms" });
    Chosen { name: "read-mostly".to_owned(), options }
}

/// A resource that allows two concurrent clients.
fn resource() -> Chosen {
    let options = json!({ "limit": 2, "work": "2ms" });
    Chosen { name: "concurrency-limit".to_owned(), options }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_name_is_used_once() {
        let cases = cases();
        let names: BTreeSet<&str> = cases.iter().map(|case| case.name.as_str()).collect();
        assert_eq!(names.len(), cases.len());
    }

    #[test]
    fn every_case_checks_its_expected_violation() {
        for case in cases() {
            let cell = case.cell();
            if let Answer::Caught(kind) = case.answer {
                let checks = plan::checks::checks(&cell.resolve().unwrap());
                let checked = checks.iter().any(|check| check.kind() == kind);
                assert!(checked, "{} is not checked for {}", case.name, kind.name());
            }
        }
    }
}
