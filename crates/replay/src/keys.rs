//! Replaces the keys of a window by numbers.

use std::cmp::Reverse;
use std::collections::HashMap;

use itertools::Itertools as _;
use text::message::text;

use crate::columns::Columns;
use crate::error::{Result, quoted};
use crate::format::Log;
use crate::pattern::Key;
use crate::rows::Row;

/// The number of keys that the description names.
const HOTTEST: usize = 3;
/// Fewer rows may all have different keys by chance.
const DISTINCT_ROWS_MIN: u64 = 20;
/// Nearly every row has its own key if at most one of this many repeats one.
const ROWS_PER_REPEAT: u64 = 10;

/// A key that occurs more than once.
pub(super) struct HotKey {
    pub(super) rows: u32,
    /// A line of the file that has it.
    pub(super) line: u32,
}

/// Numbers the keys of the sorted `rows`, the most frequent first, and returns the hottest. Equally
/// frequent keys are in the order of their first arrival, which says nothing about their names.
pub(super) fn number(rows: &mut [Row]) -> Vec<HotKey> {
    // Both lists have an entry for each row. A key is counted at the first row that has it.
    let first_rows = first_rows(rows);
    let mut counts = vec![0_u32; rows.len()];
    for first in &first_rows {
        counts[*first as usize] += 1;
    }

    let mut repeated = counts.iter().positions(|count| *count > 1).collect_vec();
    repeated.sort_unstable_by_key(|first| (Reverse(counts[*first]), *first));
    let hot_key = |first: &usize| HotKey { rows: counts[*first], line: rows[*first].line };
    let hottest = repeated.iter().take(HOTTEST).map(hot_key).collect();

    let single = counts.iter().positions(|count| *count == 1);
    for (first, number) in repeated.into_iter().chain(single).zip(0..) {
        rows[first].key = number;
    }
    for (row, first) in first_rows.into_iter().enumerate() {
        rows[row].key = rows[first as usize].key;
    }
    hottest
}

/// For each row, the index of the first row with its key. It sorts, because a hash table with
/// millions of keys misses the CPU's cache for each row.
fn first_rows(rows: &[Row]) -> Vec<u32> {
    let mut by_key: Vec<(u64, u32)> = rows.iter().map(|row| row.key).zip(0..).collect();
    by_key.sort_unstable_by_key(|(key, _)| *key);

    let mut first_rows: Vec<u32> = (0..).take(rows.len()).collect();
    for same in by_key.chunk_by(|one, next| one.0 == next.0).filter(|same| same.len() > 1) {
        let indices = same.iter().map(|(_, index)| *index);
        let first = indices.clone().min().unwrap_or_default();
        for index in indices {
            first_rows[index as usize] = first;
        }
    }
    first_rows
}

/// A note if nearly each of the numbered `rows` of `file` has its own key, as when a key includes the
/// next field. `names` has the keys of the first two.
pub(super) fn distinct(file: &str, rows: &[Row], names: &HashMap<u32, String>) -> Option<String> {
    let count = rows.iter().map(|row| row.key + 1).max()?;
    let count_rows = rows.len() as u64;
    if count_rows < DISTINCT_ROWS_MIN || (count_rows - count) * ROWS_PER_REPEAT > count_rows {
        return None;
    }
    let [first, second] =
        [names.get(&rows[0].line)?, names.get(&rows[1].line)?].map(|it| shape(it));
    Some(text!("replay-distinct-keys", file, count, count_rows, first, second))
}

/// A `name` with 9 for each digit and a or A for each letter, quoted. It is saved.
fn shape(name: &str) -> String {
    let mask = |sign: char| match sign {
        _ if sign.is_numeric() => '9',
        _ if sign.is_uppercase() => 'A',
        _ if sign.is_ascii_punctuation() || " ，；：、".contains(sign) => sign,
        _ => 'a',
    };
    quoted(name.chars().map(mask).collect::<String>())
}

/// The keys in these `lines`.
pub(super) fn names(
    lines: impl Iterator<Item = u32>,
    log: &Log,
    columns: &mut Columns,
) -> Result<HashMap<u32, String>> {
    let mut records = log.records(&log.source, &columns.wanted)?;
    let mut names = HashMap::new();
    for line in lines.sorted().dedup() {
        records.skip_to(line)?;
        if let Some(record) = records.read()?
            && let Key::Named(name) = columns.key.read(record)
        {
            names.insert(line, String::from_utf8_lossy(name).into_owned());
        }
    }
    Ok(names)
}
