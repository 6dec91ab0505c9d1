//! One kind of request that a workload measures.

use std::collections::BTreeMap;

use results::history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;

use super::request::Template;
use super::rules::Rules;
use super::settings::{Common, Form, WrittenRules, WrittenStep};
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

#[derive(Clone)]
pub(crate) struct Call {
    /// Empty in a workload with a single `request`.
    pub(super) name: String,
    pub(super) steps: Vec<Step>,
    pub(super) template: Template,
    pub(super) rules: Rules,
    pub(super) weight: u32,
}

impl Call {
    /// The `request` in `common`.
    pub(super) fn single(common: &Common, rules: Rules) -> Result<Self, OptionError> {
        Ok(Self {
            name: String::new(),
            steps: Vec::new(),
            template: Template::new(&common.main_step())?,
            rules,
            weight: 1,
        })
    }

    /// The entry `name` of `requests`.
    pub(crate) fn named(
        name: &str,
        written: &WrittenCall,
        common: &Common,
    ) -> Result<Self, OptionError> {
        let path = format!("requests.{name}");
        if name.is_empty()
            || name.contains(|sign: char| !sign.is_alphanumeric() && !"-_ ".contains(sign))
        {
            return invalid(
                &path,
                "a name may have only letters, digits, spaces, - and _; rename the request",
            );
        }
        Self::of_mix(name, written.clone(), common)
            .map_err(|error| OptionError { path: format!("{path}.{}", error.path), ..error })
    }

    fn of_mix(name: &str, written: WrittenCall, common: &Common) -> Result<Self, OptionError> {
        let WrittenCall { request, headers, json, form, done, refused, busy, weight, steps } =
            written;
        let last = WrittenStep { request, headers, json, form, ..WrittenStep::default() };
        let weight = weight.unwrap_or(1);
        within("weight", weight.into(), 1..=1_000)?;
        let steps: Vec<_> = steps.into_iter().map(|step| common.add_headers(step)).collect();
        Ok(Self {
            name: name.to_owned(),
            steps: Step::list("steps", &steps)?,
            template: Template::new(&common.add_headers(last))?,
            rules: Rules::new(&[
                ("done", Outcome::Granted, &done),
                ("refused", Outcome::Refused, &refused),
                ("busy", Outcome::Denied, &busy),
            ])?,
            weight,
        })
    }

    /// The option that it is written in.
    pub(super) fn path(&self) -> String {
        if self.name.is_empty() { "request".to_owned() } else { format!("requests.{}", self.name) }
    }

    /// Its requests in the order of sending.
    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        self.steps.iter().map(|step| &step.template).chain([&self.template])
    }

    /// The variables that its steps do not capture for it.
    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        Step::open_variables(&self.steps, self.template.variables())
    }
}
