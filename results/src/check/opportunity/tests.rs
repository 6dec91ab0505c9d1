use history::injection::Cut;
use history::injection::sample::pause;

use super::*;
use crate::analysis::wait::Wait;

const MS: Nanos = 1_000_000;

/// A hold of key 1 from `start` until its release is called at `end`, in milliseconds.
fn hold(worker: u32, start: Nanos, end: Nanos) -> Hold {
    Hold::begun(OpId::new(worker, start), 1, start * MS).with_release_call(end * MS)
}

/// An acquire of key 1 that is denied.
fn denied(worker: u32, from: Nanos, to: Nanos) -> Wait {
    let op = OpId::new(worker, from);
    let from = from * MS;
    let to = to * MS;
    Wait { op, key: 1, from, to, flags: 0, perhaps: false, unanswered: false }
}

fn failed(worker: u32, from: Nanos, to: Nanos) -> Wait {
    Wait { flags: flags::ACQUIRE_FAILED, ..denied(worker, from, to) }
}

fn on_server(fault: &str, from: Nanos, to: Nanos) -> Injection {
    Injection { fault: fault.into(), ended: Some(to * MS), ..pause(from * MS, None) }
}

/// A fault of workers 0 and 1.
fn on_agent(fault: &str, from: Nanos, to: Nanos) -> Injection {
    Injection { workers: Some(vec![(0, 1)]), ..on_server(fault, from, to) }
}

fn history(injection: &Injection, holds: &[Hold], waits: &[Wait]) -> History {
    let injections = vec![injection.clone()];
    History { injections, ..History::new(holds.to_vec(), waits.to_vec(), 10) }
}

/// Under a renewed lease of one second.
fn counts(injection: &Injection, holds: &[Hold], waits: &[Wait]) -> bool {
    tested(&history(injection, holds, waits), Some(1_000 * MS), &[], true).len() == 1
}

#[test]
fn a_lost_lock_is_tested_only_by_an_acquire_that_is_answered_during_the_hold() {
    for fault in ["evict", "flush-all", "clock-jump", "restart-server"] {
        let counts = |wait| counts(&on_server(fault, 100, 102), &[hold(0, 50, 200)], &[wait]);
        assert!(counts(denied(2, 110, 111)), "{fault}");
        assert!(!counts(denied(2, 60, 900)), "a sleeping waiter");
        assert!(!counts(denied(2, 60, 150)), "a waiter that timed out in its sleep");
        assert!(!counts(denied(2, 101, 103)), "sent before the fault was complete");
        assert!(!counts(denied(2, 190, 210)), "answered after the release");
        assert!(!counts(failed(2, 110, 111)), "a broken connection");
        assert!(!counts(Wait { key: 2, ..denied(2, 110, 111) }), "another key");
    }
}

#[test]
fn a_holder_that_acquired_after_the_loss_was_not_at_risk() {
    assert!(!counts(&on_server("evict", 100, 102), &[hold(0, 105, 200)], &[denied(2, 110, 111)]));
}

#[test]
fn an_acquisition_counts_only_before_the_release() {
    let evict = on_server("evict", 100, 102);
    assert!(counts(&evict, &[hold(0, 50, 200), hold(2, 150, 300)], &[]));
    assert!(!counts(&evict, &[hold(0, 50, 200), hold(2, 201, 300)], &[]));
}

#[test]
fn after_an_outage_the_holder_must_still_be_working() {
    let restart = Injection { away: true, ..on_server("restart-server", 100, 300) };
    let waits = [failed(2, 110, 111), denied(2, 210, 211), denied(2, 310, 311)];
    assert!(counts(&restart, &[hold(0, 50, 400)], &waits));
    assert!(!counts(&restart, &[hold(0, 50, 250)], &waits));
    assert!(counts(&Injection { back: Some(200 * MS), ..restart }, &[hold(0, 50, 250)], &waits));
}

#[test]
fn a_client_fault_needs_an_acquire_of_an_unaffected_client() {
    for fault in ["pause-client", "slow-client", "partition", "delay", "lost-reply"] {
        let counts = |wait| counts(&on_agent(fault, 100, 300), &[hold(0, 50, 350)], &[wait]);
        assert!(counts(denied(2, 110, 900)), "{fault}");
        assert!(!counts(denied(2, 60, 900)), "a sleeping waiter");
        assert!(!counts(denied(1, 110, 120)), "affected as well");
    }
}

#[test]
fn a_pause_beyond_the_lease_needs_an_acquire_after_the_expiry() {
    let counts =
        |wait| counts(&on_agent("pause-client", 100, 2_000), &[hold(0, 50, 2_010)], &[wait]);
    assert!(!counts(denied(2, 110, 120)));
    assert!(counts(denied(2, 1_500, 1_510)));
}

#[test]
fn the_lock_of_a_killed_holder_is_tested_by_any_later_acquire() {
    let kill = on_agent("kill-client", 100, 100);
    let dead = Hold::begun(OpId::new(0, 0), 1, MS);
    assert!(counts(&kill, &[dead, hold(2, 5_000, 5_010)], &[]));
    assert!(counts(&kill, &[dead], &[denied(2, 110, 111)]));
    assert!(counts(&kill, &[hold(0, 50, 99)], &[denied(2, 110, 111)]), "it died while releasing");
    assert!(!counts(&kill, &[dead], &[denied(2, 60, 900)]));
}

#[test]
fn a_lasting_fault_also_affects_holders_that_acquire_during_it() {
    let counts = |start| {
        let waits = [denied(2, start + 5, start + 6)];
        counts(&on_agent("slow-client", 100, 300), &[hold(0, start, start + 20)], &waits)
    };
    assert!(counts(200) && !counts(310));
}

#[test]
fn rejecting_every_request_during_a_partition_counts_and_a_dead_server_does_not() {
    let outage = |fault| Injection { away: true, ..on_server(fault, 100, 900) };
    let before = hold(0, 50, 101);
    for rejected in [failed(2, 110, 111), denied(2, 400, 450)] {
        assert!(counts(&outage("partition"), &[before], &[rejected]));
        assert!(!counts(&outage("kill-server"), &[before], &[rejected]));
    }
    assert!(!counts(&outage("partition"), &[before], &[]), "no request");
    assert!(counts(&on_server("out-of-memory", 100, 900), &[before], &[failed(2, 110, 111)]));
}

#[test]
fn an_isolation_needs_requests_on_both_sides() {
    let cut = Some(Cut { minority: vec![(0, 1)], healed: 900 * MS });
    let isolation =
        Injection { cut, back: Some(300 * MS), ..on_server("isolate-leader", 100, 900) };
    let majority = [hold(2, 400, 410)];
    assert!(counts(&isolation, &majority, &[denied(0, 350, 950)]));
    assert!(!counts(&isolation, &majority, &[denied(0, 60, 950)]), "a sleeping waiter");
    assert!(counts(&isolation, &[], &[denied(0, 350, 360), denied(2, 400, 410)]), "all rejected");
    assert!(!counts(&isolation, &[], &[denied(0, 350, 360)]));
    let isolated = [hold(0, 50, 500)];
    assert!(counts(&isolation, &isolated, &[denied(2, 350, 360)]));
    assert!(!counts(&isolation, &isolated, &[denied(2, 200, 210)]), "before the election");
}

#[test]
fn dropped_notifications_are_tested_by_an_affected_waiter() {
    let counts = |wait| counts(&on_agent("drop-subscriptions", 100, 200), &[], &[wait]);
    assert!(counts(denied(1, 60, 900)) && !counts(denied(2, 60, 900)));
}

#[test]
fn an_injection_that_a_violation_follows_counts_unless_it_is_unconfirmed() {
    let delay = on_agent("delay", 100, 300);
    let count = |injection, at| tested(&history(injection, &[], &[]), None, &[at * MS], true).len();
    assert_eq!((count(&delay, 500), count(&delay, 50)), (1, 0));
    assert_eq!(count(&Injection { proof: None, ..delay.clone() }, 500), 0);
}
