//! The libraries in `corpus/applications` have the defects that their scenarios list, and no others.

use std::os::unix::fs::symlink;

use itertools::Itertools as _;
use test_servers::{PATIENCE, reserve_jvm_slot};

use crate::support::Bench;

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../corpus");

fn assert_agrees(name: &str) {
    let scenario = std::fs::read_to_string(format!("{CORPUS}/applications/{name}.yaml")).unwrap();
    let bench = Bench::new(&scenario);
    symlink(CORPUS, bench.folder.path().join("corpus")).unwrap();
    let ended =
        bench.command(&["audit", "scenario.yaml", "--allow-exec"]).ends_within(30 * PATIENCE);
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let lines = scenario.lines().filter_map(|line| line.strip_prefix("# defect ")?.split_once(':'));
    let mut listed = lines.map(|(defect, _reason)| defect.split(' ').collect_vec()).collect_vec();
    for finding in bench.run_json()["audit"].as_array().unwrap() {
        let says = |code: &str| {
            finding["messages"].as_array().unwrap().iter().any(|message| message["code"] == code)
        };
        let endpoint = finding["strategy"].as_str().unwrap().split([' ', '?']).nth(1).unwrap();
        if finding["result"] == "defect" {
            let found = listed.extract_if(.., |words| {
                words[0] == endpoint && finding["property"] == words[1] && says(words[2])
            });
            assert_eq!(found.count(), 1, "{endpoint}: {}", ended.stdout);
        }
        assert!(finding["result"] != "inconclusive" || says("depends-on"), "{}", ended.stdout);
    }
    assert!(listed.is_empty(), "missed {listed:?}: {}", ended.stdout);
}

#[test]
fn bucket4j() {
    reserve_jvm_slot();
    assert_agrees("bucket4j-8.15.0");
}

#[test]
fn django_ratelimit() {
    assert_agrees("django-ratelimit-4.1.0");
}

#[test]
fn express_rate_limit() {
    assert_agrees("express-rate-limit-8.7.6");
}

#[test]
fn fastify_rate_limit() {
    assert_agrees("fastify-rate-limit-11.3.0");
}

#[test]
fn flask_limiter() {
    assert_agrees("flask-limiter-4.1.1");
}

#[test]
fn nginx() {
    assert_agrees("nginx-1.31.1");
}

#[test]
fn spring_cacheable() {
    reserve_jvm_slot();
    assert_agrees("spring-cacheable-3.5.16");
}

#[test]
fn spring_cloud_gateway() {
    reserve_jvm_slot();
    assert_agrees("spring-cloud-gateway-4.3.0");
}

#[test]
fn throttled_py() {
    assert_agrees("throttled-py-3.5.0");
}
