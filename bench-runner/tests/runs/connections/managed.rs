//! Servers that lockbench starts itself, with unusual environment variables and under clock jumps.

use std::os::unix::fs::PermissionsExt;

use super::bench;
use crate::support::faulted::{injections, measured, proved, steady};
use crate::support::lockbench;

#[test]
fn inherited_settings_and_an_unusual_tmpdir_do_not_matter() {
    let folder = tempfile::Builder::new()
        .prefix("临时 files")
        .permissions(PermissionsExt::from_mode(0o755))
        .tempdir()
        .unwrap();
    let strategies = "postgres-advisory-lock, etcd-mutex, zookeeper-mutex, redisson-lock: { \
        backend: redis-replicated }, redis-lua: { backend: redis-cluster }";
    let clock = "variants: { plain: {}, clock: { strategies: [redis-lua], faults: [clock-jump: { \
        at: 0ms }] } }";
    let bench = bench(
        strategies,
        "etcd: { managed: { nodes: 1 } }, zookeeper: { managed: { nodes: 1 } }",
        &[clock, "operations: 40"],
    );

    let settings = [
        ("ETCD_NAME", "mine"),
        ("PGDATA", "/nowhere"),
        ("JAVA_TOOL_OPTIONS", "-XX:+Unknown"),
        ("LC_ALL", "xx_XX.GBK"),
    ];
    let ended = bench.start(lockbench().env("TMPDIR", folder.path()).envs(settings), &[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");

    let cells = &bench.run_json()["cells"];
    assert_eq!(cells[5]["injections"]["proved"], 1, "{}", cells[5]);
    let version = &bench.run_json()["environment"]["servers"]["postgres"]["version"];
    assert_eq!(
        cells[0]["cost"]["syncs_per_grant"].is_number(),
        version.as_str() >= Some("14"),
        "{version} {}",
        cells[0]["cost"]
    );
}

/// The part `valkey` of the full tier runs this on Valkey, which caches the wall clock.
#[test]
fn every_clock_jump_is_confirmed() {
    let text = steady("redis-lua", "0ms", "clock-jump: { at: 0ms, every: 50ms }");
    let (bench, cell) = measured(&text.replace("keys: 1,", "keys: 4,"));
    let injections = injections(&bench, &cell);
    assert!(proved(&cell).0 > 0, "{injections:?}");
    // Only the last injection may be unconfirmed, because the end of the trial can interrupt it.
    let mut reasons = injections.iter().filter_map(|it| it["unproved"].as_str());
    assert!(reasons.all(|it| it.starts_with("the trial ended")), "{injections:?}");
}
