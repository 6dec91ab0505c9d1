//! Makes a recording of the locks in a capture.

use history::arrivals::earlier::Earlier;
use history::arrivals::profile::Misreading;
use history::arrivals::query::{Denied, Query};
use history::arrivals::recording::Recording;
use history::arrivals::visits::Visits;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use text::message::text;

use crate::bounds::{Bounds, Calendar};
use crate::capture::Capture;
use crate::capture::profile::{Kind, sum_up};
use crate::capture::request::{Fate, Request};
use crate::census::Census;
use crate::description::Reading;
use crate::error::{LogError, Result, quoted};
use crate::grain::EXACT;
use crate::keys::number;
use crate::rows::{NO_WORK, Row};
use crate::source::Source;
use crate::time::stamp::duration;
use crate::window::Extent;
use crate::{description, window};

/// The keys of a `replay` block that apply to a capture.
const KEYS: [&str; 7] = ["file", "key", "denied", "busiest", "hardest", "from", "to"];
/// A capture has epoch times.
const UTC: Calendar = Calendar { order: None, clock: Some(0) };

/// Reads the capture `source` as `query` says.
pub(crate) fn read(source: &Source, query: &Query) -> Result<Reading> {
    check_keys(source, query)?;
    let mut capture = Capture::read(source, query.key.as_deref(), query.denied)?;
    let file = source.name.as_str();

    let mut is_lock = vec![false; capture.families.len()];
    let mut doubts = Vec::new();
    for requests in capture.requests.chunk_by(|one, next| one.family == next.family) {
        let (family, kind) = sum_up(&capture, requests);
        if kind == Kind::Lock || query.key.is_some() {
            is_lock[usize::from(requests[0].family)] = true;
            doubts.extend(family.misreading());
        }
    }
    capture.requests.retain(|it| {
        let is_retry = it.fate == Fate::Denied && query.denied == Some(Denied::Retries);
        it.is_arrival() && is_lock[usize::from(it.family)] && !is_retry
    });
    if capture.requests.is_empty() {
        return Err(no_locks(file, query));
    }
    let misreading = doubts.into_iter().max_by_key(|it| it.check.calls);
    let mut notes = Vec::from_iter(misreading.as_ref().map(Misreading::message));
    notes.extend(query.denied.map(|denied| match denied {
        Denied::Retries => text!("replay-denied-retries", file),
        Denied::Requests => text!("replay-denied-requests", file),
    }));

    let span = capture.coverage.span();
    let [first, last] = [span.start, span.end].map(|it| it.saturating_mul(1_000));
    let mut bounds = Bounds::of(query, UTC, first)?;
    for bound in bounds.from.iter_mut().chain(&mut bounds.to) {
        bound.time = capture.coverage.without_gaps(bound.time / 1_000) * 1_000;
    }
    let extent = Extent { file, query, calendar: UTC, bounds, first, last, has_keys: true };

    let mut rows = rows(std::mem::take(&mut capture.requests));
    let mut census = Census::default();
    for row in &rows {
        census.add(row.key);
    }
    let total = rows.len();

    let (window, harder) = window::select(&extent, &rows, EXACT)?;
    rows.retain(|row| window.contains(&row.time));
    let first = *rows.first().ok_or_else(|| window::empty(&extent))?;
    number(&mut rows);

    notes.extend(harder.as_ref().map(|it| it.note(file)));
    let visits = rows.into_iter().map(|row| row.visit(window.start, true)).collect();
    let length = duration(window.end - window.start);
    let mut recording = Recording::new(query.clone(), length, Visits::sorted(visits), notes);
    recording.whole_log = Some(census.whole_log());
    recording.summary.has_harder_window = harder.is_some();
    recording.summary.misreading = misreading.map(Box::new);
    recording.earlier = (window.start <= extent.first).then(Earlier::default);
    recording.has_holds = recording.summary.has_work;

    let description = description::of_capture(&extent, &window, &recording, first, total);
    Ok(Reading { recording, description })
}

fn check_keys(source: &Source, query: &Query) -> Result<()> {
    let stated = serde_json::to_value(query).unwrap_or_default();
    let mut stated = stated.as_object().into_iter().flat_map(|block| block.keys());
    let Some(key) = stated.find(|key| !KEYS.contains(&key.as_str())) else { return Ok(()) };

    let file = &source.name;
    let problem = format!("`{key}` has no meaning for {file}, which is a capture of `MONITOR`");
    Err(LogError::new("file", problem, "remove it; `key` selects locks by their names"))
}

fn no_locks(file: &str, query: &Query) -> LogError {
    let remedy = "`lockbench profile` lists the locks of a capture";
    match &query.key {
        Some(key) => {
            let value = quoted(key);
            LogError::new("key", format!("no lock of {file} has a name like {value}"), remedy)
        }
        None => LogError::new(
            "file",
            format!("{file} has no lock of a known kind that was released"),
            remedy,
        ),
    }
}

/// The rows of `requests`, which are sorted by family, in the order of their times. A request without
/// a hold gets a random one of its family, because it may get the lock in a trial.
fn rows(mut requests: Vec<Request>) -> Vec<Row> {
    let mut random = SplitMix64::seed_from_u64(0);
    for family in requests.chunk_by_mut(|one, next| one.family == next.family) {
        let holds: Vec<u32> = family.iter().filter_map(Request::hold_us).collect();
        for request in family.iter_mut().filter(|request| request.hold_us().is_none()) {
            let index = random.random_range(0..holds.len().max(1));
            request.hold_us = holds.get(index).copied().unwrap_or(NO_WORK);
        }
    }

    let row = |it: Request| Row {
        time: it.asked_us.saturating_mul(1_000),
        key: it.key,
        work_us: it.hold_us,
        line: 0,
    };
    let mut rows: Vec<Row> = requests.into_iter().map(row).collect();
    rows.sort_unstable_by_key(|row| (row.time, row.key, row.work_us));
    rows
}
