//! Waits for the writes that follow the replies of an application.

use std::time::Duration;

use anyhow::Result;
use results::internal::http::HttpRequest;
use strategies::clock::Moment;
use tokio::time::sleep;

/// The pause between two readings.
pub(crate) const POLL: Duration = Duration::from_millis(100);

/// Rows that keep changing are waited for ten times `settle`, and at least for this long.
const SETTLING_MIN: Duration = Duration::from_mins(1);

pub(super) struct Reading {
    pub(super) has_changed: bool,
    /// Whether no further write is expected.
    pub(super) is_final: bool,
}

#[derive(Default)]
pub(super) struct Settled {
    /// For how long after the last reply the data was still being written, at least.
    pub(super) lag_us: Option<u64>,
    /// Whether it stayed unchanged for the whole time, or was final before; `None` if it kept changing.
    pub(super) has_waited: Option<bool>,
}

/// Calls `read` after `requests`, until the data is final or has not changed for `settle`.
pub(super) async fn wait(
    settle: Duration,
    requests: &[HttpRequest],
    mut read: impl AsyncFnMut() -> Result<Reading>,
) -> Result<Settled> {
    let began = Moment::now();
    let mut settled = Settled::default();
    let mut changed = began;
    let mut previous = None;
    let replied = Moment(requests.iter().map(|request| request.ended).max().unwrap_or(0));
    while changed.since(began) <= settle.saturating_mul(10).max(SETTLING_MIN) {
        let asked = Moment::now();
        let Reading { has_changed, is_final } = read().await?;
        if has_changed {
            changed = Moment::now();
            settled.lag_us = previous
                .and_then(|stale| Moment::since(stale, replied).as_micros().try_into().ok());
        } else if is_final || asked.since(changed) >= settle {
            settled.has_waited = Some(!is_final);
            break;
        }
        previous = Some(asked);
        sleep(POLL).await;
    }
    Ok(settled)
}
