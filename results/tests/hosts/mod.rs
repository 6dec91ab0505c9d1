//! Checking histories from several hosts, which have no shared clock.

mod simulation;

use history::event::{EventKind, flags};
use history::reader::HistoryReader;
use history::trial::{Check, Handoff, TrialFacts};
use history::verdict::{Proof, Verdict, ViolationKind};
use itertools::Itertools;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use self::simulation::{Clock, Lock, MS, Trial};
use crate::golden;

const CORRECT: Lock = Lock { lease: 5_000 * MS, admits: 1, flags: 0, resource: true };
const BROKEN: Lock = Lock { admits: 3, ..CORRECT };

fn seeded(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

fn assert_adds_nothing(name: &str, trial: &Trial, clocks: &[Clock]) {
    let truth = trial.on_one_clock().result;
    let found = trial.on(clocks).result;
    assert_eq!(found.imbalance, truth.imbalance, "{name}");
    for (truth, found) in truth.findings.iter().zip_eq(&found.findings) {
        assert!(found.count <= truth.count, "count of {name}: {found:?} against {truth:?}");
        // Permits get a weaker bound: ordering by sequence numbers may blame a different holder for
        // the excess, and the demand for permits is only estimated.
        let bounded = if found.kind == ViolationKind::PermitOverIssue {
            found.within_lease == 0 || truth.within_lease > 0
        } else {
            found.within_lease <= truth.within_lease
                && found.past_lease <= truth.past_lease
                && (!found.kind.is_overlap() || found.exposures <= truth.exposures)
        };
        assert!(bounded, "{name}: {found:?} against {truth:?}");
        assert!(!found.reason.iter().any(|it| it.contains("clock probes")), "{name}: {found:?}");
        assert_eq!(found.proofs.values().sum::<u64>(), found.count);
    }
}

/// The golden histories without faults.
fn goldens() -> impl Iterator<Item = (String, Trial)> {
    golden::names().into_iter().filter_map(|name| {
        let golden::Golden { checks, workers, aftermath, injections, .. } = golden::golden(&name);
        let events = HistoryReader::open(&golden::directory().join(&name)).unwrap().collect();
        injections.is_empty().then_some((name, Trial { events, checks, workers, aftermath }))
    })
}

proptest! {
    #![proptest_config(seeded(256))]

    #[test]
    fn offsets_and_drift_add_no_violation_to_random_histories(
        clocks in prop::collection::vec(Clock::any(), 2..4),
        delays in prop::collection::vec(
            prop::array::uniform5(prop_oneof![8 => 10_000..MS / 2, 1 => MS..9 * MS]),
            5..30,
        ),
        lease in prop_oneof![2 * MS..8 * MS, Just(CORRECT.lease)],
        admits in 1..4_usize,
        flags in prop::sample::select(vec![0, flags::CHECKING_CALLER, flags::PERMIT]),
        resource: bool,
    ) {
        let handoff = Handoff { expiry_ns: lease, rejects_only_if_held: true, fifo_timeout_ns: None };
        let mut checks = vec![
            Check::MutualExclusion,
            Check::StaleWriteAccepted,
            Check::NonOwnerRelease,
            Check::GrantBornDead,
            Check::TokenNotMonotonic,
            Check::FifoInversion,
            Check::FalseRelease(handoff),
            Check::LostWakeUp { bound_ns: MS },
        ];
        checks.extend((flags == flags::PERMIT).then_some(Check::PermitOverIssue { limit: 2 }));
        let events = Lock { lease, admits, flags, resource }.events(4, &delays);
        assert_adds_nothing("random", &Trial { events, checks, workers: 4, ..Trial::default() }, &clocks);
    }
}

/// Clocks a second and a day apart, each estimated wrongly by half of `delay`.
fn apart(delay: u64) -> [Clock; 3] {
    [(0, (delay, 0)), (1, (0, delay)), (86_400, (delay, 0))].map(|(seconds, path)| Clock {
        offset: seconds * 1_000_000_000,
        path,
        ..Clock::default()
    })
}

fn trial(lock: Lock, work: u64) -> Trial {
    let check = if lock.flags == flags::PERMIT {
        Check::PermitOverIssue { limit: 2 }
    } else {
        Check::MutualExclusion
    };
    Trial {
        events: lock.events(6, &[[20_000, 40_000, work, 40_000, 40_000]; 60]),
        checks: vec![check],
        workers: 6,
        ..Trial::default()
    }
}

#[test]
fn tight_bounds_keep_the_violations_of_golden_histories() {
    let verdicts = |it: results::check::checked_trial::CheckedTrial| {
        it.result.findings.iter().map(|it| it.count > 0).collect::<Vec<_>>()
    };
    let lost = goldens()
        .filter(|(_, trial)| verdicts(trial.on(&apart(0))) != verdicts(trial.on_one_clock()));
    assert_eq!(lost.map(|(name, _)| name).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn finding_says_how_the_violation_was_proved() {
    let blind = Lock { resource: false, ..BROKEN };
    let permits = |lock| Lock { flags: flags::PERMIT, ..lock };
    for (lock, work, hosts, proof) in [
        (BROKEN, MS / 10, 3, Proof::Sequence),
        (permits(BROKEN), MS / 10, 3, Proof::Sequence),
        (blind, 5 * MS, 3, Proof::ClockBounds),
        (permits(blind), 5 * MS, 3, Proof::ClockBounds),
        (blind, MS / 10, 2, Proof::SameClock),
    ] {
        let found = trial(lock, work).on(&apart(MS)[..hosts]).result.findings.remove(0);
        assert_eq!(found.proofs, [(proof, found.count)].into(), "{lock:?}");
        assert!(found.violations[0].what.contains("; proved by "));
    }
}

#[test]
fn holds_that_cannot_be_ordered_are_not_opportunities() {
    for (resource, work, verdict) in [
        (false, MS / 10, Verdict::Unknown),
        (true, MS / 10, Verdict::Valid),
        (false, 5 * MS, Verdict::Valid),
    ] {
        for (flags, admits) in [(0, 1), (flags::PERMIT, 2)] {
            let result =
                trial(Lock { admits, flags, resource, ..CORRECT }, work).on(&apart(MS)).result;
            assert_eq!(
                (result.findings[0].verdict, result.findings[0].exposures > 0),
                (verdict, verdict == Verdict::Valid)
            );
            assert!(!result.figures.uncontended, "the default gate would pass");
            assert_eq!(result.figures.hand_overs.overlapped, 0);
        }
    }
}

#[test]
fn bad_clock_probes_and_lost_hosts_turn_valid_into_unknown_but_keep_violations() {
    let edits: [fn(&mut TrialFacts); 3] = [
        |facts| facts.host.remote[1].probes.clear(),
        |facts| facts.host.remote[1].probes[1].host += 5 * MS,
        |facts| facts.host.remote[1].lost = Some("host-1 was lost".into()),
    ];
    for edit in edits {
        let found = |lock| trial(lock, 5 * MS).edited(&apart(MS), edit).result.findings.remove(0);
        assert!(found(CORRECT).reason.unwrap().contains("host-1"));
        assert_eq!(
            [CORRECT, BROKEN].map(|lock| found(lock).verdict),
            [Verdict::Unknown, Verdict::Violated]
        );
    }
}

#[test]
fn a_lost_host_adds_no_violation() {
    let mut idle = trial(CORRECT, 50 * MS);
    idle.checks = vec![Check::LostWakeUp { bound_ns: 10 * MS }];
    for (name, trial) in goldens().chain([("idle".to_owned(), idle)]) {
        let found =
            trial.edited(&apart(0), |facts| facts.host.remote[1].lost = Some("lost".into()));
        for (truth, found) in
            trial.on_one_clock().result.findings.iter().zip_eq(found.result.findings)
        {
            assert!(
                found.count <= truth.count && found.verdict != Verdict::Valid,
                "{name}: {found:?}"
            );
        }
    }
}

#[test]
fn repeated_sequence_numbers_prove_nothing() {
    let mut trial = trial(CORRECT, 5 * MS);
    for event in trial
        .events
        .iter_mut()
        .filter(|it| matches!(it.kind, EventKind::Enter | EventKind::Write) && it.seq > 62)
    {
        event.seq -= 62;
    }
    let found = trial.on(&apart(MS)).result.findings.remove(0);
    assert!(found.reason.unwrap().contains("may have lost its data"));
}

#[test]
fn one_long_hold_among_unorderable_ones_leaves_the_verdict_unknown() {
    let lock = Lock { resource: false, ..CORRECT };
    let mut delays = [[20_000; 5]; 60];
    delays[30][2] = 5 * MS;
    let found = Trial { events: lock.events(6, &delays), ..trial(lock, 0) }
        .on(&apart(MS))
        .result
        .findings
        .remove(0);
    assert_eq!((found.verdict, found.exposures), (Verdict::Unknown, 1));
}

mod slow {
    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { max_shrink_iters: 0, ..seeded(8) })]

        #[test]
        fn offsets_and_drift_add_no_violation_to_golden_histories(
            clocks in prop::collection::vec(Clock::any(), 2..4),
        ) {
            for (name, trial) in goldens() {
                assert_adds_nothing(&name, &trial, &clocks);
            }
        }
    }
}
