//! The gate `new-defects`, for which `run` audits the candidate and its base.

use serde_json::{Value, json};

use super::strategy;
use crate::runs::lifecycle::saved_runs::edit;
use crate::support::{Bench, Ended};

const RULE: &str = "new-defects == 0";

/// A short load on the `candidate` lock and its `base`.
fn scenario(base: &str, candidate: &str) -> Value {
    json!({
        "name": "change",
        "strategies": [strategy(candidate)],
        "workloads": [{ "lock-only": { "keys": 1, "hold": "5ms" } }],
        "clients": { "instances": 2, "workers": 2 },
        "warmup": "0s",
        "operations": 50,
        "trials": 1,
        "controls": false,
        "variants": { "base": { "strategies": [strategy(base)] }, "candidate": {} },
        "gates": [RULE],
    })
}

fn run(scenario: &Value) -> (Bench, Ended) {
    let bench = Bench::new(&scenario.to_string());
    let ended = bench.run(&["--allow-exec"]).ends_within(10 * test_servers::PATIENCE);
    (bench, ended)
}

#[track_caller]
fn assert_ended(ended: &Ended, code: i32, shown: &str) {
    let printed = ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(ended.code == Some(code) && printed.contains(shown), "{shown}: {ended:?}");
}

/// Makes the second audit of the candidate pass, as it does by chance if a defect is intermittent.
fn miss_in_second_audit(bench: &Bench) {
    edit(bench, "runs/latest/audits/candidate.again/run.json", |run| {
        for finding in run["audit"].as_array_mut().unwrap() {
            *finding = json!({
                "strategy": finding["strategy"],
                "property": finding["property"],
                "result": "pass",
                "detail": "",
                "messages": [],
            });
        }
    });
}

#[test]
fn a_release_that_loses_its_owner_check_fails_and_leads_the_answer() {
    let (bench, ended) = run(&scenario("redis-lua", "redis-set-nx"));
    let answer = "Failed: the audit found 1 new defect in the candidate: the release does not check the owner";
    assert_ended(&ended, 1, answer);
    assert_eq!(bench.run_json()["gates"][0]["outcome"], "fail");

    // The base is audited only for what did not pass.
    let properties = |variant: &str| {
        let audit =
            crate::support::json(&bench.latest().join("audits").join(variant).join("run.json"));
        audit["audit"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["property"].clone())
            .collect::<Vec<_>>()
    };
    for (property, is_repeated) in [("release.late", true), ("release.frees", false)] {
        assert!(properties("candidate").contains(&json!(property)));
        assert_eq!(properties("base").contains(&json!(property)), is_repeated, "{property}");
    }

    assert!(properties("candidate.again").iter().all(|it| it.to_string().contains("release.")));

    let command = |arguments: &[&str]| bench.command(arguments).ends();
    assert_ended(&command(&["gate", "runs/latest"]), 1, RULE);
    assert_ended(&command(&["report", "runs/latest", "--lang", "zh"]), 0, "释放时不校验持有者");
    let junit = command(&["report", "runs/latest", "--format", "junit"]);
    assert_ended(
        &junit,
        0,
        "<failure message=\"the release does not check the owner (release.late;",
    );
    let comment = command(&["report", "runs/latest", "--format", "markdown"]);
    assert_ended(&comment, 0, "| 1 new | FAIL | <details>");
    let repeat = "lockbench audit scenario.yaml --variant candidate --only release.late";
    assert_ended(&command(&["report", "runs/latest/audits/candidate"]), 0, repeat);

    let resumed = bench.run(&["--resume", "runs/latest"]).ends();
    assert_ended(&resumed, 1, answer);
    assert!(!resumed.stderr.contains("auditing"), "{resumed:?}");

    miss_in_second_audit(&bench);
    assert_ended(&command(&["judge", "runs/latest"]), 1, "too seldom to prove a change");

    // A difference that was not repeated is no defect yet.
    std::fs::remove_dir_all(bench.latest().join("audits/candidate.again")).unwrap();
    assert_ended(&command(&["judge", "runs/latest"]), 1, "NO DATA: new-defects");
}

#[test]
fn a_variant_is_audited_by_its_name() {
    let bench = Bench::new(&scenario("redis-set-nx", "redis-lua").to_string());
    let audit = |variant| {
        bench
            .command(&["audit", "scenario.yaml", "--variant", variant, "--only", "release.late"])
            .ends()
    };
    assert_ended(&audit("base"), 1, "no-owner-check");
    assert_ended(&audit("candidate"), 0, "redis-lua");

    let unknown = audit("head");
    assert!(unknown.code == Some(2) && unknown.stderr.contains("base, candidate"), "{unknown:?}");
}

#[test]
fn plan_counts_the_audits_and_rejects_what_cannot_be_audited() {
    let plan = |scenario: &Value| {
        Bench::new(&scenario.to_string()).command(&["plan", "scenario.yaml"]).ends()
    };
    assert_ended(&plan(&scenario("redis-lua", "redis-set-nx")), 0, "about 2m for audits");
    assert_ended(&plan(&scenario("redis-lua", "redis-lua")), 0, "about 1m for audits");

    let mut mixed = scenario("redis-lua", "redis-lua");
    mixed["strategies"] = json!(["redis-lua", "no-lock"]);
    mixed["workloads"] = json!(["seckill"]);
    mixed["guards"] = json!(["cas"]);
    let mut swept = scenario("redis-lua", "redis-lua");
    swept["sweep"] = json!({ "strategies.redis-lua.lease": ["5s", "9s"] });
    for (scenario, error) in [
        (swept, "write a variant for each value"),
        (mixed.clone(), "add `where strategy != no-lock`"),
    ] {
        let ended = plan(&scenario);
        assert!(ended.code == Some(2) && ended.stderr.contains(error), "{ended:?}");
    }

    mixed["gates"] = json!(["new-defects == 0 where strategy != no-lock"]);
    assert_ended(&plan(&mixed), 0, "about 1m for audits");
}

#[test]
fn a_comparison_without_the_gate_says_what_it_did_not_test() {
    let mut scenario = scenario("redis-lua", "redis-lua");
    scenario["gates"] = json!(["violations versus variant base"]);
    scenario["trials"] = json!(4);
    let (bench, ended) = run(&scenario);
    assert_ended(&ended, 0, "Safety under faults was not tested");
    assert!(!bench.latest().join("audits").exists());
}

mod slow {
    use super::*;

    #[test]
    fn two_holders_that_the_second_audit_misses_are_repeated_on_both_sides() {
        let (bench, _) = run(&scenario("redis-lua", "redis-set-nx"));
        miss_in_second_audit(&bench);

        let resumed = bench.run(&["--resume", "runs/latest"]);
        let resumed = resumed.ends_within(10 * test_servers::PATIENCE);
        assert_ended(&resumed, 1, "Failed: the audit found 1 new defect in the candidate");
        for folder in ["candidate.base-4", "candidate.again-4"] {
            assert!(bench.latest().join("audits").join(folder).exists(), "{folder}");
        }
    }

    #[test]
    fn a_defect_of_the_base_is_listed_and_passes() {
        let mut scenario = scenario("get-then-del", "get-then-del");
        scenario["strategies"][0]["external"]["options"] = json!({ "revision": 2 });
        let (bench, ended) = run(&scenario);
        assert!(bench.latest().join("audits/base").exists(), "{ended:?}");
        assert_ended(&ended, 0, "has too, or that are accepted: the release checks and deletes");
    }

    #[test]
    fn a_defect_of_the_base_does_not_hide_one_in_a_further_case() {
        let (_, ended) = run(&scenario("error-reply-as-success", "error-as-success"));
        assert_ended(&ended, 1, "The base passes this case, and has a similar defect in another.");
    }

    #[test]
    fn a_property_that_only_the_base_claims_has_no_data() {
        let (bench, ended) = run(&scenario("renewing", "plain"));
        assert_ended(&ended, 1, "could not test renewal.");
        assert_eq!(bench.run_json()["gates"][0]["outcome"], "no-data");
    }

    #[test]
    fn a_lease_that_becomes_constant_has_no_data() {
        let (bench, ended) = run(&scenario("plain", "constant-lease"));
        assert_ended(&ended, 1, "its lease is always about 30000 ms");
        assert_eq!(bench.run_json()["gates"][0]["outcome"], "no-data");
    }
}
