//! What the command line and newer keys add to `Plan::effective` and `RunResult::scenario`.

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::audit::policy::Policy;
use crate::audit::repetition::Repetition;
use crate::run::extension::keyed::Malformed;

/// The settings of a run that the released types have no field for.
///
/// Each field is saved under its own key, beside the other keys of the effective scenario. The
/// options of a cell carry `operations` and `trace-wire` in the same way. The names of the fields
/// are therefore a part of the saved format.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct RunSettings {
    /// The number of operations after which a trial ends.
    pub operations: Option<u64>,
    /// Whether compared cells may take turns in slices, if the scenario says so.
    pub slices: Option<bool>,
    /// The time for further trials while a rule is undecided, as a duration in text.
    pub budget: Option<String>,
    /// Whether an undecided rule fails the run, if the scenario says so.
    pub strict: Option<bool>,
    /// The rules for violations that `versus` blocks add to their metrics.
    pub implied_gates: Vec<String>,
    /// The rules that end a load early.
    pub stop_on: Vec<String>,
    /// Whether the run was started with `--trace-wire`.
    pub trace_wire: bool,
    /// The number of `--hosts`.
    pub hosts: Option<u32>,
    /// The settings of the audit, if the run is one.
    pub audit: Option<AuditSettings>,
    /// How the run was started.
    pub invocation: Invocation,
}

impl RunSettings {
    /// The settings in `carrier`. One that is `null` or malformed has its default value; saved
    /// carriers are validated when they are opened.
    pub fn of(carrier: &Value) -> Self {
        if let Ok(settings) = Self::deserialize(carrier) {
            return settings;
        }

        let mut readable = carrier.as_object().cloned().unwrap_or_default();
        readable.retain(|key, value| Self::check(key, value).is_ok() && !value.is_null());
        Self::deserialize(&Value::Object(readable)).unwrap_or_default()
    }

    /// Whether `carrier` has the settings of an audit. Unlike [`Self::of`], this does not read them.
    pub fn is_audit(carrier: &Value) -> bool {
        #[derive(Deserialize)]
        struct Presence {
            audit: Option<IgnoredAny>,
        }

        Presence::deserialize(carrier).is_ok_and(|presence| presence.audit.is_some())
    }

    /// Applies `change` to the settings in `carrier`. Only the keys that it changes are written,
    /// and one that returns to its default is removed. A `carrier` that is no object becomes one.
    pub fn update(carrier: &mut Value, change: impl FnOnce(&mut Self)) {
        let mut settings = Self::of(carrier);
        let before = settings.keys();
        change(&mut settings);

        let defaults = Self::default().keys();
        let mut object = match carrier.take() {
            Value::Object(object) => object,
            _ => Map::new(),
        };
        for (key, value) in settings.keys() {
            if value == before[&key] {
                continue;
            }
            if value == defaults[&key] {
                object.shift_remove(&key);
            } else {
                object.insert(key, value);
            }
        }
        *carrier = object.into();
    }

    /// Checks the types of the settings in a saved `carrier`.
    pub fn validate(carrier: &Value) -> Result<(), Malformed> {
        let mut entries = carrier.as_object().into_iter().flatten();
        entries.try_for_each(|(key, value)| Self::check(key, value))
    }

    /// Checks the type of one key of a carrier. `null` stands for an absent value.
    fn check(key: &str, value: &Value) -> Result<(), Malformed> {
        match Self::deserialize(&json!({ key: value })) {
            Err(error) if !value.is_null() => Err(Malformed { key: key.to_owned(), error }),
            _ => Ok(()),
        }
    }

    /// Every setting under its key, including those with their default value.
    pub fn keys(&self) -> Map<String, Value> {
        match json!(self) {
            Value::Object(keys) => keys,
            _ => unreachable!("a struct is serialized as an object"),
        }
    }
}

/// The settings of `lockbench audit`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct AuditSettings {
    /// What to audit, as given on the command line.
    pub target: String,
    /// The patterns of the properties to test, separated by commas; all if `None`.
    pub only: Option<String>,
    /// The settings of `--explore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explore: Option<Exploration>,
    /// Whether all generated cases are run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub thorough: bool,
    /// The variant of the target that is audited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    /// Set for the audit of a candidate within a run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gated: Option<Gated>,
    /// Set for the audits that follow that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repetition: Option<Repetition>,
    /// The findings that do not fail it.
    #[serde(flatten)]
    pub policy: Policy,
}

impl AuditSettings {
    /// The patterns of `--only`.
    pub fn patterns(&self) -> impl Iterator<Item = &str> {
        self.only.iter().flat_map(|only| only.split(',')).map(str::trim)
    }
}

/// What the audit of a candidate decides in the run that it is a part of.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Gated {
    /// The ids of the cells of that run, by the label of their lock or endpoint in the audit.
    pub cells: BTreeMap<String, Vec<String>>,
    /// The variant that they are compared with.
    pub base: Option<String>,
    /// The folder of its audit in that run.
    pub base_folder: Option<String>,
}

/// The settings of `--explore`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Exploration {
    /// The time for all locks together.
    pub seconds: u64,
    /// The seed of the random schedules.
    pub seed: u64,
}

/// How a run was started. It does not affect what is measured.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Invocation {
    /// The commit of `--base`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// The path of the original file, if secrets were removed from the saved copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenario: Option<String>,
    /// The number of `--trial`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<u32>,
    /// Whether the scenario needs `--allow-exec`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allow_exec: bool,
    /// Whether remedies are tried after the trials.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub advise: bool,
    /// The flags for the NATS broker.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub flags: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_writes_only_what_it_changes() {
        let audit = json!({ "target": "redis-lua", "of-a-later-version": 1 });
        let mut carrier = json!({ "name": "a", "budget": "1m", "slices": true, "audit": audit });

        RunSettings::update(&mut carrier, |settings| {
            settings.budget = None;
            settings.trace_wire = true;
            settings.implied_gates.push("violations versus variant a".to_owned());
        });

        let expected = json!({
            "name": "a",
            "slices": true,
            "audit": audit,
            "implied-gates": ["violations versus variant a"],
            "trace-wire": true,
        });
        assert_eq!(carrier.to_string(), expected.to_string());
    }

    #[test]
    fn an_unreadable_setting_does_not_hide_the_others() {
        let carrier = json!({ "hosts": "two", "invocation": null, "strict": true });
        let settings = RunSettings::of(&carrier);
        assert_eq!((settings.hosts, settings.strict), (None, Some(true)));
    }

    #[test]
    fn only_a_carrier_with_its_settings_is_an_audit() {
        assert!(RunSettings::is_audit(&json!({ "name": "a", "audit": { "target": "redis-lua" } })));
        for carrier in [json!({ "name": "a" }), json!({ "audit": null }), Value::Null] {
            assert!(!RunSettings::is_audit(&carrier), "{carrier}");
        }
    }

    #[test]
    fn a_malformed_setting_is_named() {
        RunSettings::validate(&json!({ "name": "a", "hosts": 2, "trace-wire": null })).unwrap();

        let error = RunSettings::validate(&json!({ "name": "a", "hosts": "two" })).unwrap_err();
        assert!(error.to_string().starts_with("`hosts` is malformed: invalid type"), "{error}");
    }
}
