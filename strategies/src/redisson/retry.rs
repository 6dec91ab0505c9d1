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
