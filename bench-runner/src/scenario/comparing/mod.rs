//! Reads the keys that decide whether a run passes: `slices`, `budget`, `strict`, `versus` blocks,
//! `accept` and `stop-on`.

pub(super) mod accept;
pub(super) mod stop_on;

use std::time::Duration;

use results::audit::policy::Acceptance;
use results::gate::stop::rule::StopRule;
use results::run::extension::scenario::RunSettings;

use super::Scenario;
use super::gates::{implied_gates, read_items};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::{Fields, Placed};
use crate::scenario::syntax::values::{Bounds, duration, flag, show};
use crate::scenario::syntax::yaml::Pair;

fn read_flag(pair: &Pair, errors: &mut Vec<ValidationError>) -> Option<bool> {
    flag(&pair.key, &pair.value, errors)
}

fn read_budget(pair: &Pair, errors: &mut Vec<ValidationError>) -> Option<Duration> {
    duration(&pair.key, Bounds::from(Duration::ZERO), &pair.value, errors)
}

impl Scenario {
    pub(super) fn fill_comparing(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        if let Some(pair) = fields.take_pair("slices")
            && read_flag(pair, errors).is_some()
        {
            self.keep_as_written(pair);
        }

        if let Some(pair) = fields.take_pair("budget")
            && read_budget(pair, errors).is_some()
        {
            self.keep_as_written(pair);
        }

        if let Some(pair) = fields.take_pair("strict")
            && read_flag(pair, errors).is_some()
        {
            self.keep_as_written(pair);
        }

        if let Some(pair) = fields.take_pair(accept::KEY) {
            accept::read(&pair.value, errors);
            self.keep_as_written(pair);
        }

        if let Some(pair) = fields.take_pair(stop_on::KEY) {
            stop_on::read(&pair.value, errors);
            self.keep_as_written(pair);
        }
    }

    /// The rules of `stop-on`, as they are written.
    pub(crate) fn stop_on(&self) -> Vec<Placed<String>> {
        let rules = self.kept(stop_on::KEY).map(|pair| stop_on::read(&pair.value, &mut Vec::new()));
        rules.unwrap_or_default()
    }

    /// Those of them that are valid.
    pub(crate) fn stop_rules(&self) -> Vec<StopRule> {
        self.stop_on().iter().filter_map(|rule| StopRule::parse(&rule.value).ok()).collect()
    }

    /// The findings that do not fail an audit.
    pub(crate) fn accepted(&self) -> Vec<Acceptance> {
        let Some(pair) = self.kept(accept::KEY) else { return Vec::new() };
        accept::read(&pair.value, &mut Vec::new())
    }

    pub(super) fn fill_gates(&mut self, gates: &Pair, errors: &mut Vec<ValidationError>) {
        let items = read_items(&gates.value, errors);
        self.gates = Some(items.concat());
        if !implied_gates(&items).is_empty() {
            self.keep_as_written(gates);
        }
    }

    /// The rules that cells without contention may skip.
    pub(crate) fn implied_gates(&self) -> Vec<String> {
        let Some(pair) = self.kept("gates") else { return Vec::new() };
        implied_gates(&read_items(&pair.value, &mut Vec::new()))
    }

    /// Sets those `settings` that are keys of the scenario.
    pub(crate) fn copy_run_settings(&self, settings: &mut RunSettings) {
        let errors = &mut Vec::new();
        settings.operations = self.operations();
        settings.stop_on = self.stop_rules().iter().map(|rule| rule.text().to_owned()).collect();
        settings.slices = self.kept("slices").and_then(|pair| read_flag(pair, errors));
        settings.budget = self.kept("budget").and_then(|pair| read_budget(pair, errors)).map(show);
        settings.strict = self.kept("strict").and_then(|pair| read_flag(pair, errors));
    }
}
