use serde_json::json;
use system::exit::Exit;

use super::*;

#[test]
fn new_run_has_its_own_directory_and_becomes_latest() {
    let out = tempfile::tempdir().unwrap();
    let run = RunDirectory::create(Some(out.path()), "sale", "lockbench").unwrap();
    run.write_json("plan.json", &json!({"a": 1})).unwrap();
    run.become_latest();
    let plan: Value = read_json(&out.path().join("latest/plan.json")).unwrap();
    assert_eq!(plan, json!({"a": 1}));
    assert_eq!(run.journal().prefix, format!("lockbench:{}", run.journal().id));
    assert_eq!(run.journal().id.len(), 8);
}

#[test]
fn two_runs_never_share_a_folder() {
    let out = tempfile::tempdir().unwrap();
    let run = RunDirectory::create(Some(out.path()), "sale", "lockbench").unwrap();
    let second = RunDirectory::resume(run.path()).unwrap_err();
    assert_eq!(second.exit, Exit::Usage);
    assert!(second.to_string().contains("another lockbench"), "{second}");
}

#[test]
fn a_bad_out_folder_is_a_usage_error_with_a_remedy() {
    let out = tempfile::tempdir().unwrap();
    let file = out.path().join("file");
    fs::write(&file, "").unwrap();
    let dangling = out.path().join("dangling");
    std::os::unix::fs::symlink("nowhere", &dangling).unwrap();
    for (bad, says) in [
        (file.join("below"), "--out"),
        (file, "not a directory"),
        (dangling, "not a directory"),
        (PathBuf::from("/proc/1"), "--out"),
    ] {
        let failure = RunDirectory::create(Some(&bad), "sale", "lockbench").unwrap_err();
        assert_eq!(failure.exit, Exit::Usage);
        assert!(failure.to_string().contains(says), "{failure}");
    }
}

#[test]
fn a_missing_out_folder_is_created_with_its_parents() {
    let root = tempfile::tempdir().unwrap();
    let out = root.path().join("a/b");
    RunDirectory::create(Some(&out), "sale", "lockbench").unwrap().become_latest();
    assert!(out.join("latest").is_dir());
}

#[test]
fn a_foreign_file_named_latest_is_left_alone() {
    let out = tempfile::tempdir().unwrap();
    fs::write(out.path().join("latest"), "mine").unwrap();
    RunDirectory::create(Some(out.path()), "sale", "lockbench").unwrap().become_latest();
    assert_eq!(fs::read_to_string(out.path().join("latest")).unwrap(), "mine");
}

#[test]
fn resume_rejects_a_different_plan_and_names_the_difference() {
    let out = tempfile::tempdir().unwrap();
    let run = RunDirectory::create(Some(out.path()), "sale", "lockbench").unwrap();
    let plan = json!({"seed": 1, "cells": [{"id": "a"}]});
    run.write_json("plan.json", &plan).unwrap();
    run.must_have_plan(&plan).unwrap();
    let other = json!({"seed": 1, "cells": [{"id": "b"}]});
    let failure = run.must_have_plan(&other).unwrap_err();
    assert_eq!(failure.exit, Exit::Usage);
    assert!(failure.to_string().contains(r#"cells[0].id was "a" and is "b" now"#), "{failure}");
}

#[test]
fn an_added_or_removed_object_is_named_without_its_content() {
    let one = json!({ "a": { "lease": "1s" } });
    let two = json!({ "a": { "lease": "1s" }, "b": { "lease": "2s" } });
    assert_eq!(difference("", &one, &two).unwrap(), "b was added");
    assert_eq!(difference("", &two, &one).unwrap(), "b was removed");
}

#[test]
fn a_resume_may_change_messages_and_the_budget_but_no_seed() {
    let plan = |words: &str, budget: &str, seed: u64| {
        inputs(json!({
            "seed": seed,
            "warnings": [words],
            "effective": { "budget": budget },
            "cells": [{ "head": { "reason": words } }],
        }))
    };
    assert_eq!(plan("one", "1m", 1), plan("other", "5m", 1));
    assert_ne!(plan("one", "1m", 1), plan("one", "1m", 2));
}

#[test]
fn failed_write_keeps_the_old_file() {
    let out = tempfile::tempdir().unwrap();
    let path = out.path().join("run.json");
    write_json(&path, &json!(1)).unwrap();
    // A directory blocks the path of the temporary file.
    let beside = format!(".run.json.{}.tmp", std::process::id());
    fs::create_dir(out.path().join(beside)).unwrap();
    write_json(&path, &json!(2)).unwrap_err();
    assert_eq!(read_json::<Value>(&path).unwrap(), json!(1));
}
