//! Reads the log that a scenario replays.
//!
//! `format` turns its files into records, and `columns` finds their cells. `scan` reads them once, and
//! keeps a few numbers of each. `window` selects among those rows, `grain` or `curve` gives each
//! arrival its time, and `keys` numbers their keys. No text of a row reaches the recording.
//! A `capture` of Redis has no row for each request, and so finds its own.

mod amounts;
mod bounds;
pub mod capture;
mod census;
mod columns;
mod curve;
mod description;
pub mod encoding;
mod error;
pub mod files;
mod format;
mod grain;
mod keys;
mod order;
mod pattern;
mod pressure;
mod request;
mod rows;
mod scan;
mod source;
mod tally;
#[cfg(test)]
mod tests;
mod time;
mod window;

use columns::Columns;
use columns::lengths::Timing;
use curve::Curve;
pub use description::Reading;
use description::{Examples, Excerpt};
pub use error::LogError;
use format::Log;
use history::arrivals::query::{Query, TimeAt};
use history::arrivals::recording::Recording;
use history::arrivals::visits::{VISITS_MAX, Visits};
use scan::Scan;
use source::Source;
use text::message::text;
use time::stamp::{SECOND, duration, floor};

/// Reads the log of `query`.
pub fn read(query: &Query) -> Result<Reading, LogError> {
    check_companions(query)?;
    check_conflicts(query)?;
    let source = Source::open(&query.file)?;
    let Some(encoding) = source.guessed_encoding() else { return read_source(source, query) };

    // After a wrong guess, names and values look or match differently.
    let mut reading = read_source(source, query).map_err(|error| LogError {
        remedy: format!(
            "{}; the log was read as {encoding}, so save it as UTF-8 if that is wrong",
            error.remedy
        ),
        ..error
    })?;
    reading
        .description
        .push(format!("  encoding: probably {encoding}; if that is wrong, save the log as UTF-8"));
    Ok(reading)
}

fn read_source(source: Source, query: &Query) -> Result<Reading, LogError> {
    if capture::is_capture(&source)? {
        return capture::replay::read(&source, query);
    }

    let families = (!query.families.is_empty()).then_some("families");
    if let Some(key) = query.denied.and(Some("denied")).or(families) {
        let problem = format!("`{key}` applies only to a capture of `MONITOR`");
        return Err(LogError::new(key, problem, "remove it, and select rows with `where`"));
    }

    let log = Log::open(source, query.log_format.as_deref(), &columns::lookup::names(query))?;
    let mut columns = Columns::find(&log, query)?;
    let mut scan = Scan::of(&log, query, &mut columns)?;

    let excerpt = match query.count {
        Some(_) => cut_curve(&mut scan, &columns.count_name)?,
        None => cut_rows(&mut scan, &columns)?,
    };
    let mut rows = std::mem::take(&mut scan.rows);
    let first = *rows.first().ok_or_else(|| window::empty(&scan.extent))?;

    let has_keys = columns.key.are_used();
    let digests = scan.before.digests(&rows);
    let hottest = if has_keys { keys::number(&mut rows) } else { Vec::new() };
    let lines = rows.iter().take(2).map(|row| row.line).chain(hottest.iter().map(|key| key.line));
    let names = keys::names(lines, &log, &mut columns)?;
    let mut notes = notes(&scan, &columns.timing, &excerpt);
    notes.extend(keys::distinct(scan.extent.file, &rows, &names));

    let start = excerpt.window.start;
    let before = std::mem::take(&mut scan.before);
    let earlier = before.earlier(start, &digests, has_keys.then_some(&rows));
    let visits = rows.into_iter().map(|row| row.visit(start, has_keys)).collect();
    let length = duration(excerpt.window.end - start);
    let mut recording = Recording::new(query.clone(), length, Visits::sorted(visits), notes);
    recording.summary.has_harder_window = excerpt.harder.is_some();
    // A curve keeps no rows.
    recording.earlier = (query.count.is_none() || start <= scan.extent.first).then_some(earlier);
    if has_keys && query.count.is_none() {
        recording.whole_log = Some(scan.census.whole_log());
    }

    let examples = Examples { first, hottest, names };
    let description = description::lines(&scan, &columns, &excerpt, &recording, &examples);
    Ok(Reading { recording, description })
}

/// Fails if `query` says how to read a column that it does not name.
fn check_companions(query: &Query) -> Result<(), LogError> {
    let (key, needed) = match query {
        Query { work_unit: Some(_), work: None, .. } => ("work-unit", "work"),
        Query { duration_unit: Some(_), duration: None, time_at: None, .. } => {
            ("duration-unit", "duration")
        }
        Query { key_in: Some(_), key: None, .. } => ("key-in", "key"),
        Query { count_per: Some(_), count: None, .. } => ("count-per", "count"),
        Query { interval: Some(_), count: None, .. } => ("interval", "count"),
        _ => return Ok(()),
    };
    let problem = format!("`{key}` describes the column in `{needed}`, which is not given");
    Err(LogError::new(key, problem, format!("name that column in `{needed}`")))
}

/// Fails if two keys of `query` exclude each other.
fn check_conflicts(query: &Query) -> Result<(), LogError> {
    let (key, other) = match query {
        Query { hardest: Some(_), busiest: Some(_), .. } => ("hardest", "busiest"),
        Query { key: Some(_), .. } if !query.families.is_empty() => ("key", "families"),
        Query { time_at: Some(_), count: Some(_), .. } => ("time-at", "count"),
        Query { duration: Some(_), count: Some(_), .. } => ("duration", "count"),
        Query { duration: Some(_), time_at: Some(TimeAt::Start), .. } => {
            ("duration", "time-at: start")
        }
        Query { duration_unit: Some(_), time_at: Some(TimeAt::Start), .. } => {
            ("duration-unit", "time-at: start")
        }
        _ => return Ok(()),
    };
    Err(LogError::new(
        key,
        format!("`{key}` has no meaning beside `{other}`"),
        "keep one of the two",
    ))
}

/// Leaves the arrivals of the window in the rows of `scan`.
fn cut_rows(scan: &mut Scan<'_>, columns: &Columns) -> Result<Excerpt, LogError> {
    let grain = scan.evidence.grain(scan.extent.file, &columns.time.name)?;
    if grain == SECOND && !matches!(columns.timing, Timing::End(_)) {
        // A few rows may have a fraction, and must stay within their second too.
        for row in &mut scan.rows {
            row.time = floor(row.time, SECOND);
        }
        scan.extent.last = floor(scan.extent.last, SECOND);
    }
    let (window, harder) = window::select(&scan.extent, &scan.rows, grain)?;

    let rows = &mut scan.rows;
    for row in rows.iter().take_while(|row| row.time + grain <= window.start) {
        scan.before.add(row);
    }
    rows.retain(|row| row.time + grain > window.start && row.time < window.end);
    grain::spread(rows, grain);
    rows.retain(|row| window.contains(&row.time));

    // The limit was checked for the expected number of rows, which spreading can exceed slightly.
    rows.truncate(VISITS_MAX);
    rows.shrink_to_fit();
    Ok(Excerpt { window, used: rows.len() as u64, grain, curve: None, harder })
}

/// Fills the rows of `scan` with the arrivals that its curve has in the window. `name` is that of its
/// counts.
fn cut_curve(scan: &mut Scan<'_>, name: &str) -> Result<Excerpt, LogError> {
    if scan.points.is_empty() {
        return Err(window::empty(&scan.extent));
    }
    let curve = Curve::of(scan, name)?;
    let grain = curve.interval;
    curve.convert(&mut scan.points);
    let (window, harder) = window::select(&scan.extent, &scan.points, grain)?;

    let mut points = std::mem::take(&mut scan.points);
    points.retain(|point| point.row.time + grain > window.start && point.row.time < window.end);
    scan.rows = curve.arrivals(&points, &window);
    Ok(Excerpt { window, used: points.len() as u64, grain, curve: Some(curve), harder })
}

fn notes(scan: &Scan<'_>, timing: &Timing, excerpt: &Excerpt) -> Vec<String> {
    let file = scan.extent.file;
    let length = time::show_length(excerpt.grain);

    let mut notes = scan.tally.notes(file);
    if excerpt.curve.is_some() {
        notes.push(text!("replay-curve", file, length));
    } else if excerpt.grain != grain::EXACT {
        notes.push(text!("replay-spread", file, length));
    }
    if matches!(timing, Timing::Unknown) {
        notes.push(text!("replay-assumed-start", file));
    }
    notes.extend(excerpt.harder.as_ref().map(|harder| harder.note(file)));
    notes
}
