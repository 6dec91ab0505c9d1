use proptest::prelude::*;
use serde_json::{Value, json};
use text::lang::Lang;
use text::message::{message, text};

use super::*;
use crate::run::sample;
use crate::stats::percentiles::Percentiles;

fn sample_value() -> Value {
    serde_json::to_value(sample::run()).unwrap()
}

#[test]
fn result_round_trips_through_save_and_load() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("run.json");
    save(&path, &sample::run()).unwrap();
    assert_eq!(load(&path).unwrap(), sample::run());
}

#[test]
fn every_kind_of_violation_of_a_lock_is_a_key() {
    let value = sample_value();
    for cell in value["cells"].as_array().unwrap() {
        let kinds = cell["violations"].as_object().unwrap();
        assert_eq!(
            kinds.len(),
            ViolationKind::ALL.iter().filter(|it| !it.is_of_application()).count()
        );
        assert_eq!(kinds["fifo-inversion"], Value::Null);
    }
}

#[test]
fn cell_has_the_released_fields() {
    let cell = &sample_value()["cells"][0];
    for field in [
        "id",
        "strategy",
        "workload",
        "load",
        "caller",
        "guard",
        "fault",
        "options",
        "applicable",
        "verdict",
        "violations",
        "damage",
        "trials",
        "outcomes",
        "throughput",
        "goodput",
        "offered",
        "response_us",
        "wait_us",
        "hold_us",
        "release_us",
        "pacer_lag_us",
        "queue_us",
        "hand_over_us",
        "fairness",
        "cost",
        "recovery_us",
        "loss_notice_us",
        "saturated",
    ] {
        assert!(cell.get(field).is_some(), "{field}");
    }

    assert_eq!(cell["response_us"]["granted"]["p50"], json!(1834.0));
    assert_eq!(cell["response_us"]["granted"]["p999"], Value::Null);
    assert_eq!(cell["throughput"]["per_trial"], json!([388.0, 402.5, 410.0]));
}

#[test]
fn sample_matches_the_schema() {
    let schema = schema();
    let validator = jsonschema::validator_for(&schema).unwrap();
    let errors: Vec<String> =
        validator.iter_errors(&sample_value()).map(|error| error.to_string()).collect();
    assert_eq!(errors, [""; 0]);
    let mut broken = sample_value();
    broken["cells"][0]["verdict"] = json!("perhaps");
    assert!(!validator.is_valid(&broken));
}

#[test]
fn invalid_input_gets_a_readable_error() {
    let message = |json: &[u8]| parse(json).unwrap_err().to_string();
    let unfit = |json: &[u8]| message(json).starts_with("not a valid run result: ");
    assert!(message(br#"{"format": 2}"#).starts_with("format 2, but this build reads 1"));
    assert!(message(b"[1, 2]").contains("line 1 column"));
    let deep = format!(r#"{{"format": 1, "scenario": {}"#, r#"{"a":"#.repeat(100_000));
    for text in [b"".as_slice(), b"[1, 2]", "[".repeat(100_000).as_bytes(), deep.as_bytes()] {
        assert!(unfit(text), "{}", message(text));
    }
}

#[test]
fn error_names_the_invalid_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("run.json");
    std::fs::write(&path, "[").unwrap();
    let message = super::load(&path).unwrap_err().to_string();
    assert!(message.starts_with(path.to_str().unwrap()), "{message}");
    assert!(message.contains("not a valid run result: "), "{message}");
}

#[test]
fn impossible_numbers_are_refused() {
    let sample = sample_value();
    for (pointer, value) in [
        ("/cells/0/damage", json!(-1)),
        ("/cells/0/trials", json!(u64::MAX)),
        ("/cells/0/outcomes/granted", json!(1.5)),
        ("/cells/0/goodput", json!("NaN")),
        ("/cells/0/violations/mutual-exclusion/verdict", json!("fine")),
    ] {
        let mut broken = sample.clone();
        *broken.pointer_mut(pointer).unwrap() = value;
        assert!(parse(broken.to_string().as_bytes()).is_err(), "{pointer}");
    }
    let huge = sample.to_string().replace("0.9756", "1e999");
    assert!(parse(huge.as_bytes()).is_err());
}

#[test]
fn an_older_file_without_a_newer_kind_is_read() {
    let mut old = sample_value();
    old["cells"][0]["violations"].as_object_mut().unwrap().remove("split-grant");
    old["cells"][0].as_object_mut().unwrap().remove("series");
    old["cells"][0]["added-later"] = json!(1);
    let run = parse(old.to_string().as_bytes()).unwrap();
    assert_eq!(run.cells[0].violations.get(&ViolationKind::SplitGrant), Some(&None));
}

/// The sample with a warning and a gate reason from the catalogue, as `run.json` has it.
fn with_messages() -> Value {
    let mut run = sample::run();
    run.warnings =
        vec![message!("note-trial-partial", trial = 2, why = text!("gate-not-measured"))];
    run.gates[0].details[0].measured =
        message!("gate-too-few-exposures", count = 1, count_min = 50);
    serde_json::to_value(run.saved()).unwrap()
}

#[test]
fn a_warning_and_a_gate_reason_are_saved_with_code_and_values() {
    let saved = with_messages();
    let coded = |text: &Value| &saved["messages"][text.as_str().unwrap()];
    let values = json!({ "trial": "2", "why": { "code": "gate-not-measured" } });
    assert_eq!(saved["warnings"][0], "trial 2 is partial: not measured");
    assert_eq!(
        *coded(&saved["warnings"][0]),
        json!({ "code": "note-trial-partial", "values": values })
    );
    let values = json!({ "count": "1", "count_min": "50" });
    let reason = &saved["gates"][0]["details"][0]["measured"];
    assert_eq!(reason, "1 exposure of at least 50");
    assert_eq!(*coded(reason), json!({ "code": "gate-too-few-exposures", "values": values }));
    assert!(jsonschema::validator_for(&schema()).unwrap().is_valid(&saved));
}

#[test]
fn a_message_saved_in_an_earlier_wording_is_translated() {
    let mut saved = with_messages();
    saved["environment"]["warnings"] = saved["warnings"].clone();
    let run = parse(saved.to_string().replace("is partial", "was cut short").as_bytes()).unwrap();
    assert_eq!(Lang::Zh.show(&run.warnings[0]), "第 2 轮不完整：未测量");
    assert_eq!(run.environment.facts["warnings"], json!(run.warnings));
}

#[test]
fn a_message_with_an_unknown_code_or_other_values_keeps_its_text() {
    let saved = with_messages().to_string().replace("is partial", "was cut short");
    for (old, new) in
        [("note-trial-partial", "later"), ("gate-not-measured", "later"), ("\"why\"", "\"later\"")]
    {
        let run = parse(saved.replace(old, new).as_bytes()).unwrap();
        assert_eq!(run.warnings, ["trial 2 was cut short: not measured"], "{old}");
    }
}

fn number() -> impl Strategy<Value = Option<f64>> {
    prop::option::of(prop_oneof![
        Just(0.0),
        any::<u64>().prop_map(|n| n as f64),
        0.0..1e9_f64,
        any::<f64>().prop_filter("finite", |n| n.is_finite()),
    ])
}

proptest! {
    #[test]
    fn numbers_round_trip(count in any::<u64>(), p50 in number(), p99 in number(), good in number()) {
        let mut run = sample::run();
        let latency = run.cells[0].response_us.as_mut().unwrap();
        latency.granted = Some(Percentiles { count, p50, p99, ..Percentiles::default() });
        run.cells[0].goodput = good;
        run.cells[0].damage = Some(count);
        let json = serde_json::to_vec(&run).unwrap();
        prop_assert_eq!(parse(&json).unwrap(), run);
    }
}
