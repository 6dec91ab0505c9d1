//! For each metric: a rule, and the changes to a real cell with which it must and must not pass.

use serde_json::{Value, json};

use super::patched;

const OF_LOCK: &str = "mutual-exclusion token-not-monotonic non-owner-release loss-unnoticed leak \
    fifo-inversion reader-writer-overlap permit-over-issue starvation phantom-hold false-release \
    lost-wake-up split-grant grant-born-dead";
const OF_DATA: &str =
    "stale-write-accepted oversell lost-update duplicate-rebuild over-admission double-run";
const OPEN: &str = "broken-invariant duplicate-order lock-out lost-order stale-read";

pub(super) const BAD: &str = "a bad value";
pub(super) const TIMEOUTS: &str = "most requests timed out";
pub(super) const FAILURES: &str = "most requests failed";
const UNMEASURED: &str = "not measured";

pub(super) struct Entry {
    pub(super) metric: String,
    pub(super) limit: &'static str,
    /// Gives a cell a good value, with its evidence.
    pub(super) good: Value,
    /// Each of these changes keeps that cell from passing.
    pub(super) flaws: Vec<(&'static str, Value)>,
    /// Whether it says nothing about a window without work under the lock.
    pub(super) needs_work: bool,
    /// The test of a choice that decides it.
    pub(super) test: Value,
}

impl Entry {
    /// The entry of `metric`; `None` if `workload` does not have that metric.
    pub(super) fn of(metric: &str, workload: &str) -> Option<Self> {
        let is_application = workload.starts_with("http-");
        let (subject, suffix) = metric.split_once('.').unwrap_or((metric, ""));

        let entry = match (subject, suffix) {
            ("wait" | "hold" | "release" | "hand-over" | "stall", _) if is_application => {
                return None;
            }
            // An audit decides this, and not a cell: see `runs::audit::new_defects`.
            ("new-defects", "") => return None,
            ("timeout-share", "") if workload == "http-rate-limit" => return None,
            ("missed-ticks", "") if workload != "scheduled-job" => return None,

            ("violations", "" | "trials") | ("double-grants", "") => count("mutual-exclusion"),
            ("damage", "") => count("lost-update"),
            (kind, "" | "trials") if [OF_LOCK, OF_DATA, OPEN].iter().any(|it| has(it, kind)) => {
                count(kind)
            }
            (_, "p50" | "p90" | "p95" | "p99" | "p999" | "max") if subject != "stall" => {
                latency(subject, suffix, is_application)
            }
            ("stall", "max") => stall(),
            ("missed-ticks", "") => missed_ticks(),
            ("outage", "") => outage(),
            ("growth", "client-memory" | "connections" | "server-objects") => growth(suffix),
            _ => of_load(metric),
        };
        Some(Self { metric: metric.to_owned(), ..entry })
    }

    fn new(limit: &'static str, good: Value, bad: Value) -> Self {
        let flaws = vec![(BAD, bad)];
        Self { metric: String::new(), limit, good, flaws, needs_work: true, test: json!("load") }
    }

    fn flaw(mut self, name: &'static str, patch: Value) -> Self {
        self.flaws.push((name, patch));
        self
    }

    /// Makes it a metric of the traffic under a restart.
    fn under_fault(self) -> Self {
        let injections = json!({ "planned": 1, "proved": 1, "hit": 1 });
        let good =
            patched(&self.good, &json!({ "fault": "restart-server", "injections": injections }));
        Self { good, needs_work: false, test: json!({ "traffic": "restart" }), ..self }
    }

    fn overloaded(self) -> Self {
        let key =
            json!({ "work": 0.9, "free_wanted": 0.1, "idle": 0, "per_second": 50, "demand": 0.96 });
        self.flaw("a growing backlog", json!({ "time_account": { "busiest_key": key } }))
    }
}

fn has(names: &str, name: &str) -> bool {
    names.split_whitespace().any(|it| it == name)
}

/// Gives a cell this `verdict` for `kind`.
fn finding(kind: &str, verdict: &str) -> Value {
    let count = u8::from(verdict == "violated");
    let trials =
        (verdict != "unknown").then(|| json!({ "seen": count, "of": 1, "low": 0, "high": 1 }));
    let found = json!({
        "count": count, "within_lease": count, "past_lease": 0, "exposures": 9, "trials": trials,
        "verdict": verdict,
    });

    let damage = if has(OF_LOCK, kind) { 0 } else { count };
    let mut patch = json!({ "broken_trials": trials, "damage": damage });
    if has(OPEN, kind) {
        let open = json!({ "kind": kind, "requirement": "", "like": "oversell" });
        patch["open_violations"] = json!([patched(&found, &open)]);
    } else {
        patch["violations"][kind] = found;
    }
    patch
}

fn count(kind: &str) -> Entry {
    let exclusion = |verdict| finding("mutual-exclusion", verdict);
    let faulted = json!({ "fault": "restart-server", "counted": ["mutual-exclusion"] });
    let good = patched(&patched(&faulted, &exclusion("valid")), &finding(kind, "valid"));

    let mut entry = Entry::new("== 0", good, finding(kind, "violated"))
        .flaw("no opportunity", patched(&exclusion("unknown"), &finding(kind, "unknown")))
        .flaw("no trial", json!({ "trials": 0 }));
    if !has(OF_LOCK, kind) {
        entry = entry.flaw("two holders, whose writes did not meet", exclusion("violated"));
    } else if kind != "non-owner-release" {
        // These kinds need no second holder.
        entry = entry.flaw("only the overlaps were decided", finding(kind, "unknown"));
    }
    Entry { needs_work: false, test: json!({ "held": "restart" }), ..entry }
}

fn latency(name: &str, percentile: &str, is_application: bool) -> Entry {
    let with = |micros: f64| {
        let mut times = json!({ "count": 5_000, "clipped": 0, percentile: micros });
        if ["response", "wait", "hold", "release"].contains(&name) {
            times = json!({ "granted": times });
        }
        json!({ format!("{}_us", name.replace('-', "_")): times, "p95_us": { name: micros } })
    };
    let entry = Entry::new("< 9s", with(1e3), with(1e7))
        .flaw("a saturated generator", json!({ "saturated": { "generator": true } }));

    let bounds = [format!("{name}.{percentile}")];
    let pending = json!({ "lower_bounds": bounds, "outcomes": { "cancelled": 1 } });
    let earlier = json!({
        "lower_bounds": bounds, "response_us": { "cancelled": { "count": 1, "clipped": 0 } },
    });
    let unserved = |least: f64| {
        let range = json!({ "least": least, "most": 1e7 });
        json!({ "outcomes": { "error": 1 }, "with_unserved_us": { &bounds[0]: range } })
    };
    let of_requests = |entry: Entry| {
        entry
            .flaw("unfinished", pending.clone())
            .flaw("unfinished since the warm-up", earlier.clone())
            .flaw(FAILURES, json!({ "outcomes": { "unknown": 900_000 } }))
            .flaw("a failure after a long wait", unserved(1e7))
            .flaw("failures and slow requests that together reach it", unserved(1e3))
    };
    match name {
        "response" if is_application => of_requests(entry),
        "response" | "wait" => of_requests(entry)
            .flaw(TIMEOUTS, json!({ "outcomes": { "denied": 9_000 } }))
            .overloaded(),
        "queue" => entry.flaw("unfinished", pending).overloaded(),
        "hold" | "release" | "hand-over" => entry.flaw("unfinished", pending),
        "pacer-lag" => Entry { needs_work: false, ..entry },
        "recovery" => {
            entry.flaw("unfinished", json!({ "injections": { "stuck": 1 } })).under_fault()
        }
        "loss-notice" => {
            entry.flaw("unfinished", json!({ "injections": { "untold": 1 } })).under_fault()
        }
        _ => panic!("the latency {name} has no entry in the contract of gates"),
    }
}

fn stall() -> Entry {
    let with = |stalls: Value| json!({ "over_time": { "stalls": stalls } });
    let wait =
        |us: u32, at_least| with(json!({ "longest_wait": { "us": us, "at_least": at_least } }));

    let entry = Entry::new("< 500ms", with(json!({ "opportunities": 9 })), wait(600_000, false))
        .flaw("unfinished", wait(200_000, true))
        .flaw("no waiter", patched(&wait(0, false), &with(json!({ "opportunities": 0 }))))
        .flaw("a coarser resolution", with(json!({ "longest_wait": null })));
    Entry { needs_work: false, ..entry }
}

fn missed_ticks() -> Entry {
    let period =
        json!({ "period_us": 100_000, "coverage": { "kind": "natural" }, "incomplete": false });
    let good = json!({ "period": period, "runs": { "ticks": 9, "missed": 0 } });
    let entry = Entry::new("== 0", good, json!({ "runs": { "missed": 1 } }))
        .flaw("a single tick", json!({ "runs": { "ticks": 1 } }))
        .flaw("no recovery", json!({ "period": { "incomplete": true } }))
        .flaw("the last ticks were not counted", json!({ "period": null }));
    Entry { needs_work: false, ..entry }
}

fn outage() -> Entry {
    let none = json!({ "count": 0, "injections": 0 });
    let with = |us: u32, at_least| {
        json!({ "impact": {
            "double_grants": none, "overruns": none, "unattributed": none, "refused": 0,
            "outage": { "us": us, "at_least": at_least },
        } })
    };
    Entry::new("< 1s", with(1_000, false), with(2_000_000, false))
        .flaw("unfinished", with(1_000, true))
        .flaw(
            "no request under the fault",
            json!({ "impact": { "first_acquisition_us": 3_000_000 } }),
        )
        .flaw(UNMEASURED, json!({ "impact": null }))
        .under_fault()
}

fn growth(name: &str) -> Entry {
    let with = |least: f64, most: Option<f64>, doubt: Option<&str>| {
        let bounds = json!({ "least": least, "most": most, "doubt": doubt });
        json!({ "over_time": { "growth": { name.replace('-', "_"): bounds } } })
    };
    let limit = if name == "client-memory" { "< 1kB" } else { "< 1" };
    let entry = Entry::new(limit, with(0.0, Some(0.0), None), with(5e3, Some(5e3), None))
        .flaw("a coarser resolution", with(0.0, Some(5e3), Some("resolution")))
        .flaw(UNMEASURED, with(0.0, None, Some("too-short")));
    Entry { needs_work: false, ..entry }
}

/// The rates, shares and costs.
fn of_load(metric: &str) -> Entry {
    let outcomes = |counts: Value| json!({ "outcomes": counts });
    let unstarted =
        json!({ "saturated": { "generator": true }, "per_trial": { "requests": [900_000] } });
    let hung = outcomes(json!({ "granted": 0, "refused": 0, "cancelled": 6 }));
    let rate =
        |rate: f64| json!({ "throughput": { "median": rate }, "per_trial": { "served": [rate] } });
    let cost = |it: Option<u8>| json!({ "cost": { "commands_per_grant": it }, "round_trips_per_grant": it });
    let in_time = |share: Option<f64>, requests: u32| json!({ "goodput": share, "per_trial": { "slo-attainment": [share], "requests": [requests] } });

    match metric {
        "served" | "throughput" => Entry::new(">= 10/s", rate(20.0), rate(5.0))
            .flaw(UNMEASURED, json!({ "throughput": null })),
        "slo-attainment" | "goodput" => {
            Entry::new(">= 99%", in_time(Some(0.99), 100), in_time(Some(0.98), 100))
                .flaw("too few requests", in_time(Some(1.0), 99))
                .flaw(UNMEASURED, in_time(None, 100))
                .overloaded()
        }
        "error-share" => Entry::new("< 1%", json!({}), outcomes(json!({ "error": 9 })))
            .flaw("failed releases", json!({ "failed_releases": 9 }))
            .flaw("unfinished", outcomes(json!({ "cancelled": 9 })))
            .flaw("never started", unstarted)
            .flaw("no request ended", hung),
        "timeout-share" => {
            let once = json!({ "marker": false, "busy": null, "requests": null });
            Entry::new("< 1%", json!({}), outcomes(json!({ "denied": 9 })))
                .flaw("unfinished", outcomes(json!({ "cancelled": 9 })))
                .flaw("never started", unstarted)
                .flaw("nothing counts as a timeout", json!({ "options": { "workload": once } }))
                .overloaded()
        }
        "cost.commands" | "cost.round-trips" => {
            Entry::new("<= 5", cost(Some(5)), cost(Some(6))).flaw(UNMEASURED, cost(None))
        }
        // `search` stands for the cell's entry in `capacity`.
        "capacity" => Entry::new(">= 1/s", json!({}), json!({ "search": { "rate": 0.5 } }))
            .flaw("violations were not checked", json!({ "counted": ["split-grant"] })),
        _ => panic!("the metric {metric} has no entry in the contract of gates"),
    }
}
