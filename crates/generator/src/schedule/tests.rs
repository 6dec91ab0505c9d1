use std::time::Duration;

use proptest::prelude::*;

use super::profile::Profile;
use super::{Arrival, Rhythm, Schedule, Share};
use crate::assignment::load::{Arrivals, Leg, Load};

const SECOND: u64 = 1_000_000_000;

fn rhythm(rate: f64, arrivals: Arrivals, seed: u64) -> Rhythm {
    Rhythm { profile: Profile::even(rate), arrivals, seed, length: 2 * SECOND }
}

fn whole(rhythm: Rhythm) -> Vec<Arrival> {
    Schedule::new(rhythm, Share { instance: 0, of: 1 }).collect()
}

#[test]
fn uniform_arrivals_are_evenly_spaced() {
    let due: Vec<u64> = whole(Rhythm { length: SECOND, ..rhythm(4.0, Arrivals::Uniform, 1) })
        .iter()
        .map(|a| a.due)
        .collect();
    assert_eq!(due, [0, 250_000_000, 500_000_000, 750_000_000]);
}

#[test]
fn nothing_is_due_at_or_after_the_end() {
    for (length, expected) in [(0, 0), (1, 1), (SECOND / 4, 1), (SECOND / 4 + 1, 2)] {
        let rhythm = Rhythm { length, ..rhythm(4.0, Arrivals::Uniform, 1) };
        assert_eq!(whole(rhythm).len(), expected, "length {length}");
    }
}

#[test]
fn an_ended_schedule_stays_ended() {
    let mut schedule =
        Schedule::new(rhythm(10.0, Arrivals::Uniform, 1), Share { instance: 0, of: 1 });
    assert_eq!(schedule.by_ref().count(), 20);
    assert_eq!(schedule.next(), None);
}

#[test]
fn poisson_gap_deviation_equals_the_mean() {
    let due: Vec<u64> =
        whole(Rhythm { length: 20 * SECOND, ..rhythm(5000.0, Arrivals::Poisson, 7) })
            .iter()
            .map(|arrival| arrival.due)
            .collect();
    let gaps: Vec<f64> = due.windows(2).map(|pair| (pair[1] - pair[0]) as f64).collect();
    let mean = gaps.iter().sum::<f64>() / gaps.len() as f64;
    let variance = gaps.iter().map(|gap| (gap - mean).powi(2)).sum::<f64>() / gaps.len() as f64;
    // The standard deviation of an exponential distribution equals its mean.
    assert!((variance.sqrt() / mean - 1.0).abs() < 0.02, "{} / {mean}", variance.sqrt());
}

/// Warm-up and window of the loads below.
const WARMUP: Duration = Duration::from_secs(1);
const MEASURE: Duration = Duration::from_secs(4);

prop_compose! {
    fn arrivals()(poisson: bool) -> Arrivals {
        if poisson { Arrivals::Poisson } else { Arrivals::Uniform }
    }
}

fn shape() -> impl Strategy<Value = Load> {
    let rate = || 50.0..3000.0;
    let time = || (1_u64..2_000).prop_map(Duration::from_millis);
    prop_oneof![
        (rate(), arrivals()).prop_map(|(rate, arrivals)| Load::Constant { rate, arrivals }),
        (rate(), rate(), arrivals()).prop_map(|(from, to, arrivals)| Load::Ramp {
            from,
            to,
            arrivals
        }),
        (rate(), rate(), time(), time(), arrivals()).prop_map(
            |(base, peak, at, lasts, arrivals)| Load::Spike { base, peak, at, lasts, arrivals }
        ),
        (proptest::collection::vec(rate(), 1..6), time(), arrivals())
            .prop_map(|(rates, each, arrivals)| Load::Steps { rates, each, arrivals }),
    ]
}

fn shaped(load: &Load, seed: u64) -> Rhythm {
    Rhythm {
        profile: Profile::of(&load.legs(WARMUP, MEASURE)),
        arrivals: load.arrivals().expect("it has a schedule"),
        seed,
        length: 5 * SECOND,
    }
}

/// The expected number of operations before `end` seconds: the integral of the rate.
fn area(load: &Load, end: f64) -> f64 {
    let mut begin = 0.0;
    let mut sum = 0.0;
    for Leg { length, from, to } in load.legs(WARMUP, MEASURE) {
        let length = length.as_secs_f64();
        let part = (end - begin).clamp(0.0, length);
        if part > 0.0 {
            sum += part * (from + (to - from) * part / length / 2.0);
        }
        begin += length;
    }
    sum
}

proptest! {
    #[test]
    fn every_shape_is_ordered_deterministic_and_fully_distributed(
        load in shape(), seed: u64, of in 1_u32..9,
    ) {
        let all = whole(shaped(&load, seed));
        prop_assert_eq!(&all, &whole(shaped(&load, seed)));
        prop_assert!(all.windows(2).all(|pair| pair[0].due <= pair[1].due));
        prop_assert!(all.iter().zip(0..).all(|(arrival, number)| arrival.number == number));
        prop_assert!(all.iter().all(|arrival| arrival.due < 5 * SECOND));
        let mut dealt: Vec<Arrival> = (0..of)
            .flat_map(|instance| Schedule::new(shaped(&load, seed), Share { instance, of }))
            .collect();
        dealt.sort_by_key(|arrival| arrival.number);
        prop_assert_eq!(dealt, all);
    }

    #[test]
    fn arrival_count_matches_the_integral_of_the_rate(
        load in shape(), seed: u64, millis in 100_u32..5_000,
    ) {
        let all = whole(shaped(&load, seed));
        let moment = f64::from(millis) / 1e3;
        let end = u64::from(millis) * 1_000_000;
        let count = all.partition_point(|arrival| arrival.due < end) as f64;
        let expected = area(&load, moment);
        // Allow one extra for the arrival at 0, plus six standard deviations for a Poisson count.
        let slack = match load.arrivals() {
            Some(Arrivals::Poisson) => 6.0 * expected.sqrt() + 1.0,
            _ => 1.0 + 1e-6,
        };
        prop_assert!((count - expected).abs() <= slack, "{count} of {expected} for {load:?}");
    }
}

proptest! {
    #[test]
    fn same_seed_gives_the_same_arrivals(seed: u64, rate in 1.0..5000.0) {
        for arrivals in [Arrivals::Uniform, Arrivals::Poisson] {
            prop_assert_eq!(whole(rhythm(rate, arrivals, seed)), whole(rhythm(rate, arrivals, seed)));
        }
    }

    #[test]
    fn instances_partition_the_schedule(seed: u64, rate in 1.0..2000.0, of in 1_u32..9) {
        for arrivals in [Arrivals::Uniform, Arrivals::Poisson] {
            let rhythm = rhythm(rate, arrivals, seed);
            let mut dealt: Vec<Arrival> = (0..of)
                .flat_map(|instance| Schedule::new(rhythm.clone(), Share { instance, of }))
                .collect();
            dealt.sort_by_key(|arrival| arrival.number);
            prop_assert_eq!(dealt, whole(rhythm));
        }
    }

    #[test]
    fn arrivals_come_in_order_and_at_the_rate(seed: u64, rate in 500.0..5000.0) {
        for arrivals in [Arrivals::Uniform, Arrivals::Poisson] {
            let all = whole(Rhythm { length: 10 * SECOND, ..rhythm(rate, arrivals, seed) });
            prop_assert!(all.windows(2).all(|pair| pair[0].due <= pair[1].due));
            prop_assert!(all.iter().zip(0..).all(|(arrival, number)| arrival.number == number));
            // Six standard deviations of a Poisson count.
            let expected = rate * 10.0;
            prop_assert!((all.len() as f64 - expected).abs() < 6.0 * expected.sqrt() + 1.0);
        }
    }
}
