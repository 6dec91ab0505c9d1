//! `openmetrics`: metrics, violations and gates in the OpenMetrics text format.
//!
//! Durations are in seconds, and shares between 0 and 1. Unmeasured values are omitted.

use std::io;

use results::metrics::over_time::stalls::Stalls;
use results::run::cell::CellHead;
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::{CellResult, GateOutcome, GateResult, RunResult, meanings};
use results::stats::percentiles::Percentile;

use crate::exposition::{head, label, sample};
use crate::reporter::{Entry, Reporter};
use crate::summary::slo::SloResult;

pub(super) const ENTRY: Entry = Entry {
    name: "openmetrics",
    summary: "metrics, violations and gates in the OpenMetrics text format",
    extension: "prom",
    reporter: &OpenMetrics,
};

struct OpenMetrics;

/// A metric family with one sample per cell.
struct Family {
    name: &'static str,
    unit: &'static str,
    help: &'static str,
    value: fn(&CellResult) -> Option<f64>,
}

const FAMILIES: [Family; 15] = [
    Family {
        name: "lockbench_violations",
        unit: "",
        help: "Violations of the kinds that decide the verdict.",
        value: |cell| cell.violation_count().map(|count| count as f64),
    },
    Family {
        name: "lockbench_exposures",
        unit: "",
        help: "Opportunities for a violation.",
        value: |cell| cell.exposures().map(|count| count as f64),
    },
    Family {
        name: "lockbench_served",
        unit: "",
        help: "Requests answered per second, including business rejections and cache hits; \
            median of the trials.",
        value: |cell| Some(cell.served()?.median),
    },
    Family {
        name: "lockbench_slo_attainment_ratio",
        unit: "ratio",
        help: "Fraction of offered requests served within the SLO, including business rejections.",
        value: CellResult::slo_attainment,
    },
    Family {
        name: "lockbench_throughput",
        unit: "",
        help: "Requests per second that acquired the lock and were not rejected; \
            median of the trials.",
        value: |cell| cell.throughput.as_ref().map(|spread| spread.median),
    },
    Family {
        name: "lockbench_goodput_ratio",
        unit: "ratio",
        help: "Fraction of offered requests that succeeded within the SLO; \
            business rejections count as failures.",
        value: |cell| cell.goodput,
    },
    Family {
        name: "lockbench_cost_commands",
        unit: "",
        help: "Commands executed by the lock servers per acquisition.",
        value: |cell| cell.cost?.commands_per_grant,
    },
    Family {
        name: "lockbench_trials",
        unit: "",
        help: "Number of trials that the metrics are based on.",
        value: |cell| Some(f64::from(cell.trials)),
    },
    Family {
        name: "lockbench_error_ratio",
        unit: "ratio",
        help: "Fraction of operations that ended with an error or an unknown outcome, or whose \
            release failed.",
        value: |cell| Metric::ErrorShare.measure(cell),
    },
    Family {
        name: "lockbench_uncontended",
        unit: "",
        help: "1 if there was too little contention to test safety, otherwise 0.",
        value: |cell| Some(f64::from(u8::from(cell.uncontended))),
    },
    Family {
        name: "lockbench_host_cpu_ratio",
        unit: "ratio",
        help: "CPU utilisation of the host in the busiest trial.",
        value: |cell| Some(cell.host_cpu_percent? as f64 / 100.0),
    },
    Family {
        name: "lockbench_timeout_ratio",
        unit: "ratio",
        help: meanings::TIMEOUT_SHARE,
        value: CellResult::timeout_share,
    },
    Family {
        name: "lockbench_offered_peak",
        unit: "",
        help: "Requests scheduled in the busiest second of a varying load.",
        value: |cell| Some(cell.peak()?.per_second),
    },
    Family {
        name: "lockbench_stall_max_seconds",
        unit: "seconds",
        help: meanings::STALL,
        value: |cell| stall_seconds(cell.stalls().filter(|stalls| !stalls.is_lower_bound())?),
    },
    Family {
        name: "lockbench_stall_max_lower_bound_seconds",
        unit: "seconds",
        help: "A lower bound of the longest stall, because one had not ended.",
        value: |cell| stall_seconds(cell.stalls().filter(Stalls::is_lower_bound)?),
    },
];

fn stall_seconds(stalls: Stalls) -> Option<f64> {
    Some(stalls.longest_us()? as f64 / 1e6)
}

/// The exported latencies, with their metric names and help texts.
const LATENCIES: [(Latency, &str, &str); 4] = [
    (
        Latency::Response,
        "response",
        "Time from the scheduled start of a successful operation until its release was acknowledged.",
    ),
    (Latency::Wait, "wait", "Time from calling acquire until the lock was acquired."),
    (
        Latency::HandOver,
        "hand_over",
        "Handoff latency: time from sending a release until a waiting client acquired the lock.",
    ),
    (
        Latency::Recovery,
        "recovery",
        "Time from a fault, or the first request after it, to the next acquisition of a key that was held.",
    ),
];

const POINTS: [(Percentile, &str); 5] = [
    (Percentile::P50, "0.5"),
    (Percentile::P90, "0.9"),
    (Percentile::P99, "0.99"),
    (Percentile::P999, "0.999"),
    (Percentile::Max, "1"),
];

impl Reporter for OpenMetrics {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        run_status(run, out)?;
        let cells: Vec<(&CellResult, String)> = run
            .cells
            .iter()
            .filter(|cell| cell.head.applicable)
            .map(|cell| (cell, labels(&run.run, &cell.head)))
            .collect();

        for family in &FAMILIES {
            head(family.name, ("gauge", family.unit), family.help, out)?;
            for (cell, labels) in &cells {
                sample(family.name, labels, (family.value)(cell), out)?;
            }
        }

        slo_met(run, &cells, out)?;
        latencies(&cells, false, out)?;
        latencies(&cells, true, out)?;
        errors(&cells, out)?;
        gates(run, out)?;
        writeln!(out, "# EOF")
    }
}

fn slo_met(
    run: &RunResult,
    cells: &[(&CellResult, String)],
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let name = "lockbench_slo_met";
    head(name, ("gauge", ""), "1 if the SLO was met at its percentile, 0 if it was missed.", out)?;
    for (cell, labels) in cells {
        let is_met = SloResult::of(run, cell).map(|result| result == SloResult::Met);
        sample(name, labels, is_met.map(|is_met| f64::from(u8::from(is_met))), out)?;
    }
    Ok(())
}

/// Writes the exact percentiles or, with `bounds`, those that are only lower bounds because
/// operations were unfinished. The two kinds have different metric names.
fn latencies(
    cells: &[(&CellResult, String)],
    bounds: bool,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let mut family = |name, help, micros: &dyn Fn(&CellResult, Percentile) -> Option<f64>| {
        let name = format!("lockbench_{name}{}_seconds", if bounds { "_lower_bound" } else { "" });
        let caveat = if bounds { " A lower bound, because some waits had not ended." } else { "" };
        head(&name, ("gauge", "seconds"), &format!("{help}{caveat}"), out)?;
        for (cell, labels) in cells {
            for (percentile, quantile) in POINTS {
                let labels = format!("{labels},quantile=\"{quantile}\"");
                sample(&name, &labels, micros(cell, percentile).map(|us| us / 1e6), out)?;
            }
        }
        io::Result::Ok(())
    };

    for (latency, name, help) in LATENCIES {
        family(name, help, &|cell, at| {
            let is_bound = latency.unfinished(at, cell).is_some();
            if is_bound == bounds { cell.latency(latency)?.at(at) } else { None }
        })?;
    }

    let help = "Time from a user's first attempt to the final answer, whatever it was.";
    family("user_wait", help, &|cell, at| {
        let wait = cell.user_wait()?;
        if wait.is_lower_bound(at) == bounds { wait.time_us.at(at) } else { None }
    })
}

fn errors(cells: &[(&CellResult, String)], out: &mut dyn io::Write) -> io::Result<()> {
    let name = "lockbench_request_errors";
    head(name, ("gauge", ""), "Failed requests in all trials, by kind of request.", out)?;
    for (cell, labels) in cells {
        for error in cell.request_errors.by_request() {
            let labels = format!("{labels},request=\"{}\"", label(&error.request));
            sample(name, &labels, Some(error.count as f64), out)?;
        }
    }
    Ok(())
}

fn run_status(run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
    let text = |value: &serde_json::Value, key: &str| {
        label(value.get(key).and_then(serde_json::Value::as_str).unwrap_or_default())
    };
    let id = format!("run=\"{}\"", label(&run.run));
    head("lockbench_run", ("info", ""), "Run id, scenario name and lockbench version.", out)?;
    let scenario = text(&run.scenario.keys, "name");
    let version = text(&run.environment.facts, "lockbench");
    writeln!(out, "lockbench_run_info{{{id},scenario=\"{scenario}\",version=\"{version}\"}} 1")?;

    let flags = [
        (
            "lockbench_trusted",
            run.trusted,
            "1 if the self-checks of the run passed and its results can be trusted, otherwise 0.",
        ),
        (
            "lockbench_partial",
            run.partial,
            "1 if some planned measurements were not completed, otherwise 0.",
        ),
    ];
    for (name, flag, help) in flags {
        head(name, ("gauge", ""), help, out)?;
        sample(name, &id, Some(f64::from(u8::from(flag))), out)?;
    }
    Ok(())
}

fn gates(run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
    head(
        "lockbench_gate",
        ("stateset", ""),
        "Outcome of a gate (a pass/fail rule); no-data and fail fail the run.",
        out,
    )?;
    let states = [
        (GateOutcome::Pass, "pass"),
        (GateOutcome::NotTested, "not-tested"),
        (GateOutcome::NoData, "no-data"),
        (GateOutcome::Fail, "fail"),
    ];

    let untested = |rule| GateResult {
        rule,
        outcome: GateOutcome::NoData,
        cells: Vec::new(),
        details: Vec::new(),
        added: false,
    };
    let skipped: Vec<_> = run.skipped_gates().into_iter().map(untested).collect();

    // The `place` label distinguishes identical rules.
    let gates = run.gates.iter().chain(&skipped).enumerate().map(|(place, gate)| {
        let id = label(&run.run);
        let rule = label(&gate.rule);
        (gate, format!("run=\"{id}\",place=\"{place}\",rule=\"{rule}\""))
    });

    for (gate, labels) in gates.clone() {
        for (outcome, state) in states {
            let value = f64::from(u8::from(gate.outcome == outcome));
            sample(
                "lockbench_gate",
                &format!("{labels},lockbench_gate=\"{state}\""),
                Some(value),
                out,
            )?;
        }
    }

    if !run.changes.is_empty() {
        let name = "lockbench_gate_undecided";
        head(
            name,
            ("gauge", ""),
            "1 if a gate with the outcome pass is undecided or skipped.",
            out,
        )?;
        for (gate, labels) in gates {
            let is_open = gate.unearned(&run.changes_of(gate)).is_some();
            sample(name, &labels, Some(f64::from(u8::from(is_open))), out)?;
        }
    }
    Ok(())
}

fn labels(run: &str, head: &CellHead) -> String {
    let none = String::new();
    let names = [
        ("cell", &head.id),
        ("strategy", &head.strategy),
        ("workload", &head.workload),
        ("load", &head.load),
        ("caller", &head.caller),
        ("guard", &head.guard),
        ("fault", &head.fault),
        ("variant", head.variant.as_ref().unwrap_or(&none)),
    ];
    let pairs = names.map(|(name, value)| format!(",{name}=\"{}\"", label(value)));
    format!("run=\"{}\"{}", label(run), pairs.concat())
}
