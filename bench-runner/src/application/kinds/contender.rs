//! While a fault holds back the write of an item, asks the next instance for it. Its own users give
//! up before a lease ends, and the load moves on to other items.

use std::time::Duration;

use anyhow::Result;
use results::internal::http::{HttpRecord, HttpRequest};
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::application::client::AppClient;
use crate::application::kind::Supply;

const PAUSE: Duration = Duration::from_millis(50);

/// Runs until it is dropped. `user` gives the index of a user for an item and the requests so far.
pub(super) async fn run(
    client: &AppClient<'_>,
    record: &mut HttpRecord,
    supply: Supply,
    user: impl Fn(u64, u64) -> u64,
) -> Result<()> {
    let calls = record.invariants().map_or(1, |log| log.requests.len());
    let range = record.first_item..record.first_item + u64::from(supply.items);
    loop {
        sleep(PAUSE).await;
        let Some((holder, item)) = client.wire.caught_item(&range) else { continue };
        let item = item - range.start;
        let count = record.contenders.len();
        let instance = (holder + 1) % client.briefing.urls.len();
        let buyer = client.briefing.users.buyer(user(item, count as u64) % supply.users);
        let mut wanted =
            HttpRequest::new(item.try_into()?, buyer, instance.try_into()?, Moment::now().0);
        wanted.call = (count % calls).try_into()?;
        // Its outcome stays unknown if the load ends meanwhile.
        record.contenders.push(wanted);
        record.contenders[count] = client.ask(record, wanted).await.request;
    }
}
