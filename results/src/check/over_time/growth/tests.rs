//! Tests on series of known shapes.

use history::instruments::samples::{Detail, Owner, Quantity, Runtime, SampleSeries, Samples};
use history::instruments::{Instruments, ServerReadings};

use super::finding::{Examination, Finding};
use super::latency::rise;
use super::progress::{Progress, Work};
use super::totals::Resource;
use crate::analysis::window::{SECOND, Window};
use crate::metrics::over_time::chart::Chart;
use crate::metrics::over_time::growth::{Bounds, Doubt, Growth, LatencyRise, Seen};

const SECONDS: u64 = 60;
const MB: u64 = 1_000_000;
const WINDOW: Window<'_> = Window::new(0, SECONDS * SECOND);

/// A series with the `value` of each second.
fn series<Q>(owner: Owner, quantity: Q, value: impl Fn(u64) -> u64) -> SampleSeries<Q> {
    let samples = (0..SECONDS).map(|second| (second * SECOND + SECOND / 2, value(second)));
    let name = if owner == Owner::Server { "redis" } else { "" }.to_owned();
    SampleSeries { owner, name, quantity, samples: samples.collect(), before: None, after: None }
}

fn samples(series: SampleSeries) -> Samples {
    Samples { series: vec![series], period_ns: SECOND, ..Samples::default() }
}

fn memory(value: impl Fn(u64) -> u64) -> Samples {
    samples(series(Owner::Driver, Quantity::Memory, value))
}

fn keys(value: impl Fn(u64) -> u64) -> Samples {
    samples(series(Owner::Server, Quantity::Keys, value))
}

/// The finding of the first resource, under 1,000 acquisitions a second of ten keys.
fn finding_after(samples: &Samples, change: impl FnOnce(&mut Examination<'_>)) -> Finding {
    let times = |key| (0..SECONDS * 100).map(move |tick| (key, tick * SECOND / 100));
    let external = ServerReadings { external: true, ..ServerReadings::default() };
    let servers = [("shared".to_owned(), external)].into();
    let mut examination = Examination {
        samples,
        instruments: &Instruments { servers, ..Instruments::default() },
        progress: Progress::count(WINDOW, (0..10).flat_map(times)),
        is_application: false,
        has_rising_load: false,
        ended_cleanly: true,
    };
    change(&mut examination);
    examination.finding(&Resource::all(samples, WINDOW)[0])
}

fn finding(samples: &Samples) -> Finding {
    finding_after(samples, |_| {})
}

/// Asserts that growth was seen, but only with this `doubt`.
#[track_caller]
fn assert_doubted(finding: &Finding, doubt: Doubt) {
    assert_eq!(finding.grown[0].doubt, Some(doubt));
    assert_eq!((finding.bounds.rate(), finding.bounds.doubt), (None, Some(doubt)));
}

#[test]
fn a_leak_is_measured_beneath_a_warm_up_and_saw_teeth() {
    let shapes: [fn(u64) -> u64; 3] = [
        |second| second * MB,
        |second| second * MB + second.min(5) * 100 * MB,
        |second| second * MB + second % 4 * MB,
    ];
    for shape in shapes {
        let bounds = finding(&memory(shape)).bounds;
        assert!((0.95e6..1.1e6).contains(&bounds.least) && bounds.doubt.is_none(), "{bounds:?}");
    }
}

#[test]
fn levels_early_steps_and_saw_teeth_are_no_growth() {
    let shapes: [fn(u64) -> u64; 5] = [
        |_| 50 * MB,
        |second| second.min(20) * MB,
        |second| u64::from(second > 10) * 64 * MB,
        |second| second % 12 * 10 * MB,
        |second| (SECONDS - second) * MB,
    ];
    for shape in shapes {
        let Finding { grown, bounds } = finding(&memory(shape));
        assert_eq!((grown, bounds.doubt), (Vec::new(), Some(Doubt::Resolution)));
        assert_eq!(bounds.rate(), None);
        assert!(bounds.most > Some(0.0), "slower growth than the samples can show is possible");
    }
    assert_eq!(finding(&keys(|second| second * 7 % 16)).bounds, Bounds::exactly(0.0));
}

#[test]
fn a_late_step_or_one_long_tooth_is_neither_a_leak_nor_ruled_out() {
    assert_doubted(&finding(&memory(|second| u64::from(second > 40) * 8 * MB)), Doubt::Unsteady);
    assert_doubted(&finding(&memory(|second| (second + 45) % 55 * MB)), Doubt::Unsteady);
}

#[test]
fn too_few_samples_or_acquisitions_give_no_rate() {
    let mut short = memory(|_| MB);
    short.series[0].samples.truncate(5);
    assert_eq!(finding(&short).bounds, Bounds::unknown(Doubt::TooShort));

    let idle = finding_after(&keys(|_| 1), |it| {
        it.progress = Progress::count(WINDOW, (0..SECONDS).map(|second| (0, second * SECOND)));
    });
    assert_eq!(idle.bounds, Bounds::unknown(Doubt::TooShort));
}

#[test]
fn a_process_that_ended_rules_nothing_out() {
    let mut killed = memory(|_| MB);
    killed.series[0].samples.truncate(30);
    assert_eq!(finding(&killed).bounds, Bounds::unknown(Doubt::Interrupted));
}

#[test]
fn a_jvm_leaks_only_in_what_survives_collections_of_its_old_generation() {
    let jvm = |heap: fn(u64) -> u64, collections: u64, old_collections: u64| Samples {
        runtime: Some(Runtime::Jvm),
        details: vec![
            series(Owner::Driver, Detail::SurvivingHeap, heap),
            series(Owner::Driver, Detail::Collections, |second| second * collections / SECONDS),
            series(Owner::Driver, Detail::OldCollections, |it| it * old_collections / SECONDS),
        ],
        ..memory(|second| second * 10 * MB)
    };

    let unread = Samples { details: Vec::new(), ..jvm(|_| 0, 0, 0) };
    assert_doubted(&finding(&unread), Doubt::HeapUnread);
    assert_doubted(&finding(&jvm(|_| 0, 0, 0)), Doubt::FewCollections);
    assert_doubted(&finding(&jvm(|second| second * MB, 20, 0)), Doubt::OldGeneration);

    let level = finding(&jvm(|_| MB, 20, 0));
    assert!(level.bounds.doubt == Some(Doubt::Resolution) && !level.grown[0].is_notable());
    let leak = finding(&jvm(|second| second * MB, 20, 6));
    assert_eq!((leak.grown[0].seen, leak.grown[0].doubt), (Seen::InHeap, None));
}

#[test]
fn the_heap_of_node_may_fill_but_not_without_limit() {
    let node = |rate| Samples { runtime: Some(Runtime::Node), ..memory(|second| second * rate) };
    assert_doubted(&finding(&node(MB)), Doubt::HeapFilling);
    assert_eq!(finding(&node(10 * MB)).bounds.doubt, None);
}

#[test]
fn a_ttl_other_users_or_a_rising_load_can_explain_growth() {
    let mut expiring = keys(|second| second * 100);
    expiring.details = vec![series(Owner::Server, Detail::ExpiringKeys, |second| second * 100)];
    assert_doubted(&finding(&expiring), Doubt::ExpiringKeys);

    let mut shared = keys(|second| second * 100);
    "shared".clone_into(&mut shared.series[0].name);
    assert_doubted(&finding(&shared), Doubt::External);

    let pool = samples(series(Owner::Server, Quantity::Connections, |second| second));
    assert_doubted(&finding_after(&pool, |it| it.has_rising_load = true), Doubt::RisingLoad);
}

#[test]
fn what_remains_counts_unless_it_is_kept_for_each_key() {
    let remaining = |after| {
        let mut samples = keys(|_| after);
        samples.series[0].before = Some(0);
        samples.series[0].after = Some(after);
        finding(&samples)
    };

    let tokens = remaining(10);
    assert_eq!((tokens.grown[0].doubt, tokens.bounds.most), (Some(Doubt::PerKey), Some(0.0)));
    let leak = remaining(600);
    assert_eq!((leak.grown[0].seen, leak.bounds), (Seen::Afterwards, Bounds::exactly(10.0)));
}

#[test]
fn growth_that_is_too_small_to_mention_is_not_zero() {
    let shapes: [fn(u64) -> u64; 3] = [
        |second| u64::from(second > 20),
        |second| u64::from(second > 58),
        |second| second / 10 + second % 2 * 20,
    ];
    for shape in shapes {
        let Finding { grown, bounds } = finding(&keys(shape));
        assert!(
            grown.is_empty() && bounds.rate().is_none() && bounds.most > Some(0.0),
            "{bounds:?}"
        );
    }
    assert!(Work { acquisitions: 10_000_000, new_keys: 0 }.per_thousand(9) > 0.0);
}

/// The bounds of znodes with the `value` of each second, when each second locks 20 new keys.
fn znodes(seconds: u64, value: impl Fn(u64) -> u64) -> Bounds {
    let samples = samples(SampleSeries {
        samples: (0..seconds).map(|second| (second * SECOND, value(second))).collect(),
        before: Some(0),
        after: Some(value(seconds)),
        ..series(Owner::Server, Quantity::Znodes, |_| 0)
    });
    let window = Window::new(0, seconds * SECOND);
    let times = (0..seconds * 20).map(|tick| tick * SECOND / 20);
    let examination = Examination {
        samples: &samples,
        instruments: &Instruments::default(),
        progress: Progress::count(window, (0..).zip(times)),
        is_application: false,
        has_rising_load: false,
        ended_cleanly: true,
    };
    examination.finding(&Resource::all(&samples, window)[0]).bounds
}

#[test]
fn znodes_leak_if_they_outnumber_or_outlast_containers() {
    for seconds in [10, 80, 120, 200, 600] {
        for phase in [0, 20, 55] {
            let since_removal = |second: u64| second.min((second + phase) % 60);
            let healthy = znodes(seconds, |second| since_removal(second) * 20);
            assert!(healthy.least <= 0.0, "{seconds} s, {phase}: {healthy:?}");

            let beneath = znodes(seconds, |second| since_removal(second) * 20 + second);
            assert!(
                beneath.most.is_none_or(|most| most > 1.0),
                "{seconds} s, {phase}: {beneath:?}"
            );
        }
    }
    assert!(znodes(120, |second| second * 20).least > 990.0);
    assert!(znodes(10, |second| second * 100).least > 4_900.0);
}

#[test]
fn memory_of_redis_is_named_if_no_new_keys_explain_it() {
    let is_named = |keys_per_second: u64| {
        let growing = |quantity, rate: u64| SampleSeries {
            before: Some(0),
            after: Some(SECONDS * rate),
            ..series(Owner::Server, quantity, |second| second * rate)
        };
        let mut samples = samples(growing(Quantity::Memory, MB));
        samples.series.push(growing(Quantity::Keys, keys_per_second));
        samples.details.push(series(Owner::Server, Detail::ExpiringKeys, |_| 0));
        finding(&samples).grown[0].is_notable()
    };
    assert!(is_named(0) && !is_named(5_000));
}

#[test]
fn copies_on_the_nodes_of_an_ensemble_count_once() {
    let mut samples = keys(|second| second);
    samples.series.push(samples.series[0].clone());
    let last = |samples: &Samples| Resource::all(samples, WINDOW)[0].total.points[59].value;
    assert_eq!(last(&samples), 118);

    samples.replicated = vec!["redis".to_owned()];
    assert_eq!(last(&samples), 59);
}

fn chart(p50_ms: fn(u64) -> u64, offered: fn(u64) -> u64) -> Chart {
    Chart {
        step_us: 1_000_000,
        length_us: SECONDS * 1_000_000,
        offered: (0..SECONDS).map(|second| offered(second) as f64).collect(),
        p50_us: (0..SECONDS).map(|second| Some(p50_ms(second) * 1_000)).collect(),
        ..Chart::default()
    }
}

#[test]
fn rising_latency_is_no_backlog_no_step_and_no_effect_of_the_rate() {
    let found = rise(&chart(|second| 10 + second, |_| 50), true);
    assert_eq!(found, Some(LatencyRise { from_us: 15_500, to_us: 63_500 }));

    let steep = chart(|second| second * 100, |_| 50);
    assert!(rise(&steep, true).is_none() && rise(&steep, false).is_some());
    assert_eq!(rise(&chart(|second| if second < 30 { 10 } else { 70 }, |_| 50), true), None);
    assert_eq!(rise(&chart(|second| 10 + second, |second| 50 + second), true), None);
}

#[test]
fn a_cell_has_its_worst_growth_but_only_a_repeated_rise_of_latency() {
    let leaking = Growth {
        latency: Some(LatencyRise { from_us: 1, to_us: 2 }),
        connections: Bounds::exactly(3.0),
        ..Growth::default()
    };
    let short = Growth { connections: Bounds::unknown(Doubt::TooShort), ..Growth::default() };

    let cell = Growth::merge(&[&leaking, &short]);
    assert_eq!(cell.connections, Bounds { least: 3.0, ..short.connections });
    assert_eq!(cell.latency, None);
    assert_eq!(Growth::merge(&[&leaking, &short, &leaking]).latency, leaking.latency);
}
