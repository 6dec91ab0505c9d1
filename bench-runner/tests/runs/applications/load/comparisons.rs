//! An application against its base.

use serde_json::{Value, json};

use super::super::{app, assert_has, exits, scenario};
use crate::support::Bench;

#[test]
fn variants_take_turns_and_further_round_trips_fail_at_once() {
    let mut scenario = scenario(None, &["changed"]);
    let mut variant = |hold_ms: &str, reads: &str| {
        let mut app = app(&mut scenario).clone();
        app["env"]["HOLD_MS"] = hold_ms.into();
        app["env"]["READS"] = reads.into();
        json!({ "strategies": [{ "app": app }] })
    };
    scenario["variants"] = json!({ "base": variant("1", "0"), "candidate": variant("8", "1") });
    scenario["load"] = json!(["closed"]);
    scenario["clients"] = json!({ "instances": 2, "workers": 1 });
    scenario["measure"] = "400ms".into();
    scenario["trials"] = 4.into();
    scenario["gates"] =
        json!(["cost.round-trips +5% versus variant base", "hold.p50 +10% versus variant base"]);

    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run"], 1);
    assert_has(&report, &["Failed: the number of round trips rose by 66.7% (from 3.00 to 5.00)"]);
    assert_has(&report, &["a request runs"]);

    for (cell, hold_us) in bench.cells(2).iter().zip([1e3, 8e3]) {
        let holds = cell["per_trial"]["hold.p50"].as_array().unwrap();
        assert!(holds.iter().all(|it| it.as_f64().unwrap() >= hold_us), "{holds:?}");
        assert_eq!(holds.len(), 4);

        // Each request releases once, also in the unmeasured load around a slice.
        let releases = cell["time_account"]["evidence"]["commands"]["DEL"].as_f64().unwrap();
        assert!((0.95..1.05).contains(&releases), "{cell}");

        // The pauses between the slices are not a part of the rate.
        assert_eq!(cell["per_trial"]["sliced"], json!([1.0, 1.0, 1.0, 1.0]));
        let rates = cell["per_trial"]["throughput"].as_array().unwrap();
        let sold: f64 = rates.iter().filter_map(Value::as_f64).map(|rate| rate * 0.4).sum();
        let granted = cell["outcomes"]["granted"].as_f64().unwrap();
        assert!(granted > 0.0 && sold >= granted / 2.0, "{sold} and {granted}");
    }
}
