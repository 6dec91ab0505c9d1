use history::session_timeout::SessionTimeout;
use history::trial::{AgentFacts, Check};
use plan::Cell;
use plan::checks::checks;
use plan::session_length::as_granted;

use crate::planning;
use crate::scenario::Scenario;

#[test]
fn lost_wake_up_bound_uses_the_granted_session_timeout() {
    let text = "name: x\nstrategies: [zookeeper-mutex, etcd-mutex, redisson-lock]\n\
                workloads: [lock-only]\nlock: { lease: { renewed: 1s } }\n";
    let scenario = Scenario::parse("s.yaml", text, &|_| None);
    let plan = planning::plan(&scenario).expect("a plan");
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
