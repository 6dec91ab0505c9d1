//! What kept growing, or remained afterwards.

use itertools::Itertools;
use results::metrics::over_time::growth::GrowthGate;
use results::run::CellResult;
use text::lang::tr;
use text::order::Ordered;
use text::prose::{capitalised, list};

use crate::growth::{caveats, clause, latency};
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    scope.each(|cell| statement(scope, cell))
}

fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let notable =
        cell.over_time.as_deref()?.growth.resources.iter().filter(|grown| grown.is_notable());
    let resources = notable.clone().map(|grown| clause(grown, cell, lang));
    let clauses = latency(cell, lang).into_iter().chain(resources).collect_vec();
    clauses.first()?;

    let caveats = notable.clone().flat_map(|grown| caveats(grown, cell, lang)).unique();
    let sentences =
        [clauses.join(lang.pick("; ", "；"))].into_iter().chain(caveats.map(|it| capitalised(&it)));
    let text = sentences.map(|it| it + lang.stop()).join(lang.space());

    // A gate has no data for growth that is in doubt.
    let certain = notable.filter(|grown| grown.doubt.is_none());
    let gates = certain.filter_map(|grown| GrowthGate::of(grown.owner, grown.quantity));
    let unset = gates.ordered().dedup().filter(|gate| !run.is_gated_by(gate.name())).collect_vec();
    let names = list(unset.iter().map(|gate| format!("`{}`", gate.name())), lang);
    let gates = (!unset.is_empty()).then(|| {
        tr!(lang, "To limit that growth, add a gate on {names}.", "可用门禁 {names} 限制该增长。")
    });

    let statement = Statement::clause(Kind::Growth, cell, text).with_evidence(gates);
    Some(statement.with_severity(clauses.len() as f64))
}
