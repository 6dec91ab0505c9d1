//! A correct lock has no defect, and no check of it is inconclusive.

use serde_json::json;
use test_servers::PATIENCE;

use super::{audit, bench, findings, locks, with_result};
use crate::support::Bench;
use crate::support::lists::exactly;

fn passes(lock: &str) -> Bench {
    let bench = bench(lock, &json!({}));
    let ended = audit(&bench, "*");
    assert_eq!(ended.code, Some(0), "{lock}: {}{}", ended.stdout, ended.stderr);
    bench
}

#[test]
fn redis_lua_has_only_the_limits_of_its_class() {
    let bench = passes("redis-lua");
    let inherent = ["lease.late-reply", "lease.overrun", "servers.data-loss", "servers.failover"];
    assert_eq!(with_result(&bench, "inherent"), inherent);
    assert_eq!(with_result(&bench, "pass").len(), 26);
    let cases: u64 = findings(&bench).iter().filter_map(|it| it["cases"].as_u64()).sum();
    let report = bench.command(&["report", "runs/latest"]).ends().stdout;
    assert!(cases > 100 && report.contains(&format!("cases: {cases})")), "{report}");
    let mut tested: Vec<_> = findings(&bench).iter().map(|it| it["property"].to_string()).collect();
    let described = results::audit::property::PROPERTIES
        .iter()
        .map(|it| it.id)
        .filter(|it| !it.starts_with("explore."));
    let mut described: Vec<_> = described.map(|it| json!(it).to_string()).collect();
    tested.sort();
    described.sort();
    assert_eq!(tested, described);
}

#[test]
fn reentry_is_found_out_and_not_declared() {
    for (lock, result) in [("reentrant", "pass"), ("local-mutex", "not-applicable")] {
        let bench = bench(lock, &json!({}));
        assert_eq!(audit(&bench, "reentry.*").code, Some(0), "{lock}");
        assert_eq!(with_result(&bench, result), ["reentry.free", "reentry.held"], "{lock}");
    }
}

#[test]
fn persistence_keeps_a_lock_through_a_restart() {
    let bench =
        bench("redis-lua", &json!({ "redis": { "managed": { "persistence": "aof-always" } } }));
    assert_eq!(audit(&bench, "servers.data-loss").code, Some(0));
    assert_eq!(with_result(&bench, "pass"), ["servers.data-loss"]);
}

#[test]
fn a_session_that_lasts_as_long_as_its_connection_is_a_limit_of_its_class() {
    let bench = bench("mysql-get-lock", &json!({}));
    let ended = audit(&bench, "lease.crash");
    assert_eq!(with_result(&bench, "inherent"), ["lease.crash"], "{ended:?}");
    assert!(ended.code == Some(0) && ended.stdout.contains("wait_timeout"), "{ended:?}");
}

mod slow {
    use super::*;

    #[test]
    fn every_correct_driver_passes() {
        for lock in exactly(21, locks().into_iter().filter(|it| it["correct"] == true)) {
            passes(lock["name"].as_str().unwrap());
        }
    }

    #[test]
    fn every_combination_passes() {
        let bench = bench("redis-lua", &json!({}));
        let ended =
            bench.command(&["audit", "scenario.yaml", "--thorough"]).ends_within(30 * PATIENCE);
        assert_eq!(ended.code, Some(0), "{}{}", ended.stdout, ended.stderr);
        let found = findings(&bench);
        assert!(found.iter().filter_map(|it| it["cases"].as_u64()).sum::<u64>() > 1_000);
        assert!(
            found
                .iter()
                .filter_map(|it| it["command"].as_str())
                .all(|it| it.ends_with("--thorough"))
        );
    }

    #[test]
    fn every_backend_passes() {
        for lock in ["redis-lua-fenced", "zookeeper-mutex", "redlock", "postgres-advisory-lock"] {
            passes(lock);
        }
        for lock in ["mysql-get-lock", "mysql-row-lock", "mysql-lease-table", "postgres-row-lock"] {
            passes(lock);
        }
    }
}
