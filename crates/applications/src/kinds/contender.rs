//! Provides a rival for a request whose write a fault holds back, by asking the next instance for
//! the same item. The load cannot do that: its requests for the item give up before a lease ends,
//! and it moves on to other items.

use std::time::Duration;

use anyhow::Result;
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::client::AppClient;
use crate::supply::Supply;

const PAUSE: Duration = Duration::from_millis(50);

/// Runs until it is dropped. `user_index` chooses a user, given the index of the item and the
/// number of contenders so far.
pub(super) async fn run(
    client: &AppClient<'_>,
    record: &mut HttpRecord,
    supply: &Supply,
    user_index: impl Fn(u64, u64) -> u64,
) -> Result<()> {
    let calls = record.invariants().map_or(1, |log| log.requests.len());
    let items = record.first_item..record.first_item + u64::from(supply.items);

    loop {
        sleep(PAUSE).await;
        let Some((holder, item)) = client.wire.caught_item(&items) else { continue };

        let item = item - items.start;
        let count = record.contenders.len();
        let instance = (holder + 1) % client.briefing.urls.len();
        let user = client.briefing.users.number(user_index(item, count as u64) % supply.users);
        let mut wanted =
            HttpRequest::new(item.try_into()?, user, instance.try_into()?, Moment::now().0);
        wanted.call = (count % calls).try_into()?;

        // Record the request first, so that it counts as unknown if the load ends meanwhile.
        record.contenders.push(wanted);
        record.contenders[count] = client.ask(record, wanted).await.request;
    }
}
