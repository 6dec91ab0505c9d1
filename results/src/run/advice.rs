//! The remedies that a run has tried, and what each did.

use history::terms::remedy::RemedyKind;
use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One change to a scenario. It changes neither the demand nor the SLO.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Change {
    /// What it does.
    pub kind: RemedyKind,
    /// The strategy or the workload whose options it sets; `null` for keys of the scenario itself.
    pub within: Option<String>,
    /// The keys that it sets, with their values.
    pub settings: Value,
}

impl Change {
    /// Its settings as one line of YAML.
    pub fn yaml(&self) -> String {
        pairs(&self.settings)
    }

    /// The same with a line for each key, as the top level of a scenario needs.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        lines(&self.settings)
    }

    /// Whether it puts another lock in the place of the scenario's.
    pub(crate) fn replaces_lock(&self) -> bool {
        self.within.is_none() && !self.settings["strategies"].is_null()
    }
}

fn pairs(mapping: &Value) -> String {
    lines(mapping).join(", ")
}

fn lines(mapping: &Value) -> impl Iterator<Item = String> {
    let pairs = mapping.as_object().into_iter().flatten();
    pairs.map(|(key, value)| format!("{key}: {}", flow(value)))
}

/// `value` in the flow style of YAML. The texts of a remedy are names and durations, which need no
/// quotes.
fn flow(value: &Value) -> String {
    let item = |item: &Value| if item.is_object() { pairs(item) } else { flow(item) };
    match value {
        Value::Object(_) => format!("{{ {} }}", pairs(value)),
        Value::Array(items) => format!("[{}]", items.iter().map(item).join(", ")),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The remedies that were tried on one cell, with the same arrivals and in turns with that cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Experiment {
    /// The id of the cell. In a capacity search, it ran at the target load.
    pub cell: String,
    /// The run directory with the trials, relative to that of this run.
    pub folder: String,
    /// Whether all its trials have run.
    pub complete: bool,
    /// The metric that a remedy must raise.
    pub goal: Goal,
    /// That metric without a remedy; `null` without a complete trial.
    pub unchanged: Option<f64>,
    /// Whether the unchanged cell missed the SLO in the experiment.
    pub unchanged_missed_slo: bool,
    /// The best first.
    pub remedies: Vec<Tried>,
}

/// The metric by which remedies are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Goal {
    /// The share of the requests that are served within the SLO.
    SloAttainment,
    /// The requests served per second.
    Served,
    /// The ticks of a job that ran, as a share of those, the missed ones and the extra runs.
    RightRuns,
}

/// One remedy, and its measured effect.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Tried {
    /// The id of its cell in the experiment.
    pub cell: String,
    /// What it changes; two remedies may be tried together.
    pub changes: Vec<Change>,
    /// What the trials have shown.
    pub effect: Effect,
    /// The number of its complete trials.
    pub(crate) trials: usize,
    /// The metric of the goal; `null` without a complete trial.
    pub value: Option<f64>,
    /// Whether it missed the SLO.
    pub missed_slo: bool,
    /// The kind of violation that it brought, why it could not run, or what its value hides.
    pub reason: Option<String>,
}

/// What a remedy did, from the best to the worst.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// It was clearly better than the unchanged cell, in every round.
    Helped,
    /// It looked better, but not by enough or not in every round, or a busy host disturbed it.
    Unclear,
    /// It was no better, or it was worse in another way: it missed the SLO, or sold less.
    NoHelp,
    /// It had a kind of violation that the unchanged cell did not have.
    Rejected,
    /// It has no complete trial.
    NotTried,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn settings_are_written_as_a_user_would() {
        let yaml = |settings| Change { kind: RemedyKind::FairLock, within: None, settings }.yaml();
        assert_eq!(yaml(json!({ "segments": [3, 2] })), "segments: [3, 2]");
        assert_eq!(yaml(json!({ "retry": { "fixed": "1ms" } })), "retry: { fixed: 1ms }");
        assert_eq!(
            yaml(json!({ "strategies": [{ "redisson-lock": { "backend": "redis-cluster" } }] })),
            "strategies: [redisson-lock: { backend: redis-cluster }]"
        );
    }
}
