//! Sentences that give the change of each variant against the first, as `lockbench compare` does.

use itertools::Itertools as _;

use crate::comparison::difference::difference;
use crate::comparison::hidden_waits::p99_hides_waits;
use crate::comparison::{CellChange, Change, PAIRS_MIN, compare};
use crate::report::conclusion::names::among;
use crate::report::ranking::{Basis, eligible};
use crate::report::warnings::many_failed;
use crate::run::extension::serving::SERVED;
use crate::run::measure::Measure;
use crate::run::wording::percent_change;
use crate::run::{CellResult, RunResult};
use crate::stats::margins::NEGLIGIBLE;
use crate::text::lang::{Lang, tr};

/// Up to this many changes get a sentence each.
const CHANGES_MAX: usize = 6;

/// A sentence for each cell of a later variant that has a counterpart in the first. Both must be
/// eligible for a ranking.
pub(super) fn changes(run: &RunResult, lang: Lang) -> Vec<String> {
    let mut variants = run.cells.iter().filter_map(|cell| cell.head.variant.as_deref()).unique();
    let Some(first) = variants.next() else { return Vec::new() };

    let pairs =
        variants.flat_map(|variant| compare((run, Some(first)), (run, Some(variant))).cells);
    let mut sentences = pairs.filter_map(|pair| sentence(run, &pair, lang)).collect_vec();

    let more = sentences.len().saturating_sub(CHANGES_MAX);
    if more > 0 {
        sentences.truncate(CHANGES_MAX);
        sentences.push(tr!(
            lang,
            "`lockbench compare` gives the change in {more} more of the cells.",
            "另有 {more} 个单元的变化可用 `lockbench compare` 查看。"
        ));
    }
    sentences
}

fn sentence(run: &RunResult, pair: &CellChange, lang: Lang) -> Option<String> {
    let find = |id: &str| run.cells.iter().find(|cell| cell.head.id == id && eligible(cell));
    let base = find(&pair.base)?;
    let candidate = find(&pair.candidate)?;
    let change = headline(pair, &[base, candidate])?;

    let peers = run
        .cells
        .iter()
        .filter(|cell| cell.head.variant == candidate.head.variant && cell.head.fault == "none");
    let name = among(&[candidate], &peers.collect_vec(), lang);
    let variant = candidate.head.variant.as_deref()?;
    let first = base.head.variant.as_deref()?;

    let metric = match change.figure.strip_prefix("response.") {
        Some(percentile) => tr!(lang, "{percentile}", " {percentile} "),
        None => tr!(lang, "the rate", "速率"),
    };
    let size = size(change, lang)?;
    let ratio = if exceeds_noise(change) { change.ratio } else { None };
    let why = difference(base, candidate, Measure::named(change.figure)?, ratio)
        .map(|difference| lang.colon().to_owned() + &difference.show(lang))
        .unwrap_or_default();

    Some(tr!(
        lang,
        "With {name}, {variant} against {first} changes {metric} by {size}{why}.",
        "使用 {name} 时，{variant} 对比 {first} 的{metric}变化为 {size}{why}。"
    ))
}

/// The change of the rate, or that of the latency if the scenario sets the rate of the `cells`.
fn headline<'p>(pair: &'p CellChange, cells: &[&CellResult]) -> Option<&'p Change> {
    let has_sound_latency = cells.iter().all(|cell| !many_failed(cell) && !p99_hides_waits(cell));
    let metrics: &[&str] = if Basis::of(cells) == Basis::Latency && has_sound_latency {
        &["response.p99", "response.p50", SERVED, "throughput"]
    } else {
        &[SERVED, "throughput"]
    };

    metrics.iter().find_map(|metric| {
        pair.figures.iter().find(|change| change.figure == *metric && change.ratio.is_some())
    })
}

/// The interval of `change`, if it has enough trials for one.
fn interval(change: &Change) -> Option<(f64, f64)> {
    let [pairs, _] = change.trials;
    if pairs >= PAIRS_MIN { change.interval } else { None }
}

fn exceeds_noise(change: &Change) -> bool {
    match interval(change) {
        Some((low, high)) => !(low..=high).contains(&1.0),
        None => change.ratio.is_some_and(|ratio| (ratio - 1.0).abs() > NEGLIGIBLE),
    }
}

/// The change in percent, with its interval.
fn size(change: &Change, lang: Lang) -> Option<String> {
    let estimate = percent_change(change.ratio?);
    let Some((low, high)) = interval(change) else {
        return Some(tr!(
            lang,
            "{estimate} (too few trials for an interval)",
            "{estimate}（轮数太少，没有置信区间）"
        ));
    };

    let low = percent_change(low);
    let high = percent_change(high);
    let noise = if exceeds_noise(change) {
        ""
    } else {
        lang.pick(", within noise", "，在噪声范围内")
    };
    Some(tr!(lang, "{estimate} ({low} to {high}{noise})", "{estimate}（{low} 至 {high}{noise}）"))
}
