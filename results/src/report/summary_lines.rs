//! What stands around the matrix: whether to trust it, where it was measured, what the controls and gates said.

use serde_json::Value;

use crate::history::verdict::Verdict;
use crate::metrics::saturation;
use crate::run::wording;
use crate::run::{ControlResult, GateOutcome, GateResult, RunResult};
use crate::text::quantity::quantity;

/// Cells of a gate that are named.
const DETAILS_SHOWN: usize = 10;

/// Which run this is, and whether to believe it.
pub(crate) fn standing(run: &RunResult) -> Vec<String> {
    let name = run.scenario.get("name").and_then(Value::as_str).unwrap_or("no name");
    let mut lines = vec![format!("{name} (run {})", run.run)];
    if let Some(why) = run.distrust() {
        lines.push(format!("UNTRUSTED: {why}; believe nothing below until it is explained"));
    }
    if run.partial {
        lines.push("PARTIAL: not everything that was planned was measured".to_owned());
    }
    lines
}

/// How the managed servers were prepared, if that is recorded.
pub(crate) fn preparation(run: &RunResult) -> Option<String> {
    let warmups = run.environment.get("server_warmup")?.as_object()?.iter();
    let warmups: Vec<String> = warmups
        .filter_map(|(name, warmup)| Some(format!("{name} {:.1}s", warmup["seconds"].as_f64()?)))
        .collect();
    let filesystem = run.environment["filesystem"].as_str().unwrap_or("an unknown file system");
    (!warmups.is_empty())
        .then(|| format!("server data on {filesystem}; warm-up: {}", warmups.join(", ")))
}

/// What it was measured on, on one line.
pub(crate) fn environment(run: &RunResult) -> String {
    let text = |path: &str| run.environment.pointer(path).and_then(Value::as_str);
    let mut parts = Vec::new();
    parts.extend(text("/lockbench").map(|version| format!("lockbench {version}")));
    let cores = run.environment.get("cpu_count").and_then(Value::as_u64);
    let model = text("/cpu_model");
    if cores.is_some() || model.is_some() {
        let cores = cores.map_or_else(|| "?".to_owned(), |cores| cores.to_string());
        parts.push(format!("{cores} cores ({})", model.unwrap_or("unknown processor")));
    }
    parts.extend(text("/kernel").map(str::to_owned));
    if run.environment.get("shared_cores").and_then(Value::as_bool) == Some(true) {
        parts.push("load and servers share the cores".to_owned());
    }
    let networks = run.environment.get("networks").and_then(Value::as_array);
    parts.extend(networks.into_iter().flatten().filter_map(network));
    let load = run.environment.get("load_before").and_then(Value::as_f64);
    parts.extend(load.map(|load| format!("load {load:.2} before")));
    let servers = run.environment.get("servers").and_then(Value::as_object);
    let servers: Vec<(&String, &Value)> = servers.into_iter().flatten().collect();
    // Numbered servers that are alike are listed once.
    let unnumbered = |(name, facts): &(&String, &Value)| {
        server(name.trim_end_matches(|c: char| c == '-' || c.is_ascii_digit()), facts)
    };
    parts.extend(servers.chunk_by(|one, next| unnumbered(one) == unnumbered(next)).map(|alike| {
        match alike {
            [(name, facts)] => server(name, facts),
            _ => format!("{} x {}", alike.len(), unnumbered(&alike[0])),
        }
    }));
    if parts.is_empty() { "environment: not recorded".to_owned() } else { parts.join(", ") }
}

/// Its version, and what it keeps on a disk: a lock is as durable as that. The witness is no lock's.
fn server(name: &str, facts: &Value) -> String {
    let text = |field: &str| facts.get(field).and_then(Value::as_str);
    let version = text("version").unwrap_or("unknown version");
    match text("persistence").filter(|_| name != "witness") {
        Some("none") => format!("{name} {version} without persistence"),
        Some(persistence) => format!("{name} {version} with persistence {persistence}"),
        None => format!("{name} {version}"),
    }
}

/// What lies between callers and servers, with the cost of the proxy itself.
fn network(network: &Value) -> Option<String> {
    let rtt = network.get("rtt_us").and_then(Value::as_f64)?;
    let links = network.get("links").and_then(Value::as_object)?.iter().map(|(name, link)| {
        let micros = |field: &str| link.get(field).and_then(Value::as_f64);
        match (micros("round_trip_us"), micros("own_cost_us")) {
            (Some(seen), Some(own)) => {
                format!("{name} {seen:.0} µs, of which the proxy itself costs {own:.0} µs")
            }
            _ => format!("{name} not measured"),
        }
    });
    let links: Vec<String> = links.collect();
    let asked = if rtt > 0.0 { format!("round trips of {rtt:.0} µs ") } else { String::new() };
    Some(format!("{asked}through proxies ({})", links.join("; ")))
}

/// What the controls said, and after that the score of the build's last selftest.
pub(crate) fn controls(run: &RunResult) -> Vec<String> {
    let mut lines = own_controls(run);
    lines.push(selftest(run));
    lines
}

/// How many broken locks the build that measured catches.
fn selftest(run: &RunResult) -> String {
    let number = |path: &str| {
        let path = format!("/selftest/{path}");
        run.environment.pointer(&path).and_then(Value::as_u64)
    };
    let score = ["caught/right", "caught/all", "cleared/right", "cleared/all"].map(number);
    let [Some(caught), Some(guilty), Some(cleared), Some(innocent)] = score else {
        return "selftest not run with this build".to_owned();
    };
    format!(
        "selftest: this build caught {caught} of {guilty} broken locks and lies, and cleared {cleared} of {innocent} good ones"
    )
}

/// One line for each control that was right, whatever it stood beside, and one for each time that one was not.
fn own_controls(run: &RunResult) -> Vec<String> {
    if run.controls.is_empty() {
        return vec![
            "controls: none were run, so nothing shows that this run could see a violation"
                .to_owned(),
        ];
    }
    let mut right: Vec<(&str, Verdict, Vec<&str>)> = Vec::new();
    for control in run.controls.iter().filter(|control| control.right()) {
        match right.iter_mut().find(|(name, ..)| *name == control.control) {
            Some((.., workloads)) => workloads.push(&control.workload),
            None => right.push((&control.control, control.expected, vec![&control.workload])),
        }
    }
    let others = run.controls.iter().filter(|control| !control.right());
    let right = right.into_iter().map(|(name, verdict, workloads)| {
        let answer = match verdict {
            Verdict::Violated => "convicted",
            Verdict::Valid | Verdict::Unknown => "cleared",
        };
        format!("control {name}: {answer}, as it must be, beside {}", workloads.join(", "))
    });
    right.chain(others.map(other_answer)).collect()
}

fn other_answer(control: &ControlResult) -> String {
    let [said, expected] = [control.verdict, Some(control.expected)].map(wording::verdict);
    let reason = control.reason.as_deref().map(|why| format!(": {why}")).unwrap_or_default();
    let kind = if control.wrong() { "WRONG control" } else { "no answer of control" };
    let ControlResult { control, workload, .. } = control;
    format!("{kind} {control}: {said} beside {workload}, expected {expected}{reason}")
}

/// What became of a rule: one line, and one for each cell that does not pass.
pub(crate) fn gate(run: &RunResult, gate: &GateResult) -> Vec<String> {
    let answer = wording::gate(gate.outcome);
    let cells = quantity(gate.cells.len(), "cell");
    let mut lines = vec![format!("{answer}: {} ({cells})", gate.rule)];
    if gate.cells.is_empty() && gate.outcome == GateOutcome::NoData {
        lines.push("no cell that was measured is meant by it".to_owned());
    }
    for detail in gate.details.iter().take(DETAILS_SHOWN) {
        let outcome = wording::gate(detail.outcome);
        let (cell, measured, allowed) = (&detail.cell, &detail.measured, &detail.allowed);
        lines.push(format!("{outcome} in {cell}: {measured}, allowed {allowed}"));
        if !detail.command.is_empty() {
            lines.push(format!("see: {}", run.command_here(&detail.command)));
        }
    }
    if gate.details.len() > DETAILS_SHOWN {
        lines.push(format!("and {} more", quantity(gate.details.len() - DETAILS_SHOWN, "cell")));
    }
    lines
}

/// The violated cells that no gate is about, if there are gates: that these pass does not speak for them.
pub(crate) fn ungated(run: &RunResult) -> Option<String> {
    let judged = |id| run.gates.iter().any(|gate| gate.cells.contains(id));
    let violated = run.cells.iter().filter(|cell| cell.verdict == Some(Verdict::Violated));
    let free: Vec<&str> =
        violated.map(|cell| &cell.head.id).filter(|id| !judged(id)).map(String::as_str).collect();
    if run.gates.is_empty() || free.is_empty() {
        return None;
    }
    let more = free.len().saturating_sub(DETAILS_SHOWN);
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    let named = free[..free.len().min(DETAILS_SHOWN)].join(", ");
    Some(format!("no gate is about these cells, which are violated: {named}{more}"))
}

/// The saved warnings, and those that follow from the cells.
pub(crate) fn warnings(run: &RunResult) -> Vec<String> {
    let busy = run.cells.iter().filter(|cell| saturation::host(cell.host_cpu_percent)).count();
    let busy = (busy > 0).then(|| format!("the host's CPU was saturated in {} (marked \"CPU busy\"): more cores may give higher throughput and lower latency", quantity(busy, "cell")));
    run.warnings.iter().cloned().chain(busy).chain(run.unexercised()).collect()
}

/// Which figures are not those of the original that a lock follows.
pub(crate) fn calibrations(run: &RunResult) -> Vec<String> {
    let told = run.calibrations.iter();
    told.map(|(name, beside)| format!("{name} is not its original: {beside}")).collect()
}
