//! Simulated locks with one key, written independently of the model that a search replays offline.

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::capacity::offline::request::Request;

/// The distribution of the holds, in seconds.
#[derive(Debug, Clone, Copy)]
pub(super) enum Hold {
    Constant(f64),
    Exponential(f64),
    LogNormal { p50: f64, p99: f64 },
}

/// How a lock differs from the model.
#[derive(Debug, Clone, Copy)]
pub(super) enum Flaw {
    None,
    /// Any waiter may be the next holder.
    Unfair,
    /// Each request first queues at a server, for an exponential time with this mean in seconds.
    Server(f64),
}

/// One request. Times are in seconds, and negative during the warm-up.
#[derive(Debug, Clone, Copy)]
pub(super) struct Arrival {
    pub(super) due: f64,
    hold: f64,
}

/// The standard score of the 99th percentile.
const P99_SCORE: f64 = 2.326_348;

fn exponential(random: &mut Xoshiro256PlusPlus) -> f64 {
    -(1.0 - random.random::<f64>()).ln()
}

impl Hold {
    pub(super) fn mean(self) -> f64 {
        match self {
            Self::Constant(mean) | Self::Exponential(mean) => mean,
            Self::LogNormal { p50, p99 } => {
                p50 * (((p99 / p50).ln() / P99_SCORE).powi(2) / 2.0).exp()
            }
        }
    }

    fn draw(self, random: &mut Xoshiro256PlusPlus) -> f64 {
        match self {
            Self::Constant(hold) => hold,
            Self::Exponential(mean) => mean * exponential(random),
            Self::LogNormal { p50, p99 } => {
                let angle = std::f64::consts::TAU * random.random::<f64>();
                let score = (2.0 * exponential(random)).sqrt() * angle.cos();
                p50 * (p99 / p50).powf(score / P99_SCORE)
            }
        }
    }

    /// Poisson arrivals during `period`, whose rate at each time is `rate_at`.
    pub(super) fn arrivals(
        self,
        period: std::ops::Range<f64>,
        rate_at: impl Fn(f64) -> f64,
        seed: u64,
    ) -> Vec<Arrival> {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut arrivals = Vec::new();
        let mut due = period.start;
        loop {
            due += exponential(&mut random) / rate_at(due);
            if due >= period.end {
                return arrivals;
            }
            arrivals.push(Arrival { due, hold: self.draw(&mut random) });
        }
    }
}

impl Arrival {
    #[expect(clippy::cast_possible_truncation, reason = "a few minutes")]
    pub(super) fn request(&self) -> Request {
        Request {
            due_ns: (self.due * 1e9) as i64,
            key: Some(0),
            work_ns: (self.hold * 1e9) as i64,
            ..Request::default()
        }
    }
}

impl Flaw {
    /// The response time of each of `arrivals`, beginning with an empty queue like a real probe.
    pub(super) fn responses(self, arrivals: &[Arrival], seed: u64) -> Vec<f64> {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(!seed);
        let mut server_free = f64::MIN;
        let at_lock = arrivals.iter().map(|arrival| {
            let service = if let Self::Server(mean) = self { mean } else { 0.0 };
            server_free = server_free.max(arrival.due) + service * exponential(&mut random);
            server_free
        });
        let at_lock: Vec<f64> = at_lock.collect();

        let mut responses = vec![0.0; arrivals.len()];
        let mut waiting = std::collections::VecDeque::new();
        let mut entered = 0;
        let mut now = f64::MIN;
        for _ in arrivals {
            if waiting.is_empty() {
                now = now.max(at_lock[entered]);
            }
            while entered < arrivals.len() && at_lock[entered] <= now {
                waiting.push_back(entered);
                entered += 1;
            }

            let is_unfair = matches!(self, Self::Unfair);
            let place = if is_unfair { random.random_range(0..waiting.len()) } else { 0 };
            let holder = waiting.swap_remove_front(place).unwrap();
            now += arrivals[holder].hold;
            responses[holder] = now - arrivals[holder].due;
        }
        responses
    }
}
