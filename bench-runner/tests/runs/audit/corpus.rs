//! The public locks in `corpus/` have the defects that their scenarios list, and no others.

use std::fs;
use std::os::unix::fs::symlink;

use itertools::Itertools;
use test_servers::PATIENCE;

use super::with_result;
use crate::support::Bench;

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../corpus");

/// The properties in the lines `# RESULT PROPERTY: REASON` of `scenario`.
fn listed<'a>(scenario: &'a str, result: &str) -> Vec<&'a str> {
    let start = format!("# {result} ");
    let lines = scenario.lines().filter_map(|line| line.strip_prefix(&start)?.split_once(':'));
    lines.map(|(property, _reason)| property).sorted().collect()
}

/// Returns the report of the audit of `scenario`, unless it has the listed results.
fn disagreement(scenario: &str) -> Option<String> {
    let bench = Bench::new(scenario);
    symlink(CORPUS, bench.folder.path().join("corpus")).unwrap();
    let ended =
        bench.command(&["audit", "scenario.yaml", "--allow-exec"]).ends_within(30 * PATIENCE);
    assert!(matches!(ended.code, Some(0 | 1)), "{scenario}{ended:?}");
    let agrees = ["defect", "inconclusive"]
        .iter()
        .all(|result| with_result(&bench, result) == listed(scenario, result));
    (!agrees).then(|| format!("{scenario}{}", ended.stdout))
}

fn assert_agree(language: &str) {
    let files = fs::read_dir(CORPUS).unwrap().map(|entry| entry.unwrap().path());
    let scenarios = files
        .filter(|file| file.extension().is_some_and(|it| it == "yaml"))
        .map(|file| fs::read_to_string(file).unwrap())
        .filter(|scenario| scenario.contains(&format!("corpus/{language}/run")))
        .collect_vec();
    assert!(!scenarios.is_empty());
    let reports = scenarios.iter().filter_map(|scenario| disagreement(scenario)).join("\n");
    assert!(reports.is_empty(), "{reports}");
}

#[test]
fn go() {
    assert_agree("go");
}

#[test]
fn java() {
    test_servers::reserve_jvm_slot();
    assert_agree("java");
}

#[test]
fn node() {
    assert_agree("node");
}

#[test]
fn python() {
    assert_agree("python");
}
