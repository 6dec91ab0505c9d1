//! The rows of a log before its window, which tell a rate limiter what its users have used.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::books::{Algorithm, Rule};

/// The most users whose earlier rows count.
pub const USERS_MAX: usize = 1_000;
/// The requests of a window are spread over this many steps.
const WINDOW_STEPS: u32 = 100;

/// What preceded a window. The default is a window at the start of its log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Earlier {
    /// The start of the window in milliseconds since 1970, for periods that begin on the clock.
    pub start_ms: i64,
    /// How far back the rows go, unless that is to the start of the log.
    pub known_ms: Option<u64>,
    /// The busiest keys of the window that have earlier rows.
    pub keys: Vec<EarlierRows>,
}

/// The earlier rows of one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierRows {
    /// Its number; `None` if the log has no keys.
    pub key: Option<u32>,
    /// Its rows in the window.
    pub rows: u32,
    /// Milliseconds before the window, each with its rows, the oldest first.
    pub steps: Vec<(u64, u32)>,
}

impl Earlier {
    /// What `rule` leaves to a user whose traffic is a multiple of `own`, with this many `requests` in a
    /// `window` of seconds. It includes what becomes free meanwhile, unless a bucket does that by itself.
    pub fn quota_left(&self, own: &EarlierRows, rule: Rule, requests: f64, window: f64) -> f64 {
        let factor = requests / f64::from(own.rows);
        let start = self.start_ms as f64 / 1e3;
        let mut limiter = Limiter { rule, admitted: VecDeque::new(), used: 0.0, now: f64::MIN };
        for (age_ms, rows) in &own.steps {
            limiter.admit(start - *age_ms as f64 / 1e3, factor * f64::from(*rows));
        }
        if rule.algorithm == Algorithm::TokenBucket {
            return limiter.admit(start, f64::MAX);
        }

        let steps = f64::from(WINDOW_STEPS);
        let moments = (0..WINDOW_STEPS).map(|step| start + window * f64::from(step) / steps);
        let admitted: f64 = moments.map(|at| limiter.admit(at, requests / steps)).sum();
        admitted + f64::from(rule.limit) - limiter.used
    }
}

/// The quota of one user, for fractions of requests.
struct Limiter {
    rule: Rule,
    /// The admissions that still count in a window, with the second at which they cease to.
    admitted: VecDeque<(f64, f64)>,
    used: f64,
    now: f64,
}

impl Limiter {
    /// How many of these `requests` it admits at the second `now`.
    fn admit(&mut self, now: f64, requests: f64) -> f64 {
        let period = self.rule.window_us as f64 / 1e6;
        let limit = f64::from(self.rule.limit);
        while let Some((_, count)) = self.admitted.pop_front_if(|(until, _)| *until <= now) {
            self.used -= count;
        }
        let until = match self.rule.algorithm {
            Algorithm::Fixed => (now / period).floor() * period + period,
            Algorithm::SlidingLog => now + period,
            Algorithm::TokenBucket => {
                self.used = (self.used - (now - self.now) * limit / period).max(0.0);
                f64::INFINITY
            }
        };

        let count = requests.min(limit - self.used);
        self.admitted.push_back((until, count));
        (self.used, self.now) = (self.used + count, now);
        count
    }
}
