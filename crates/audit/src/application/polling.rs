//! Waits for the application to reach a state.

use std::time::Duration;

use strategies::clock::Moment;
use tokio::time::sleep;

/// The usual pause before a request or a reading is repeated.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Polls `condition` for up to `timeout`, and returns whether it became true.
pub(super) async fn wait_until(timeout: Duration, condition: impl Fn() -> bool) -> bool {
    let deadline = Moment::now() + timeout;
    loop {
        if condition() {
            return true;
        }
        if Moment::now() >= deadline {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
}
