//! The code and the values of each message in a run, which `run.json` has beside the English texts.

use std::collections::{BTreeMap, BTreeSet};

use crate::run::RunResult;
use crate::text::lang::Lang;
use crate::text::message::Message;

/// Messages by their English text.
pub(super) type Messages = BTreeMap<String, Message>;

/// The fields of `$run` that hold messages, by shared or mutable reference.
macro_rules! texts {
    ($run:expr, $iter:ident, $values:ident $(, $mutable:tt)?) => {{
        let details = $run.gates.$iter().flat_map(|gate| gate.details.$iter());
        let cells = $run.cells.$iter().flat_map(|cell| {
            let reasons = cell.violations.$values().flatten().flat_map(|it| it.reason.$iter());
            cell.notes.$iter().chain(reasons)
        });
        $run.warnings
            .$iter()
            .chain(details.flat_map(|it| [&$($mutable)? it.measured, &$($mutable)? it.allowed]))
            .chain(cells)
    }};
}

impl RunResult {
    /// The warnings, gate reasons, notes and reasons for verdicts.
    pub(super) fn messages(&self) -> Messages {
        let distinct: BTreeSet<_> = texts!(self, iter, values).collect();
        distinct.into_iter().filter_map(|it| Some((it.clone(), Message::of(it)?))).collect()
    }

    /// Gives the `saved` messages the wording of this build, by which they can be translated.
    pub(super) fn reword(&mut self, saved: &Messages) {
        for text in texts!(self, iter_mut, values_mut, mut) {
            if let Some(current) = saved.get(text).and_then(|it| it.text(Lang::En)) {
                *text = current;
            }
        }
    }
}
