//! What the binary provides outside a checkout.

use std::fs;
use std::path::Path;

use crate::support::Bench;

#[test]
fn every_shipped_scenario_is_listed_and_copied_unchanged() {
    let bench = Bench::new("");
    let out = tempfile::tempdir().unwrap();
    let list = bench.command(&["list", "scenarios"]).ends().stdout;
    assert!(list.contains("  How long should a lease be?\n"), "{list}");
    for file in Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios").read_dir().unwrap() {
        let file = file.unwrap().path();
        if file.ends_with("README.md") || file.is_dir() {
            continue;
        }
        let name = file.file_stem().unwrap().to_str().unwrap();
        let listed = list.lines().any(|line| line.split(' ').next() == Some(name));
        assert!(listed, "add `{name}` to bench-runner/src/scenario/builtin.rs");
        let copy = out.path().join(name);
        let ended = bench.command(&["init", "--from", name, copy.to_str().unwrap()]).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        assert_eq!(fs::read_to_string(copy).unwrap(), fs::read_to_string(&file).unwrap());
    }
}

#[test]
fn an_unknown_scenario_gets_a_suggestion_and_writes_nothing() {
    let bench = Bench::new("");
    let out = tempfile::tempdir().unwrap();
    let copy = out.path().join("copy.yaml");
    let ended = bench.command(&["init", "--from", "four-lock", copy.to_str().unwrap()]).ends();
    assert_eq!(ended.code, Some(2));
    assert!(ended.stderr.contains("`four-locks`"), "{ended:?}");
    assert!(!copy.exists());
}

#[test]
fn man_pages_cover_public_commands_only() {
    let bench = Bench::new("");
    let out = tempfile::tempdir().unwrap();
    assert_eq!(bench.command(&["man", out.path().to_str().unwrap()]).ends().code, Some(0));
    assert!(out.path().join("lockbench.1").exists());
    assert!(fs::read_to_string(out.path().join("lockbench-run.1")).unwrap().contains("resume"));
    assert!(!out.path().join("lockbench-supervisor.1").exists());
}
