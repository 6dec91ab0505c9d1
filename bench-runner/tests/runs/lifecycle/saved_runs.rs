//! Runs saved by a release (run directory format 1) open in this build.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::lists::{exactly, non_empty};
use crate::support::{Bench, json};

const PAUSED: &str = "redis-lua.seckill.closed.naive.none.pause-client";

/// A directory with `scenario.yaml` and two runs of it, `finished` and `interrupted`.
fn released() -> Bench {
    unpacked("run-format-1")
}

pub(in crate::runs) fn unpacked(name: &str) -> Bench {
    let bench = Bench::new("");
    let archive = format!("{}/tests/fixtures/{name}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    let mut tar = Command::new("tar");
    assert!(tar.args(["xzf", &archive, "-C"]).arg(bench.folder.path()).status().unwrap().success());
    bench
}

pub(in crate::runs) fn output(bench: &Bench, arguments: &[&str], code: i32) -> String {
    let ended = bench.command(arguments).ends();
    assert_eq!(ended.code, Some(code), "{arguments:?}: {ended:?}");
    ended.stdout
}

pub(in crate::runs) fn edit(bench: &Bench, file: &str, change: impl FnOnce(&mut Value)) {
    let path = bench.folder.path().join(file);
    let mut value = json(&path);
    change(&mut value);
    fs::write(path, value.to_string()).unwrap();
}

/// Asserts that every field of `old` is in `new`, with the same value.
fn assert_kept(old: &Value, new: &Value, path: &str) {
    match old {
        Value::Object(fields) => {
            for (name, value) in fields {
                let kept = new.get(name).unwrap_or_else(|| panic!("{path}/{name} is missing"));
                assert_kept(value, kept, &format!("{path}/{name}"));
            }
        }
        Value::Array(items) => {
            assert_eq!(items.len(), new.as_array().unwrap().len(), "{path}");
            for (index, item) in items.iter().enumerate() {
                assert_kept(item, &new[index], &format!("{path}/{index}"));
            }
        }
        _ => assert_eq!(old, new, "{path}"),
    }
}

#[test]
fn the_html_report_has_charts_and_timelines() {
    let page = crate::support::browser::browse(&output(
        &released(),
        &["report", "finished", "--format", "html"],
        0,
    ));
    assert!(page["charts"].as_u64() >= Some(4) && page["timelines"].as_u64() > Some(0), "{page}");
}

#[test]
fn reports_gates_and_histories_open() {
    let bench = released();
    for (run, gate) in [("finished", 0), ("interrupted", 4)] {
        for format in ["text", "markdown", "csv", "junit", "openmetrics", "html"] {
            assert!(output(&bench, &["report", run, "--format", format], 0).contains("redis-lua"));
        }
        let report = output(&bench, &["report", run, "--format", "json"], 0);
        let saved = json(&bench.folder.path().join(run).join("run.json"));
        assert_kept(&saved, &serde_json::from_str(&report).unwrap(), run);
        assert!(output(&bench, &["gate", run], gate).contains("violations == 0"));
    }
    let trace = output(&bench, &["history", "finished", PAUSED, "--violation", "1"], 0);
    assert!(trace.contains("mutual-exclusion"), "{trace}");
}

#[test]
fn rechecking_gives_the_same_results() {
    let bench = released();
    let cells = || json(&bench.folder.path().join("finished/run.json"))["cells"].clone();
    let before = cells();
    output(&bench, &["judge", "finished"], 0);
    let after = cells();
    for index in 0..6 {
        for field in ["verdict", "damage", "throughput", "outcomes", "response_us", "recovery_us"] {
            assert_kept(&before[index][field], &after[index][field], field);
        }
    }
}

#[test]
fn compare_ignores_saved_messages_but_not_data() {
    let bench = released();
    edit(&bench, "interrupted/run.json", |run| {
        run["environment"]["transport"]["options"] = json!("other wording");
        run["environment"]["servers"]["redis"]["warnings"] = json!(["other wording"]);
    });
    let compare = ["compare", "finished", "interrupted", "--format", "json"];
    let comparison: Value = serde_json::from_str(&output(&bench, &compare, 1)).unwrap();
    assert_eq!(comparison["differences"], json!([]));
    edit(&bench, "interrupted/run.json", |run| {
        run["environment"]["transport"]["protocol"] = json!("tls");
    });
    output(&bench, &compare, 2);
}

#[test]
fn a_distributed_run_is_checked_again_from_its_saved_probes() {
    let bench = unpacked("run-format-1-hosts");
    let saved = || json(&bench.folder.path().join("finished/run.json"))["cells"][0].take();
    let before = saved();
    output(&bench, &["judge", "finished"], 0);
    for part in ["/hosts", "/outcomes", "/response_us", "/violations/mutual-exclusion/proofs"] {
        assert_kept(before.pointer(part).unwrap(), saved().pointer(part).unwrap(), part);
    }
    assert!(
        output(&bench, &["history", "finished", PAUSED, "--violation", "1"], 0)
            .contains("proved by")
    );
}

/// `finished`, `interrupted` and `capacity`, with their scenarios, saved by commit 97fe437.
fn second_release() -> Bench {
    unpacked("run-format-1-97fe437")
}

/// Asserts that each format of `run` names `lock`, and that JSON has all that was saved.
fn assert_opens_whole(bench: &Bench, run: &str, lock: &str) {
    for format in ["text", "markdown", "csv", "junit", "openmetrics", "prometheus", "html"] {
        let report = output(bench, &["report", run, "--format", format], 0);
        // JUnit lists only controls and gates.
        assert!(report.contains(lock) || report.contains(r#"name="gates" tests="0""#), "{format}");
    }
    let report = output(bench, &["report", run, "--format", "json"], 0);
    let saved = json(&bench.folder.path().join(run).join("run.json"));
    assert_kept(&saved, &serde_json::from_str(&report).unwrap(), run);
}

/// Checks `run` again, and asserts that its `cells` keep their results. Returns it before and after.
fn checked_again(bench: &Bench, run: &str, cells: usize, code: i32) -> [Value; 2] {
    let saved = || json(&bench.folder.path().join(run).join("run.json"));
    let before = saved();
    output(bench, &["judge", run], code);
    let runs = [before, saved()];
    let measured = |index: &usize| runs[0]["cells"][index]["verdict"].is_string();
    let all = 0..runs[0]["cells"].as_array().unwrap().len();
    for index in exactly(cells, all.filter(measured)) {
        let [before, after] = runs.each_ref().map(|run| &run["cells"][index]);
        for field in ["verdict", "damage", "throughput", "goodput", "outcomes", "response_us"] {
            assert_kept(&before[field], &after[field], field);
        }
    }
    runs
}

#[test]
fn runs_of_97fe437_load_without_data_loss() {
    let bench = second_release();
    for (run, gate) in [("finished", 0), ("interrupted", 4), ("capacity", 0)] {
        assert_opens_whole(&bench, run, "redisson-");
        assert!(output(&bench, &["gate", run], gate).contains("violations == 0"));
    }
    let trace = output(&bench, &["history", "finished", PAUSED, "--violation", "1"], 0);
    assert!(trace.contains("mutual-exclusion"), "{trace}");
    let comparison = output(&bench, &["compare", "finished", "interrupted", "--format", "json"], 1);
    let comparison: Value = serde_json::from_str(&comparison).unwrap();
    assert_eq!(comparison["differences"], json!([]));
    assert_eq!(comparison["cells"].as_array().unwrap().len(), 12);
}

#[test]
fn runs_of_97fe437_are_checked_again_with_the_same_results() {
    let bench = second_release();
    for (run, cells) in [("finished", 12), ("capacity", 1)] {
        let [before, after] = checked_again(&bench, run, cells, 0);
        assert_eq!(before["capacity"][0]["rate"], after["capacity"][0]["rate"]);
    }
}

#[test]
fn an_older_run_gets_what_its_histories_tell_over_time() {
    let [before, after] = checked_again(&second_release(), "finished", 12, 0);
    assert!(before["cells"][0].get("over_time").is_none());

    for cell in non_empty(after["cells"].as_array().unwrap()) {
        let over_time = &cell["over_time"];
        assert_ne!(over_time["chart"]["served"], json!([]), "{over_time}");
        assert!(over_time["user_wait"]["count"].as_u64() > Some(0), "{over_time}");
        assert!(over_time["stalls"]["count"].is_u64(), "{over_time}");
        assert_eq!(over_time["chart"]["resources"], json!([]));
    }
}

#[test]
fn a_saved_capacity_that_its_probes_refute_is_unknown() {
    let bench = second_release();
    edit(&bench, "capacity/run.json", |run| run["capacity"][0]["rate"] = json!(38.6));
    let report = output(&bench, &["report", "capacity"], 0);
    assert!(report.contains("Unknown: the probes at 38.6/s together"), "{report}");
    let judged = output(&bench, &["judge", "capacity"], 4);
    assert!(judged.replace('\n', " ").contains("The search is unfinished"), "{judged}");

    let report = output(&bench, &["report", "capacity", "--details"], 0);
    assert!(report.contains("/s passed and ") && report.contains("/s failed so far."), "{report}");
}

#[test]
fn requests_served_are_estimated_until_the_printed_command_computes_them() {
    let bench = second_release();
    let estimate = output(&bench, &["report", "finished", "--details"], 0);
    let command =
        estimate.split_once("served/s is estimated").unwrap().1.split('`').nth(1).unwrap();
    assert_eq!(bench.paste(command).code, Some(0));
    assert!(!output(&bench, &["report", "finished"], 0).contains("estimated"));
    let run = json(&bench.folder.path().join("finished/run.json"));
    let id = "redis-lua.rate-limit.closed.naive.none.none";
    let cell = run["cells"].as_array().unwrap().iter().find(|it| it["id"] == id).unwrap();
    assert_eq!([&cell["served"]["median"], &cell["throughput"]["median"]], [124.0, 20.0]);
}

/// `finished` and `interrupted`, with a driver, a MySQL store and wire traces, and an `audit`, saved
/// by commit 1eb65e7c.
fn third_release() -> Bench {
    unpacked("run-format-1-1eb65e7c")
}

#[test]
fn runs_of_1eb65e7c_open_whole_and_are_checked_again_with_the_same_results() {
    let bench = third_release();
    for (run, cells, code) in [("finished", 10, 0), ("interrupted", 5, 4), ("audit", 1, 1)] {
        assert_opens_whole(&bench, run, "redis-");
        let [before, after] = checked_again(&bench, run, cells, code);
        assert_eq!(before["audit"], after["audit"]);
    }
    let trace = output(&bench, &["history", "finished", PAUSED, "--violation", "1"], 0);
    assert!(trace.contains("→ EVALSHA "), "{trace}");
}

/// `finished` and `audit` of an application, and `gate` and `interrupted` with two variants, saved by
/// commit 40a7f20c.
pub(in crate::runs) fn fourth_release() -> Bench {
    unpacked("run-format-1-40a7f20c")
}

#[test]
fn runs_of_40a7f20c_open_whole_and_are_checked_again_with_the_same_results() {
    let bench = fourth_release();
    for (run, lock, cells, code) in [
        ("finished", "app", 3, 0),
        ("audit", "app", 0, 1),
        ("gate", "redis-lua", 2, 0),
        ("interrupted", "redis-lua", 2, 4),
    ] {
        assert_opens_whole(&bench, run, lock);
        let [before, after] = checked_again(&bench, run, cells, code);
        assert_eq!(before["audit"], after["audit"]);
        assert_eq!(before["gates"][0]["outcome"], after["gates"][0]["outcome"]);
    }
    let sale = "app.http-sale.constant.naive.none.none";
    let trace = output(&bench, &["history", "finished", sale, "--violation", "1"], 0);
    assert!(trace.contains("violation 1: "), "{trace}");
}

/// `finished` with the invariants of an application, the `audit` of a lock, and `gate` and `interrupted`
/// with two variants in slices, saved by commit fad06df1.
fn fifth_release() -> Bench {
    unpacked("run-format-1-fad06df1")
}

#[test]
fn runs_of_fad06df1_open_whole_and_are_checked_again_with_the_same_results() {
    let bench = fifth_release();
    for (run, lock, cells, code) in [
        ("finished", "app", 1, 0),
        ("audit", "redis-owner-check", 0, 1),
        ("gate", "redis-lua", 2, 0),
        ("interrupted", "redis-lua", 2, 4),
    ] {
        assert_opens_whole(&bench, run, lock);
        let [before, after] = checked_again(&bench, run, cells, code);
        for part in ["audit", "changes"] {
            assert_kept(&before[part], &after[part], part);
        }
        let gates = after["gates"].as_array().unwrap().iter();
        assert_kept(
            &before["gates"],
            &gates.filter(|it| it["added"] != true).cloned().collect(),
            run,
        );
    }
    assert!(output(&bench, &["gate", "gate"], 0).contains("served -90% versus variant base"));
}

#[test]
fn the_saved_violations_of_an_application_keep_their_kind() {
    let bench = fourth_release();
    let cell = "app.http-sale.constant.naive.none.none";
    let listed = || output(&bench, &["history", "finished", cell, "--violation", "list"], 0);
    let before = listed();
    assert_eq!(before.matches("duplicate-order: ").count(), 5, "{before}");

    for run in checked_again(&bench, "finished", 3, 0) {
        let found = &run["cells"][0]["open_violations"][0];
        assert!(found["kind"] == "duplicate-order" && found["count"] == 25, "{found}");
    }
    assert_eq!(listed(), before);
}

/// `finished` and `interrupted` with a replay and a crowd, an `audit`, a search for `capacity`, and a
/// `choice` and `four-locks` without their histories, saved by commit 68b685b1.
pub(in crate::runs) fn sixth_release() -> Bench {
    unpacked("run-format-1-68b685b1")
}

#[test]
fn runs_of_68b685b1_open_whole_and_are_checked_again_with_the_same_results() {
    let bench = sixth_release();
    for run in ["choice", "four-locks", "interrupted"] {
        assert_opens_whole(&bench, run, "redis-lua");
        output(&bench, &["gate", run], if run == "interrupted" { 4 } else { 0 });
    }

    for (run, cells, code) in [("finished", 6, 0), ("capacity", 1, 0), ("audit", 0, 1)] {
        assert_opens_whole(&bench, run, "redis");
        let [mut before, after] = checked_again(&bench, run, cells, code);
        if run == "finished" {
            // That release let its cells without contention pass.
            let details = non_empty(after["gates"][0]["details"].as_array().unwrap());
            assert!(details.iter().all(|it| it["outcome"] == "not-tested"), "{details:?}");
            before["gates"][0]["outcome"] = json!("not-tested");
            before["gates"][0]["details"] = json!(details);
        }
        for part in ["audit", "gates"] {
            assert_kept(&before[part], &after[part], part);
        }
        for field in ["rate", "scale", "limited_by"] {
            assert_eq!(before["capacity"][0][field], after["capacity"][0][field]);
        }
    }
}

/// `finished` with advice and `interrupted`, both with periods, a `gate` with its audits, an `audit`, and
/// `capture-capacity` and a `choice` without their histories, saved by commit 50402680.
fn seventh_release() -> Bench {
    unpacked("run-format-1-50402680")
}

#[test]
fn runs_of_50402680_open_whole_and_are_checked_again_with_the_same_results() {
    let bench = seventh_release();
    for run in ["choice", "capture-capacity"] {
        assert_opens_whole(&bench, run, "redis-lua");
        output(&bench, &["gate", run], 0);
    }

    for (run, cells, code) in
        [("finished", 3, 0), ("gate", 2, 0), ("interrupted", 3, 4), ("audit", 0, 1)]
    {
        assert_opens_whole(&bench, run, "redis-");
        let [before, after] = checked_again(&bench, run, cells, code);
        for part in ["audit", "advice", "changes"] {
            assert_kept(&before[part], &after[part], part);
        }
    }
}

#[test]
fn judge_keeps_a_result_whose_trials_are_missing() {
    let bench = seventh_release();
    let finished = bench.folder.path().join("finished");
    let id = json(&finished.join("run.json"))["cells"][1]["id"].as_str().unwrap().to_owned();
    fs::remove_dir_all(finished.join("cells").join(id).join("2")).unwrap();

    for (run, trial) in [("choice", 1), ("capture-capacity", 1), ("finished", 2)] {
        let saved = || fs::read(bench.folder.path().join(run).join("run.json")).unwrap();
        let before = saved();
        let ended = bench.command(&["judge", run]).ends();
        assert_eq!(ended.code, Some(2), "{ended:?}");
        assert!(ended.stderr.contains(&format!("trial {trial} of `")), "{ended:?}");
        assert!(ended.stderr.contains("restore the folder `cells`"), "{ended:?}");
        assert!(saved() == before, "{run}");
    }
}

#[test]
fn an_interrupted_run_of_any_release_is_cleaned_but_not_resumed() {
    for release in ["", "-97fe437", "-1eb65e7c", "-40a7f20c", "-fad06df1", "-68b685b1", "-50402680"]
    {
        let bench = unpacked(&format!("run-format-1{release}"));
        let saved = || fs::read(bench.folder.path().join("interrupted/run.json")).unwrap();
        let before = saved();

        let ended = bench.command(&["run", "scenario.yaml", "--resume", "interrupted"]).ends();
        assert_eq!(ended.code, Some(2), "{release}: {ended:?}");
        assert!(ended.stderr.contains("began it, and this is"), "{release}: {ended:?}");
        assert!(ended.stderr.contains("`lockbench judge`"), "{release}: {ended:?}");

        for language in ["en", "zh"] {
            for format in ["text", "markdown", "html"] {
                let arguments = ["report", "interrupted", "--lang", language, "--format", format];
                let report = output(&bench, &arguments, 0);
                assert!(!report.contains("--resume"), "{release}: {report}");
            }
        }

        output(&bench, &["clean", "interrupted"], 0);
        assert!(saved() == before, "{release}");
    }
}

#[test]
fn a_search_or_a_choice_of_a_release_is_not_resumed() {
    let bench = sixth_release();
    for (command, run) in [("capacity", "capacity"), ("choose", "choice")] {
        let ended =
            bench.command(&[command, &format!("{run}/scenario.yaml"), "--resume", run]).ends();
        assert_eq!(ended.code, Some(2), "{ended:?}");
        assert!(ended.stderr.contains("lockbench 0.5.0 began it"), "{ended:?}");
    }
}
