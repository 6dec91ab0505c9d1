//! Options that describe a distribution: work that varies, and weights in `pick`.

use std::time::Duration;

use serde_json::{Value, json};
use workloads::catalog::{WORKLOADS, find};

use crate::support::build;

fn assert_shares(found: &[f64], expected: &[f64], tolerance: f64) {
    let is_close = |(found, expected): (&f64, &f64)| (found - expected).abs() < tolerance;
    assert!(found.len() == expected.len() && found.iter().zip(expected).all(is_close), "{found:?}");
}

/// Asserts the shares that the workload states for its keys, and those that its arrivals get.
fn assert_picks(name: &str, options: &Value, expected: &[f64]) {
    const ARRIVALS: u32 = 50_000;
    let workload = build(name, options);
    assert_shares(&workload.picker(1, 0).key_shares(), expected, 1e-9);

    let picker = workload.picker(1, 7);
    let mut shares = vec![0.0; workload.keys(1) as usize];
    for arrival in 0..ARRIVALS {
        shares[picker.pick(arrival.into(), 0) as usize] += 1.0 / f64::from(ARRIVALS);
    }
    assert_shares(&shares, expected, 0.01);
}

#[test]
fn every_lock_workload_takes_percentiles_and_saves_them() {
    let varying = json!({ "p50": "12ms", "p99": "120ms", "max": "1s" });
    for entry in WORKLOADS {
        let defaults = build(entry.name, &Value::Null).options();
        let is_constant = |option: &&str| defaults[option].is_string();
        let option = ["work", "hold", "rebuild"].into_iter().find(is_constant).unwrap();

        let workload = build(entry.name, &json!({ option: varying }));
        assert_eq!(workload.options()[option], varying, "{}", entry.name);
        let median = workload.work_in_hold(Duration::from_millis(12));
        assert_eq!(workload.work_time().median(), median, "{}", entry.name);
        assert_eq!(workload.work(), workload.work_in_hold(Duration::from_secs(1)));
    }
}

#[test]
fn keys_get_the_shares_of_their_weights() {
    assert_picks("seckill", &json!({ "pick": [70, 20, 10] }), &[0.7, 0.2, 0.1]);
    assert_picks("lock-only", &json!({ "pick": [0.5, 0, 1.5] }), &[0.25, 0.0, 0.75]);
    assert_picks("lock-only", &json!({ "pick": ["33%", "33%", "33%"] }), &[1.0 / 3.0; 3]);
    assert_picks("lock-only", &json!({ "keys": 2, "pick": "zipf" }), &[2.0 / 3.0, 1.0 / 3.0]);
    assert_picks("transfer", &json!({ "accounts": 4 }), &[0.25; 4]);
}

#[test]
fn percentages_leave_their_rest_to_the_other_items() {
    let options = json!({ "items": 4, "pick": ["40%", "30%"] });
    assert_picks("seckill", &options, &[0.4, 0.3, 0.15, 0.15]);
    assert_eq!(build("seckill", &options).options()["pick"], options["pick"]);
}

#[test]
fn segments_split_the_weight_of_their_item() {
    let options = json!({ "pick": [20, 80], "segments": [1, 2] });
    assert_picks("seckill", &options, &[0.2, 0.4, 0.4]);
    assert_shares(&build("seckill", &options).picker(1, 0).item_shares(), &[0.2, 0.8], 1e-9);
}

#[test]
fn weights_that_do_not_fit_are_rejected() {
    for (options, expected) in [
        (json!({ "items": 2, "pick": [70, 20, 10] }), "has 3 weights, but `items` is 2"),
        (json!({ "items": 9, "pick": [70, 20] }), "leaves no share for the others"),
        (json!({ "items": 9, "pick": ["70%", "30%"] }), "leaves no share for the others"),
        (json!({ "pick": ["70%", "20%"] }), "add up to 90%"),
        (json!({ "pick": ["70%", "40%"] }), "add up to 110%"),
        (json!({ "pick": ["70%", 30] }), "are mixed"),
        (json!({ "pick": [70, -1] }), "`-1` is not a weight"),
        (json!({ "pick": [] }), "no weight is above zero"),
        (json!({ "pick": "zpif" }), "unknown variant `zpif`"),
    ] {
        let error = (find("seckill").unwrap().build)(&options).err().unwrap();
        assert!(error.path == "pick" && error.message.contains(expected), "{options}: {error}");
    }
}

#[test]
fn every_workload_takes_weights_for_its_keys() {
    assert_eq!(WORKLOADS.len(), 11);
    for entry in WORKLOADS {
        assert_picks(entry.name, &json!({ "pick": [7, 2, 1] }), &[0.7, 0.2, 0.1]);
    }
}
