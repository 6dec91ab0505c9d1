//! Reads the keys that decide whether a run passes: `slices`, `budget`, `strict`, `versus` blocks,
//! `accept` and `stop-on`.

pub(super) mod accept;
pub(super) mod stop_on;

use std::time::Duration;

use results::gate::stop::rule::StopRule;

use super::Scenario;
use super::gates::{implied_gates, read_items};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, duration, flag};
use crate::scenario::syntax::yaml::Node;

impl Scenario {
    pub(super) fn fill_comparing(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        self.slices = fields.take("slices").and_then(|node| flag("slices", node, errors));
        self.budget = fields
            .take("budget")
            .and_then(|node| duration("budget", Bounds::from(Duration::ZERO), node, errors));
        self.strict = fields.take("strict").and_then(|node| flag("strict", node, errors));

        if let Some(node) = fields.take(accept::KEY) {
            self.accept = accept::read(node, errors);
        }
        if let Some(node) = fields.take(stop_on::KEY) {
            self.stop_on = stop_on::read(node, errors);
        }
    }

    /// The valid rules of `stop-on`.
    pub(crate) fn stop_rules(&self) -> Vec<StopRule> {
        self.stop_on.iter().filter_map(|rule| StopRule::parse(&rule.value).ok()).collect()
    }

    pub(super) fn fill_gates(&mut self, gates: &Node, errors: &mut Vec<ValidationError>) {
        let items = read_items(gates, errors);
        self.gates = Some(items.concat());
        self.implied_gates = implied_gates(&items);
    }
}
