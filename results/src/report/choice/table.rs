//! The evidence for the answer: a column for each candidate, and a row for each test.

use crate::cause::host::setup_limit;
use crate::metrics::impact::{Impact, Overlaps, Span};
use crate::report::choice::facts::Facts;
use crate::report::summary::sheet::Sheet;
use crate::run::choice::{Assessment, Speed};
use crate::run::extension::choice::{ChoiceTest, Incident};
use crate::run::extension::serving::REQUESTS;
use crate::run::measure::Measure;
use crate::run::metric::Latency;
use crate::run::{CellResult, wording};
use crate::stats::rank::Rank;
use crate::text::lang::{Lang, tr};

pub(super) fn of(facts: &Facts<'_>) -> Sheet {
    let lang = facts.lang;
    let speed =
        vec![speed_row(facts, ChoiceTest::Load), speed_row(facts, ChoiceTest::TwiceTheLoad)];
    let held = tr!(
        lang,
        "One key held: injections that gave it two holders / injections",
        "持续持有一个键：出现两个持锁者的注入次数 / 注入次数"
    );
    let traffic = tr!(
        lang,
        "Your traffic, one injection: outage / failed or late requests / data anomalies",
        "你的流量，注入一次：中断时间 / 失败或超出 SLO 的请求 / 数据异常"
    );

    let names = facts.choice.candidates.iter().map(|it| it.strategy.clone());
    Sheet {
        head: std::iter::once(String::new()).chain(names).collect(),
        words: 1,
        blocks: vec![1; facts.choice.candidates.len()],
        groups: vec![
            (String::new(), speed),
            (held, incident_rows(facts, ChoiceTest::Held, holders)),
            (traffic, incident_rows(facts, ChoiceTest::Traffic, suffering)),
        ],
    }
}

/// The row of `test`, which has no fault.
fn speed_row(facts: &Facts<'_>, test: ChoiceTest) -> Vec<String> {
    let lang = facts.lang;
    let rank = facts.settings.rank();
    let entry = |candidate: &Assessment| {
        let cell = facts.cell(&candidate.strategy, test);
        measured(cell, lang, |cell| match candidate.speed_in(test) {
            Speed::Met => latencies(cell, rank),
            Speed::Missed => tr!(lang, "SLO missed", "SLO 未达标"),
            Speed::NotMeasuredHere => tr!(lang, "not measured here", "在本机未测出"),
            Speed::Unknown => tr!(lang, "unknown", "无法判定"),
        })
    };

    let percentile = rank.name();
    let load = facts.load(test);
    let label = tr!(lang, "p50 / {percentile} at {load}", "{load} 下 p50 / {percentile}");
    [label].into_iter().chain(facts.choice.candidates.iter().map(entry)).collect()
}

fn latencies(cell: &CellResult, rank: Rank) -> String {
    let response = Latency::Response.of(cell);
    let tail_us = match rank {
        Rank::Released(percentile) => response.and_then(|it| it.at(percentile)),
        Rank::P95 => Measure::P95(Latency::Response).measure(cell),
    };

    let show = |micros: Option<f64>| micros.map_or(wording::DASH.to_owned(), wording::duration);
    format!("{} / {}", show(response.and_then(|it| it.p50)), show(tail_us))
}

/// A row for each incident that has such a `test`.
fn incident_rows(
    facts: &Facts<'_>,
    test: fn(Incident) -> ChoiceTest,
    entry: fn(&CellResult, Lang) -> String,
) -> Vec<Vec<String>> {
    let lang = facts.lang;
    let row = |incident| {
        let entries = facts.choice.candidates.iter().map(|candidate| {
            measured(facts.cell(&candidate.strategy, test(incident)), lang, |cell| {
                entry(cell, lang)
            })
        });
        [facts.incident_name(incident).to_owned()].into_iter().chain(entries).collect()
    };

    let tests = ChoiceTest::all();
    Incident::ALL.into_iter().filter(|it| tests.contains(&test(*it))).map(row).collect()
}

/// The `entry` of `cell`, or why it has none.
fn measured(
    cell: Option<&CellResult>,
    lang: Lang,
    entry: impl Fn(&CellResult) -> String,
) -> String {
    match cell.filter(|cell| cell.head.applicable) {
        None => tr!(lang, "not tested", "未测试"),
        Some(cell) if cell.trials == 0 => tr!(lang, "not run", "未运行"),
        Some(cell) => entry(cell),
    }
}

/// How many injections gave the key of `cell` two holders, by the worst cause that was seen.
fn holders(cell: &CellResult, lang: Lang) -> String {
    let causes = cell.causes().unwrap_or_default();
    let tested = cell.injections.map_or(0, |it| it.hit);
    let seen = |cause: &str, overlaps: Overlaps| {
        let seen = overlaps.injections.max(1);
        format!("{cause} {seen} / {}", tested.max(seen))
    };

    if causes.double_grants.count > 0 {
        seen(lang.pick("double grant", "重复授予"), causes.double_grants)
    } else if causes.unattributed.count > 0 {
        seen(lang.pick("overlap", "重叠"), causes.unattributed)
    } else if causes.overruns.count > 0 {
        seen(lang.pick("overrun", "超期持锁"), causes.overruns)
    } else if tested > 0 && cell.overlaps().is_some_and(|found| found.trials.is_some()) {
        format!("0 / {tested}")
    } else {
        tr!(lang, "unknown", "无法判定")
    }
}

/// What the user's traffic suffered in `cell`.
fn suffering(cell: &CellResult, lang: Lang) -> String {
    if cell.injections.is_none_or(|it| it.proved == 0) {
        return tr!(lang, "unknown", "无法判定");
    }

    let outage = cell.impact.and_then(outage);
    // A busy host works off the backlog of an outage more slowly than separate servers would.
    let bound = if setup_limit(cell, None).is_some() { "≤" } else { "" };
    let late = failed_or_late(cell).map(|count| format!("{bound}{count:.0}"));
    let anomalies = cell.damage.map(|count| count.to_string());

    [outage, late, anomalies].map(|it| it.unwrap_or_else(|| wording::DASH.to_owned())).join(" / ")
}

/// The outage. If clients asked for the lock during less than half of the time until its first
/// acquisition, that time is shown as a bound.
fn outage(impact: Impact) -> Option<String> {
    let Span { us, at_least, .. } = impact.outage?;
    let (sign, us) = match impact.first_acquisition_us {
        _ if at_least => ("≥", us),
        Some(first_us) if first_us / 2 > us => ("≤", first_us),
        _ => ("", us),
    };
    Some(format!("{sign}{}", wording::duration(us as f64)))
}

/// The requests that were not served within the SLO. Those that were scheduled for a killed client
/// are left out, because real traffic would go to another.
fn failed_or_late(cell: &CellResult) -> Option<f64> {
    let in_time = cell.trial_total(REQUESTS)? as f64 * cell.slo_attainment()?;
    Some((cell.outcomes?.total() as f64 - in_time).max(0.0))
}
