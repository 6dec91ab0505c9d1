//! Session timeouts of session-based locks: the one that the client requested, and the one that the
//! servers granted.

use std::time::Duration;

pub use generator::assignment::session::asked;
use history::trial::AgentFacts;
use serde_json::Value;
use strategies::units::Period;

use crate::Cell;

/// `cell` with its session timeout replaced by the longest that the servers granted to `agents`.
/// The granted timeout, not the requested one, determines how long clients wait for a crashed
/// holder.
pub fn as_granted(cell: &Cell, agents: &[AgentFacts]) -> Cell {
    let mut cell = cell.clone();
    let longest = agents.iter().filter_map(|agent| agent.session_timeout).max();
    if let Some(timeout) = longest
        && let Some(option) = cell.resolve().ok().and_then(|cell| cell.strategy.session_option())
    {
        let granted = Period(Duration::from_micros(timeout.granted_us));
        cell.strategy.options[option] = Value::String(granted.to_string());
    }
    cell
}
