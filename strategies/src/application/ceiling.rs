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

/// After this many pairs one request is sent alone, so that any two neighbours meet at some time.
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

/// The right to send one request, which counts as in flight until this value is dropped.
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
    /// Whether delayed requests are sent two at a time, so that they can race.
    in_pairs: bool,
    /// The number of pairs since a request was last sent alone.
    pairs: Cell<u32>,
    /// The send time of the request that still waits for a partner, if there is one.
    unpaired: Cell<Option<Instant>>,
}

impl Limiter {
    /// A limiter for a client of `urls` instances. That client keeps up to one connection to each
    /// instance for each request in flight, so the allowed connections are divided by `urls`.
    ///
    /// Requests that are sent at even intervals never race. With `in_pairs`, those that must wait
    /// are sent two at a time.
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
            unpaired: Cell::new(None),
        }
    }

    /// Waits until a request may be sent.
    pub async fn admit(&self) -> Admission {
        let permit = Arc::clone(&self.in_flight).acquire_owned().await.ok();

        let now = Instant::now();
        let due = self.due.get().max(now);
        self.due.set(due + self.interval);

        // A request may be sent ahead of the steady rate by the burst, less the time of one batch.
        let batch_size = if self.in_pairs { 2 } else { 1 };
        let early = Duration::from_secs_f64(BURST).saturating_sub(self.interval * batch_size);
        let mut send_at = due.checked_sub(early).unwrap_or(due);

        // The first request of a pair waits one more interval, until the second may be sent. The
        // order of the conditions matters, because two of them also update the state.
        if self.in_pairs
            && self.unpaired.take().is_none_or(|partner| partner <= now)
            && send_at + self.interval > now
            && self.pairs.replace((self.pairs.get() + 1) % (PAIRS_IN_A_ROW + 1)) < PAIRS_IN_A_ROW
        {
            send_at += self.interval;
            self.unpaired.set(Some(send_at));
        }

        sleep_until(send_at).await;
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
