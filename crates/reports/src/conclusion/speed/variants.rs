//! How much each variant differs from the first, as `lockbench compare` gives it, unless a gate has measured
//! that.

use itertools::Itertools as _;
use results::comparison::difference::difference;
use results::comparison::hidden_waits::p99_hides_waits;
use results::comparison::{CellChange, Change, PAIRS_MIN, compare};
use results::run::metric::Metric;
use results::run::queries::serving::SERVED;
use results::run::wording::percent_change;
use results::run::{CellResult, RunResult};
use results::stats::margins::NEGLIGIBLE;
use text::lang::{Lang, tr};

use crate::ranking::{Basis, eligible};
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::warnings::many_failed;

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let run = scope.run;
    let gated = run.changes.iter().filter(|change| change.interval.is_some()).collect_vec();

    let mut variants = run.cells.iter().filter_map(|cell| cell.head.variant.as_deref()).unique();
    let first = variants.next();
    let pairs = variants.flat_map(|variant| compare((run, first), (run, Some(variant))).cells);
    let ungated = pairs.filter(|pair| gated.iter().all(|change| change.cell != pair.candidate));
    ungated.filter_map(|pair| of_pair(scope, &pair)).collect()
}

/// The change of a `pair` whose cells are both eligible for a ranking.
fn of_pair<'r>(scope: &Scope<'r>, pair: &CellChange) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let find = |id: &str| run.cells.iter().find(|cell| cell.head.id == id && eligible(cell));
    let base = find(&pair.base)?;
    let candidate = find(&pair.candidate)?;
    if are_separate_tests(run, pair) {
        return None;
    }
    let change = headline(pair, &[base, candidate])?;

    let peers = scope.only(|it| it.head.variant == candidate.head.variant && !it.head.has_fault());
    let name = peers.who(&[candidate]);
    let variant = candidate.head.variant.as_deref()?;
    let first = base.head.variant.as_deref()?;

    let metric = match change.figure.strip_prefix("response.") {
        Some(percentile) => tr!(lang, "{percentile}", " {percentile} "),
        None => tr!(lang, "the rate", "速率"),
    };
    let size = size(change, lang)?;
    let ratio = if exceeds_noise(change) { change.ratio } else { None };
    // Other commands do not show that a change without an interval is more than noise.
    let why = difference(base, candidate, Metric::named(change.figure)?, ratio)
        .filter(|difference| interval(change).is_some() || !difference.parts.is_empty())
        .map_or_default(|difference| lang.colon().to_owned() + &difference.show(lang));

    let sentence = tr!(
        lang,
        "With {name}, {variant} against {first} changes {metric} by {size}{why}.",
        "使用 {name} 时，{variant} 对比 {first} 的{metric}变化为 {size}{why}。"
    );
    Some(Statement::new(Kind::Change, sentence).with_severity(ratio.unwrap_or(1.0).ln().abs()))
}

/// Whether each cell of `pair` has a gate that the other lacks. Such variants answer different
/// questions, so neither is the base of the other.
fn are_separate_tests(run: &RunResult, pair: &CellChange) -> bool {
    let has_own_gate = |cell, other| {
        let mut written = run.gates.iter().filter(|gate| !gate.added);
        written.any(|gate| gate.cells.contains(cell) && !gate.cells.contains(other))
    };
    has_own_gate(&pair.base, &pair.candidate) && has_own_gate(&pair.candidate, &pair.base)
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
