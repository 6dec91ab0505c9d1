//! Error replies after which Redisson sends a command again.

use super::options::RedissonOptions;
use crate::lock::LockError;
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

/// Calls `send`, and again after each retryable reply, up to `retry-attempts` times.
pub(super) async fn retrying<T>(
    options: &RedissonOptions,
    probe: &dyn Probe,
    send: impl AsyncFn() -> Result<T, LockError>,
) -> Result<T, LockError> {
    let mut left = options.retry_attempts;
    loop {
        match send().await {
            Err(error) if left > 0 && is_retryable(&error) => {
                probe.failed(Request::Retried, &error);
            }
            result => return result,
        }
        left -= 1;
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
        assert!(retrying(&RedissonOptions::default(), &Silent, send).await.is_err());
        attempts.take().windows(2).map(|pair| (pair[1] - pair[0]).as_millis()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_retryable_reply_is_retried_after_the_retry_delay() {
        let retried = delays("LOADING Redis is loading the dataset").await;
        assert_eq!(retried.len(), 4);
        assert!(retried.iter().all(|ms| (1_000..=2_001).contains(ms)), "{retried:?}");
        assert!(delays("NOPERM no permission").await.is_empty());
    }
}
