//! Reads the keys that decide whether a run passes: `slices`, `budget`, `strict`, `versus` blocks
//! and `accept`. `Scenario::varied` keeps them as written.

pub(super) mod accept;

use std::time::Duration;

use results::internal::audit::Acceptance;
use results::internal::extension::{Budget, Extension as _, Slicing, Strict};
use serde_json::Value;

use super::Scenario;
use super::gates::{implied_gates, read_items};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, duration, flag, show};
use crate::scenario::syntax::yaml::Pair;

const KEYS: [&str; 3] = [Slicing::KEY, Budget::KEY, Strict::KEY];

fn read(Pair { key, value, .. }: &Pair, errors: &mut Vec<ValidationError>) -> Option<Value> {
    Some(match &**key {
        Budget::KEY => show(duration(key, Bounds::from(Duration::ZERO), value, errors)?).into(),
        _ => flag(key, value, errors)?.into(),
    })
}

impl Scenario {
    pub(super) fn fill_comparing(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        let pairs = KEYS.into_iter().filter_map(|key| fields.take_pair(key));
        self.varied.extend(pairs.filter(|pair| read(pair, errors).is_some()).cloned());
        if let Some(pair) = fields.take_pair(accept::KEY) {
            accept::read(&pair.value, errors);
            self.varied.push(pair.clone());
        }
    }

    /// The findings that do not fail an audit.
    pub(crate) fn accepted(&self) -> Vec<Acceptance> {
        let pairs = self.varied.iter().filter(|pair| pair.key == accept::KEY);
        pairs.flat_map(|pair| accept::read(&pair.value, &mut Vec::new())).collect()
    }

    pub(super) fn fill_gates(&mut self, gates: &Pair, errors: &mut Vec<ValidationError>) {
        let items = read_items(&gates.value, errors);
        self.gates = Some(items.concat());
        if !implied_gates(&items).is_empty() {
            self.varied.push(gates.clone());
        }
    }

    /// The rules that cells without contention may skip.
    pub(crate) fn implied_gates(&self) -> Option<Vec<String>> {
        self.varied
            .iter()
            .find(|pair| pair.key == "gates")
            .map(|pair| implied_gates(&read_items(&pair.value, &mut Vec::new())))
    }

    /// The keys that the scenario sets, with their values as they are saved.
    pub(crate) fn comparing(&self) -> impl Iterator<Item = (&str, Value)> {
        let pairs = self.varied.iter().filter(|pair| KEYS.contains(&&*pair.key));
        pairs.filter_map(|pair| Some((&*pair.key, read(pair, &mut Vec::new())?)))
    }
}
