//! The code and the values of each message in a run, which `run.json` has beside the English texts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use text::lang::Lang;
use text::message::Message;

use crate::run::RunResult;
use crate::run::capacity::Scalability;

/// Messages by their English text.
pub(super) type Messages = BTreeMap<String, Message>;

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
        distinct.into_iter().filter_map(|it| Some((it.clone(), Message::of(it)?))).collect()
    }

    /// Gives the `saved` messages the wording of this build, by which they can be translated.
    pub(super) fn reword(&mut self, saved: &Messages) {
        let reword = |text: &mut String| {
            if let Some(current) = saved.get(text).and_then(|it| it.text(Lang::En)) {
                *text = current;
            }
        };
        texts!(self, iter_mut, values_mut, mut).for_each(reword);

        // The environment repeats some of the run's warnings, and an audit's report matches the
        // two.
        let machine_warnings =
            self.environment.facts.get_mut("warnings").and_then(Value::as_array_mut);
        for warning in machine_warnings.into_iter().flatten() {
            if let Value::String(text) = warning {
                reword(text);
            }
        }
    }
}
