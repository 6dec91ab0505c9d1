//! A driver does the work of its first use before the window opens.

use std::fs;

use test_servers::RedisServer;

use super::cells;
use crate::support::Bench;
use crate::support::single::scenario;

#[test]
fn a_library_that_starts_on_first_use_is_ready_and_leaves_no_key() {
    let redis = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&[
        "strategies: [external: { command: [python3, lazy.py], objects: [KEY, 'KEY:token'] }]",
        &format!("backends: {{ redis: '{}' }}", redis.url()),
        "clients: { agents: 1, instances: 2, workers: 2 }",
        "lock: { lease: 20s, acquire-timeout: 10s }",
        "measure: 1900ms",
        "gates: []",
    ]));
    let library = include_str!("../../../../drivers/python/driver.py");
    for (name, text) in [("lazy.py", include_str!("lazy.py")), ("driver.py", library)] {
        fs::write(bench.folder.path().join(name), text).unwrap();
    }
    let cell = &cells(&bench, 0)[0];
    assert_eq!(cell["verdict"], "valid", "{cell}");
    // Without a rehearsal, each worker would start one operation.
    assert!(redis.calls_of("incr") > 20, "{}", redis.calls());
    assert_eq!(redis.keys(), [""; 0]);
}
