//! Searches of a replay or a crowd, and of holds that vary, on scripted probes.

use history::arrivals::service::Family;
use history::arrivals::traffic::Traffic;
use serde_json::json;

use super::{search_in, sized_under};
use crate::capacity::limit::Limit;
use crate::capacity::sample::{cell, log, sale, search};
use crate::gate::Gate;
use crate::gate::versus::Baselines;
use crate::run::capacity::{Bottleneck, Capacity, Stage};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{LoggedWork, Searched};
use crate::run::{GateOutcome, sample};

#[test]
fn a_multiple_is_one_of_the_log_and_takes_few_probes() {
    for stated in [1.0, 3.0] {
        let found = search(&cell(&sale(), &log(stated)), 57.0, 1e5);
        let scale = found.scale.unwrap();
        assert!(
            (1.7..=1.9).contains(&scale) && (found.rate / 30.0 - scale).abs() < 1e-3,
            "{scale}"
        );
        assert_eq!(found.peak_rate, Some((60.0 * scale).ceil()));
        assert!(found.probes.len() <= 11 && found.high > Some(57.0), "{:?}", found.probes);
    }
}

#[test]
fn a_target_is_sized_by_the_shares_of_the_log_and_for_its_peak() {
    let mut searched = Searched { target_scale: Some(3.0), ..log(1.0) };
    searched.set_item_shares(&[0.6, 0.3, 0.05, 0.05]);
    assert_eq!(searched.item_shares, [0.6, 0.3, 0.05]);

    let target = search(&cell(&sale(), &searched), 40.0, 1e5).target.unwrap();
    assert_eq!((target.rate, target.scale, target.verified), (90.0, Some(3.0), true));
    assert_eq!(target.segments.unwrap().to_string(), "[3, 2]");

    // Under 5 workers are busy on average, and twice as many at the peak.
    assert!((34..=40).contains(&target.workers), "{}", target.workers);
}

#[test]
fn the_work_of_a_log_gets_a_factor_and_no_probe() {
    let logged = LoggedWork { mean_us: 20_000, longest_us: 950_000, outlasting_ppm: 25_000 };
    let searched = Searched { target_scale: Some(3.0), logged_work: Some(logged), ..log(1.0) };
    let found = search(&cell(&json!({ "series": 4 }), &searched), 48.0, 1e5);

    let target = found.target.unwrap();
    let share = target.shorter_hold.unwrap().share_of_logged.unwrap();
    assert!((0.45..0.54).contains(&share) && target.attempts == 0, "{share}");
    assert_eq!(target.limited_by, Some(Bottleneck::HotKey));

    let lease = found.lease.unwrap();
    assert_eq!((lease.lease_us, lease.outlasting.unwrap().scenario), (2.1e6, 0.025));
}

/// A cell that replays a captured lock, with a target of 3x.
fn captured() -> CellHead {
    let family = Family {
        name: "item".into(),
        hottest: vec![(0, 360), (1, 200), (2, 40)],
        ..Family::default()
    };
    let mut searched = Searched { target_scale: Some(3.0), ..log(1.0) };
    let Some(Traffic::Replay(replay)) = &mut searched.traffic else { panic!("it is a replay") };
    replay.recording.families = vec![family];
    let mut head =
        CellHead { workload: "lock-only".into(), ..cell(&json!({ "keys": 4 }), &searched) };
    head.options.traffic = searched.traffic;
    head
}

#[test]
fn the_keys_of_a_captured_lock_are_also_split_if_its_waiters_sleep() {
    let mut head = captured();
    head.options.searched.as_mut().unwrap().target_scale = None;
    let target = sized_under(&head, Limit::unmeasured(Bottleneck::RetryDelay), None);
    assert!(target.attempts > 0 && target.splits.len() == 1, "{target:?}");
}

#[test]
fn the_requests_in_flight_include_the_holders_at_the_target() {
    let mut head = captured();
    let logged = LoggedWork { mean_us: 20_000, longest_us: 20_000, outlasting_ppm: 0 };
    head.options.searched.as_mut().unwrap().logged_work = Some(logged);

    // The probes have 2 busy workers at any rate, as if their requests went on without the lock.
    let footprint = search(&head, 5_000.0, 1e5).target.unwrap().footprint.unwrap();
    assert!((footprint.in_flight - 90.0 * 0.02).abs() < 0.01, "{footprint:?}");
}

#[test]
fn the_hottest_keys_of_a_captured_lock_are_split() {
    let target = search(&captured(), 40.0, 1e5).target.unwrap();
    let [split] = &target.splits[..] else { panic!("{target:?}") };
    assert_eq!((&split.segments, target.keys, target.verified), (&vec![3, 2], Some(7), true));
    assert!((0.4..0.45).contains(&split.hold_share) && target.footprint.is_some(), "{target:?}");
}

#[test]
fn a_distribution_is_shortened_as_a_whole_and_its_tail_sets_the_lease() {
    let options = json!({ "series": 1, "work": { "p50": "10ms", "p99": "100ms" } });
    let head = cell(&options, &Searched::default());
    let target = 2.0 * search_in(&head, 200.0, 1e7, None, |_| {}).rate;
    let found = search_in(&head, 200.0, 1e7, Some(target), |probe| {
        probe.passed |= probe.spec.stage == Stage::ShorterHold;
    });

    let hold = found.target.unwrap().shorter_hold.unwrap();
    assert_eq!(hold.distribution, Some(json!({ "p50": "4.9ms", "p99": "49ms" })));

    // One hold in a million lasts 1.1 s, and one in a hundred outlasts the scenario's 100 ms.
    let lease = found.lease.unwrap();
    let outlasting = lease.outlasting.unwrap();
    assert_eq!((lease.lease_us, outlasting.scenario), (2.3e6, 0.01));
    assert!(outlasting.suggested < 1e-6);
}

#[test]
fn a_gate_takes_a_multiple() {
    let outcome = |rule: &str, searched: &Searched, max_rate| {
        let mut run = sample::run();
        run.cells.truncate(1);
        run.cells[0].uncontended = true;
        let found = search(&cell(&sale(), searched), 57.0, max_rate);
        run.capacity = vec![Capacity { cell: run.cells[0].head.id.clone(), ..found }];
        Gate::parse(rule).unwrap().evaluate(&run, &Baselines::default()).outcome
    };

    assert_eq!(outcome("capacity >= 1.5x", &log(1.0), 1e5), GateOutcome::Pass);
    assert_eq!(outcome("capacity >= 3x", &log(1.0), 1e5), GateOutcome::Fail);
    assert_eq!(outcome("capacity >= 3/s", &log(1.0), 1e5), GateOutcome::Pass);
    assert_eq!(outcome("capacity >= 3x", &log(1.0), 45.0), GateOutcome::NoData);
    assert_eq!(outcome("capacity >= 3x", &Searched::default(), 1e5), GateOutcome::NoData);
    assert!(Gate::parse("throughput >= 3x").is_err() && Gate::parse("capacity >= -3x").is_err());
}

#[test]
fn the_search_of_a_cache_stays_above_its_lower_limit() {
    let mut head =
        CellHead { workload: "cache-rebuild".into(), ..cell(&sale(), &Searched::default()) };
    head.options.lowest_rate = Some(47.0);
    let found = search(&head, 1.0, 1e5);
    assert!(found.probes.len() > 1 && found.probes.iter().all(|probe| probe.spec.rate > 47.0));
}
