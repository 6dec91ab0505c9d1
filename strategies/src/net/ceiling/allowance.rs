//! The rate and connection limits (the ceiling) of an external server or cluster (a deployment),
//! encoded in its address.

use std::io;

use serde::{Deserialize, Serialize};

use crate::net::address::ServerAddress;

/// The URL option that holds an [`Allowance`].
pub const OPTION: &str = "lockbench-ceiling";

/// The seconds of allowed requests that one batch may use.
const BATCH_SECONDS: f64 = 0.4;

/// What the processes of one host may send to a deployment.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Allowance {
    /// The name of the deployment, for error messages.
    pub place: String,
    /// Commands per second and connections for the whole run.
    pub ceiling: (f64, u32),
    /// This host's share of those limits.
    pub share: (f64, u32),
    /// The process id and file descriptor through which other processes open the shared rate
    /// limiter (`Meter`).
    pub(super) file: Option<(u32, u32)>,
}

impl Allowance {
    /// An allowance that gives this host the full limits of the deployment named `place`.
    pub const fn new(place: String, operations: f64, connections: u32) -> Self {
        let ceiling = (operations, connections);
        Self { place, ceiling, share: ceiling, file: None }
    }

    /// The allowance encoded in `address`, if any.
    pub fn of(address: &ServerAddress) -> io::Result<Option<Self>> {
        Ok(address.option(OPTION).map(|text| serde_json::from_str(&text)).transpose()?)
    }

    /// Returns `address` with this allowance encoded in it.
    pub fn on(&self, address: &ServerAddress) -> io::Result<ServerAddress> {
        Ok(address.with_option(OPTION, Some(&serde_json::to_string(self)?)))
    }
}

/// The largest batch, up to `most` requests, that the rate limit in `address` admits without
/// delaying any request for more than half a second.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it saturates")]
pub fn batch_size(address: &ServerAddress, most: usize) -> usize {
    let Ok(Some(allowance)) = Allowance::of(address) else { return most };
    let (per_second, _) = allowance.share;
    ((per_second * BATCH_SECONDS) as usize).clamp(1, most)
}
