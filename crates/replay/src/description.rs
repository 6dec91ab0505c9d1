//! What `plan` says about a log.

use std::collections::HashMap;
use std::ops::Range;

use history::arrivals::query::CountPer;
use history::arrivals::recording::{Recording, Summary};
use itertools::Itertools as _;

use crate::columns::Columns;
use crate::columns::lengths::Timing;
use crate::curve::Curve;
use crate::error::quoted;
use crate::format::Format;
use crate::grain::EXACT;
use crate::keys::HotKey;
use crate::pressure::Harder;
use crate::rows::{NO_WORK, Row};
use crate::scan::Scan;
use crate::time;
use crate::time::show_length;
use crate::time::stamp::{MILLISECOND, floor};
use crate::window::Extent;

/// What was read from a log.
#[derive(Debug)]
pub struct Reading {
    /// The rows of the selected window.
    pub recording: Recording,
    /// What `plan` says about the log. It names keys, so it is never saved.
    pub description: Vec<String>,
}

/// How a window was taken from a log.
pub(super) struct Excerpt {
    pub(super) window: Range<i64>,
    /// The number of rows of the file in it.
    pub(super) used: u64,
    /// The time over which each row was spread.
    pub(super) grain: i64,
    pub(super) curve: Option<Curve>,
    pub(super) harder: Option<Harder>,
}

/// The rows that are shown by name.
pub(super) struct Examples {
    pub(super) first: Row,
    pub(super) hottest: Vec<HotKey>,
    /// The keys in their lines.
    pub(super) names: HashMap<u32, String>,
}

/// The lines about the `recording` of a log.
pub(super) fn lines(
    scan: &Scan<'_>,
    columns: &Columns,
    excerpt: &Excerpt,
    recording: &Recording,
    examples: &Examples,
) -> Vec<String> {
    let column = &columns.time.name;
    let file = scan.extent.file;
    let title = match scan.log.format {
        Format::Table(_) => format!("read {file} as CSV, with the time in {column}"),
        Format::Json => format!("read {file} as JSON lines, with the time in {column}"),
        Format::Text(_) if !scan.log.is_access() => format!("read {file} as lines of text"),
        Format::Text(_) | Format::Stated(_) => format!("read {file} as an access log"),
    };

    let details = [
        Some(rows_line(scan, excerpt.used)),
        Some(window_line(&excerpt.window, scan.extent.calendar.clock)),
        spreading_line(excerpt),
        Some(arrivals_line(&recording.summary)),
        keys_line(&recording.summary, examples),
        work_line(recording),
        timing_line(scan, &columns.timing),
        Some(first_line(scan, examples)),
    ];
    indented(title, details)
}

/// The lines about the `recording` of a capture with this many `requests`. They name no key.
pub(super) fn of_capture(
    capture: &Extent<'_>,
    window: &Range<i64>,
    recording: &Recording,
    requests: usize,
) -> Vec<String> {
    let file = capture.file;
    let summary = &recording.summary;
    let used = summary.rows;
    let outside = requests as u64 - used;
    let keys = summary.keys.unwrap_or(0);
    let share = short(100.0 * summary.hottest.unwrap_or(0) as f64 / used as f64);
    let first = recording.rows[0];
    let time = window.start + first.due_ns().cast_signed();
    let time = time::show(floor(time, MILLISECOND), capture.calendar.clock);
    let work_us = first.work().and_then(|work| work.as_micros().try_into().ok());

    let details = [
        Some(format!("requests for locks: {used} used, {outside} outside the window")),
        Some(window_line(window, capture.calendar.clock)),
        Some(arrivals_line(summary)),
        Some(format!("keys: {keys}, of which the hottest has {share}%")),
        work_line(recording),
        Some(with_work(format!("first arrival at {time}"), work_us.unwrap_or(NO_WORK))),
    ];
    indented(format!("read {file} as a capture of `MONITOR`"), details)
}

fn indented(title: String, details: impl IntoIterator<Item = Option<String>>) -> Vec<String> {
    let details = details.into_iter().flatten().map(|line| format!("  {line}"));
    std::iter::once(title).chain(details).collect()
}

fn window_line(window: &Range<i64>, clock: Option<i64>) -> String {
    let length = show_length(window.end - window.start);
    let [start, end] = [window.start, window.end].map(|it| time::show(it, clock));
    format!("window of {length}: from {start} to {end}")
}

fn arrivals_line(summary: &Summary) -> String {
    let Summary { rows, peak, .. } = summary;
    let mean = short(*rows as f64 / summary.window().as_secs_f64());
    format!("arrivals before scaling: {rows}, mean {mean}/s, peak {peak}/s")
}

fn rows_line(scan: &Scan<'_>, used: u64) -> String {
    let outside = scan.tally.readable - used;
    let skipped = scan.tally.skipped();
    let line = format!("rows: {used} used, {outside} outside the window, {skipped} skipped");
    match scan.tally.unselected {
        0 => line,
        others => format!("{line}; rows that are not selected: {others}"),
    }
}

fn timing_line(scan: &Scan<'_>, timing: &Timing) -> Option<String> {
    let Timing::End(duration) = timing else { return None };
    let column = quoted(&scan.log.columns[duration.column]);
    Some(format!("each time is the end of a request, so {column} was subtracted"))
}

fn first_line(scan: &Scan<'_>, examples: &Examples) -> String {
    let Row { time, work_us, line, .. } = examples.first;
    let time = time::show(floor(time, MILLISECOND), scan.extent.calendar.clock);
    let mut text = format!("first arrival: line {line} at {time}");
    if let Some(key) = examples.names.get(&line).map(quoted) {
        text = format!("{text}; its key is {key}");
    }
    with_work(text, work_us)
}

fn with_work(text: String, work_us: u32) -> String {
    if work_us == NO_WORK {
        return text;
    }
    let work = short(f64::from(work_us) / 1e3);
    format!("{text}; its work is {work}ms")
}

fn spreading_line(excerpt: &Excerpt) -> Option<String> {
    let length = show_length(excerpt.grain);
    Some(match excerpt.curve.map(|curve| curve.per) {
        None if excerpt.grain == EXACT => return None,
        None => format!("times are rounded to {length}, and were spread over that at random"),
        Some(CountPer::Interval) => {
            format!(
                "each count is the arrivals in {length}; if it is a rate, add `count-per: second`"
            )
        }
        Some(CountPer::Second) => format!("each count is a rate per second that lasts {length}"),
        Some(CountPer::Minute) => format!("each count is a rate per minute that lasts {length}"),
    })
}

fn keys_line(summary: &Summary, Examples { hottest, names, .. }: &Examples) -> Option<String> {
    let keys = summary.keys?;
    if hottest.is_empty() {
        return Some(format!("keys: {keys}, each with one arrival"));
    }

    let share = |key: &HotKey| short(100.0 * f64::from(key.rows) / summary.rows as f64);
    let name = |key: &HotKey| names.get(&key.line).map_or_default(quoted);
    let shares = hottest.iter().map(|key| format!("{} {}%", name(key), share(key))).join(", ");
    Some(format!("keys: {keys}, of which the hottest are {shares}"))
}

fn work_line(recording: &Recording) -> Option<String> {
    let works = recording.rows.iter().filter_map(|row| row.work());
    let mut micros = works.filter_map(|work| u32::try_from(work.as_micros()).ok()).collect_vec();
    let count = micros.len();
    if count == 0 {
        return None;
    }

    let [p50, p99] = [50, 99].map(|percent| {
        let rank = (count * percent).div_ceil(100) - 1;
        short(f64::from(*micros.select_nth_unstable(rank).1) / 1e3)
    });
    Some(format!("work in the log: p50 {p50}ms, p99 {p99}ms"))
}

/// `value` with three significant digits, or as a whole number if it has more.
fn short(value: f64) -> String {
    let decimals = (0_u8..9).take_while(|it| value * 10_f64.powi((*it).into()) < 100.0).count();
    let text = format!("{value:.decimals$}");
    if decimals == 0 { text } else { text.trim_end_matches('0').trim_end_matches('.').to_owned() }
}
