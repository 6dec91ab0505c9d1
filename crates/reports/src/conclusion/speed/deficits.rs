//! Sentences that say why the other locks of a ranking are behind the best.

use itertools::Itertools as _;
use results::comparison::difference::difference;
use results::run::CellResult;
use results::run::difference::{Difference, PartChange};
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::wording::duration;
use results::stats::percentiles::Percentile;
use text::lang::{Lang, tr};
use text::prose::list;

use crate::columns::P99;
use crate::ranking::{Basis, Ranking, is_best, rank};

/// Locks retry alike if their sleeps per request differ by less than this.
const SLEEPS_CHANGE_MAX: f64 = 0.25;

/// How one lock differs from the best.
struct Deficit<'r> {
    cell: &'r CellResult,
    difference: Difference,
}

/// The intervals of the ranking of `cells`, each part of the time in which locks fall behind, and
/// each version or setting of the best lock that runs other commands.
pub(super) fn sentences(cells: &[&CellResult], lang: Lang) -> Vec<String> {
    let Some(Ranking::Ranked { basis, best, others }) = rank(cells) else { return Vec::new() };
    let metric = match basis {
        Basis::Throughput => Metric::Served,
        Basis::Latency => Metric::Latency(Latency::Response, Percentile::P99),
    };

    // Variants of one strategy have sentences of their own.
    let is_same_lock = |cell: &CellResult| cell.head.strategy == best.head.strategy;
    let rivals = others
        .iter()
        .filter(|(cell, _)| !is_same_lock(cell) || cell.head.variant == best.head.variant);
    let deficits = rivals.filter_map(|(cell, relative)| {
        let ratio = relative.is_lead().then_some(relative.ratio);
        Some(Deficit { cell, difference: difference(best, cell, metric, ratio)? })
    });
    let deficits = deficits.collect_vec();

    let best_sleeps = sleeps(best);
    let best = best.head.strategy_label();
    let parts = deficits.iter().flat_map(|deficit| &deficit.difference.parts);
    let parts = parts.unique_by(|change| (change.scope, change.part.clone()));
    let of_parts = parts.map(|change| part_sentence(change, best, &deficits, lang));

    // The commands of different locks differ anyway, and so do those of different retry delays.
    let has_like_commands = |deficit: &&Deficit<'_>| {
        is_same_lock(deficit.cell) && (sleeps(deficit.cell) - best_sleeps).abs() < SLEEPS_CHANGE_MAX
    };
    let of_commands = deficits.iter().filter(has_like_commands).filter_map(|deficit| {
        let name = deficit.cell.head.strategy_label();
        let commands = deficit.difference.show_commands(lang)?;
        Some(tr!(
            lang,
            "With {name}, {commands} than with {best}.",
            "与 {best} 相比，{name} {commands}。"
        ))
    });

    let mut intervals = others.iter().map(|(cell, relative)| {
        let has_lowest = basis == Basis::Throughput && is_best(cells, &P99, cell);
        let trade =
            if has_lowest { lang.pick(", with the lowest p99", "，且 p99 最低") } else { "" };
        format!("{} {}{trade}", cell.head.strategy_label(), relative.interval(lang))
    });
    let intervals = intervals.join(lang.pick("; ", "；"));
    let intervals = tr!(
        lang,
        "95% intervals relative to {best}: {intervals}.",
        "相对于 {best} 的 95% 置信区间：{intervals}。"
    );
    [intervals].into_iter().chain(of_parts).chain(of_commands).collect()
}

fn sleeps(cell: &CellResult) -> f64 {
    cell.time_account.as_deref().map_or(0.0, |account| account.requests.sleeps)
}

/// The length of the part of `change` with the `best` lock, and with each that it slows down.
fn part_sentence(change: &PartChange, best: &str, deficits: &[Deficit<'_>], lang: Lang) -> String {
    let others = deficits.iter().filter_map(|deficit| {
        let mut parts = deficit.difference.parts.iter();
        let own = parts.find(|own| own.scope == change.scope && own.part == change.part)?;
        let name = deficit.cell.head.strategy_label();
        let time = duration(own.candidate_us);
        Some(tr!(lang, "{time} with {name}", "{name} 为 {time}"))
    });
    let others = list(others, lang);

    let scope = change.scope.phrase(lang);
    let part = lang.show(&change.part);
    let time = duration(change.base_us);
    tr!(
        lang,
        "The time \"{part}\" {scope} is {time} with {best}, but {others}.",
        "{scope}，“{part}”的耗时：{best} 为 {time}，而 {others}。"
    )
}
