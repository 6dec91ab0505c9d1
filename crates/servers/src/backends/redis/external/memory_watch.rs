//! Watches the memory of an external Redis during a run, because the preflight cannot know how much the
//! load will store.

use std::time::Duration;

use futures_util::future::select_all;
use strategies::strategy::ServerAddress;
use text::message::text;
use tokio::time::sleep;

use super::discovery;
use crate::backends::redis::preflight::headroom::{RESERVE, free};
use crate::backends::server_info::Info;
use crate::network::redis_connection::{ask, connect};

/// As often as a run pings a server.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Watches the masters of `deployment`, and returns why the load must end. Never returns otherwise.
pub async fn watch(deployment: &ServerAddress) -> String {
    loop {
        let masters = masters(deployment).await;
        if !masters.is_empty() {
            let watching = masters.iter().map(|master| Box::pin(watch_master(master)));
            if let (Some(why), index, _) = select_all(watching).await {
                return text!("redis-memory-stop", address = masters[index], why);
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// The current masters; none while they cannot be found.
async fn masters(deployment: &ServerAddress) -> Vec<ServerAddress> {
    if !deployment.is_cluster() && !deployment.is_sentinel() {
        return vec![deployment.clone()];
    }
    let hosts = discovery::masters(deployment).await.unwrap_or_default().into_keys();
    hosts.map(|host| deployment.node(&host)).collect()
}

/// Returns why the load must end, or `None` once the server is unreachable or no longer a master.
async fn watch_master(address: &ServerAddress) -> Option<String> {
    let mut connection = connect(address).await.ok()?;
    let mut evicted_before = None;
    loop {
        let info = Info::parse(&ask::<String>(&mut connection, &["INFO"]).await.ok()?);
        if info.text("role") == Some("slave") {
            return None;
        }

        let evicted = info.count("evicted_keys").unwrap_or(0);
        let count = evicted.saturating_sub(*evicted_before.get_or_insert(evicted));
        if count > 0 {
            return Some(text!("redis-evicted", count));
        }
        if free(&info).is_some_and(|free| free < RESERVE) {
            return Some(text!("redis-nearly-full"));
        }
        sleep(POLL_INTERVAL).await;
    }
}
