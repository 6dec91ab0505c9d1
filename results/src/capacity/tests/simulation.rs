//! The accuracy of the search on simulated locks, whose probes have real sampling noise.

use std::time::Duration;

use super::queues::{Arrival, Flaw, Hold};
use super::settings;
use crate::capacity::offline::Offline;
use crate::capacity::offline::queue::Queue;
use crate::capacity::offline::request::Costs;
use crate::capacity::scope::{Listed, Scope};
use crate::capacity::search::Replay;
use crate::capacity::timing::Timing;
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::run::scenario::search::Shape;
use crate::stats::percentiles::Percentile;

/// The operations from which a true capacity is computed at each rate.
const REFERENCE_OPERATIONS: f64 = 2e6;

/// The length of the simulated sale in seconds. In its middle third, the rate is four times as high.
const SALE: f64 = 60.0;

/// A lock with one key and Poisson arrivals, and an SLO for p99.
#[derive(Debug, Clone, Copy)]
struct Case {
    hold: Hold,
    flaw: Flaw,
    /// The SLO in seconds.
    slo: f64,
    /// Whether the load is a replayed sale, instead of a steady rate.
    is_sale: bool,
    /// Whether the search has an offline replay.
    is_modelled: bool,
    /// The rate at which 1% of the responses are late in the long run.
    capacity: f64,
}

/// What one search found.
struct Answer {
    rate: f64,
    seconds: f64,
}

const fn case(hold: Hold, flaw: Flaw, slo: f64, capacity: f64) -> Case {
    Case { hold, flaw, slo, is_sale: false, is_modelled: true, capacity }
}

const VARYING: Hold = Hold::LogNormal { p50: 0.0157, p99: 0.079 };

/// The rows of the table in `docs/methods.md`.
const CASES: [Case; 11] = [
    case(Hold::Constant(0.021), Flaw::None, 0.2, 36.3),
    case(Hold::Constant(0.005), Flaw::None, 0.05, 155.0),
    case(Hold::Exponential(0.005), Flaw::None, 0.1, 154.0),
    case(Hold::Constant(0.001), Flaw::None, 0.2, 988.0),
    case(VARYING, Flaw::None, 0.2, 30.3),
    case(Hold::Constant(0.005), Flaw::Unfair, 0.05, 138.0),
    case(Hold::Constant(0.005), Flaw::Server(0.004), 0.05, 126.0),
    case(Hold::Constant(0.001), Flaw::Server(0.005), 0.1, 153.0),
    Case { is_modelled: false, ..case(Hold::Constant(0.005), Flaw::None, 0.05, 155.0) },
    Case { is_sale: true, ..case(VARYING, Flaw::None, 0.2, 16.0) },
    Case {
        is_sale: true,
        is_modelled: false,
        ..case(Hold::Constant(0.005), Flaw::None, 0.05, 79.1)
    },
];

impl Case {
    fn timing(self, spec: ProbeSpec) -> Timing {
        if self.is_sale && spec.stage != Stage::Calibration {
            return Timing { warmup: Duration::ZERO, measure: Duration::from_secs_f64(SALE) };
        }
        let work = Duration::from_secs_f64(self.hold.mean());
        Timing::of(spec, &settings(self.slo * 1e6, None), work, None)
    }

    fn arrivals(self, rate: f64, timing: Timing, seed: u64) -> Vec<Arrival> {
        let rate_at = |time: f64| match time / SALE {
            _ if !self.is_sale => rate,
            share if (1.0 / 3.0..2.0 / 3.0).contains(&share) => 2.0 * rate,
            _ => rate / 2.0,
        };
        let period = -timing.warmup.as_secs_f64()..timing.measure.as_secs_f64();
        self.hold.arrivals(period, rate_at, seed)
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to 3")]
    fn probe(self, spec: ProbeSpec, timing: Timing, seed: u64) -> ProbeResult {
        let window = timing.measure.as_secs_f64();
        let arrivals = self.arrivals(spec.rate, timing, seed);
        let responses = arrivals.iter().zip(self.flaw.responses(&arrivals, seed));

        let mut offered = 0_u64;
        let mut late = 0_u64;
        let mut quarters = [(0.0, 0.0); 4];
        for (arrival, response) in responses.filter(|(arrival, _)| arrival.due >= 0.0) {
            offered += 1;
            late += u64::from(response > self.slo);
            let (sum, count) = &mut quarters[(4.0 * arrival.due / window) as usize];
            *sum += response;
            *count += 1.0;
        }

        let [first, second, third, last]: [f64; 4] = quarters.map(|(sum, count)| sum / count);
        let rises = (third - first).min(last - second) > (0.01 * window).max(0.025);
        let backlog_grew = rises && !self.is_sale;
        let passed = late < offered && late <= offered / 100 && !backlog_grew;
        let attainment = (offered - late) as f64 / offered.max(1) as f64;
        ProbeResult { attainment, backlog_grew, ..ProbeResult::assumed(spec, offered, passed) }
    }

    /// The model of the lock, which knows its holds but not its flaw.
    fn model(self) -> Queue {
        Queue {
            pool: None,
            costs: Costs::default(),
            instances: 1,
            workers: 1,
            slo_ns: Costs::nanos(self.slo * 1e6),
            samples: 100,
            timeout_ns: i64::MAX,
            is_steady: !self.is_sale,
        }
    }

    /// One search with the default settings, one probe at a time.
    fn search(self, seed: u64) -> Answer {
        self.search_in(1, seed)
    }

    /// The same in this many `lanes`.
    fn search_in(self, lanes: usize, seed: u64) -> Answer {
        let start = (1.0 / (self.hold.mean() + 1e-3) / 3.0).floor();
        let shape = Shape { start, max_rate: 1e6, ..Shape::default() };
        let requests = |rate, seed| {
            let timing = self.timing(shape.probe(Stage::Confirm, rate));
            self.arrivals(rate, timing, seed).iter().map(Arrival::request).collect()
        };
        let offline = Offline { queue: self.model(), requests: &requests };

        let listed = Listed { stated: 10.0, floor: 0.2, calibrates: self.is_modelled };
        let mut scope = Scope {
            shape: &shape,
            listed: self.is_sale.then_some(listed),
            prediction: None,
            lowest: None,
            target: None,
        };
        if self.is_modelled {
            let predicted = offline.predict(scope.floor()..=shape.max_rate, start, seed << 32);
            scope.prediction = predicted.map(|it| it.in_lanes(lanes));
        }

        let mut probes = Vec::new();
        let mut seconds = 0.0;
        loop {
            let spec = match Replay::new(&probes, Percentile::P99).search(&scope) {
                Ok(found) => {
                    let rate = found.low.map_or(0.0, |low: &ProbeResult| low.spec.rate);
                    assert!(found.high.is_some_and(|high| high.spec.rate > rate), "{probes:?}");
                    return Answer { rate, seconds };
                }
                Err(spec) => spec,
            };

            let wave = scope.wave_of(spec, &probes, Percentile::P99);
            for (index, spec) in wave.into_iter().take(lanes).enumerate() {
                let mut seed = (seed << 32) + 1 + probes.len() as u64;
                if self.is_modelled && spec.stage == Stage::Confirm {
                    seed = offline.typical_seed(spec.rate, seed);
                }
                let timing = self.timing(spec);
                if index == 0 {
                    seconds += (timing.warmup + timing.measure).as_secs_f64();
                }
                probes.push(self.probe(spec, timing, seed));
            }
        }
    }

    /// The share of late responses at `rate` in the long run.
    fn late_share(self, rate: f64) -> f64 {
        let spec = Shape::default().probe(Stage::Confirm, rate);
        let mut timing = self.timing(spec);
        if !self.is_sale {
            timing.measure = Duration::from_secs_f64(REFERENCE_OPERATIONS / rate);
        }

        let mut offered = 0.0;
        let mut late = 0.0;
        for seed in 0.. {
            let probe = self.probe(spec, timing, seed);
            offered += probe.offered as f64;
            late += probe.offered as f64 * (1.0 - probe.attainment);
            if offered > REFERENCE_OPERATIONS * 0.9 {
                break;
            }
        }
        late / offered
    }
}

#[test]
fn the_offline_replay_shortens_a_search_even_of_an_unfair_lock() {
    for case in [CASES[0], CASES[5]] {
        let guided = case.search(0);
        let blind = Case { is_modelled: false, ..case }.search(0);
        assert!((0.9..=1.0).contains(&(guided.rate / case.capacity)), "{case:?}: {}", guided.rate);
        assert!(guided.seconds < blind.seconds / 2.0, "{} s, {} s", guided.seconds, blind.seconds);
    }
}

#[test]
fn a_hidden_bottleneck_and_a_replayed_sale_are_found() {
    for case in [CASES[7], CASES[9], CASES[10]] {
        let rate = case.search(0).rate;
        assert!((0.85..=1.0).contains(&(rate / case.capacity)), "{case:?}: {rate}");
    }
}

#[test]
fn a_first_wave_finds_the_capacity_of_a_sale_in_half_the_time() {
    let single = CASES[9].search(0);
    for lanes in [4, 6] {
        let Answer { rate, seconds } = CASES[9].search_in(lanes, 0);
        assert!((0.95..=1.05).contains(&(rate / single.rate)), "{rate}, {}", single.rate);
        assert!(seconds < single.seconds / 2.0, "{seconds} s, {} s", single.seconds);
    }
}

#[test]
fn a_first_wave_above_the_capacity_of_an_unfair_lock_is_corrected() {
    let rate = CASES[5].search_in(6, 0).rate;
    assert!((0.9..=1.0).contains(&(rate / CASES[5].capacity)), "{rate}");
}

mod slow {
    use itertools::Itertools as _;

    use super::{Answer, CASES, Flaw};

    /// An unoptimised build would take ten minutes for 100.
    const SEARCHES: usize = if cfg!(debug_assertions) { 20 } else { 100 };

    #[test]
    fn the_stated_capacities_are_true() {
        for case in CASES {
            let [below, above] = [0.99, 1.01].map(|factor| case.late_share(factor * case.capacity));
            assert!(below < 0.01 && above > 0.01, "{case:?}: {below}, {above}");
        }
    }

    /// Prints the figures of `docs/methods.md` with `--release` and `--nocapture`.
    #[test]
    fn the_answer_meets_the_slo_and_is_within_a_tenth_of_the_capacity() {
        let inaccurate = CASES.into_iter().cartesian_product([1, 4, 6]).filter(|(case, lanes)| {
            let answers =
                (0..).take(SEARCHES).map(|seed| case.search_in(*lanes, seed)).collect_vec();
            let shares = answers.iter().map(|answer| answer.rate / case.capacity);
            let meet = shares.clone().filter(|share| *share <= 1.0).count() * 100 / SEARCHES;
            let near = shares.filter(|share| (share - 1.0).abs() <= 0.1).count() * 100 / SEARCHES;

            let mean =
                |of: fn(&Answer) -> f64| answers.iter().map(of).sum::<f64>() / SEARCHES as f64;
            let rate = mean(|answer| answer.rate);
            let seconds = mean(|answer| answer.seconds);
            println!(
                "{case:?}, {lanes} lanes: found {rate:.1}/s in {seconds:.0} s; {meet}, {near}"
            );

            // The model cannot choose typical arrivals for a queue that it does not know.
            let is_noisy =
                matches!(case.flaw, Flaw::Server(_)) || case.is_sale && !case.is_modelled;
            if is_noisy { meet < 90 || near < 70 } else { meet < 95 || near < 95 }
        });
        assert_eq!(inaccurate.count(), 0);
    }
}
