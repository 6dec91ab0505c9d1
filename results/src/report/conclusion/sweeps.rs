//! Sentences that say how the locks fare along a sweep.

use itertools::Itertools as _;

use crate::history::verdict::Verdict;
use crate::report::conclusion::names::list;
use crate::report::ranking::{Basis, Ranking, TRIALS_MIN, is_best, rank};
use crate::report::sweep::{Point, Sweep};
use crate::run::CellResult;
use crate::stats::margins::ALIKE_PERCENT;
use crate::text::lang::{Lang, tr};

/// A sentence gives figures for at most this many values, which are spread over the sweep.
const FIGURES_MAX: usize = 6;

/// What the ranking at one value says.
#[derive(PartialEq)]
enum Standing<'g> {
    /// One lock is ahead of all others by more than noise.
    Lead(&'g str, Basis),
    /// These locks are level with each other, and ahead of the rest.
    SharedLead(Vec<&'g str>),
    Tie,
    TooFewTrials,
    Unranked,
}

/// How far the slowest lock is behind the best at one value.
struct Gap<'g> {
    value: &'g str,
    basis: Basis,
    slowest: &'g str,
    /// The ratio of their values in the tables.
    ratio: f64,
}

pub(super) fn sentence(sweep: &Sweep<'_>, lang: Lang) -> Option<String> {
    let is_contest = sweep.points.iter().any(|point| point.eligible().len() > 1);
    let mut clauses = if is_contest { contest(sweep, lang) } else { speeds(sweep, lang) };
    clauses.extend(safety(sweep, clauses.is_empty(), lang));
    if clauses.is_empty() {
        return None;
    }

    let title = &sweep.title;
    let setting = sweep.setting();
    let first = sweep.points.first()?.value;
    let last = sweep.points.last()?.value;
    let clauses = clauses.join(lang.pick("; ", "；"));
    Some(tr!(
        lang,
        "{title}, as {setting} goes from {first} to {last}: {clauses}.",
        "{title}，{setting} 从 {first} 变到 {last}：{clauses}。"
    ))
}

/// Which lock leads where, how far the slowest is behind, and where all are alike.
fn contest(sweep: &Sweep<'_>, lang: Lang) -> Vec<String> {
    let stretches = sweep.points.chunk_by(|one, next| standing(one) == standing(next));
    let mut clauses = stretches.map(|stretch| lead(stretch, sweep, lang)).collect_vec();

    let gaps = sweep.points.iter().filter_map(gap).collect_vec();
    clauses.extend(slowest(&gaps, lang));
    clauses.extend(likeness(&gaps, sweep, lang));
    clauses
}

fn standing<'g>(point: &Point<'g>) -> Standing<'g> {
    let cells = point.eligible();
    let (basis, others) = match rank(&cells) {
        None => return Standing::Unranked,
        Some(Ranking::TooFewTrials) => return Standing::TooFewTrials,
        Some(Ranking::Ranked { basis, others, .. }) => (basis, others),
    };
    if let Some(leader) = cells.iter().copied().find(|cell| is_best(&cells, point.column(), cell)) {
        return Standing::Lead(leader.head.strategy_label(), basis);
    }

    let is_behind = |cell: &CellResult| {
        others.iter().any(|(other, relative)| other.head.id == cell.head.id && relative.is_lead())
    };
    let ahead = cells.iter().copied().filter(|cell| !is_behind(cell));
    let ahead = ahead.map(|cell| cell.head.strategy_label()).collect_vec();
    if (2..cells.len()).contains(&ahead.len()) {
        Standing::SharedLead(ahead)
    } else {
        Standing::Tie
    }
}

/// The standing that all points of `stretch` share.
fn lead(stretch: &[Point<'_>], sweep: &Sweep<'_>, lang: Lang) -> String {
    let place = place(sweep, |point| stretch.iter().any(|it| it.value == point.value), lang);
    match standing(&stretch[0]) {
        Standing::Lead(name, Basis::Throughput) => {
            tr!(lang, "{name} is the fastest {place}", "{name} {place}最快")
        }
        Standing::Lead(name, Basis::Latency) => {
            tr!(lang, "{name} has the lowest p99 {place}", "{name} {place} p99 最低")
        }
        Standing::SharedLead(names) => {
            let names = enumeration(names.into_iter().map(str::to_owned).collect(), lang);
            tr!(lang, "{names} share the lead {place}", "{names} {place}并列领先")
        }
        Standing::Tie if stretch.len() == sweep.points.len() => {
            tr!(lang, "no lock is ever clearly ahead", "始终没有明显的领先者")
        }
        Standing::Tie => tr!(lang, "no lock is clearly ahead {place}", "{place}没有明显的领先者"),
        Standing::TooFewTrials if stretch.len() == sweep.points.len() => tr!(
            lang,
            "it takes {TRIALS_MIN} trials to name the fastest lock",
            "至少需要 {TRIALS_MIN} 轮才能判断哪种锁最快"
        ),
        Standing::TooFewTrials | Standing::Unranked => {
            tr!(lang, "the locks cannot be ranked {place}", "{place}无法排名")
        }
    }
}

/// Says at which values of `sweep` something `holds`.
fn place(sweep: &Sweep<'_>, holds: impl Fn(&Point<'_>) -> bool, lang: Lang) -> String {
    if sweep.points.iter().all(&holds) {
        return tr!(lang, "throughout", "始终");
    }

    let stretches = sweep.points.split(|point| !holds(point));
    let values = stretches.flat_map(|stretch| match stretch {
        [Point { value: first, .. }, _, .., Point { value: last, .. }] => {
            vec![tr!(lang, "{first} to {last}", "{first} 至 {last}")]
        }
        _ => stretch.iter().map(|point| point.value.to_owned()).collect(),
    });
    let values = enumeration(values.collect(), lang);
    tr!(lang, "at {values}", "在 {values} 时")
}

/// Joins `items` as in "a, b and c".
fn enumeration(mut items: Vec<String>, lang: Lang) -> String {
    let last = items.pop().unwrap_or_default();
    if items.is_empty() {
        return last;
    }
    let others = items.join(lang.pick(", ", "、"));
    tr!(lang, "{others} and {last}", "{others}、{last}")
}

/// At most `FIGURES_MAX` of `items`, with the first and the last.
fn spread<T>(items: &[T]) -> Vec<&T> {
    if items.len() <= FIGURES_MAX {
        return items.iter().collect();
    }
    (0..FIGURES_MAX).map(|step| &items[step * (items.len() - 1) / (FIGURES_MAX - 1)]).collect()
}

fn gap<'g>(point: &Point<'g>) -> Option<Gap<'g>> {
    if standing(point) == Standing::Unranked {
        return None;
    }

    let measured = |cell: &'g CellResult| Some((point.column().value(cell).magnitude()?, cell));
    let cells: Vec<_> = point.eligible().into_iter().map(measured).collect::<Option<_>>()?;
    let (lowest, highest) =
        cells.into_iter().minmax_by(|one, other| one.0.total_cmp(&other.0)).into_option()?;

    let basis = point.basis();
    let ((best, _), (worst, slowest)) =
        if basis == Basis::Throughput { (highest, lowest) } else { (lowest, highest) };
    let slowest = slowest.head.strategy_label();
    (best > 0.0).then(|| Gap { value: point.value, basis, slowest, ratio: worst / best })
}

/// How the slowest lock compares with the best at each value.
fn slowest(gaps: &[Gap<'_>], lang: Lang) -> Option<String> {
    let gaps = spread(gaps);
    let name = gaps.first()?.slowest;
    let is_one_lock = gaps.iter().all(|gap| gap.slowest == name);

    let figures = gaps.iter().enumerate().map(|(index, gap)| {
        let needs_unit = index == 0 || gaps[index - 1].basis != gap.basis;
        let size = size(gap, needs_unit, lang);
        let Gap { value, slowest, .. } = gap;
        if is_one_lock {
            tr!(lang, "{size} at {value}", "在 {value} 时{size}")
        } else {
            tr!(lang, "{size} at {value} ({slowest})", "在 {value} 时{size}（{slowest}）")
        }
    });
    let figures = enumeration(figures.collect(), lang);
    Some(if is_one_lock {
        tr!(lang, "the slowest, {name}, has {figures}", "最慢的 {name} {figures}")
    } else {
        tr!(lang, "the slowest has {figures}", "最慢的锁{figures}")
    })
}

fn size(gap: &Gap<'_>, needs_unit: bool, lang: Lang) -> String {
    let ratio = gap.ratio;
    let percent = 100.0 * ratio;
    let digits = usize::from(percent < 1.0);
    match (gap.basis, needs_unit) {
        (Basis::Throughput, true) => {
            tr!(lang, "{percent:.digits$}% of the best rate", "为最高速率的 {percent:.digits$}%")
        }
        (Basis::Throughput, false) => tr!(lang, "{percent:.digits$}%", "为 {percent:.digits$}%"),
        (Basis::Latency, true) => {
            tr!(lang, "{ratio:.1} times the best p99", "为最低 p99 的 {ratio:.1} 倍")
        }
        (Basis::Latency, false) => tr!(lang, "{ratio:.1} times", "为 {ratio:.1} 倍"),
    }
}

/// At which values the locks are alike; `None` if they never are.
fn likeness(gaps: &[Gap<'_>], sweep: &Sweep<'_>, lang: Lang) -> Option<String> {
    let alike = gaps.iter().filter(|gap| 100.0 * (gap.ratio - 1.0).abs() <= ALIKE_PERCENT);
    let values = alike.map(|gap| gap.value).collect_vec();
    let first = values.first()?;

    let is_alike = |point: &Point<'_>| values.contains(&point.value);
    let at_end = sweep.points.iter().rev().take_while(|point| is_alike(point)).count();
    let place = if at_end == values.len() && at_end < sweep.points.len() {
        tr!(lang, "from {first} on", "从 {first} 起")
    } else {
        place(sweep, is_alike, lang)
    };
    Some(tr!(
        lang,
        "the locks are alike (within {ALIKE_PERCENT}%) {place}",
        "各锁{place}相近（相差 {ALIKE_PERCENT}% 以内）"
    ))
}

/// The rate or the p99 at each value, for each lock that has no rival.
fn speeds(sweep: &Sweep<'_>, lang: Lang) -> Vec<String> {
    let of_lock = |name: &str| {
        let points = sweep.points.iter().filter_map(|point| {
            let cell = point.eligible().into_iter().find(|it| it.head.strategy_label() == name)?;
            Some((point, cell))
        });
        let points = points.collect_vec();
        let figures = spread(&points).into_iter().map(|(point, cell)| {
            let value = point.value;
            let figure = point.column().value(cell).show(lang);
            match point.basis() {
                Basis::Throughput => {
                    tr!(lang, "{figure}/s at {value}", "在 {value} 时为每秒 {figure} 个")
                }
                Basis::Latency => {
                    tr!(lang, "a p99 of {figure} at {value}", "在 {value} 时 p99 为 {figure}")
                }
            }
        });
        let figures = enumeration(figures.collect(), lang);
        (!points.is_empty()).then(|| tr!(lang, "{name} has {figures}", "{name} {figures}"))
    };
    sweep.strategies().into_iter().filter_map(of_lock).collect()
}

/// Where locks had violations. If the sentence `has_nothing_else`, also where their safety is
/// unknown, or that all were safe.
fn safety(sweep: &Sweep<'_>, has_nothing_else: bool, lang: Lang) -> Vec<String> {
    let mut clauses = Vec::new();
    for (place, names) in places_of(Verdict::Violated, sweep, lang) {
        clauses.push(tr!(lang, "{names} had violations {place}", "{names} {place}出现违规"));
    }
    if !has_nothing_else {
        return clauses;
    }

    for (place, names) in places_of(Verdict::Unknown, sweep, lang) {
        clauses.push(tr!(
            lang,
            "the safety of {names} is unknown {place}",
            "{names} {place}无法判定安全性"
        ));
    }
    if clauses.is_empty() && !places_of(Verdict::Valid, sweep, lang).is_empty() {
        clauses.push(tr!(lang, "no violation was found", "均未发现违规"));
    }
    clauses
}

/// Each set of values at which some locks have `verdict`, with the names of those locks.
fn places_of(verdict: Verdict, sweep: &Sweep<'_>, lang: Lang) -> Vec<(String, String)> {
    let found = sweep.strategies().into_iter().filter_map(|name| {
        let holds =
            |point: &Point<'_>| point.cell_of(name).is_some_and(|it| it.verdict == Some(verdict));
        sweep.points.iter().any(holds).then(|| (place(sweep, holds, lang), name))
    });
    let found = found.collect_vec();

    let with_names = |place: &String| {
        let names = found.iter().filter(|(own, _)| own == place);
        (place.clone(), list(names.map(|(_, name)| (*name).to_owned()), lang))
    };
    found.iter().map(|(place, _)| place).unique().map(with_names).collect()
}
