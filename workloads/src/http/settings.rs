//! The options that all HTTP workloads share, as they are written in a scenario.
//!
//! The doc comments of the types that derive `JsonSchema` are shown to users, in the schema and the
//! reference.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use strategies::application::setup::Several;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use super::briefing::Briefing;

/// SQL for the database, or the name of a backend with a statement for it.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected SQL as text, or a command as in { redis: GET key }")]
pub(crate) enum Written {
    Sql(String),
    On(BTreeMap<String, String>),
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected the fields of a form, or its URL-encoded text")]
#[schemars(inline)]
pub(crate) enum Form {
    Fields(Map<String, Value>),
    Text(String),
}

/// An option such as `sold`: absent, one rule, or a list of rules.
pub(crate) type WrittenRules = Option<Several<Map<String, Value>>>;

/// An option such as `reset`: absent, one statement, or a list of statements.
pub(crate) type WrittenStatements = Option<Several<Written>>;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct Common {
    /// The method, path and query, as in `POST /buy?item={{item}}&user={{user}}`. Required.
    pub(super) request: String,
    /// Headers of the request. Pass a secret as `${NAME}`, or as a column of `users`.
    pub(super) headers: BTreeMap<String, String>,
    /// A JSON body, as a value or as text.
    pub(super) json: Option<Value>,
    /// A form body, as its fields or as URL-encoded text.
    pub(super) form: Option<Form>,
    /// A CSV file with a header row and the column `user`. Each column is a variable.
    pub(super) users: Option<String>,
    /// Statements that run before each trial.
    pub(super) reset: WrittenStatements,
    /// Statements that create `{{user}}`, or its session.
    pub(super) each_user: WrittenStatements,
    /// Requests that each user sends before a trial. Their cookies are kept.
    pub(super) login: Option<Vec<WrittenStep>>,
    /// How long a reply may take.
    pub(super) timeout: Period,
    /// Set by the controller for the agents of a trial, and never saved.
    #[serde(skip_serializing)]
    #[schemars(skip)]
    pub(super) briefing: Option<Briefing>,
}

/// A request besides the measured one.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "HttpStep")]
pub(crate) struct WrittenStep {
    /// The method, path and query, as in `POST /login`. Required.
    pub(super) request: String,
    /// Headers of the request.
    pub(super) headers: BTreeMap<String, String>,
    /// A JSON body, as a value or as text.
    pub(super) json: Option<Value>,
    /// A form body, as its fields or as URL-encoded text.
    pub(super) form: Option<Form>,
    /// The rule for its reply. Default: a status below 400.
    pub(super) expect: WrittenRules,
    /// New variables, each from a JSON field such as `$.data.token`, from `header.NAME` or from `cookie.NAME`.
    pub(super) capture: BTreeMap<String, String>,
    /// Whether `{{version}}` is that of a cached item, and not a column.
    #[serde(skip)]
    pub(super) is_update: bool,
}

impl From<&str> for WrittenStep {
    fn from(request: &str) -> Self {
        Self { request: request.to_owned(), ..Self::default() }
    }
}

impl Common {
    /// Adds the common headers to `step`, except those that it sets itself.
    pub(super) fn add_headers(&self, step: WrittenStep) -> WrittenStep {
        // Header names ignore case. In the map, a later entry replaces an earlier one.
        let headers = self.headers.clone().into_iter().chain(step.headers);
        let headers = headers.map(|(name, value)| (name.to_lowercase(), value)).collect();
        WrittenStep { headers, ..step }
    }

    /// The common `request` with its headers and body, in the form that templates are built from.
    pub(super) fn measured_request(&self) -> WrittenStep {
        let Self { request, headers, json, form, .. } = self.clone();
        WrittenStep { request, headers, json, form, ..WrittenStep::default() }
    }
}

impl Default for Common {
    fn default() -> Self {
        Self {
            request: String::new(),
            headers: BTreeMap::new(),
            json: None,
            form: None,
            users: None,
            reset: None,
            each_user: None,
            login: None,
            timeout: Period::millis(10_000),
            briefing: None,
        }
    }
}

/// The JSON Schema of a workload that has the common options and those of `T`.
pub(crate) fn schema<T: JsonSchema>() -> Value {
    let mut merged = options::schema::<Common>();
    let specific = options::schema::<T>();
    for section in ["properties", "$defs"] {
        for (name, value) in specific[section].as_object().into_iter().flatten() {
            merged[section][name] = value.clone();
        }
    }

    merged["additionalProperties"] = false.into();
    merged
}

/// Splits the options in `block` into the common ones and those of `T`. `Common` ignores unknown
/// keys, so rejecting them is left to `T`.
pub(crate) fn read<T: DeserializeOwned + Default>(
    block: &Value,
) -> Result<(Common, T), OptionError> {
    let common: Common = options::read(block)?;

    // Serializing `Common` gives all of its keys except `briefing`.
    let common_keys = options::filled(&common);
    let mut specific = block.clone();
    if let Some(entries) = specific.as_object_mut() {
        entries.retain(|name, _| common_keys.get(name).is_none() && name != "briefing");
    }

    Ok((common, options::read(&specific)?))
}

/// Prefixes the path of `error` with that of the `parent` option.
pub(super) fn nested_in(parent: &str, error: OptionError) -> OptionError {
    OptionError { path: format!("{parent}.{}", error.path), ..error }
}

/// The rule that matches every reply with the status `code`.
pub(crate) fn status(code: u16) -> Several<Map<String, Value>> {
    Several::One(Map::from_iter([("status".to_owned(), code.into())]))
}
