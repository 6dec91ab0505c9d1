//! Opens connections concurrently, because each takes several round trips.

use std::ops::Range;

use futures_util::{StreamExt, TryStreamExt, stream};

use crate::lock_error::LockError;

/// Limits concurrent connection attempts, so that they do not overflow a server's accept backlog.
const MAX_CONCURRENT: usize = 16;

/// Calls `open` concurrently for each number in `range`, and returns the results in order.
///
/// On the first error, closes the connections opened so far and returns that error.
pub async fn together<T, O>(range: Range<u32>, open: impl Fn(u32) -> O) -> Result<Vec<T>, LockError>
where
    O: Future<Output = Result<T, LockError>>,
{
    stream::iter(range).map(open).buffered(MAX_CONCURRENT).try_collect().await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::runtime::Builder;
    use tokio::sync::Barrier;
    use tokio::time::timeout;

    use super::*;

    #[test]
    fn connections_open_concurrently() {
        let runtime = Builder::new_current_thread().enable_time().build().expect("a runtime");
        let all = Barrier::new(MAX_CONCURRENT);
        let open = async |number| {
            all.wait().await;
            Ok(number)
        };
        let most = u32::try_from(MAX_CONCURRENT).expect("a small number");
        let opened = runtime
            .block_on(async { timeout(Duration::from_mins(1), together(0..2 * most, open)).await });
        let opened = opened.expect("all are under way at the same time").expect("nobody fails");
        assert_eq!(opened, (0..2 * most).collect::<Vec<_>>());
    }
}
