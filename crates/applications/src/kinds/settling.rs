//! Waits for the writes that follow the replies of an application.

use std::time::Duration;

use anyhow::Result;
use history::http::request::HttpRequest;
use strategies::clock::Moment;
use tokio::time::sleep;

/// The pause between two readings.
pub const POLL: Duration = Duration::from_millis(100);

/// Rows that keep changing are waited for ten times `settle`, and at least for this long.
const SETTLING_MIN: Duration = Duration::from_mins(1);

/// What one reading of the data has shown.
pub(super) struct Reading {
    pub(super) has_changed: bool,
    /// Whether no further write is expected.
    pub(super) is_final: bool,
}

/// The result of waiting for the data to settle.
pub(super) struct Settled {
    /// A lower bound of how long after the last reply the data was still being written; `None` if
    /// no late write was seen.
    pub(super) lag_us: Option<u64>,
    pub(super) end: End,
}

/// Why the wait ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// A reading expected no further write.
    Final,
    /// The data stayed unchanged for the whole of `settle`.
    Unchanged,
    /// The data was still changing at the time limit.
    KeptChanging,
}

/// Calls `read` after `requests`, until the data is final or has not changed for `settle`.
pub(super) async fn wait(
    settle: Duration,
    requests: &[HttpRequest],
    mut read: impl AsyncFnMut() -> Result<Reading>,
) -> Result<Settled> {
    let began = Moment::now();
    let limit = settle.saturating_mul(10).max(SETTLING_MIN);
    let last_reply = Moment(requests.iter().map(|request| request.ended).max().unwrap_or(0));

    let mut last_change = began;
    let mut previous_reading = None::<Moment>;
    let mut lag_us = None;
    while last_change.since(began) <= limit {
        let asked = Moment::now();
        let Reading { has_changed, is_final } = read().await?;

        if has_changed {
            last_change = Moment::now();
            // The write came after the previous reading began.
            lag_us =
                previous_reading.and_then(|at| at.since(last_reply).as_micros().try_into().ok());
        } else if is_final {
            return Ok(Settled { lag_us, end: End::Final });
        } else if asked.since(last_change) >= settle {
            return Ok(Settled { lag_us, end: End::Unchanged });
        }

        previous_reading = Some(asked);
        sleep(POLL).await;
    }
    Ok(Settled { lag_us, end: End::KeptChanging })
}
