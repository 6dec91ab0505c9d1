//! No command exits with 0 after skipping a gate.

use serde_json::json;

use crate::runs::lifecycle::saved_runs::{edit, output, sixth_release};
use crate::support::Bench;

const SHOP: &str = "name: orders
strategies: [redis-set-nx]
workloads: [seckill]
load: [constant: { rate: 10/s }]
slo: { response: 1s }
";

#[test]
fn a_gate_that_a_command_cannot_test_is_rejected_before_the_run() {
    for (command, rule, more) in [
        ("choose", "capacity >= 100000/s", ""),
        ("choose", "new-defects == 0", ""),
        ("capacity", "new-defects == 0", ""),
        ("capacity", "outage <= 10s", ""),
        ("capacity", "violations == 0 where fault == kill-client", "faults: [none, kill-client]"),
        ("capacity", "served -5% versus variant base", "variants: { base: {}, candidate: {} }"),
    ] {
        let bench = Bench::new(&format!("{SHOP}gates: [{rule}]\n{more}\n"));
        let ended = bench.command(&[command, "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(&format!("`{rule}`")), "{ended:?}");
        assert!(!bench.folder.path().join("runs").exists());
    }
}

#[test]
fn a_gate_that_a_saved_run_has_skipped_has_no_data() {
    let bench = sixth_release();
    let rule = "new-defects == 0";
    for (file, scenario) in [("plan.json", "effective"), ("run.json", "scenario")] {
        edit(&bench, &format!("capacity/{file}"), |saved| {
            saved[scenario]["gates"].as_array_mut().unwrap().push(rule.into());
        });
        edit(&bench, &format!("choice/{file}"), |saved| {
            saved[scenario]["choose"]["skipped_gates"] = json!([rule]);
        });
    }

    for run in ["capacity", "choice"] {
        assert!(output(&bench, &["gate", run], 1).contains(&format!("no data  {rule}")));
    }
    output(&bench, &["judge", "capacity"], 1);
    output(&bench, &["gate", "choice", "--baseline", "finished"], 2);
}
