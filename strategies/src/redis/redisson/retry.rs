//! The failures after which Redisson sends a command again.

use super::options::RedissonOptions;
use crate::lock::{Certainty, LockError};
use crate::probe::{Probe, Request};

/// The replies that Redisson 4.8.0 maps to `RedisRetryException` or `RedisReadonlyException`.
const RETRYABLE: [&str; 9] = [
    "TRYAGAIN",
    "LOADING",
    "CLUSTERDOWN",
    "MASTERDOWN",
    "READONLY",
    "BUSY",
    "NOREPLICAS",
    "WAIT",
    "ERR WAIT",
];

/// Whether `error` is an error reply that starts with `code`.
pub(super) fn has_code(error: &LockError, code: &str) -> bool {
    matches!(error, LockError::Refused { reason, .. } if reason.starts_with(code))
}

/// Whether the server rejected the command without effect and may accept it later.
pub(super) fn is_retryable(error: &LockError) -> bool {
    RETRYABLE.iter().any(|code| has_code(error, code))
}

/// Whether the command is retryable, could not be sent, or got no reply.
pub(super) fn is_transient(error: &LockError) -> bool {
    is_retryable(error) || matches!(error, LockError::Lost { .. } | LockError::Unreachable { .. })
}

/// Whether a script ran on the master, but no replica acknowledged it.
pub(super) const fn is_unsynced(error: &LockError) -> bool {
    matches!(error, LockError::NoQuorum { .. })
}

/// Calls `send`, and again after each error that `again` accepts, up to `retry-attempts` times. If
/// it fails, its outcome is unknown if that of any attempt was.
pub(super) async fn retrying<T>(
    options: &RedissonOptions,
    probe: &dyn Probe,
    again: impl Fn(&LockError) -> bool,
    send: impl AsyncFn() -> Result<T, LockError>,
) -> Result<T, LockError> {
    let mut retries_left = options.retry_attempts;
    let mut unknown = None;
    loop {
        let error = match send().await {
            Ok(answer) => return Ok(answer),
            Err(error) => error,
        };

        let is_unknown = error.certainty() == Certainty::Unknown;
        if retries_left == 0 || !again(&error) {
            // An earlier attempt may have taken effect, even if this one had none.
            return Err(match unknown {
                Some(earlier) if !is_unknown => earlier,
                _ => error,
            });
        }

        probe.failed(Request::Retried, &error);
        if is_unknown {
            unknown = Some(error);
        }
        retries_left -= 1;
        tokio::time::sleep(options.retry_pause()).await;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use tokio::time::Instant;

    use super::*;
    use crate::probe::Silent;

    /// The delays in milliseconds between the attempts of a command that always gets `reply`.
    async fn delays(reply: &str) -> Vec<u128> {
        let attempts = RefCell::new(Vec::new());
        let send = async || {
            attempts.borrow_mut().push(Instant::now());
            Err::<(), _>(LockError::Refused { server: "redis".into(), reason: reply.into() })
        };
        assert!(retrying(&RedissonOptions::default(), &Silent, is_retryable, send).await.is_err());
        attempts.take().windows(2).map(|pair| (pair[1] - pair[0]).as_millis()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_retryable_reply_is_retried_after_the_retry_delay() {
        let retried = delays("LOADING Redis is loading the dataset").await;
        assert_eq!(retried.len(), 4);
        assert!(retried.iter().all(|ms| (1_000..=2_001).contains(ms)), "{retried:?}");
        assert_eq!(delays("NOPERM no permission").await, [] as [u128; 0]);
    }

    #[tokio::test(start_paused = true)]
    async fn an_unknown_outcome_outlasts_later_attempts_without_effect() {
        let server = "redis".to_owned();
        let reason = String::new();
        let lost = RefCell::new(Some(LockError::Lost { server, reason }));
        let down = LockError::Unreachable { server: "redis".into(), reason: String::new() };
        let send = async || Err::<(), _>(lost.take().unwrap_or_else(|| down.clone()));
        let outcome = retrying(&RedissonOptions::default(), &Silent, is_transient, send).await;
        assert_eq!(outcome.unwrap_err().certainty(), Certainty::Unknown);
    }
}
