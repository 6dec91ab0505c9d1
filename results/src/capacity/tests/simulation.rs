//! The accuracy of the search on simulated queues, whose probes have real sampling noise.

use std::time::Duration;

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde_json::json;

use super::{replay, settings, workload};
use crate::capacity::Shape;
use crate::capacity::timing::Timing;
use crate::run::capacity::{ProbeResult, ProbeSpec};
use crate::stats::rank::Rank;

const SEARCHES: u64 = 100;

/// One key with Poisson arrivals, served in order. Times are in seconds.
#[derive(Debug, Clone, Copy)]
struct Queue {
    hold: f64,
    /// Whether holds are exponentially distributed (M/M/1) or constant (M/D/1).
    exponential: bool,
    slo: f64,
}

impl Queue {
    /// The rate at which 1% of the responses exceed the SLO in the steady state.
    fn capacity(self) -> f64 {
        if self.exponential {
            return 1.0 / self.hold - 100_f64.ln() / self.slo;
        }
        // The tail of the wait is (1 - u) / (u e^x - 1) e^(-x t / hold), where the utilisation u is
        // x / (e^x - 1). That is exact to many digits beyond a few holds.
        let utilisation = |decay: f64| decay / decay.exp_m1();
        let late = |decay: f64| {
            let used = utilisation(decay);
            (1.0 - used) / (used * decay.exp() - 1.0)
                * (-decay * (self.slo / self.hold - 1.0)).exp()
        };
        let mut decays = (1..100_000).map(|step| f64::from(step) * 1e-4);
        utilisation(decays.find(|decay| late(*decay) <= 0.01).unwrap()) / self.hold
    }

    /// Simulates a probe, which starts with an empty queue like a real one.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to 3")]
    fn probe(
        self,
        spec: ProbeSpec,
        timing: Timing,
        random: &mut Xoshiro256PlusPlus,
    ) -> ProbeResult {
        let mut exponential = || -(1.0 - random.random::<f64>()).ln();
        let mut now = -timing.warmup.as_secs_f64();
        let window = timing.measure.as_secs_f64();
        let mut free = now;
        let mut offered = 0_u64;
        let mut late = 0_u64;
        let mut quarters = [(0.0, 0.0); 4];

        loop {
            now += exponential() / spec.rate;
            if now >= window {
                break;
            }
            free = free.max(now) + self.hold * if self.exponential { exponential() } else { 1.0 };
            if now >= 0.0 {
                offered += 1;
                if free - now > self.slo {
                    late += 1;
                }
                let (sum, count) = &mut quarters[(4.0 * now / window) as usize];
                *sum = *sum + free - now;
                *count += 1.0;
            }
        }

        let [first, second, third, last]: [f64; 4] = quarters.map(|(sum, count)| sum / count);
        let backlog_grew = (third - first).min(last - second) > (0.01 * window).max(0.025);
        ProbeResult {
            trial: 0,
            spec,
            offered,
            served_per_second: offered as f64 / window,
            attainment: (offered - late) as f64 / offered.max(1) as f64,
            latency_us: None,
            backlog_grew,
            violated: false,
            passed: late < offered && late <= offered / 100 && !backlog_grew,
        }
    }

    /// The answer of one search with the default settings, and the seconds that its probes took.
    fn search(self, seed: u64) -> (f64, f64) {
        let settings = settings(self.slo * 1e6, None);
        let start = (1.0 / (self.hold + 1e-3) / 3.0).floor();
        let shape = Shape { start, max_rate: 1e6, ..Shape::default() };
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut seconds = 0.0;
        let found = replay(&workload(&json!({})), &settings, &shape, |trial, spec| {
            let timing = Timing::of(spec, &settings, Duration::from_secs_f64(self.hold));
            seconds += (timing.warmup + timing.measure).as_secs_f64();
            ProbeResult { trial, ..self.probe(spec, timing, &mut random) }
        });
        assert!(found.confirming().count() >= 2 && !found.is_refuted(Rank::P99), "{found:?}");
        (found.rate, seconds)
    }
}

/// Prints the figures of `docs/capacity.md` with `--nocapture`.
#[test]
fn the_answer_meets_the_slo_and_is_within_a_tenth_of_the_capacity() {
    for queue in [
        Queue { hold: 0.021, exponential: false, slo: 0.2 },
        Queue { hold: 0.005, exponential: false, slo: 0.05 },
        Queue { hold: 0.005, exponential: true, slo: 0.1 },
        Queue { hold: 0.001, exponential: false, slo: 0.2 },
    ] {
        let capacity = queue.capacity();
        let (rates, seconds): (Vec<f64>, Vec<f64>) =
            (0..SEARCHES).map(|seed| queue.search(seed)).unzip();
        let meet = rates.iter().filter(|rate| **rate <= capacity).count();
        let near = rates.iter().filter(|rate| (**rate / capacity - 1.0).abs() <= 0.1).count();
        let [rate, seconds] = [rates, seconds].map(|all| all.iter().sum::<f64>() / SEARCHES as f64);
        println!("{queue:?}: {capacity:.1}/s, found {rate:.1}/s in {seconds:.0} s; {meet}, {near}");
        assert!(meet >= 95 && near >= 95, "{queue:?}: {meet} meet the SLO, {near} are near");
    }
}
