//! Times are in milliseconds. The servers are away from 1,000 to 2,000, and key 0 is served before and after.

use history::event::{OpId, Released, StepOutcome, flags};
use history::hold::Hold;
use history::injection::sample::pause;
use history::injection::{Cut, Injection};
use history::operation::Operation;
use history::trial::AgentFacts;

use super::*;
use crate::analysis::open_operation::OpenOperation;
use crate::analysis::wait::Wait;
use crate::check::impact::{Measured, measure};
use crate::metrics::partial_outage::Reason;

const MS: Nanos = 1_000_000;
const END: u64 = 20_000;
const FAILED: u16 = flags::ACQUIRE_FAILED;

/// Two instances, with the workers 0 to 4 and 5 to 9.
struct Script {
    holds: Vec<Hold>,
    waits: Vec<Wait>,
    fault: Injection,
    lease: u64,
}

impl Script {
    fn new() -> Self {
        let fault = Injection { ended: Some(2_000 * MS), ..pause(1_000 * MS, None) };
        let mut script = Self { holds: Vec::new(), waits: Vec::new(), fault, lease: 10_000 };
        script.hold(0, 0, [500, 501, 510], true);
        script.hold(0, 0, [1_000, 2_000, 2_010], true);
        for at in (2_100..END).step_by(100) {
            script.hold(0, 0, [at, at + 1, at + 10], true);
        }
        script
    }

    fn hold(&mut self, worker: u32, key: u32, times: [u64; 3], is_released: bool) {
        let [called, acquired, released] = times.map(|ms| ms * MS);
        let event = r#"{"at":0,"op":0,"key":0,"kind":"finish","outcome":"ok"}"#;
        let operation = Operation {
            op: OpId::new(worker, times[0]),
            key,
            acquire_call: called,
            request_sent: called,
            acquire_return: acquired,
            acquired: StepOutcome::Ok,
            valid_until: Nanos::MAX,
            definite_end: released,
            release_call: released,
            release_return: released + MS,
            release: is_released.then_some(Released::Removed),
            ..*OpenOperation::new(&serde_json::from_str(event).unwrap()).own()
        };
        self.holds.extend(Hold::of(&operation));
    }

    /// An unsuccessful acquire of 500 ms at each of `starts`.
    fn waits(&mut self, worker: u32, key: u32, starts: impl IntoIterator<Item = u64>, flags: u16) {
        self.waits.extend(starts.into_iter().map(|from| Wait {
            op: OpId::new(worker, from),
            key,
            from: from * MS,
            to: (from + 500) * MS,
            flags,
            perhaps: flags == FAILED,
            unanswered: false,
        }));
    }

    fn measure(&self) -> Measured {
        let facts = TrialFacts {
            window_end: END * MS,
            workers: 10,
            agents: vec![AgentFacts { histories: vec![String::new(); 2], ..AgentFacts::default() }],
            renewed_lease_ns: Some(self.lease * MS),
            ..TrialFacts::new("run", "cell")
        };
        let mut history = History::new(self.holds.clone(), self.waits.clone(), 10);
        history.injections = vec![self.fault.clone()];
        measure(&facts, &history, &[], &[]).unwrap()
    }

    /// The outage, and whether it is a lower bound.
    fn outage(&self) -> (u64, bool) {
        let Span { us, at_least } = self.measure().impact.outage.unwrap();
        ((us + 500) / 1_000, at_least)
    }

    fn blocked(&self) -> Vec<(Blocked, Reason)> {
        let longest = self.measure().partial_outage.into_iter().flat_map(|it| it.longest);
        longest.map(|it| (it.blocked, it.reason)).collect()
    }
}

/// The release of key 1 fails, and its requests time out until `until`.
fn leftover(until: u64) -> Script {
    let mut script = Script::new();
    script.hold(1, 1, [990, 991, 1_010], false);
    script.waits(2, 1, (1_500..until).step_by(1_000), 0);
    script
}

#[test]
fn an_outage_lasts_until_its_last_key_is_served() {
    let mut script = leftover(11_000);
    script.hold(2, 1, [15_000, 15_001, 15_010], true);
    assert_eq!(script.outage(), (10_000, false));
    assert_eq!(script.blocked(), [(Blocked::Key(1), Reason::FailedRelease)]);
}

#[test]
fn a_key_that_is_never_acquired_again_is_blocked_unless_its_lease_has_ended() {
    assert_eq!(leftover(END).outage(), (19_000, true));
    assert_eq!(leftover(5_000).outage(), (4_000, false));
    assert_eq!(Script { lease: 30_000, ..leftover(5_000) }.outage(), (4_000, true));
}

#[test]
fn a_worker_that_reenters_its_leftover_ends_no_outage() {
    let mut script = leftover(11_000);
    script.hold(1, 1, [6_100, 6_101, 6_110], true);
    assert_eq!(script.outage(), (10_000, false));

    script.hold(3, 1, [6_200, 6_201, 6_210], true);
    assert_eq!(script.outage(), (5_000, false));
}

#[test]
fn a_failed_acquire_can_block_a_key_that_nobody_ever_held() {
    let mut script = Script::new();
    script.waits(1, 1, [1_600], FAILED);
    script.waits(2, 1, [1_900, 4_000, 7_500], 0);
    assert_eq!(script.outage(), (7_000, false));
    assert_eq!(script.blocked(), [(Blocked::Key(1), Reason::FailedAcquire)]);
}

#[test]
fn a_key_without_requests_is_not_blocked() {
    let mut script = leftover(2_000);
    assert_eq!(script.outage(), (1_000, false));

    // The first acquire of worker 3 meets a connection that the fault broke.
    script.waits(3, 1, [9_000], FAILED);
    script.hold(2, 1, [15_000, 15_001, 15_010], true);
    assert_eq!((script.outage(), script.blocked()), ((1_000, false), vec![]));
}

#[test]
fn timeouts_behind_holders_are_no_outage() {
    let mut script = Script::new();
    for at in (2_000..END).step_by(1_000) {
        // The waiter sleeps while the key is free.
        script.hold(1, 1, [at, at + 1, at + 700], true);
        script.waits(7, 1, [at + 100, at + 450], 0);
    }
    assert_eq!((script.outage(), script.blocked()), ((1_000, false), vec![]));
}

#[test]
fn a_key_that_was_blocked_before_the_fault_is_no_outage() {
    let mut script = Script::new();
    script.waits(2, 1, (100..END).step_by(1_000), 0);
    assert_eq!(script.outage(), (1_000, false));
}

#[test]
fn an_instance_whose_acquires_keep_failing_is_not_served() {
    let mut script = Script::new();
    script.waits(7, 0, (1_400..9_000).step_by(1_000), FAILED);
    assert_eq!(script.outage(), (7_900, true));

    script.hold(8, 0, [9_550, 9_551, 9_560], true);
    assert_eq!(script.outage(), (7_900, false));
    assert_eq!(script.blocked(), [(Blocked::Instance(1), Reason::Errors)]);
}

#[test]
fn in_a_partition_only_the_majority_side_counts() {
    let mut script = Script::new();
    script.fault.cut = Some(Cut { minority: vec![(5, 9)], healed: 9_000 * MS });
    script.waits(7, 2, (1_500..9_000).step_by(500), FAILED);
    assert_eq!(script.outage(), (1_000, false));

    script.hold(8, 1, [990, 991, 8_000], true);
    script.hold(2, 1, [1_500, 5_000, 5_010], true);
    assert_eq!(script.blocked(), [(Blocked::Key(1), Reason::IsolatedHolder)]);
    assert_eq!(script.outage(), (4_000, false));
}
