//! An injection, for tests.

use crate::event::Nanos;
use crate::injection::Injection;

/// A confirmed pause of `workers`, which lasts 50 ns.
pub fn pause(at: Nanos, workers: Option<Vec<(u32, u32)>>) -> Injection {
    Injection {
        fault: "pause-client".into(),
        target: "agent 0".into(),
        planned: at,
        begun: Some(at),
        ended: Some(at + 50),
        workers,
        away: false,
        back: None,
        degraded: None,
        cut: None,
        proof: Some("it stood still".into()),
        unproved: None,
        at_point: false,
        missed: None,
    }
}
