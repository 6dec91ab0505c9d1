//! Refuses an unlimited load on an external server that is serving other clients.
//!
//! A loopback address does not prove that a server is private: a tunnel gives one to any server.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use results::text::message::text;
use tokio::time::sleep;

use crate::backends::backend::Backend;
use crate::backends::refusal::Refusal;
use crate::plan::backend_spec::External;

/// A server is idle if nobody has used it for this long. Clients that connect for each request are
/// seen from about twenty requests a second, and a health check every few seconds is not.
const QUIET_TIME: Duration = Duration::from_millis(250);

/// How often that time is awaited. The connections of a run that has just ended close within the first.
const ATTEMPTS: u32 = 4;

/// The servers that this process has found idle. Its own connections are there from then on.
static IDLE: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Accepts `backend` if its `terms` allow the load, or if it shows that nobody else uses it.
/// `identity` is the same for all addresses of the server, as far as that is known.
pub(crate) async fn check(
    backend: &mut dyn Backend,
    terms: &External,
    identity: String,
) -> Result<(), Refusal> {
    let idle = || IDLE.lock().unwrap_or_else(PoisonError::into_inner);
    if terms.ceiling.is_some() || terms.disposable || idle().contains(&identity) {
        return Ok(());
    }

    let why = match is_idle(backend).await {
        Some(true) => {
            idle().insert(identity);
            return Ok(());
        }
        Some(false) => text!("server-is-shared"),
        None => text!("server-may-be-shared"),
    };
    Err(text!("server-needs-ceiling", why, example = CEILING_EXAMPLE).into())
}

const CEILING_EXAMPLE: &str = "{ address: .., ceiling: { operations: 5000/s, connections: 100 } }";

/// `None` if the server does not tell.
async fn is_idle(backend: &mut dyn Backend) -> Option<bool> {
    let mut before = backend.other_clients().await?;
    for _ in 0..ATTEMPTS {
        sleep(QUIET_TIME).await;
        let now = backend.other_clients().await?;
        if now.connected == 0 && now.arrivals == before.arrivals {
            return Some(true);
        }
        before = now;
    }
    Some(false)
}
