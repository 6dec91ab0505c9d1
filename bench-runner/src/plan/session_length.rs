//! Session timeouts of session-based locks: the one that the client requested, and the one that the
//! servers granted.

use std::time::Duration;

use results::history::trial::AgentFacts;
use serde_json::Value;
use strategies::units::Period;
pub(crate) use traffic::assignment::session::asked;

use crate::plan::Cell;

/// `cell` with its session timeout replaced by the longest that the servers granted to `agents`.
/// The granted timeout, not the requested one, determines how long clients wait for a crashed
/// holder.
pub(crate) fn as_granted(cell: &Cell, agents: &[AgentFacts]) -> Cell {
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

#[cfg(test)]
mod tests {
    use results::history::session_timeout::SessionTimeout;
    use results::history::trial::Check;

    use super::*;
    use crate::plan::Plan;
    use crate::plan::checks::checks;
    use crate::scenario::Scenario;

    #[test]
    fn lost_wake_up_bound_uses_the_granted_session_timeout() {
        let text = "name: x\nstrategies: [zookeeper-mutex, etcd-mutex, redisson-lock]\n\
                    workloads: [lock-only]\nlock: { lease: { renewed: 1s } }\n";
        let scenario = Scenario::parse("s.yaml", text, &|_| None);
        let plan = Plan::from_scenario(&scenario).expect("a plan");
        let bounds = |agents: &[AgentFacts]| {
            let of = |cell: &Cell| {
                checks(&as_granted(cell, agents).resolve().unwrap()).into_iter().find_map(|check| {
                    match check {
                        Check::LostWakeUp { bound_ns } => Some(bound_ns / 1_000_000),
                        _ => None,
                    }
                })
            };
            plan.cells.iter().map(of).collect::<Vec<_>>()
        };
        let asked = bounds(&[AgentFacts::default()]);
        let timeouts = [2, 4].map(|seconds| AgentFacts {
            session_timeout: Some(SessionTimeout {
                granted_us: seconds * 1_000_000,
                asked_us: 1_000_000,
            }),
            ..AgentFacts::default()
        });
        let granted = bounds(&timeouts);
        assert_eq!(asked[0], Some(1_750));
        assert_eq!(granted[0], Some(6_250));
        assert_eq!(granted[1], asked[1].map(|bound| bound + 3_000));
        assert_eq!(granted[2], asked[2], "no server watches over it");
    }
}
