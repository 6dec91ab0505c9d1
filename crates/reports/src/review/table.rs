//! The commits of a change, and what its gates have measured on both.

use std::cmp::Reverse;

use itertools::Itertools as _;
use results::run::changes::{RuleChange, Ruling};
use results::run::metric::Metric;
use results::run::scenario::Commit;
use results::run::wording::{DASH, percent_change};
use results::run::{GateOutcome, GateResult, RunResult};
use text::lang::{Lang, tr};
use text::order::Ordered as _;

use crate::audit::gated::each_mistake;
use crate::gates::result_label;
use crate::statement::scope::short_name;

/// More rows would not fit a screen.
const ROWS_MAX: usize = 12;

/// A sentence on the commits of `run`, as far as they are known.
pub(crate) fn commits(run: &RunResult, lang: Lang) -> Option<String> {
    let invocation = &run.scenario.invocation;
    let head = invocation.head.as_ref()?.label(lang);
    Some(match invocation.base.as_deref().map(Commit::abbreviate) {
        Some(base) => tr!(lang, "Base: {base}. Candidate: {head}.", "基线：{base}。候选：{head}。"),
        None => tr!(lang, "Commit: {head}.", "提交：{head}。"),
    })
}

/// The heading, and a row for each audit and each compared metric of a cell. Those that do not pass are first.
pub(crate) fn rows(run: &RunResult, lang: Lang) -> Vec<Vec<String>> {
    let head = [
        lang.pick("metric", "指标"),
        lang.pick("base", "基线"),
        lang.pick("candidate", "候选"),
        lang.pick("change", "变化"),
        lang.pick("result", "结果"),
    ];
    let audits = run.environment.audits.iter().filter_map(|audit| {
        let [known, new] = [&audit.found.known, &audit.found.new].map(|it| each_mistake(it).len());
        let id = audit.cells.first()?;
        let gate = run.gates.iter().find(|it| metric(&it.rule) == Some(Metric::NewDefects))?;
        let values =
            [DASH.to_owned(), (known + new).to_string(), tr!(lang, "{new} new", "新增 {new}")];
        Some(row(run, (gate, id), lang.pick("defects", "缺陷"), values, lang))
    });
    let changes = run.changes.iter().filter_map(|change| {
        let (name, _) = Metric::of_rule(&change.rule)?;
        let gate = run.gates.iter().find(|gate| gate.rule == change.rule)?;
        Some(row(run, (gate, &change.cell), name, values(change, lang)?, lang))
    });

    let rows = audits.chain(changes).ordered_by_key(|(outcome, _)| Reverse(*outcome));
    let rows = rows.take(ROWS_MAX).map(|(_, row)| row);
    [head.map(str::to_owned).into()].into_iter().chain(rows).collect()
}

fn metric(rule: &str) -> Option<Metric> {
    Some(Metric::of_rule(rule)?.1)
}

fn values(change: &RuleChange, lang: Lang) -> Option<[String; 3]> {
    let metric = metric(&change.rule)?;
    let (base, candidate) = change.values?;
    let estimate = change.ratio.map_or_else(|| DASH.to_owned(), percent_change);
    let size = match change.interval.map(|it| <[_; 2]>::from(it).map(percent_change)) {
        Some([low, high]) => {
            tr!(lang, "{estimate} ({low} to {high})", "{estimate}（{low} 至 {high}）")
        }
        None => estimate,
    };
    Some([metric.show(base), metric.show(candidate), size])
}

/// The row for a `gate` in the cell `id`, with its outcome there.
fn row(
    run: &RunResult,
    (gate, id): (&GateResult, &str),
    name: &str,
    values: [String; 3],
    lang: Lang,
) -> (GateOutcome, Vec<String>) {
    let mut changes = run.changes_of(gate);
    changes.retain(|change| change.cell == id);
    let outcome = gate.outcome_in(id);
    let is_undecided = outcome == GateOutcome::Pass
        && changes.iter().any(|change| change.ruling == Ruling::Undecided);
    let result = result_label(outcome, is_undecided.then_some(Ruling::Undecided), lang);

    let heads = run.cells.iter().map(|cell| &cell.head);
    let compared = heads.filter(|head| gate.cells.contains(&head.id)).collect_vec();
    let own = compared.iter().find(|head| head.id == id).filter(|_| compared.len() > 1);
    let cell = own.map(|head| short_name(head, compared.iter().copied(), lang));
    let label = cell.map_or_else(|| name.to_owned(), |cell| [&*cell, name].join(lang.colon()));
    (outcome, [label].into_iter().chain(values).chain([result.to_owned()]).collect())
}
