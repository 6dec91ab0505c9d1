//! The parts of a scenario that a filter excluded from a run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::lang::{Lang, tr};
use text::message::text;

/// The cells (combinations of strategy, workload and fault) and gates (pass/fail rules) that a
/// filter skipped. They do not count as missing data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LeftOut {
    /// The pattern that cell ids had to match.
    pub only: String,
    /// Ids of the skipped cells.
    pub cells: Vec<String>,
    /// Rules that cannot be evaluated without those cells, as written.
    pub gates: Vec<String>,
}

impl LeftOut {
    /// A one-line description.
    pub fn words(&self, lang: Lang) -> String {
        let Self { only, cells, gates } = self;
        let cells = text!(lang, "cells", count = cells.len());
        let gates: String =
            gates.iter().map(|rule| tr!(lang, "; gate {rule}", "；门禁 {rule}")).collect();
        tr!(
            lang,
            "skipped by the filter `{only}`: {cells}{gates}",
            "被筛选条件 `{only}` 跳过：{cells}{gates}"
        )
    }
}

#[cfg(test)]
mod tests {
    use crate::gate::Gate;
    use crate::gate::versus::Baselines;
    use crate::run::left_out::LeftOut;
    use crate::run::sample::run;
    use crate::run::{GateOutcome, GateResult};

    #[test]
    fn a_baseline_may_have_more_cells_only_if_they_were_left_out_on_purpose() {
        let mut whole = run();
        whole.trusted = true;
        whole.partial = false;
        whole.scenario.keys["trials"] = 5.into();
        whole.cells.truncate(2);
        whole.cells[1].head.id.push_str(".other");
        whole.cells[1].head.caller = "deadline".to_owned();
        let mut part = whole.clone();
        "part".clone_into(&mut part.run);
        let gone = part.cells.pop().expect("two cells").head.id;
        let baselines = Baselines::from([("main".to_owned(), Ok(whole))]);
        let gate = Gate::parse("violations versus baseline main").expect("a rule");
        let missing = |result: &GateResult| result.details.iter().any(|one| one.cell == gone);
        let lost = gate.evaluate(&part, &baselines);
        assert!(missing(&lost) && lost.outcome == GateOutcome::NoData, "{lost:?}");

        let only = "*naive*".to_owned();
        let cells = vec![gone.clone()];
        part.left_out = Some(LeftOut { only, cells, gates: Vec::new() });
        let left_out = gate.evaluate(&part, &baselines);
        assert!(!missing(&left_out), "{left_out:?}");
        assert_eq!(left_out.outcome, GateOutcome::Pass, "{left_out:?}");
    }
}
