//! Reads the log that a scenario replays.
//!
//! `format` turns a file into records, and `columns` finds their cells. `scan` reads them once, and
//! keeps a few numbers of each. `window` selects among those rows, `grain` or `curve` gives each
//! arrival its time, and `keys` numbers their keys. No text of a row reaches the recording.

mod amounts;
mod bounds;
mod columns;
mod curve;
mod description;
pub(crate) mod encoding;
mod error;
mod format;
mod grain;
mod keys;
mod order;
mod pattern;
mod rows;
mod scan;
mod source;
mod tally;
#[cfg(test)]
mod tests;
mod time;
mod window;

use std::time::Duration;

use results::internal::arrivals::{Query, Recording, VISITS_MAX, Visit, Visits};
use results::text::message::text;

use columns::Columns;
use curve::Curve;
use description::Excerpt;
pub use error::LogError;
use format::Log;
use rows::{NO_WORK, Row};
use scan::Scan;
use time::stamp::{SECOND, duration, floor};

/// What was read from a log.
#[derive(Debug)]
pub struct Reading {
    /// The rows of the selected window.
    pub recording: Recording,
    /// What `plan` says about the log. It names keys, so it is never saved.
    pub description: Vec<String>,
}

/// Reads the log of `query`.
pub fn read(query: &Query) -> Result<Reading, LogError> {
    check_companions(query)?;
    let log = Log::open(&query.file, &columns::names(query))?;
    let mut columns = Columns::find(&log, query)?;
    let mut scan = Scan::of(&log, query, &mut columns)?;

    let excerpt = match query.count {
        Some(_) => cut_curve(&mut scan)?,
        None => cut_rows(&mut scan, &columns.time.name)?,
    };
    let mut rows = std::mem::take(&mut scan.rows);
    if rows.is_empty() {
        return Err(window::empty(&scan));
    }

    let has_keys = columns.key.are_used();
    let mut hottest = if has_keys { keys::number(&mut rows) } else { Vec::new() };
    keys::name(&mut hottest, &log, &mut columns)?;

    let start = excerpt.window.start;
    let visits = rows.into_iter().map(|row| visit(row, start, has_keys)).collect();
    let length = duration(excerpt.window.end - start);
    let notes = notes(&scan, &excerpt);
    let recording = Recording::new(query.clone(), length, Visits::sorted(visits), notes);

    let description = description::lines(&scan, &columns.time.name, &excerpt, &recording, &hottest);
    Ok(Reading { recording, description })
}

/// Fails if `query` says how to read a column that it does not name.
fn check_companions(query: &Query) -> Result<(), LogError> {
    let (key, needed) = match query {
        Query { work_unit: Some(_), work: None, .. } => ("work-unit", "work"),
        Query { count_per: Some(_), count: None, .. } => ("count-per", "count"),
        Query { interval: Some(_), count: None, .. } => ("interval", "count"),
        _ => return Ok(()),
    };
    let problem = format!("`{key}` describes the column in `{needed}`, which is not given");
    Err(LogError::new(key, problem, format!("name that column in `{needed}`")))
}

/// Leaves the arrivals of the window in the rows of `scan`, whose times are in `column`.
fn cut_rows(scan: &mut Scan<'_>, column: &str) -> Result<Excerpt, LogError> {
    let grain = scan.evidence.grain(scan.log.name(), column)?;
    if grain == SECOND {
        // A few rows may have a fraction, and must stay within their second too.
        for row in &mut scan.rows {
            row.time = floor(row.time, SECOND);
        }
        scan.last = floor(scan.last, SECOND);
    }
    let window = window::select(scan, &scan.rows, grain)?;

    let rows = &mut scan.rows;
    rows.retain(|row| row.time + grain > window.start && row.time < window.end);
    grain::spread(rows, grain);
    rows.retain(|row| window.contains(&row.time));

    // The limit was checked for the expected number of rows, which spreading can exceed slightly.
    rows.truncate(VISITS_MAX);
    rows.shrink_to_fit();
    Ok(Excerpt { window, used: rows.len() as u64, grain, curve: None })
}

/// Fills the rows of `scan` with the arrivals that its curve has in the window.
fn cut_curve(scan: &mut Scan<'_>) -> Result<Excerpt, LogError> {
    if scan.points.is_empty() {
        return Err(window::empty(scan));
    }
    let curve = Curve::of(scan)?;
    let grain = curve.interval;
    curve.convert(&mut scan.points);
    let window = window::select(scan, &scan.points, grain)?;

    let mut points = std::mem::take(&mut scan.points);
    points.retain(|point| point.row.time + grain > window.start && point.row.time < window.end);
    scan.rows = curve.arrivals(&points, &window);
    Ok(Excerpt { window, used: points.len() as u64, grain, curve: Some(curve) })
}

fn visit(row: Row, start: i64, has_key: bool) -> Visit {
    let key = if has_key { row.key.try_into().ok() } else { None };
    let work = (row.work_us != NO_WORK).then(|| Duration::from_micros(row.work_us.into()));
    Visit::new(row.time.abs_diff(start), key, work)
}

fn notes(scan: &Scan<'_>, excerpt: &Excerpt) -> Vec<String> {
    let file = scan.log.name();
    let length = time::show_length(excerpt.grain);

    let mut notes = scan.tally.notes(file);
    if excerpt.curve.is_some() {
        notes.push(text!("replay-curve", file, length));
    } else if excerpt.grain != grain::EXACT {
        notes.push(text!("replay-spread", file, length));
    }
    notes
}
