//! What a run shows, in a few sentences.
//!
//! `conclusion` collects the sentences in the order in which they are shown: safety, what a verdict
//! alone does not tell, where the run fell short of its scenario or its SLO, and then capacity or
//! speed. This file writes those about safety and speed, and each submodule those of one other subject. `names`
//! names the cells in a sentence, so that no name fits a cell that the sentence does not mean.

mod application;
mod causes;
mod deficits;
mod drivers;
mod endpoints;
mod gaps;
mod growth;
mod limits;
mod names;
mod releases;
mod sales;
mod slo;
mod stalls;
mod sweeps;
mod users;
mod variants;

use itertools::Itertools;

use crate::capacity::Settings;
use crate::comparison::pace::{Cap, shortfall};
use crate::history::verdict::Verdict;
use crate::order::Ordered;
use crate::report::capacity;
use crate::report::columns::{P99, SERVED};
use crate::report::group::Group;
use crate::report::ranking::{Basis, Ranking, TRIALS_MIN, eligible, is_best, rank};
use crate::report::sweep::Sweep;
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};
use crate::text::quantity::quantity;

/// Up to this many faults or single cells get a sentence each. More are summarised together.
const SENTENCES_MAX: usize = 3;
/// Up to this many rankings get a sentence each, and as many sweeps. More rankings are summarised by
/// their winners.
const RANKINGS_MAX: usize = 8;

/// How much a conclusion says about speed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Length {
    Full,
    /// The sentence of a sweep replaces the rankings at its values.
    Summary,
    /// Nor do rankings say where the time went, and at most this many causes are told.
    Short {
        causes: usize,
    },
}

pub(super) fn conclusion(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    of_length(run, groups, Length::Full, lang)
}

pub(super) fn of_length(
    run: &RunResult,
    groups: &[Group<'_>],
    length: Length,
    lang: Lang,
) -> Vec<String> {
    if !run.trusted {
        return vec![
            lang.pick("No conclusion: the run is untrusted.", "本次运行不可信，不作结论。")
                .to_owned(),
        ];
    }

    let measured = run.cells.iter().filter(|cell| cell.verdict.is_some()).collect_vec();
    let (healthy, faulted): (Vec<&CellResult>, Vec<_>) =
        measured.iter().partition(|cell| cell.head.fault == "none");

    let mut sentences = drivers::identical_code(run, lang);
    sentences.extend(safety(lang.pick("Without faults", "无故障时"), &healthy, lang));
    sentences.extend(safety_under_faults(&faulted, lang));
    sentences.extend(preceding_faults(&faulted, lang).take(SENTENCES_MAX));

    sentences.extend(endpoints::sentences(groups, lang));
    sentences.extend(releases::expired_locks(&measured, lang));
    sentences.extend(releases::single_instances(&measured, lang));
    sentences.extend(application::mistakes(groups, lang));
    sentences.extend(application::rejected_transactions(groups, lang));
    sentences.extend(application::deadlocks(groups, lang));

    sentences.extend(gaps::missed_injections(groups, lang));
    sentences.extend(gaps::short_holds(groups, lang));
    sentences.extend(gaps::ended_sales(groups, lang));

    if let Some(settings) = Settings::of(&run.scenario) {
        sentences.extend(capacity::conclusion(run, groups, &settings, lang));
    } else {
        sentences.extend(slo::sentences(run, groups, lang));
        sentences.extend(users::sentences(run, groups, lang));
        sentences.extend(stalls::sentences(run, groups, lang));
        sentences.extend(growth::sentences(run, groups, lang));
        sentences.extend(gaps::unserved_load(groups, lang));
        if !run.partial {
            sentences.extend(speed(groups, length, lang));
            sentences.extend(variants::changes(run, lang));
            sentences.extend(sales::comparisons(&healthy, lang));
        }
        sentences.extend(match length {
            Length::Short { causes } => causes::clearest(groups, causes, lang),
            Length::Full | Length::Summary => causes::sentences(groups, lang),
        });
        sentences.extend(limits::sentences(run, groups, lang));
    }
    sentences.extend(drivers::socket_cost(&healthy, lang));

    if sentences.is_empty() {
        sentences.push(lang.pick("Nothing was measured.", "没有测量结果。").to_owned());
    }
    sentences
}

/// A sentence about safety under each fault, or one for all faults if there are many.
fn safety_under_faults(faulted: &[&CellResult], lang: Lang) -> Vec<String> {
    let faults = faulted.iter().map(|cell| &cell.head.fault).unique().collect_vec();
    if faults.len() > SENTENCES_MAX {
        return safety(lang.pick("Under faults", "注入故障时"), faulted, lang)
            .into_iter()
            .collect();
    }

    let sentences = faults.into_iter().filter_map(|fault| {
        let cells = faulted.iter().copied().filter(|cell| cell.head.fault == *fault).collect_vec();
        safety(&tr!(lang, "Under {fault}", "注入 {fault} 时"), &cells, lang)
    });
    sentences.collect()
}

/// For each sequence of different faults with violations, the faults that came just before them.
fn preceding_faults(cells: &[&CellResult], lang: Lang) -> impl Iterator<Item = String> {
    cells.iter().map(|cell| &cell.head.fault).unique().filter_map(move |sequence| {
        let outcomes = cells.iter().filter(|cell| cell.head.fault == *sequence);
        let outcomes = outcomes.flat_map(|cell| cell.fault_outcomes());
        let violated = outcomes.filter(|(_, seen, _)| *seen > 0.0).map(|(fault, ..)| fault);
        let faults = violated.unique().collect_vec();
        if faults.is_empty() {
            return None;
        }

        let names = lang.list(&faults);
        Some(tr!(
            lang,
            "In {sequence}, the violations followed {names}.",
            "在 {sequence} 中，违规出现在 {names} 之后。"
        ))
    })
}

/// Counts and names the `cells` that are violated or unknown. `when` begins the sentence.
fn safety(when: &str, cells: &[&CellResult], lang: Lang) -> Option<String> {
    if cells.is_empty() {
        return None;
    }

    let with =
        |verdict| cells.iter().copied().filter(|cell| cell.verdict == Some(verdict)).collect_vec();
    let violated = with(Verdict::Violated);
    let unknown = with(Verdict::Unknown);
    let open = names::among(&unknown, cells, lang);
    let unknown = unknown.len();
    let of = cells.len();
    let all = quantity(cells.len(), "cell");
    let count = violated.len();
    let names = names::among(&violated, cells, lang);

    Some(match (count, unknown) {
        (0, 0) => tr!(
            lang,
            "{when}, no violation was found in {all}.",
            "{when}，{of} 个单元均未发现违规。"
        ),
        (0, _) => tr!(
            lang,
            "{when}, safety is unknown in {unknown} of {all}: {open}.",
            "{when}，{of} 个单元中有 {unknown} 个无法判定安全性：{open}。"
        ),
        (_, 0) => tr!(
            lang,
            "{when}, {count} of {all} had violations: {names}.",
            "{when}，{of} 个单元中有 {count} 个出现违规：{names}。"
        ),
        _ => tr!(
            lang,
            "{when}, {count} of {all} had violations: {names}. Safety is unknown in {unknown} more.",
            "{when}，{of} 个单元中有 {count} 个出现违规：{names}。另有 {unknown} 个无法判定。"
        ),
    })
}

/// Says how the strategies fare along each sweep, and which were the fastest.
fn speed(groups: &[Group<'_>], length: Length, lang: Lang) -> Vec<String> {
    let sweeps = Sweep::all(groups);
    let (told, untold) = sweeps.split_at(sweeps.len().min(RANKINGS_MAX));
    let mut sentences = told.iter().filter_map(|it| sweeps::sentence(it, lang)).collect_vec();
    if !untold.is_empty() {
        let more = untold.len();
        sentences.push(tr!(
            lang,
            "The charts of the HTML report show {more} more of the sweeps.",
            "另有 {more} 组参数扫描，见 HTML 报告中的图表。"
        ));
    }

    // A sale in a database is compared by its orders instead.
    let groups = groups.iter().filter(|group| !group.has_database()).collect_vec();

    let mut ranked = groups.iter().filter_map(|it| Some((*it, rank(&it.cells)?))).collect_vec();
    if ranked.is_empty() && groups.len() <= SENTENCES_MAX {
        sentences.extend(groups.iter().filter_map(|group| single_cell_speed(group, lang)));
        return sentences;
    }

    if length != Length::Full {
        ranked.retain(|(group, _)| !told.iter().any(|sweep| sweep.has(group)));
    }
    if ranked.len() <= RANKINGS_MAX || ranked.iter().all(|(_, it)| *it == Ranking::TooFewTrials) {
        sentences.extend(rankings(&ranked, length, lang));
    } else {
        sentences.extend(win_counts(&ranked, lang));
    }
    sentences
}

/// A sentence for each ranking. The first few also say why locks are behind, but only once in a
/// sweep.
fn rankings(ranked: &[(&Group<'_>, Ranking<'_>)], length: Length, lang: Lang) -> Vec<String> {
    let explained_max = if matches!(length, Length::Short { .. }) { 0 } else { SENTENCES_MAX };
    let firsts = ranked.iter().map(|(group, _)| *group).unique_by(|group| &group.family);
    let explained = firsts.take(explained_max).map(|group| &group.title).collect_vec();

    let each = ranked.iter().map(|(group, ranking)| {
        let mut sentences = vec![ranking_sentence(group, ranking, lang)];
        if explained.contains(&&group.title) {
            sentences.extend(deficits::sentences(ranking, lang));
        }
        sentences.join(lang.pick(" ", ""))
    });
    each.unique().collect()
}

/// Summarises many rankings by how often each strategy had a clear lead.
fn win_counts(ranked: &[(&Group<'_>, Ranking<'_>)], lang: Lang) -> Vec<String> {
    let winners = ranked
        .iter()
        .filter_map(|(_, ranking)| match ranking {
            Ranking::Ranked { best, others, .. }
                if others.iter().all(|(_, relative)| relative.is_lead()) =>
            {
                Some(best.head.strategy_label())
            }
            _ => None,
        })
        .ordered()
        .collect_vec();

    let of = ranked.len();
    let open = ranked.len() - winners.len();
    let wins = winners.iter().dedup_with_count().map(|(count, name)| {
        tr!(
            lang,
            "{name} was the fastest without violations in {count} of {of} comparisons.",
            "{of} 组对比中，{name} 有 {count} 组在无违规的策略中最快。"
        )
    });

    let mut sentences = wins.collect_vec();
    if open > 0 {
        sentences.push(tr!(
            lang,
            "{open} of {of} comparisons had no clear winner.",
            "{of} 组对比中有 {open} 组没有明显的领先者。"
        ));
    }
    sentences
}

/// The speed of a cell that has nothing to be compared with.
fn single_cell_speed(group: &Group<'_>, lang: Lang) -> Option<String> {
    let cell = group.cells.iter().exactly_one().ok().filter(|cell| eligible(cell))?;

    // Other sentences give a rate that the stock, an unserved load or a bottleneck has set, and
    // that of a cell that missed its SLO.
    let explained = gaps::sale_ended_early(cell)
        || Cap::is_stock(cell)
        || shortfall(cell).is_some()
        || causes::is_told_with_slo(cell)
        || causes::needs_sentence(cell);
    if explained || SERVED.value(cell).magnitude() <= Some(0.0) {
        return None;
    }
    Some(causes::speed(&group.name(cell), cell, lang) + lang.pick(".", "。"))
}

/// Describes the `ranking` of `group`: its best cell, and the others relative to it.
fn ranking_sentence(group: &Group<'_>, ranking: &Ranking<'_>, lang: Lang) -> String {
    let excluded = group.cells.iter().any(|cell| cell.verdict.is_some() && !eligible(cell));
    let title = format!(
        "{}{}",
        group.title,
        if excluded {
            lang.pick(", among locks without violations", "（仅无违规的锁）")
        } else {
            ""
        }
    );

    match ranking {
        Ranking::TooFewTrials => tr!(
            lang,
            "Speed is not ranked: that needs at least {TRIALS_MIN} trials.",
            "未比较速度：至少需要 {TRIALS_MIN} 轮。"
        ),
        Ranking::Ranked { basis, best, others } => {
            let trade = |cell| {
                let has_lowest = *basis == Basis::Throughput && is_best(&group.cells, &P99, cell);
                if has_lowest {
                    lang.pick(", with the lowest p99", "，且 p99 最低")
                } else {
                    ""
                }
            };
            let mut others = others.iter().map(|(cell, relative)| {
                format!("{} {}{}", cell.head.strategy_label(), relative.show(lang), trade(cell))
            });
            let others = others.join(lang.pick("; ", "；"));

            let trade = trade(best);
            let name = best.head.strategy_label();
            let value = basis.value(best).show(lang);
            match basis {
                Basis::Throughput => tr!(
                    lang,
                    "{title}: {name} served {value}/s{trade}. Relative to that rate: {others}.",
                    "{title}：{name} 每秒处理 {value} 个请求{trade}。相对于该速率：{others}。"
                ),
                Basis::Latency => tr!(
                    lang,
                    "{title}: {name} has a p99 of {value}. Relative to that latency: {others}.",
                    "{title}：{name} 的 p99 为 {value}。相对于该延迟：{others}。"
                ),
            }
        }
    }
}

#[cfg(test)]
mod tests;
