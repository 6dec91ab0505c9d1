//! Locks under faults: what a fault must bring to light, what must stand it, and what must not count as one.

use std::time::Duration;

use results::history::verdict::ViolationKind;
use serde_json::{Value, json};
use strategies::probe::Point;
use strategies::strategy::BackendKind;
use workloads::register::guard::Guard;

use crate::plan::{Chosen, Fault, server_name};
use crate::selftest::case::{Answer, LockCase, Shape};
use crate::selftest::locks::{plain, seckill};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Two agents, and a lease that a fault can outlast.
const TWO_AGENTS: Shape = Shape {
    lease: ms(200),
    agents: 2,
    workers: 2,
    work: ms(5),
    measure: ms(1_500),
    ..Shape::CONTENDED
};

/// The same with work so long that another caller comes in before it is done, whatever else the machine does.
const ROOM_FOR_ANOTHER: Shape = Shape { work: ms(25), ..TWO_AGENTS };

/// The same with work so long that whoever holds the lock still does when its server is back.
const LONG_WORK: Shape =
    Shape { lease: ms(3_000), work: ms(600), measure: ms(2_500), ..TWO_AGENTS };

/// The same with a lease that nothing outlasts.
const LONG_LEASE: Shape = Shape { lease: ms(5_000), ..TWO_AGENTS };

/// A lease that two silent nodes use up.
const SHORT: Shape = Shape { lease: ms(450), measure: ms(6_500), ..TWO_AGENTS };

/// Three agents, of which two are left when one was killed.
const THREE_AGENTS: Shape = Shape { agents: 3, ..TWO_AGENTS };

/// Every lock that is run under a fault, in the order of the table.
pub fn cases() -> Vec<LockCase> {
    [on_one_server(), on_a_quorum()].concat()
}

/// A good lock, of whose two agents one stands still now and then while the other goes on: there are many keys.
pub fn paused() -> LockCase {
    let shape = Shape { lease: ms(5_000), work: ms(2), ..TWO_AGENTS };
    let pause = fault("pause-client", ms(200), Some(Point::AfterGrant));
    let options = json!({ "keys": 32, "hold": "2ms" });
    LockCase {
        workload: Chosen { name: "lock-only".to_owned(), options },
        ..case("about-paused", ("redis-lua", shape), pause, Answer::Cleared)
    }
}

fn case(
    name: &str,
    (strategy, shape): (&'static str, Shape),
    fault: Fault,
    answer: Answer,
) -> LockCase {
    LockCase { name: name.to_owned(), fault: Some(fault), ..plain(strategy, shape, answer) }
}

fn on_one_server() -> Vec<LockCase> {
    let overlap = Answer::Caught(ViolationKind::MutualExclusion);
    let pause = |point| fault("pause-client", ms(400), Some(point));
    let late_write = |name, guard, answer| LockCase {
        workload: Chosen { ..seckill(1) },
        guard,
        ..case(name, ("redis-lua-fenced", TWO_AGENTS), pause(Point::BeforeWrite), answer)
    };
    vec![
        case(
            "killed-after-setnx",
            ("redis-setnx-expire", THREE_AGENTS),
            fault("kill-client", ms(0), Some(Point::AfterSetnx)),
            Answer::Caught(ViolationKind::Leak),
        ),
        case(
            "paused-between-get-and-del",
            ("redis-owner-check", ROOM_FOR_ANOTHER),
            pause(Point::BetweenGetAndDel),
            overlap,
        ),
        case(
            "paused-beyond-the-lease",
            ("redis-lua", TWO_AGENTS),
            pause(Point::AfterGrant),
            overlap,
        ),
        case(
            "server-lost-its-data",
            ("redis-lua", LONG_WORK),
            fault("restart-server", ms(1), None),
            overlap,
        ),
        late_write("late-write", Guard::None, Answer::Caught(ViolationKind::StaleWriteAccepted)),
        late_write("late-write-fenced", Guard::Fence, Answer::Fenced),
        case(
            "paused-within-the-lease",
            ("redis-lua", LONG_LEASE),
            Fault { lasts: ms(40), ..pause(Point::AfterGrant) },
            Answer::Cleared,
        ),
        case(
            "paused-where-nobody-comes",
            ("redis-lua", LONG_LEASE),
            pause(Point::BetweenGetAndDel),
            Answer::Undecided,
        ),
    ]
}

/// Two of five nodes stand still and use up the lease, or forget the lock that a holder works under.
fn on_a_quorum() -> Vec<LockCase> {
    let late = |strategy, answer| LockCase {
        options: one_by_one(),
        ..case(
            &format!("{strategy}-with-slow-nodes"),
            (strategy, SHORT),
            minority(fault("pause-server", ms(5_500), None)),
            answer,
        )
    };
    // Two callers who begin at the same moment may share the nodes among them. When the first one takes the lock for the second
    // time it is alone, because the other tries seldom, and gets all five: only then does the fault strike.
    let forgotten = |strategy, answer| LockCase {
        options: json!({ "retry": { "fixed": "170ms" } }),
        ..case(
            &format!("{strategy}-with-forgetful-nodes"),
            (strategy, Shape { workers: 1, ..LONG_WORK }),
            Fault { at: ms(800), ..minority(fault("restart-server", ms(1), None)) },
            answer,
        )
    };
    vec![
        late("mutant-never-late", Answer::Caught(ViolationKind::GrantBornDead)),
        late("redlock", Answer::Unharmed),
        forgotten("mutant-two-of-five", Answer::Caught(ViolationKind::MutualExclusion)),
        forgotten("redlock", Answer::Unharmed),
    ]
}

/// Nodes of a quorum are asked one after the other, so that two silent ones use up a short lease.
fn one_by_one() -> Value {
    json!({ "fan-out": "sequential", "node-timeout": "250ms", "retry": { "fixed": "1ms" } })
}

/// The same fault for two of the five nodes of a quorum, and once: others the next time would make it a majority.
fn minority(fault: Fault) -> Fault {
    let servers = (1..=5).map(|number| server_name(BackendKind::RedisQuorum, number)).collect();
    Fault { every: None, servers, strikes: 2, ..fault }
}

/// A fault that strikes again and again, for so long each time.
fn fault(name: &str, lasts: Duration, point: Option<Point>) -> Fault {
    Fault {
        name: name.to_owned(),
        at: ms(200),
        lasts,
        every: (name != "kill-client").then_some(lasts + ms(200)),
        point: point.map(|point| point.name().to_owned()),
        settings: Vec::new(),
        servers: vec!["redis".to_owned()],
        strikes: 1,
        commands: &[],
    }
}

#[cfg(test)]
mod tests {
    use strategies::mutants::MUTANTS;

    use super::*;
    use crate::faults;
    use crate::planning::sense;
    use crate::selftest::locks;

    #[test]
    fn every_mutant_is_run_with_a_fault_or_without() {
        let cases = [locks::cases(), cases()].concat();
        for mutant in MUTANTS {
            let name = mutant.entry.name;
            assert!(cases.iter().any(|case| case.strategy == name), "{name} is not run");
        }
    }

    #[test]
    fn every_fault_is_one_and_what_must_be_found_is_looked_for() {
        for case in cases() {
            let cell = case.cell();
            let entry = faults::find(&cell.faults[0].name).expect("a fault of the catalogue");
            assert!(entry.points || cell.faults[0].point.is_none(), "{}", case.name);
            assert!(!cell.faults[0].due(case.shape.measure).is_empty(), "{}", case.name);
            if let Answer::Caught(kind) = case.answer {
                let looked = sense::checks(&cell).iter().any(|check| sense::kind(check) == kind);
                assert!(looked, "{} is not checked for {}", case.name, kind.name());
            }
        }
    }
}
