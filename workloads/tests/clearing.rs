//! Every workload with a protected resource deletes all the keys that it created.

use std::time::Duration;

use serde_json::Value;
use workloads::catalog::WORKLOADS;

use crate::support::{Trial, build, run};

#[test]
fn nothing_is_left_after_clearing() {
    let length = Duration::from_millis(300);
    for name in WORKLOADS.iter().map(|entry| entry.name) {
        let workload = build(name, &Value::Null);
        if !workload.register() {
            continue;
        }
        // Some keys, such as the log of torn reads, exist only after a violation.
        let trials = [("control-in-process", Value::Null), ("control-none", workload.exposed())];
        for (strategy, options) in trials {
            let left =
                run(&Trial::of(strategy, name, options).lasting(length)).left_after_clearing();
            assert!(left.is_empty(), "{name} under {strategy}: {left:?}");
        }
    }
}
