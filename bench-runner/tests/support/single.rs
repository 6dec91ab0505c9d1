//! Scenarios of one short trial per cell.

use serde_json::Value;

use crate::support::Bench;

/// A scenario with these lines, and defaults for the keys that they do not set.
///
/// By default, a trial ends after 100 operations. If the lines set workloads, load, faults or
/// variants, the rate is unknown, so a trial lasts one second unless they also set its end.
pub(crate) fn scenario(lines: &[&str]) -> String {
    let sets = |keys: &[&str]| {
        lines.iter().any(|line| keys.iter().any(|key| line.to_lowercase().starts_with(key)))
    };
    let is_timed = sets(&["measure:", "workloads:", "load:", "faults:", "variants:"])
        && !sets(&["operations:"]);
    let defaults = [
        "name: single",
        "strategies: [redis-lua]",
        "workloads: [lock-only: { keys: 1, hold: 1ms }]",
        "clients: { instances: 2, workers: 2 }",
        "warmup: 0ms",
        if is_timed { "measure: 1s" } else { "operations: 100" },
        "trials: 1",
        "controls: false",
    ];
    let unset = |default: &&str| {
        !lines.iter().any(|line| line.split(':').next() == default.split(':').next())
    };
    defaults.into_iter().filter(unset).chain(lines.iter().copied()).collect::<Vec<_>>().join("\n")
}

/// Runs the `scenario` of `lines` and asserts its exit code. Returns its directory and its first
/// cell.
pub(crate) fn run(code: i32, lines: &[&str]) -> (Bench, Value) {
    let bench = Bench::new(&scenario(lines));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(code), "{}{}", ended.stdout, ended.stderr);
    let cell = bench.run_json()["cells"][0].clone();
    (bench, cell)
}

/// Asserts that the report of the latest run contains `expected`.
pub(crate) fn assert_reported(bench: &Bench, format: &str, expected: &str) {
    let report =
        bench.command(&["report", "runs/latest", "--details", "--format", format]).ends().stdout;
    assert!(report.contains(expected), "{format} lacks `{expected}`:\n{report}");
}
