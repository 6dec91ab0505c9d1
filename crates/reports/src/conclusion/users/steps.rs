//! What each rate of the load `steps` did to its requests.

use results::metrics::over_time::load_step::LoadStep;
use results::run::CellResult;
use results::run::wording::{DASH, duration, number, percentage};
use text::lang::{Lang, tr};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let over_time = cell.over_time.as_deref().filter(|it| !it.steps.is_empty())?;
    let trial = over_time.trial;
    let clause = tr!(
        lang,
        "the steps of trial {trial}, with all requests that were scheduled in each:",
        "第 {trial} 轮的各个阶梯，按计划在该阶梯内发起的全部请求统计："
    );
    let rows = over_time.steps.iter().zip(1..).map(|(step, number)| row(step, number, lang));
    Some(Statement::clause(Kind::Advice, cell, clause).with_evidence(rows))
}

/// Names the first step of `cell` that missed the SLO.
pub(super) fn first_miss<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let steps = &cell.over_time.as_deref()?.steps;
    let needed = 1.0 - 1.0 / scope.run.scenario.slo_percentile().samples_needed() as f64;
    let misses = |(step, _): &(&LoadStep, u32)| step.attainment.is_some_and(|it| it < needed);
    let (step, index) = steps.iter().zip(1..).find(misses)?;

    let offered = number(step.offered_per_second);
    let clause = tr!(
        scope.lang,
        "step {index}, at {offered}/s, is the first that misses the SLO.",
        "阶梯 {index}（{offered}/s）是第一个未达到 SLO 的阶梯。"
    );
    Some(Statement::clause(Kind::Limit, cell, clause))
}

fn row(step: &LoadStep, index: u32, lang: Lang) -> String {
    let [offered, served] = [step.offered_per_second, step.served_per_second].map(number);
    let at_least = if step.has_unanswered { "≥" } else { "" };
    let [p50, p99] = [step.p50_us, step.p99_us].map(|time_us| {
        time_us.map_or_else(|| DASH.to_owned(), |it| format!("{at_least}{}", duration(it as f64)))
    });
    let in_time = step.attainment.map(percentage);
    let in_time =
        in_time.map_or_default(|share| tr!(lang, ", {share} within the SLO", "，{share} 达到 SLO"));
    tr!(
        lang,
        "Step {index}: {offered}/s offered, {served}/s served, p50 {p50}, p99 {p99}{in_time}.",
        "阶梯 {index}：发起 {offered}/s，完成 {served}/s，p50 {p50}，p99 {p99}{in_time}。"
    )
}
