//! The meters of ceilings.

use std::time::Duration;

use crate::clock::Moment;
use crate::net::ceiling::Meter;

/// How long `meter` would now hold back a request that is not part of the load.
pub fn backlog(meter: &Meter) -> Duration {
    meter.backlog(Moment::now())
}
