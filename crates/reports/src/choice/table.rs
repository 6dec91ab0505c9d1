//! The evidence for the answer: a column for each candidate that it may recommend, and a row for each test.

use itertools::Itertools as _;
use results::cause::host::setup_limit;
use results::choice::speed;
use results::evidence::Question;
use results::metrics::impact::{Impact, Overlaps, Span};
use results::run::choice::{Assessment, Speed};
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::scenario::choice::{ChoiceTest, Incident};
use results::run::{CellResult, wording};
use results::stats::percentiles::Percentile;
use text::lang::{Lang, tr};

use crate::choice::facts::Facts;
use crate::choice::notes::first_server;
use crate::columns::latency_at;
use crate::summary::sheet::Sheet;

/// The table. Unless it `is_whole`, it leaves out the late requests, and rows without an anomaly.
pub(crate) fn of(facts: &Facts<'_>, is_whole: bool) -> Sheet {
    let lang = facts.lang;
    let suffered = |figure: &dyn Fn(&CellResult) -> Option<String>| {
        incident_rows(facts, ChoiceTest::Traffic, |cell, lang| {
            if cell.injections.is_none_or(|it| it.proved == 0) {
                return tr!(lang, "unknown", "无法判定");
            }
            figure(cell).unwrap_or_else(|| wording::DASH.to_owned())
        })
    };
    let has_figure = |row: &Vec<String>| row[1..].concat().contains(|it| matches!(it, '1'..='9'));

    // The nodes of a job ask only once for each tick, so its missed ticks say more.
    let mut outages =
        suffered(&|cell| if cell.head.waits_for_ticks() { None } else { outage(cell.impact?) });
    outages.retain(has_figure);
    if !outages.is_empty() {
        outages.extend(Some(detection_row(facts)).filter(has_figure));
    }
    let mut anomalies = suffered(&|cell| data_anomalies(cell, lang));
    anomalies.retain(|row| is_whole || has_figure(row));
    let has_slo = facts.settings.slo_us.is_some();
    let late = if is_whole && has_slo { suffered(&failed_or_late) } else { Vec::new() };
    let mut ticks = suffered(&missed_ticks);
    ticks.retain(has_figure);
    let mut blocked = suffered(&blocked_entry);
    blocked.retain(has_figure);

    let mut groups = vec![
        (String::new(), if has_slo { speed_rows(facts) } else { Vec::new() }),
        (
            tr!(
                lang,
                "One key held: injections that gave it two holders",
                "持续持有一个键：出现两个持锁者的注入"
            ),
            incident_rows(facts, ChoiceTest::Held, holders),
        ),
        (tr!(lang, "Your traffic: outage", "你的流量：中断时间"), outages),
        (tr!(lang, "Your traffic: entry blocked", "你的流量：缓存项被阻塞的时间"), blocked),
        (tr!(lang, "Your traffic: missed ticks", "你的流量：漏执行的调度"), ticks),
        (tr!(lang, "Your traffic: data anomalies", "你的流量：数据异常"), anomalies),
        (
            tr!(lang, "Your traffic: failed or late requests", "你的流量：失败或超出 SLO 的请求"),
            late,
        ),
    ];
    groups.retain(|(_, rows)| !rows.is_empty());

    let names = facts.listed().map(|it| it.strategy.clone());
    Sheet { head: std::iter::once(String::new()).chain(names).collect(), words: 1, groups }
}

/// The time after which the servers of each candidate give up on a leader that does not respond.
fn detection_row(facts: &Facts<'_>) -> Vec<String> {
    let times = facts.listed().map(|candidate| {
        let server = facts.deployment(&candidate.strategy).map(|it| first_server(facts, it));
        let millis = server.and_then(|it| it["detection_ms"].as_f64());
        millis.map_or_else(|| wording::DASH.to_owned(), |it| wording::setting(it * 1e3))
    });
    [tr!(facts.lang, "detection time", "故障判定时间")].into_iter().chain(times).collect()
}

/// The median at the user's load, and the percentile of the SLO in each test without a fault.
fn speed_rows(facts: &Facts<'_>) -> Vec<Vec<String>> {
    let lang = facts.lang;
    let candidates = facts.listed().collect_vec();
    let has_run =
        |test: &ChoiceTest| candidates.iter().any(|it| facts.cell(&it.strategy, *test).is_some());
    let tests = [ChoiceTest::Load, ChoiceTest::TwiceTheLoad].into_iter().chain(ChoiceTest::LIGHTER);
    let tails = tests.filter(has_run).map(|test| (test, facts.settings.percentile()));

    let row = |(test, rank): (ChoiceTest, Percentile)| {
        let percentile = latency_at(rank).name(lang);
        let load = facts.load(test);
        let label = match test {
            ChoiceTest::FewerKeys(divisor) => {
                tr!(lang, "{percentile}, 1/{divisor} of keys", "1/{divisor} 的键上 {percentile}")
            }
            _ => tr!(lang, "{percentile} at {load}", "{load} 下 {percentile}"),
        };
        [label]
            .into_iter()
            .chain(candidates.iter().map(|it| latency(facts, it, test, rank)))
            .collect()
    };
    [(ChoiceTest::Load, Percentile::P50)].into_iter().chain(tails).dedup().map(row).collect()
}

/// The response time of `candidate` in `test`, or why it has none that counts.
pub(crate) fn latency(
    facts: &Facts<'_>,
    candidate: &Assessment,
    test: ChoiceTest,
    rank: Percentile,
) -> String {
    let lang = facts.lang;
    measured(facts.cell(&candidate.strategy, test), lang, |cell| {
        let speed = match test {
            ChoiceTest::FewerKeys(_) => speed::of(facts.run, cell, facts.settings),
            _ => candidate.speed_in(test),
        };
        match speed {
            // The SLO also counts rejections, which the percentiles leave out.
            Speed::Met if rank == facts.settings.percentile() && is_scarce(cell, rank) => {
                tr!(lang, "SLO met", "SLO 达标")
            }
            Speed::Met | Speed::NotRequired => {
                let bound = if cell.cold_servers { "≤" } else { "" };
                bound.to_owned() + &latency_at(rank).value(cell).show(lang)
            }
            Speed::Missed => tr!(lang, "SLO missed", "SLO 未达标"),
            Speed::NotMeasuredHere => tr!(lang, "not measured here", "在本机未测出"),
            Speed::Unknown => tr!(lang, "unknown", "无法判定"),
        }
    })
}

fn is_scarce(cell: &CellResult, rank: Percentile) -> bool {
    cell.latency(Latency::Response).is_none_or(|it| it.count < rank.samples_needed())
}

/// A row for each incident that has such a `test`.
fn incident_rows(
    facts: &Facts<'_>,
    test: fn(Incident) -> ChoiceTest,
    entry: impl Fn(&CellResult, Lang) -> String,
) -> Vec<Vec<String>> {
    let lang = facts.lang;
    let row = |incident| {
        let entries = facts.listed().map(|candidate| {
            let test = test(incident);
            if !facts.is_lock(&candidate.strategy) && (test.holds_key() || !test.suits_no_lock()) {
                return wording::DASH.to_owned();
            }
            measured(facts.cell(&candidate.strategy, test), lang, |cell| entry(cell, lang))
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
        format!("{cause} {seen}/{}", tested.max(seen))
    };

    if causes.double_grants.count > 0 {
        seen(lang.pick("double grant", "重复授予"), causes.double_grants)
    } else if causes.unattributed.count > 0 {
        seen(lang.pick("overlap", "重叠"), causes.unattributed)
    } else if causes.overruns.count > 0 {
        seen(lang.pick("overrun", "超期持锁"), causes.overruns)
    } else if tested > 0 && cell.overlaps().is_some_and(|found| found.trials.is_some()) {
        format!("0/{tested}")
    } else {
        tr!(lang, "unknown", "无法判定")
    }
}

/// The data anomalies of `cell`. A count of 0 needs the same evidence as the gate `damage == 0`.
fn data_anomalies(cell: &CellResult, lang: Lang) -> Option<String> {
    let count = cell.damage?;
    let reading = Question::new(Metric::Damage, cell).read();
    if count == 0 && reading.exact().is_none() {
        return Some(tr!(lang, "unknown", "无法判定"));
    }
    Some(count.to_string())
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

/// The time from the fault of `cell` until a key that was held was acquired again.
pub(super) fn recovery(cell: &CellResult) -> Option<String> {
    let sign = if cell.injections?.stuck > 0 { "≥" } else { "" };
    Some(format!("{sign}{}", wording::duration(cell.recovery_us?.max?)))
}

/// The time for which a crashed rebuilder blocked its entry; `None` for another workload or incident.
fn blocked_entry(cell: &CellResult) -> Option<String> {
    let is_crash = cell.head.options.choose?.incident() == Some(Incident::HolderCrash);
    if is_crash && cell.head.is_cache() { recovery(cell) } else { None }
}

/// The ticks that a job missed; `None` for another workload.
pub(super) fn missed_ticks(cell: &CellResult) -> Option<String> {
    let count = cell.business.runs?.missed;
    let sign = if cell.period.as_deref()?.incomplete { "≥" } else { "" };
    Some(format!("{sign}{count}"))
}

/// The requests that were not served within the SLO. Those that were scheduled for a killed client
/// are left out, because real traffic would go to another.
fn failed_or_late(cell: &CellResult) -> Option<String> {
    let in_time = cell.served_in_time()?;
    let count = (cell.outcomes?.total() as f64 - in_time).max(0.0);

    // A busy host works off the backlog of an outage more slowly than separate servers would.
    let bound = if cell.cold_servers || setup_limit(cell, None).is_some() { "≤" } else { "" };
    Some(format!("{bound}{count:.0}"))
}
