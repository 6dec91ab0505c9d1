//! The work under a lock and the sleeps before it, as the history records them.

use std::time::Duration;

use history::arrivals::visits::{Visit, Visits};
use history::arrivals::work::Work;
use history::event::{Event, EventKind, Outcome, flags};
use history::sleeps::Sleeps;
use serde_json::json;

use crate::support::{Outcomes, SEED, Trial, run};

const MILLISECOND_NS: u64 = 1_000_000;

fn events(outcomes: &Outcomes, kind: EventKind) -> Vec<&Event> {
    let found: Vec<_> = outcomes.events.iter().filter(|event| event.kind == kind).collect();
    assert!(!found.is_empty(), "no {kind:?}: {:?}", outcomes.tally);
    found
}

/// The first event of this `kind` in the operation of `other`.
fn first<'a>(outcomes: &'a Outcomes, other: &Event, kind: EventKind) -> &'a Event {
    outcomes.events.iter().find(|event| event.op == other.op && event.kind == kind).unwrap()
}

/// One client works under the lock and another waits for it, until the trial cancels both.
fn one_long_hold(strategy: &str) -> Outcomes {
    let long = Duration::from_mins(10);
    let trial = Trial::of(strategy, "lock-only", json!({ "keys": 1, "hold": "10m" }));
    run(&Trial { workers: 2, lease: long, patience: long, ..trial }.lasting(Duration::from_secs(1)))
}

#[test]
fn only_the_outermost_release_has_the_work_of_its_hold() {
    let outcomes = run(&Trial::of("control-in-process", "reentrant", json!({ "work": "1ms" })));
    let releases = events(&outcomes, EventKind::ReleaseCall);
    assert!(releases.iter().any(|release| release.flags & flags::AGAIN != 0));

    for release in releases {
        let held_ns = release.at - first(&outcomes, release, EventKind::AcquireReturn).at;
        let outcome = first(&outcomes, release, EventKind::Finish).arg;
        if release.flags & flags::AGAIN != 0 {
            assert_eq!(release.arg, 0);
        } else if outcome == Outcome::Granted as u64 {
            assert!((MILLISECOND_NS..=held_ns).contains(&release.arg), "{release:?}");
        }
    }
}

/// The recorded work of each completed operation of a single worker, with its arrival.
fn works(trial: Trial<'_>) -> Vec<(u64, Duration)> {
    let outcomes = run(&Trial { workers: 1, ..trial });
    let is_complete = |release: &&Event| {
        first(&outcomes, release, EventKind::Finish).arg == Outcome::Granted as u64
    };
    let releases = events(&outcomes, EventKind::ReleaseCall).into_iter().filter(is_complete);
    releases.map(|release| (release.op.0, Duration::from_nanos(release.arg))).collect()
}

#[test]
fn under_every_lock_an_arrival_works_for_its_own_duration() {
    let hold = json!({ "p50": "5ms", "p90": "25ms", "max": "50ms" });
    let distribution = Work::parse(&hold).unwrap();
    for strategy in ["control-in-process", "redis-lua"] {
        let works = works(Trial::of(strategy, "lock-only", json!({ "hold": hold })));
        assert_ne!(works, [] as [(u64, std::time::Duration); 0]);
        // A sleep may end late but never early, so other durations would fail half of these.
        for (arrival, work) in works {
            assert!(work >= distribution.of_arrival(SEED, arrival), "{strategy}: {arrival}");
        }
    }
}

#[test]
fn the_work_of_a_log_overrides_the_option() {
    let logged = [0, 7, 3].map(Duration::from_millis);
    let rows = (0..).zip(logged).map(|(at, work)| Visit::new(at, None, Some(work)));
    let visits = Some(Visits::sorted(rows.collect()).into());

    // The fourth arrival has no row, so it works for the option's time until it is cancelled.
    let trial = Trial::of("control-in-process", "lock-only", json!({ "hold": "10m" }));
    let works = works(Trial { visits, ..trial }.until_granted(1));
    assert!((1..=logged.len()).contains(&works.len()), "{works:?}");
    assert!(works.iter().zip(logged).all(|((_, work), logged)| *work >= logged), "{works:?}");
}

#[test]
fn a_hold_without_work_has_one_nanosecond_of_it() {
    let trial = Trial::of("control-in-process", "lock-only", json!({ "hold": "0s" }));
    let outcomes = run(&Trial { length: Duration::from_millis(100), ..trial });
    assert!(events(&outcomes, EventKind::ReleaseCall).iter().all(|release| release.arg == 1));
}

#[test]
fn a_polling_waiter_has_its_sleeps_and_the_holder_its_cancelled_work() {
    for strategy in ["redis-lua", "redisson-spin-lock", "control-flock"] {
        let outcomes = one_long_hold(strategy);
        let release = events(&outcomes, EventKind::ReleaseCall)[0];
        assert!(release.arg > 1, "{strategy}: {release:?}");

        let ends = events(&outcomes, EventKind::Finish);
        assert_eq!(ends.len(), 2, "{strategy}");
        for end in ends {
            let sleeps = Sleeps::unpack(end.seq);
            let took_us = (end.at - first(&outcomes, end, EventKind::Start).at) / 1_000;
            assert_eq!(sleeps.count > 0, end.op != release.op, "{strategy}: {sleeps:?}");

            // Every sleep but the last, which is cut short, takes a millisecond or more.
            let least_us = u64::from(sleeps.count.saturating_sub(1)) * 1_000;
            assert!((least_us..=took_us).contains(&sleeps.total_us), "{strategy}: {sleeps:?}");
        }
    }
}

#[test]
fn a_wait_for_a_notification_is_no_sleep() {
    let outcomes = one_long_hold("redisson-lock");
    assert!(events(&outcomes, EventKind::Finish).iter().all(|end| end.seq == 0));
}
