//! Keeps the requests to an application within what its owner allows.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep_until};

/// The share of a second's requests that may be sent at once. The steady rate is lower by as much,
/// so that no second exceeds the ceiling.
const BURST: f64 = 0.1;

/// Requests leave in pairs from this ceiling on, per second.
const PAIRS_FROM: f64 = 4.0;

/// After this many pairs one request leaves alone, so that any two neighbours meet at some time.
const PAIRS_IN_A_ROW: u32 = 6;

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

/// The right to send one request. That is in flight until this is dropped.
#[derive(Debug, Default)]
pub struct Admission {
    _in_flight: Option<OwnedSemaphorePermit>,
}

/// Enforces a [`Ceiling`] on one client.
#[derive(Debug)]
pub struct Limiter {
    interval: Duration,
    /// When the next request is due at the steady rate.
    due: Cell<Instant>,
    in_flight: Arc<Semaphore>,
    in_pairs: bool,
    pairs: Cell<u32>,
    /// When the request leaves that has no partner yet.
    single: Cell<Option<Instant>>,
}

impl Limiter {
    /// A client keeps up to one connection to each of its `urls` for each request in flight. Requests
    /// that leave at even intervals never race, so those that must wait can leave `in_pairs`.
    pub fn new(ceiling: Ceiling, urls: usize, in_pairs: bool) -> Self {
        let in_pairs = in_pairs && ceiling.operations >= PAIRS_FROM;
        let spare = if in_pairs { 2.0 } else { 0.0 };
        Self {
            interval: Duration::from_secs_f64(
                1.0 / ceiling.steady_rate().min(ceiling.operations - spare),
            ),
            due: Cell::new(Instant::now()),
            in_flight: Semaphore::new((ceiling.connections as usize / urls).max(1)).into(),
            in_pairs,
            pairs: Cell::new(0),
            single: Cell::new(None),
        }
    }

    /// Waits until a request may be sent.
    pub async fn admit(&self) -> Admission {
        let permit = Arc::clone(&self.in_flight).acquire_owned().await.ok();
        let now = Instant::now();
        let due = self.due.get().max(now);
        self.due.set(due + self.interval);
        let early = Duration::from_secs_f64(BURST)
            .saturating_sub(self.interval * (1 + u32::from(self.in_pairs)));
        let mut leaves = due.checked_sub(early).unwrap_or(due);
        if self.in_pairs
            && self.single.take().is_none_or(|partner| partner <= now)
            && leaves + self.interval > now
            && self.pairs.replace((self.pairs.get() + 1) % (PAIRS_IN_A_ROW + 1)) < PAIRS_IN_A_ROW
        {
            leaves += self.interval;
            self.single.set(Some(leaves));
        }
        sleep_until(leaves).await;
        Admission { _in_flight: permit }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn pairs_leave_together_within_the_ceiling() {
        for most in [4_u8, 5, 10, 21, 30, 200] {
            let limiter =
                Limiter::new(Ceiling { operations: most.into(), connections: 16 }, 2, true);
            let leave = async |_| {
                drop(limiter.admit().await);
                Instant::now()
            };
            let mut times = futures_util::future::join_all((0..600).map(leave)).await;
            times.sort_unstable();
            let most = usize::from(most);
            assert!(
                times.windows(most + 1).all(|all| all[most] - all[0] >= Duration::from_secs(1)),
                "{most}"
            );
            assert!(times.windows(2).filter(|two| two[0] == two[1]).count() > 250, "{most}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn no_second_has_more_requests_than_the_ceiling() {
        let limiter = Limiter::new(Ceiling { operations: 200.0, connections: 4 }, 2, false);
        let mut times = Vec::new();
        for _ in 0..1_000 {
            drop(limiter.admit().await);
            times.push(Instant::now());
        }
        assert!(times.windows(201).all(|it| it[200] - it[0] >= Duration::from_secs(1)));
        assert!(times[999] - times[0] < Duration::from_secs(6));
    }
}
