//! Sentences that say how a ranking changes along a sweep over one setting.

use itertools::Itertools as _;

use crate::report::group::Group;
use crate::report::ranking::{Basis, Ranking, Relative};
use crate::text::lang::{Lang, tr};

/// Locks are alike if the last is within this many percent of the best.
const ALIKE_PERCENT: f64 = 20.0;

/// The ranking at one value of the swept setting.
struct Point<'r> {
    family: &'r str,
    setting: &'r str,
    value: &'r str,
    basis: Basis,
    /// The lock that is ahead of all others by more than noise.
    leader: Option<&'r str>,
    last: &'r str,
    /// The last lock relative to the best.
    gap: Relative,
}

impl<'r> Point<'r> {
    fn of(group: &'r Group<'r>, ranking: &Ranking<'r>) -> Option<Self> {
        let Ranking::Ranked { basis, best, others } = ranking else { return None };
        let swept = best.head.options["sweep"].as_object()?;
        let (setting, value) = swept.iter().exactly_one().ok()?;
        let (last, gap) = *others.last()?;

        let has_lead = others.iter().all(|(_, relative)| relative.is_lead());
        Some(Self {
            family: &group.family,
            setting,
            value: value.as_str()?,
            basis: *basis,
            leader: has_lead.then(|| best.head.strategy_label()),
            last: last.head.strategy_label(),
            gap,
        })
    }

    fn is_alike(&self) -> bool {
        100.0 * (self.gap.ratio - 1.0).abs() <= ALIKE_PERCENT
    }
}

/// A sentence for each sweep that has rankings by one metric at several values.
pub(super) fn sentences<'r>(ranked: &[(&'r Group<'r>, Ranking<'r>)], lang: Lang) -> Vec<String> {
    let points = ranked.iter().filter_map(|(group, ranking)| Point::of(group, ranking));
    let points = points.collect_vec();

    let sweeps = points.iter().unique_by(|point| (point.family, point.setting)).map(|first| {
        let is_same =
            |point: &&Point<'_>| point.family == first.family && point.setting == first.setting;
        points.iter().filter(is_same).collect_vec()
    });
    sweeps
        .filter(|sweep| sweep.len() > 1 && sweep.iter().map(|point| point.basis).all_equal())
        .map(|sweep| sentence(&sweep, lang))
        .collect()
}

fn sentence(sweep: &[&Point<'_>], lang: Lang) -> String {
    let Point { family, setting, basis, .. } = sweep[0];
    let setting = setting.rsplit('.').next().unwrap_or_default();
    let values = values(sweep, lang);

    let last = sweep.iter().map(|point| point.last).all_equal_value();
    let last = last.unwrap_or(lang.pick("the last lock", "最后一名"));
    let mut ratios = sweep.iter().map(|point| point.gap.format(point.gap.ratio));
    let ratios = ratios.join(lang.pick(", ", "、"));
    let metric = match basis {
        Basis::Throughput => lang.pick("rate", "速率"),
        Basis::Latency => lang.pick("p99", " p99 "),
    };

    let leaders = leaders(sweep, lang);
    let likeness = likeness(sweep, lang);
    tr!(
        lang,
        "{family}, with {setting} at {values}: {leaders}; \
         {last} has {ratios} times the best {metric}; {likeness}.",
        "{family}，{setting} 依次为 {values} 时：{leaders}；\
         {last} 的{metric}依次为最佳者的 {ratios} 倍；{likeness}。"
    )
}

fn values(points: &[&Point<'_>], lang: Lang) -> String {
    points.iter().map(|point| point.value).join(lang.pick(", ", "、"))
}

/// Which lock leads at which values.
fn leaders(sweep: &[&Point<'_>], lang: Lang) -> String {
    let mut stretches = sweep.chunk_by(|a, b| a.leader == b.leader).map(|stretch| {
        let values = values(stretch, lang);
        let place = if stretch.len() == sweep.len() {
            tr!(lang, "throughout", "始终")
        } else {
            tr!(lang, "at {values}", "在 {values} 时")
        };
        match stretch[0].leader {
            Some(name) => tr!(lang, "{name} leads {place}", "{name} {place}领先"),
            None => tr!(lang, "no lock has a clear lead {place}", "{place}没有明显的领先者"),
        }
    });
    stretches.join(lang.pick("; ", "；"))
}

/// At which values the locks are alike.
fn likeness(sweep: &[&Point<'_>], lang: Lang) -> String {
    let alike = sweep.iter().copied().filter(|point| point.is_alike()).collect_vec();
    let at_end = sweep.iter().rev().take_while(|point| point.is_alike()).count();

    let place = match alike.first() {
        None => tr!(lang, "at no value", "在任何取值下都不"),
        Some(_) if alike.len() == sweep.len() => tr!(lang, "at every value", "在所有取值下都"),
        Some(Point { value, .. }) if alike.len() == at_end => {
            tr!(lang, "from {value} on", "从 {value} 起")
        }
        Some(_) => {
            let values = values(&alike, lang);
            tr!(lang, "only at {values}", "只在 {values} 时")
        }
    };
    tr!(
        lang,
        "the locks are alike (within {ALIKE_PERCENT}%) {place}",
        "各锁{place}相近（相差 {ALIKE_PERCENT}% 以内）"
    )
}
