//! Keeps the requests to an application within what its owner allows.

use std::cell::Cell;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep_until};

/// The share of a second's requests that may be sent at once. The steady rate is lower by as much,
/// so that no second exceeds the ceiling.
const BURST: f64 = 0.1;

/// The limits of an application.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Ceiling {
    /// Requests per second, as in `500/s`.
    #[serde(with = "per_second")]
    #[schemars(with = "String")]
    pub operations: f64,
    /// Open connections.
    pub connections: u32,
}

impl Ceiling {
    /// The highest rate that is not delayed.
    pub fn steady_rate(self) -> f64 {
        self.operations * (1.0 - BURST)
    }

    /// The limits of one of `count` generators.
    #[must_use]
    pub fn shared_by(self, count: u32) -> Self {
        let operations = self.operations / f64::from(count);
        Self { operations, connections: self.connections / count }
    }
}

mod per_second {
    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serializer};
    use serde_json::Value;

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn serialize<S: Serializer>(rate: &f64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{rate}/s"))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<f64, D::Error> {
        let written = Value::deserialize(from)?;
        let rate = written.as_str().and_then(|it| it.strip_suffix("/s")?.trim().parse().ok());
        let valid = rate.filter(|it| (0.001..=1e9).contains(it));
        valid.ok_or_else(|| D::Error::custom("expected a rate, such as 500/s"))
    }
}

/// Enforces a [`Ceiling`] on one client.
#[derive(Debug)]
pub(super) struct Limiter {
    interval: Duration,
    /// When the next request is due at the steady rate.
    due: Cell<Instant>,
    in_flight: Semaphore,
}

impl Limiter {
    /// A client keeps up to one connection to each of its `urls` for each request in flight.
    pub(super) fn new(ceiling: Ceiling, urls: usize) -> Self {
        Self {
            interval: Duration::from_secs_f64(1.0 / ceiling.steady_rate()),
            due: Cell::new(Instant::now()),
            in_flight: Semaphore::new((ceiling.connections as usize / urls).max(1)),
        }
    }

    /// Waits until a request may be sent. It is in flight until the result is dropped.
    pub(super) async fn admit(&self) -> Option<SemaphorePermit<'_>> {
        let permit = self.in_flight.acquire().await.ok();
        let due = self.due.get().max(Instant::now());
        self.due.set(due + self.interval);
        let early = Duration::from_secs_f64(BURST).saturating_sub(self.interval);
        sleep_until(due.checked_sub(early).unwrap_or(due)).await;
        permit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn no_second_has_more_requests_than_the_ceiling() {
        let limiter = Limiter::new(Ceiling { operations: 200.0, connections: 4 }, 2);
        let mut times = Vec::new();
        for _ in 0..1_000 {
            drop(limiter.admit().await);
            times.push(Instant::now());
        }
        assert!(times.windows(201).all(|it| it[200] - it[0] >= Duration::from_secs(1)));
        assert!(times[999] - times[0] < Duration::from_secs(6));
    }
}
