//! Sentences about what kept growing, or remained afterwards.

use itertools::Itertools;

use crate::metrics::over_time::growth::{Grown, GrowthGate};
use crate::order::Ordered;
use crate::report::conclusion::limits::capitalised;
use crate::report::conclusion::names::{first_few, list, named};
use crate::report::group::Group;
use crate::report::growth::{caveats, clause, latency};
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};

/// A sentence for each of the first cells in which something grew, and the gates that would limit it.
pub(super) fn sentences(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let cells = named(groups);
    let each = cells.iter().filter_map(|(name, cell)| of_cell(name, cell, lang));
    let mut sentences = first_few(each, |more| {
        tr!(
            lang,
            "Something grew in {more} more of the cells; `--details` says what.",
            "另有 {more} 个单元出现增长，详见 `--details`。"
        )
    });

    // A gate has no data for growth that is in doubt.
    let grown = cells.iter().flat_map(|(_, cell)| notable(cell)).filter(|it| it.doubt.is_none());
    let gates = grown.filter_map(|grown| GrowthGate::of(grown.owner, grown.quantity));
    let unset = gates.ordered().dedup().filter(|gate| !run.is_gated_by(gate.name())).collect_vec();
    let names = list(unset.iter().map(|gate| format!("`{}`", gate.name())), lang);
    if let Some(last) = sentences.last_mut() {
        last.push_str(&match unset.len() {
            0 => String::new(),
            1 => tr!(lang, " The gate {names} limits this.", "可用门禁 {names} 加以限制。"),
            _ => tr!(lang, " The gates {names} limit this.", "可用门禁 {names} 加以限制。"),
        });
    }
    sentences
}

fn notable(cell: &CellResult) -> impl Iterator<Item = &Grown> {
    let all = cell.over_time().into_iter().flat_map(|it| &it.growth.resources);
    all.filter(|grown| grown.is_notable())
}

fn of_cell(name: &str, cell: &CellResult, lang: Lang) -> Option<String> {
    let resources = notable(cell).map(|grown| clause(grown, cell, lang));
    let clauses = latency(cell, lang).into_iter().chain(resources).join(lang.pick("; ", "；"));
    if clauses.is_empty() {
        return None;
    }

    let caveats = notable(cell).flat_map(|grown| caveats(grown, cell, lang)).unique();
    let caveats =
        caveats.map(|it| capitalised(&it)).map(|it| tr!(lang, " {it}.", "{it}。")).join("");
    Some(tr!(lang, "{name}: {clauses}.{caveats}", "{name}：{clauses}。{caveats}"))
}
