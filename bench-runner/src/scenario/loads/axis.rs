//! The `load` axis of a scenario, with the replays and crowds that `Scenario::loads` cannot hold.

use crate::plan::pattern::Pattern;
use crate::scenario::Scenario;
use crate::scenario::loads::{LoadEntry, WantedLoad, entries};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::yaml::Pair;

impl Scenario {
    pub(crate) fn fill_loads(&mut self, axis: &Pair, errors: &mut Vec<ValidationError>) {
        let entries = entries(&axis.value, errors);
        if entries.iter().any(|entry| entry.listed.is_some()) {
            self.keep_as_written(axis);
        }
        self.loads = entries.into_iter().map(|entry| entry.load).collect();
    }

    /// The values of the `load` axis.
    pub(crate) fn load_entries(&self) -> Vec<LoadEntry> {
        if let Some(axis) = self.kept("load") {
            return entries(&axis.value, &mut Vec::new());
        }
        self.loads.iter().map(|load| LoadEntry { load: load.clone(), listed: None }).collect()
    }

    /// The most operations per second that any schedule asks for; 0 if there is none.
    pub(crate) fn highest_rate(&self) -> f64 {
        let patterns = self.load_entries().into_iter().filter_map(|entry| {
            let WantedLoad::Scheduled(load) = entry.load.value else { return None };
            Some(entry.listed.map_or(Pattern::Basic(load), |it| Pattern::Listed(it.traffic)))
        });
        patterns.filter_map(|pattern| pattern.highest_rate()).fold(0.0, f64::max)
    }
}
