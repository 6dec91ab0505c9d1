//! Traces of real violations name every holder, and the real lease.

use crate::support::Bench;
use crate::support::single::run;

/// The text and the timeline of the first violation of `kind` in the first cell.
pub(in crate::runs) fn first(bench: &Bench, kind: &str) -> [String; 2] {
    let cell = bench.run_json()["cells"][0].clone();
    let id = cell["id"].as_str().unwrap();
    let place = &cell["violations"][kind]["places"][0];
    assert!(place.is_object(), "no {kind}: {cell}");
    let trial = place["trial"].to_string();
    let number = place["violation"].to_string();
    let command = ["history", "runs/latest", id, "--trial", &trial, "--violation", &number];
    [&[][..], &["--svg", "-"]].map(|flags| bench.command(&[&command, flags].concat()).ends().stdout)
}

#[test]
fn semaphore_trace_shows_all_holders_without_rate_limiter_wording() {
    let (bench, _) = run(
        1,
        &[
            "strategies: [redisson-permit-semaphore]",
            "workloads: [concurrency-limit: { limit: 4, work: 400ms }]",
            "clients: { instances: 2, workers: 4 }",
            "lock: { lease: 100ms, allow-short-lease: true }",
        ],
    );
    for kind in ["permit-over-issue", "over-admission"] {
        let [text, picture] = first(&bench, kind);
        assert!(text.matches("acquires a permit").count() >= 5, "{text}");
        assert!(picture.matches("also held the lock").count() >= 3, "{picture}");
        assert!(!text.contains("rate") && !text.contains("stale read"), "{text}");
    }
}
