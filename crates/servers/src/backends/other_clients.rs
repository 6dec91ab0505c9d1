//! Refuses an unlimited load on an external server that is serving other clients.
//!
//! A loopback address does not prove that a server is private: a tunnel gives one to any server.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use plan::backend_spec::External;
use text::message::text;
use tokio::time::sleep;

use crate::backends::backend::Backend;
use crate::backends::refusal::Refusal;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A server whose clients may connect for each request is idle after this many quiet polls. That is three
/// seconds, and so less than the five between the health checks of most containers.
const QUIET_POLLS: u32 = 12;

/// A server is in use once more polls than this have seen a client. The connections of a run that has just
/// ended close within the first.
const BUSY_POLLS_MAX: u32 = 3;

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
    let mut quiet = 0;
    let mut busy = 0;
    while busy <= BUSY_POLLS_MAX {
        sleep(POLL_INTERVAL).await;
        let now = backend.other_clients().await?;
        if now.connected == 0 && now.activity == before.activity {
            quiet += 1;
            if quiet == QUIET_POLLS || !now.may_come_and_go {
                return Some(true);
            }
        } else {
            quiet = 0;
            busy += 1;
        }
        before = now;
    }
    Some(false)
}
