//! A call is one kind of measured request, with the steps before it and the rules for its replies.

use std::collections::BTreeMap;

use history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;

use super::request::Template;
use super::rules::Rules;
use super::settings::{Common, Form, WrittenRules, WrittenStep, nested_in};
use super::steps::Step;
use crate::range::{invalid, within};

/// A request of the mix.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "HttpNamedRequest")]
pub(crate) struct WrittenCall {
    /// The method, path and query, as in `POST /pay?id={{item}}`. Required.
    request: String,
    /// Headers, in addition to those of the workload.
    headers: BTreeMap<String, String>,
    /// A JSON body, as a value or as text.
    json: Option<Value>,
    /// A form body, as its fields or as URL-encoded text.
    form: Option<Form>,
    /// The replies which say that it was carried out. Required.
    done: WrittenRules,
    /// The replies which say that the state of the item does not allow it.
    refused: WrittenRules,
    /// The replies for a lock timeout or a rate limit.
    busy: WrittenRules,
    /// Its share of the load, relative to the other requests. Default: 1.
    weight: Option<u32>,
    /// Requests that precede it every time. Their cookies and captured values are passed on.
    steps: Vec<WrittenStep>,
}

/// The largest `weight`. `Tickets` keeps one table entry for each unit of weight.
const WEIGHT_MAX: u64 = 1_000;

/// A measured request: the `request` of a workload, or one entry of its `requests`.
#[derive(Clone)]
pub(crate) struct Call {
    /// The key in `requests`; empty in a workload with a single `request`.
    pub(super) name: String,
    /// The unmeasured requests that precede this one every time.
    pub(super) steps: Vec<Step>,
    pub(super) template: Template,
    pub(super) rules: Rules,
    /// The call's share of the load, relative to the other calls.
    pub(super) weight: u32,
}

impl Call {
    /// Compiles the single `request` in `common`.
    pub(super) fn single(common: &Common, rules: Rules) -> Result<Self, OptionError> {
        Ok(Self {
            name: String::new(),
            steps: Vec::new(),
            template: Template::new(&common.measured_request())?,
            rules,
            weight: 1,
        })
    }

    /// Compiles the entry `name` of `requests`. It inherits the headers in `common`.
    pub(crate) fn named(
        name: &str,
        written: &WrittenCall,
        common: &Common,
    ) -> Result<Self, OptionError> {
        let path = format!("requests.{name}");
        let is_allowed = |c: char| c.is_alphanumeric() || "-_ ".contains(c);
        if name.is_empty() || !name.chars().all(is_allowed) {
            return invalid(
                &path,
                "a name may have only letters, digits, spaces, - and _; rename the request",
            );
        }

        Self::compile(name, written.clone(), common).map_err(|error| nested_in(&path, error))
    }

    /// The paths in the errors are relative to the entry of `requests`.
    fn compile(name: &str, written: WrittenCall, common: &Common) -> Result<Self, OptionError> {
        let WrittenCall { request, headers, json, form, done, refused, busy, weight, steps } =
            written;

        let weight = weight.unwrap_or(1);
        within("weight", weight.into(), 1..=WEIGHT_MAX)?;

        let steps: Vec<_> = steps.into_iter().map(|step| common.add_headers(step)).collect();
        let measured = WrittenStep { request, headers, json, form, ..WrittenStep::default() };
        Ok(Self {
            name: name.to_owned(),
            steps: Step::list("steps", &steps)?,
            template: Template::new(&common.add_headers(measured))?,
            rules: Rules::new(&[
                ("done", Outcome::Granted, &done),
                ("refused", Outcome::Refused, &refused),
                ("busy", Outcome::Denied, &busy),
            ])?,
            weight,
        })
    }

    /// The path of the option that defines this call, for validation errors.
    pub(super) fn option_path(&self) -> String {
        if self.name.is_empty() { "request".to_owned() } else { format!("requests.{}", self.name) }
    }

    /// The templates of the steps, and then that of the measured request.
    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        self.steps.iter().map(|step| &step.template).chain([&self.template])
    }

    /// The variables in the call and its steps, except those that an earlier step captures.
    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        Step::uncaptured_variables(&self.steps, self.template.variables())
    }

    /// Whether `variable` is among [`Self::variables`].
    pub(super) fn uses(&self, variable: &str) -> bool {
        self.variables().any(|name| name == variable)
    }
}
