use super::cache::CacheStart;
use super::*;
use crate::arrivals::earlier::{Earlier, EarlierRows};
use crate::arrivals::work::Work;
use crate::books::Algorithm;

fn conditions(rate: f64, shares: &[f64]) -> Conditions {
    let total: f64 = shares.iter().sum();
    Conditions {
        rate,
        is_open_loop: true,
        shares: shares.iter().map(|share| share / total).collect(),
        warmup: 1.0,
        window: 5.0,
        slo: Some(0.1),
        incidents: Vec::new(),
        earlier: None,
        seed: 1,
    }
}

fn cache(ttl_s: u64, rebuild_ms: u64) -> CacheCycle {
    let rebuild = Work::constant(Duration::from_millis(rebuild_ms));
    let ttl = Duration::from_secs(ttl_s);
    CacheCycle {
        ttl,
        jitter: Duration::ZERO,
        rebuild,
        others_wait: true,
        start: CacheStart::Steady,
    }
}

#[track_caller]
fn assert_near(value: f64, expected: f64, tolerance: f64) {
    assert!((value / expected - 1.0).abs() <= tolerance, "{value} instead of {expected}");
}

#[test]
fn the_staged_expiries_of_one_key_stand_for_one_in_each_period() {
    let staging = cache(30, 800).stage(&conditions(100.0, &[1.0])).unwrap();
    assert_eq!(staging.expiries.len(), 2);
    assert_near(staging.expiries.iter().filter_map(|it| it.per_second).sum(), 1.0 / 30.81, 1e-6);
}

#[test]
fn a_sample_of_skewed_keys_and_varying_rebuilds_has_the_real_late_share() {
    let rebuild = Work::parse(&serde_json::json!({ "p50": "80ms", "p99": "600ms" })).unwrap();
    let cache = CacheCycle { rebuild, ..cache(60, 0) };
    let zipf: Vec<f64> = (1..=20).map(|rank| 1.0 / f64::from(rank)).collect();
    let trial = conditions(2_000.0, &zipf);
    let late = |key: usize, time: Duration| match time.as_secs_f64() - 0.1 {
        ..0.0 => 0.0,
        excess => 1.0 + excess * trial.rate_of(key),
    };

    let real = (0..20_000).map(|at| late(at % 20, rebuild.of_arrival(7, at as u64)));
    let real = real.sum::<f64>() / 1_000.0 / 60.1;
    let sampled = (0..30)
        .flat_map(|seed| cache.stage(&Conditions { seed, ..trial.clone() }).unwrap().expiries);
    let sampled = sampled.map(|it| {
        let all: f64 = it.keys.clone().map(|key| late(key as usize, it.rebuild.unwrap())).sum();
        it.per_second.unwrap() * all / it.keys.len() as f64
    });
    assert_near(sampled.sum::<f64>() / 30.0, real, 0.1);
}

#[test]
fn rarely_read_entries_begin_expired_as_often_as_they_really_are() {
    // Each key is read every 100 s, and is then fresh for 600 s.
    let staging = cache(600, 10).stage(&conditions(100.0, &vec![1.0; 10_000])).unwrap();
    let expired = (0..10_000).filter(|key| staging.first_expiry(*key, 1e-4) < -1.0).count();
    assert_near(expired as f64 / 1e4, 1.0 / 7.0, 0.01);
}

#[test]
fn five_periods_need_no_staged_expiry_and_a_fault_gets_one_without_a_weight() {
    let trial = Conditions { window: 150.0, ..conditions(100.0, &[1.0]) };
    assert_eq!(cache(30, 800).stage(&trial).unwrap().expiries, []);

    let staging = cache(30, 800).stage(&Conditions { incidents: vec![2.0], ..trial }).unwrap();
    assert_eq!(staging.expiry_of(0, 1.9), None);
    assert_eq!(staging.expiry_of(0, 2.0).unwrap().1.per_second, None);
}

#[test]
fn stale_values_meet_the_slo_only_above_some_rate() {
    let stale = CacheCycle { others_wait: false, ..cache(2, 150) };
    assert_near(stale.lowest_rate(&[1.0], 0.1, 0.01).unwrap(), 47.0, 0.05);
    assert_eq!(stale.lowest_rate(&[1.0], 0.2, 0.01), None, "no read is late");
    assert_eq!(cache(30, 800).lowest_rate(&[1.0], 0.1, 0.01), None, "2.3% always are");
}

#[test]
fn only_users_above_their_quota_begin_near_it() {
    let rule = Rule { algorithm: Algorithm::Fixed, limit: 1_000, window_us: 60_000_000 };
    let staging = QuotaStaging::of(rule, &conditions(100.0, &[5.0, 90.0, 5.0])).unwrap();
    assert_eq!([0, 1, 2].map(|user| staging.rule_of(user).limit), [1_000, 180, 1_000]);
    assert_near(staging.renewal.unwrap().per_second * 180.0, 1_000.0 / 60.0, 1e-9);
}

#[test]
fn a_log_begins_with_full_quotas() {
    let trial = Conditions { earlier: Some(Earlier::default()), ..conditions(100.0, &[1.0]) };
    for algorithm in [Algorithm::Fixed, Algorithm::TokenBucket] {
        let rule = Rule { algorithm, limit: 60, window_us: 60_000_000 };
        let staging = QuotaStaging::of(rule, &trial).unwrap();
        assert_eq!((staging.rule_of(0), staging.renews()), (rule, true));
    }
}

#[test]
fn the_rows_before_a_window_give_the_quota_that_is_left() {
    // The window begins 30 s into a minute. User 0 sent 50 requests 100 s earlier, and 40 at 20 s.
    let steps = vec![(100_000, 50), (20_000, 40)];
    let left = |algorithm, scale: f64| {
        let trial = conditions(10.0 * scale, &[1.0, 1.0]);
        let rows = super::conditions::whole(trial.window * 5.0);
        let keys = vec![EarlierRows { key: Some(0), rows, steps: steps.clone() }];
        let earlier = Some(Earlier { start_ms: 630_000, known_ms: None, keys });
        let rule = Rule { algorithm, limit: 60, window_us: 60_000_000 };
        let staging = QuotaStaging::of(rule, &Conditions { earlier, ..trial }).unwrap();
        [0, 1].map(|user| staging.rule_of(user).limit)
    };
    assert_eq!(left(Algorithm::Fixed, 1.0), [20, 60]);
    assert_eq!(left(Algorithm::SlidingLog, 0.5), [40, 60]);
    assert_eq!(left(Algorithm::TokenBucket, 1.0), [40, 60]);
}

#[test]
fn a_flooded_bucket_keeps_its_refill_rate() {
    let rule = Rule { algorithm: Algorithm::TokenBucket, limit: 600, window_us: 60_000_000 };
    let staging = QuotaStaging::of(rule, &conditions(50.0, &[1.0])).unwrap();
    assert_eq!(staging.rule_of(0), Rule { limit: 20, window_us: 2_000_000, ..rule });
    assert!(!staging.renews());
}

#[test]
fn ticks_come_closer_only_without_faults() {
    let work = Work::constant(Duration::from_millis(200));
    let job = JobCycle {
        every: Duration::from_mins(5),
        skew: Some(Duration::from_secs(2)),
        work,
        least_hold: Duration::ZERO,
        wait: Duration::ZERO,
        nodes: 3,
    };
    let trial = conditions(3.0, &[1.0]);
    assert_near(job.stage(&trial).every, 2.6, 1e-9);
    assert_eq!(Cycle::Job(job).missing_window(&trial), None);

    // A minimum hold is shortened too, unless it can reach the next tick.
    let held = |seconds| JobCycle { least_hold: Duration::from_secs(seconds), ..job }.stage(&trial);
    assert_eq!([1, 240, 299].map(|it| held(it).least_hold.as_millis()), [1_000, 2_400, 299_000]);

    // Nodes that wait run it in turn, and a minimum hold must still outlast their wait.
    let waiting = JobCycle { wait: Duration::from_secs(10), ..job };
    assert_near(waiting.stage(&trial).every, 3.0, 1e-9);
    let outlasting = JobCycle { least_hold: Duration::from_mins(4), ..waiting };
    assert_eq!(outlasting.stage(&trial).least_hold.as_millis(), 12_400);

    let faulted = Conditions { incidents: vec![1.0], ..trial };
    let ticks = job.stage(&faulted);
    assert_near(ticks.moment_of(ticks.tick_of(-1.0, -1.0)), 1.0, 1e-9);
    assert_eq!(Cycle::Job(job).missing_window(&faulted), Some(Duration::from_secs(304)));
}

#[test]
fn preloaded_entries_expire_within_their_jitter() {
    let expiries = |seconds| {
        let jitter = Duration::from_secs(seconds);
        let cache = CacheCycle { jitter, start: CacheStart::Preloaded, ..cache(600, 100) };
        let staging = cache.stage(&conditions(100.0, &[1.0; 100])).unwrap();
        (0..100).map(|key| staging.first_expiry(key, 0.01)).collect::<Vec<_>>()
    };
    assert_eq!(expiries(0), [0.0; 100]);

    let seconds = expiries(10);
    for second in (0..10).map(f64::from) {
        let count = seconds.iter().filter(|at| (second..second + 1.0).contains(*at)).count();
        assert!((9..=11).contains(&count), "{count} in second {second}");
    }
}
