//! How long the sessions last by which a lock lives: what its client asked for, and what the servers granted.

use std::time::Duration;

use results::history::session_timeout::SessionTimeout;
use results::history::trial::AgentFacts;
use serde_json::Value;
use strategies::lock::LockInstance;
use strategies::strategy::Strategy;
use strategies::units::Period;

use crate::plan::Cell;

/// The timeout of the sessions of an `instance` of `strategy`; `None` for a lock that no server watches over.
pub fn granted(strategy: &dyn Strategy, instance: &dyn LockInstance) -> Option<SessionTimeout> {
    let micros = |length: Duration| u64::try_from(length.as_micros()).unwrap_or(u64::MAX);
    let granted_us = micros(instance.session_timeout()?);
    Some(SessionTimeout { granted_us, asked_us: micros(asked(strategy)?) })
}

/// The session timeout that `strategy` requests.
pub(crate) fn asked(strategy: &dyn Strategy) -> Option<Duration> {
    let option = strategy.options().get(strategy.session_option()?)?.clone();
    Some(serde_json::from_value::<Period>(option).ok()?.0)
}

/// `cell` as if its lock had asked for the sessions that these `agents` were granted: who waits behind a client that died
/// waits for as long as the servers say, whatever was asked for.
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

#[cfg(test)]
mod tests {
    use results::history::trial::Check;

    use super::*;
    use crate::plan::Plan;
    use crate::planning::sense::checks;
    use crate::scenario::Scenario;

    #[test]
    fn a_waiter_is_lost_only_after_the_session_that_the_servers_granted() {
        let text = "name: x\nstrategies: [zookeeper-mutex, etcd-mutex, redisson-lock]\n\
                    workloads: [lock-only]\nlock: { lease: { renewed: 1s } }\n";
        let scenario = Scenario::parse("s.yaml", text, &|_| None);
        let plan = Plan::from_scenario(&scenario).expect("a plan");
        let bounds = |agents: &[AgentFacts]| {
            let of = |cell: &Cell| {
                checks(&as_granted(cell, agents)).into_iter().find_map(|check| match check {
                    Check::LostWakeUp { bound_ns } => Some(bound_ns / 1_000_000),
                    _ => None,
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
