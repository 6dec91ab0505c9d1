//! The periods that are named above the charts of a cell, and shaded in them.

use results::metrics::over_time::OverTime;
use results::metrics::over_time::period::Period;
use results::metrics::over_time::slo::SloMiss;
use results::run::wording;
use results::stats::intervals::union;
use text::lang::{Lang, tr};
use text::order::Ordered;

/// Periods with a smaller gap than this percentage of the axis are drawn as one, so that a long
/// trial has no more bands than fit.
const GAP_MIN_PERCENT: f64 = 1.0;
/// A label that would begin to the right of this percentage of the axis ends at its band instead.
const LABEL_START_MAX_PERCENT: f64 = 50.0;

/// The periods of one kind.
pub(crate) struct Lane {
    /// Its class in `report.css`.
    pub(crate) class: &'static str,
    pub(crate) label: String,
    pub(crate) bands: Vec<Band>,
}

/// A period, in percent of the time axis.
pub(crate) struct Band {
    pub(crate) left: f64,
    pub(crate) width: f64,
}

impl Lane {
    /// The style that puts the label above the first band.
    pub(crate) fn indent(&self) -> String {
        match self.bands.first() {
            Some(Band { left, width }) if *left > LABEL_START_MAX_PERCENT => {
                format!("text-align:right;padding-right:{:.1}%", (100.0 - left - width).max(0.0))
            }
            Some(Band { left, .. }) => format!("padding-left:{left}%"),
            None => String::new(),
        }
    }
}

/// The marked periods of `over_time`, on a time axis of `axis_us`.
pub(super) fn lanes(over_time: &OverTime, axis_us: u64, lang: Lang) -> Vec<Lane> {
    let chart = &over_time.chart;
    let marked = |class, label, periods| Lane { class, label, bands: bands(periods, axis_us) };
    let mut lanes = Vec::new();

    if let Some(label) = faults_label(&chart.faults, lang) {
        lanes.push(marked("fault", label, &chart.faults));
    }
    if let Some(label) = stalls_label(&chart.stalls, lang) {
        lanes.push(marked("stall", label, &chart.stalls));
    }
    if let Some(miss) = &over_time.slo_miss {
        // Scattered misses have no period to shade.
        let periods = if miss.periods == 0 { &[] } else { std::slice::from_ref(&miss.period) };
        lanes.push(marked("missed", miss_label(miss, lang), periods));
    }
    if !chart.unanswered.is_empty() {
        let label = lang.pick(
            "unanswered when the trial ended: response times are lower bounds",
            "该轮结束时仍未得到响应：响应时间为下界",
        );
        lanes.push(marked("unanswered", label.to_owned(), &chart.unanswered));
    }
    lanes
}

fn faults_label(faults: &[Period], lang: Lang) -> Option<String> {
    let count = faults.len();
    let when = when(*faults.first()?, lang);
    Some(if count == 1 {
        tr!(lang, "fault {when}", "故障：{when}")
    } else {
        tr!(lang, "{count} faults", "{count} 次故障")
    })
}

fn stalls_label(stalls: &[Period], lang: Lang) -> Option<String> {
    let when = when(*stalls.iter().max_by_key(|stall| stall.length_us())?, lang);
    Some(if stalls.len() == 1 {
        tr!(
            lang,
            "stall {when}: a key was free, but its waiters did not get it",
            "停顿：{when}，键空闲，等待者却未获得锁"
        )
    } else {
        tr!(
            lang,
            "stalls, the longest {when}: a key was free, but its waiters did not get it",
            "多次停顿，最长的一次为 {when}：键空闲，等待者却未获得锁"
        )
    })
}

fn miss_label(miss: &SloMiss, lang: Lang) -> String {
    let when = when(miss.period, lang);
    match miss.periods {
        0 => tr!(lang, "SLO missed by scattered requests", "SLO 未达标：超出时限的请求较为分散"),
        1 => tr!(lang, "SLO missed {when}", "SLO 未达标：{when}"),
        count => tr!(
            lang,
            "SLO missed {when}, the worst of {count} periods",
            "SLO 未达标：{when}，是 {count} 个时段中最严重的一个"
        ),
    }
}

/// The time of `period` in words.
fn when(period: Period, lang: Lang) -> String {
    let from = wording::moment(period.from_us);
    let to = wording::moment(period.to_us);
    if from == to {
        tr!(lang, "at {from}", "{from}")
    } else {
        tr!(lang, "from {from} to {to}", "{from} 至 {to}")
    }
}

fn bands(periods: &[Period], axis_us: u64) -> Vec<Band> {
    let percent = |time_us: u64| 100.0 * time_us.min(axis_us) as f64 / axis_us as f64;
    let tenths = |value: f64| (value * 10.0).round() / 10.0;

    let sorted = periods.iter().ordered_by_key(|period| period.from_us);
    let widened =
        sorted.map(|it| (percent(it.from_us), percent(it.to_us.max(it.from_us)) + GAP_MIN_PERCENT));
    let band = |(from, to): (f64, f64)| Band {
        left: tenths(from),
        width: tenths((to - GAP_MIN_PERCENT - from).abs()),
    };
    union(widened).map(band).collect()
}
