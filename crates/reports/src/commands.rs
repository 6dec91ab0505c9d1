//! The commands that repeat, resume or inspect a saved run, with every flag that they need.
//!
//! `scenario` is the scenario as saved in `run.json`, and `folder` is the run directory.

use results::audit::LOAD;
use results::gate::Gate;
use results::metrics::finding_summary::Place;
use results::run::queries::audit;
use results::run::scenario::EffectiveScenario;
use results::run::{CellResult, RunResult};
use serde_json::Value;
use text::escape::shell;

use crate::hosts::hosts_flag;

/// The key of the saved scenario that records how the run was started. It does not affect what is
/// measured.
pub const INVOCATION: &str = "invocation";

/// The key that is `true` in the saved scenario, and in the options of its cells, if the run was
/// started with the flag of this name.
pub const TRACE_WIRE: &str = "trace-wire";

/// The command that runs `cell` again, or only one `trial` of it. A choice is repeated as a whole.
pub fn reproduce(
    scenario: &EffectiveScenario,
    folder: &str,
    cell: &str,
    trial: Option<u32>,
) -> String {
    if scenario.audit.is_some() {
        return audit::command(scenario, Some(LOAD));
    }
    if scenario.choose.is_some() {
        return command(scenario, folder, "", None);
    }

    let rate = scenario.capacity.as_ref().and_then(|search| search.target);
    let scale = scenario.searched.as_ref().and_then(|searched| searched.target_scale);
    let target = rate.map(|rate| format!(" --target {rate}/s"));
    let target = target.or(scale.map(|scale| format!(" --target {scale}x")));
    let flags = format!(" --only {}{}", shell(cell), target.unwrap_or_default());
    command(scenario, folder, &flags, trial)
}

/// The command that shows the first violation of `cell`.
pub(super) fn evidence(run: &RunResult, cell: &CellResult) -> Option<String> {
    let Place { trial, violation } = cell.first_violation()?;
    let run = shell(run.place());
    let id = shell(&cell.head.id);
    Some(format!("lockbench history {run} {id} --trial {trial} --violation {violation}"))
}

/// The command that resumes the run. An audit or a run of another version cannot be resumed, so its
/// command repeats it.
pub fn resume(scenario: &EffectiveScenario, folder: &str) -> String {
    if scenario.audit.is_some() {
        return audit::command(scenario, None);
    }
    let advise = if scenario.invocation.advise { " --advise" } else { "" };
    if scenario.other_version().is_some() {
        return command(scenario, folder, advise, None);
    }
    command(scenario, folder, &format!(" --resume {}{advise}", shell(folder)), None)
}

/// Each of `flags` has a space before it.
fn command(scenario: &EffectiveScenario, folder: &str, flags: &str, trial: Option<u32>) -> String {
    let verb = if scenario.capacity.is_some() {
        "capacity"
    } else if scenario.choose.is_some() {
        "choose"
    } else {
        "run"
    };
    let EffectiveScenario { invocation, trace_wire, .. } = scenario;
    let file =
        shell(invocation.scenario.clone().unwrap_or_else(|| format!("{folder}/scenario.yaml")));
    // A run started with `--trial` saves that trial as number 1, so use the original number.
    let trial = invocation.trial.or(trial).map(|trial| format!(" --trial {trial}"));
    let trial = trial.unwrap_or_default();

    let mut words = vec![format!("lockbench {verb} {file}{flags}{trial}{}", hosts_flag(scenario))];
    if *trace_wire {
        words.push(format!("--{TRACE_WIRE}"));
    }
    if let Some(base) = &invocation.base {
        words.push(format!("--base {}", shell(base)));
        words.extend((!is_audited(scenario)).then(|| "--no-audit".to_owned()));
    }
    words.extend(invocation.flags.iter().map(shell));
    if invocation.allow_exec || executes(&scenario.keys) {
        words.push("--allow-exec".to_owned());
    }
    words.join(" ")
}

/// Whether a gate of the `scenario` needs an audit.
fn is_audited(scenario: &EffectiveScenario) -> bool {
    let mut rules =
        scenario.keys["gates"].as_array().into_iter().flatten().filter_map(Value::as_str);
    rules.any(|rule| Gate::parse(rule).is_ok_and(|gate| gate.needs_audit()))
}

/// Whether the scenario or a variant runs user-supplied code, and so needs `--allow-exec`. This
/// covers runs that did not record the flag.
fn executes(scenario: &Value) -> bool {
    let mut strategies = scenario["strategies"].as_array().into_iter().flatten();
    let mut backends = scenario["backends"].as_object().into_iter().flatten();
    let mut variants = scenario["variants"].as_object().into_iter().flatten();
    let custom = |it: &Value| !it["binary"].is_null() || !it["config"].is_null();
    strategies.any(|it| !it["external"].is_null())
        || backends.any(|(name, it)| name == "custom" || custom(it) || custom(&it["managed"]))
        || variants.any(|(_, variant)| executes(variant))
}
