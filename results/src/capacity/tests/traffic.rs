//! Searches of a replay or a crowd, and of holds that vary, on scripted probes.

use serde_json::{Value, json};

use super::{replay, search_in, settings, workload};
use crate::arrivals::recording::Summary;
use crate::arrivals::traffic::{Crowd, Replay, Rules, Traffic};
use crate::gate::Gate;
use crate::gate::versus::Baselines;
use crate::report::capacity::answer::Answer;
use crate::run::capacity::{Bottleneck, Capacity, ProbeResult, Stage};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Lease, LoggedWork, Searched, Shape, WORKERS_MAX};
use crate::run::{GateOutcome, sample};
use crate::text::lang::Lang;

/// A log with a mean of 30/s and a peak of 60/s, which the scenario multiplies by `scale`.
fn log(scale: f64) -> Searched {
    let recording = Summary {
        id: "0".into(),
        rows: 600,
        window_ms: 20_000,
        peak: 60,
        keys: Some(4),
        hottest: Some(360),
        has_work: false,
        has_harder_window: false,
    };
    Searched {
        traffic: Some(Traffic::Replay(Replay { recording, scale, rules: Rules::default() })),
        ..Searched::default()
    }
}

fn cell(options: &Value, searched: &Searched) -> CellHead {
    let mut head = workload(options);
    head.options.lock = json!({ "lease": "100ms" });
    head.options.searched = Some(searched.clone());
    head
}

fn sale() -> Value {
    json!({ "items": 4, "stock": 1000, "work": "4ms" })
}

/// Searches a lock that takes a mean rate of `limit`, and any rate once it is sized.
fn search(head: &CellHead, limit: f64, max_rate: f64) -> Capacity {
    let shape = Shape {
        start: 50.0,
        max_rate,
        target_workers_max: WORKERS_MAX,
        keys: 4,
        skew: Some(0.0),
        instances: 2,
        workers: 8,
        lease: Some(Lease::Fixed),
        ..Shape::default()
    };
    replay(head, &settings(2e5, None), &shape, |trial, spec| {
        let passed = spec.rate <= limit || spec.stage != Stage::Confirm;
        ProbeResult { trial, ..ProbeResult::assumed(spec, 1_000, passed) }
    })
}

/// What the report says about a lock that takes a mean rate of `limit`.
fn said(searched: &Searched, limit: f64, max_rate: f64) -> String {
    let found = search(&cell(&sale(), searched), limit, max_rate);
    let answer = Answer::new(&found, searched.clone(), &settings(2e5, None));
    assert!(!answer.sentence("it", Lang::Zh).contains("traffic"));
    format!(
        "{:?} {} {}",
        answer.outcome().unwrap(),
        answer.sentence("it", Lang::En),
        answer.limit(Lang::En)
    )
}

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
fn the_answer_is_worded_above_and_below_the_traffic() {
    let above = said(&log(1.0), 57.0, 1e5);
    assert!(
        above.starts_with("Pass it takes about 1.") && above.contains(" times this traffic (1."),
        "{above}"
    );

    assert!(said(&log(1.0), 12.0, 1e5).starts_with("Fail it takes about 0.3"));
    assert!(said(&log(1.0), 0.0, 1e5).starts_with("Fail it misses the SLO even at 0.0166 times"));
    assert_eq!(
        said(&log(1.0), 1e4, 75.0),
        "Pass it takes at least 2.5 times this traffic, and you need 1x. the rate is limited by \
         the declared ceiling."
    );

    let crowd = Traffic::Crowd(Crowd { users: 50_000, within_ms: 2_000 });
    let crowd = said(&Searched { traffic: Some(crowd), ..Searched::default() }, 1e4, 100.0);
    assert!(crowd.starts_with("NoData it takes at least 0.004 times this crowd"), "{crowd}");
}

#[test]
fn the_scale_of_the_scenario_gets_its_own_answer() {
    for (limit, max_rate, outcome) in
        [(57.0, 1e5, "Fail"), (200.0, 1e5, "Pass"), (200.0, 75.0, "NoData")]
    {
        let said = said(&log(3.0), limit, max_rate);
        assert!(said.starts_with(outcome) && said.contains(" 3x"), "{said}");
    }
}

#[test]
fn a_capacity_is_rounded_outwards_but_never_across_the_target() {
    use GateOutcome::{Fail, NoData, Pass};

    let mut found = search(&cell(&sale(), &Searched::default()), 57.0, 1e5);
    for (low, high, target, range, outcome) in [
        (173.0, 186.0, None, "170–190/s", None),
        (109.0, 115.0, Some(300.0), "109–115/s", Some(Fail)),
        (9.33, 9.84, Some(9.5), "9.3–9.9/s", Some(NoData)),
        (173.0, 186.0, Some(172.0), "172–190/s", Some(Pass)),
        (173.0, 186.0, Some(188.0), "170–188/s", Some(Fail)),
        (5.2, 20.0, None, "5.2–20/s", None),
    ] {
        (found.rate, found.high) = (low, Some(high));
        let answer = Answer::new(&found, Searched::default(), &settings(2e5, target));
        assert_eq!((&*answer.range(), answer.outcome()), (range, outcome));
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
fn a_target_below_the_lower_limit_of_a_cache_is_not_confirmed() {
    let found = search(&cell(&sale(), &Searched::default()), 570.0, 1e5);
    let outcome = |target| {
        let answer = Answer::new(&found, Searched::default(), &settings(2e5, Some(target)));
        Answer { lowest_rate: 47.0, ..answer }.outcome()
    };
    assert_eq!([20.0, 200.0].map(outcome), [Some(GateOutcome::NoData), Some(GateOutcome::Pass)]);
}

#[test]
fn the_search_of_a_cache_stays_above_its_lower_limit() {
    let mut head =
        CellHead { workload: "cache-rebuild".into(), ..cell(&sale(), &Searched::default()) };
    head.options.lowest_rate = Some(47.0);
    let found = search(&head, 1.0, 1e5);
    assert!(found.probes.len() > 1 && found.probes.iter().all(|probe| probe.spec.rate > 47.0));
}
