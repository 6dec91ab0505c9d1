//! The options that all HTTP workloads have.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use strategies::internal::application::Several;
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

pub(crate) type WrittenRules = Option<Several<Map<String, Value>>>;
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
    /// `step` with these headers, unless it has its own of the same name.
    pub(super) fn add_headers(&self, step: WrittenStep) -> WrittenStep {
        let headers = self.headers.clone().into_iter().chain(step.headers);
        WrittenStep {
            headers: headers.map(|(name, value)| (name.to_lowercase(), value)).collect(),
            ..step
        }
    }

    /// The request that is measured.
    pub(super) fn main_step(&self) -> WrittenStep {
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

/// The schema of a workload whose own options are `T`.
pub(crate) fn schema<T: JsonSchema>() -> Value {
    let mut all = options::schema::<Common>();
    let own = options::schema::<T>();
    for part in ["properties", "$defs"] {
        for (name, value) in own[part].as_object().into_iter().flatten() {
            all[part][name] = value.clone();
        }
    }
    all["additionalProperties"] = false.into();
    all
}

/// The common options in `block`, and the others.
pub(crate) fn read<T: DeserializeOwned + Default>(
    block: &Value,
) -> Result<(Common, T), OptionError> {
    let common: Common = options::read(block)?;
    let mut rest: _ = block.clone();
    let known = options::filled(&common);
    if let Some(all) = rest.as_object_mut() {
        all.retain(|name, _| known.get(name).is_none() && name != "briefing");
    }
    Ok((common, options::read(&rest)?))
}

/// The rule for replies with this status.
pub(crate) fn status(code: u16) -> Several<Map<String, Value>> {
    Several::One(Map::from_iter([("status".to_owned(), code.into())]))
}
