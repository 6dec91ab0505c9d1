//! How cells are compared: `slices`, `budget` and `strict`. `Scenario::varied` keeps them as written.

use std::time::Duration;

use results::internal::extension::{Budget, Extension as _, Slicing, Strict};
use serde_json::Value;

use super::Scenario;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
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
    }

    /// The keys that the scenario sets, with their values as they are saved.
    pub(crate) fn comparing(&self) -> impl Iterator<Item = (&str, Value)> {
        let pairs = self.varied.iter().filter(|pair| KEYS.contains(&&*pair.key));
        pairs.filter_map(|pair| Some((&*pair.key, read(pair, &mut Vec::new())?)))
    }

    /// The rules for violations that only accompany the metrics of a `versus` block. Such a rule has
    /// the place of the key `versus`, and the rule of a metric follows it.
    pub(crate) fn implied_gates(&self) -> Vec<String> {
        let gates = self.gates.as_deref().unwrap_or_default();
        let written = |Place { start, end }| self.source.text.get(start..end).unwrap_or_default();
        let is_block = |place| written(place).trim_matches(['"', '\'']) == "versus";
        let implied = gates.windows(2).filter(|two| {
            two[1].value.contains("% versus")
                && !written(two[1].place).contains("versus")
                && gates.iter().all(|gate| gate.value != two[0].value || is_block(gate.place))
        });
        implied.map(|two| two[0].value.clone()).collect()
    }
}
