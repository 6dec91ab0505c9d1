//! The code and the values of each message in a run, which `run.json` has beside the English texts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use text::message::{Coded, Message};

use crate::run::RunResult;
use crate::run::capacity::Scalability;

/// Messages by their English text.
pub(super) type Messages = BTreeMap<String, Coded>;

/// The fields of `$run` that hold messages, by shared or mutable reference.
macro_rules! texts {
    ($run:expr, $iter:ident, $values:ident $(, $mutable:tt)?) => {{
        let details = $run.gates.$iter().flat_map(|gate| gate.details.$iter());
        let cells = $run.cells.$iter().flat_map(|cell| {
            // Reports show only the first example.
            let findings = cell.violations.$values().flatten();
            let findings = findings.flat_map(|it| it.reason.$iter().chain(it.examples.$iter().take(1)));
            cell.notes.$iter().chain(cell.head.reason.$iter()).chain(findings)
        });
        let fits = $run.capacity.$iter().filter_map(|it| match &$($mutable)? it.scalability {
            Some(Scalability::Refused(why)) => Some(why),
            _ => None,
        });
        $run.warnings
            .$iter()
            .chain(details.flat_map(|it| [&$($mutable)? it.measured, &$($mutable)? it.allowed]))
            .chain(cells)
            .chain($run.controls.$iter().flat_map(|it| it.reason.$iter()))
            .chain($run.calibrations.$values())
            .chain(fits)
    }};
}

impl RunResult {
    /// The messages that reports show: warnings, notes, calibrations and all reasons.
    pub(super) fn messages(&self) -> Messages {
        let distinct: BTreeSet<_> = texts!(self, iter, values).collect();
        distinct
            .into_iter()
            .filter_map(|it| Some((it.to_string(), it.coded()?.into_owned())))
            .collect()
    }

    /// Gives its messages their `saved` codes, and the wording of this build.
    pub(super) fn reword(&mut self, saved: &Messages) {
        let restored = |text: &str| saved.get(text).and_then(Message::saved_as);
        for message in texts!(self, iter_mut, values_mut, mut) {
            if let Some(restored) = restored(message) {
                *message = restored;
            }
        }

        // The environment repeats some of the run's warnings, and an audit's report matches the
        // two.
        let machine_warnings =
            self.environment.facts.get_mut("warnings").and_then(Value::as_array_mut);
        for warning in machine_warnings.into_iter().flatten() {
            if let Some(restored) = warning.as_str().and_then(restored) {
                *warning = restored.as_str().into();
            }
        }
    }
}
