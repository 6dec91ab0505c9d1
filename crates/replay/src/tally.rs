//! Counts the rows of a log, and those that cannot be used.

use std::collections::BTreeMap;

use text::message::text;

use crate::error::{LogError, Result, quoted};

/// A log is rejected if more than one of this many rows is unreadable.
const ROWS_PER_UNREADABLE: u64 = 10;
/// This many unreadable rows are accepted in any log, because exports add units and totals.
const UNREADABLE_ANYWAY: u64 = 3;
const WRITE_TIMES: &str = "write times like 2024-01-05 09:03:07 or as epoch times; join two \
                           columns with `time: date + time`";

/// What is wrong with a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Defect {
    Malformed,
    NoTime,
    BadTime,
    NoKey,
    NoCount,
    BadCount,
    NoWork,
    BadWork,
}

impl Defect {
    /// Whether the row is skipped. A row without work still arrives, or the load would be too low.
    const fn skips(self) -> bool {
        !matches!(self, Self::NoWork | Self::BadWork)
    }

    /// Whether it suggests that the log is misread. An empty cell does not: unpaid orders have one.
    const fn is_unreadable(self) -> bool {
        matches!(self, Self::Malformed | Self::BadTime | Self::BadCount | Self::BadWork)
    }

    fn reason(self) -> String {
        match self {
            Self::Malformed => text!("replay-malformed"),
            Self::NoTime => text!("replay-no-time"),
            Self::BadTime => text!("replay-bad-time"),
            Self::NoKey => text!("replay-no-key"),
            Self::NoCount => text!("replay-no-count"),
            Self::BadCount => text!("replay-bad-count"),
            Self::NoWork => text!("replay-no-work"),
            Self::BadWork => text!("replay-bad-work"),
        }
    }

    /// The key of the `replay` block that it concerns, and the remedy.
    const fn advice(self) -> (&'static str, &'static str) {
        let filled = "name a column that has values";
        match self {
            Self::Malformed => {
                ("file", "remove such lines; in CSV, quote the cells that contain the delimiter")
            }
            Self::NoTime => ("time", filled),
            Self::BadTime => ("time", WRITE_TIMES),
            Self::NoKey => ("key", filled),
            Self::NoCount => ("count", filled),
            Self::BadCount => ("count", "name a column of numbers that are not negative"),
            Self::NoWork => ("work", filled),
            Self::BadWork => ("work", "name a column of durations, such as 12ms or 0.012"),
        }
    }
}

#[derive(Default)]
pub(super) struct Tally {
    /// The rows that can be replayed, within the window or not.
    pub(super) readable: u64,
    /// The rows that `where` or the pattern does not match.
    pub(super) unselected: u64,
    /// Those of them that `where` does not match.
    pub(super) filtered: u64,
    /// The readable rows that have the end of a request, but not its duration.
    pub(super) without_duration: u64,
    /// The first time that is unreadable, quoted. Only an error shows it.
    bad_time: Option<String>,
    /// The number of rows with each defect, and the line of the first.
    defects: BTreeMap<Defect, (u64, u32)>,
}

impl Tally {
    pub(super) fn add(&mut self, defect: Defect, line: u32) {
        self.defects.entry(defect).or_insert((0, line)).0 += 1;
    }

    pub(super) fn add_bad_time(&mut self, text: &[u8], line: u32) {
        self.bad_time.get_or_insert_with(|| quoted(text));
        self.add(Defect::BadTime, line);
    }

    pub(super) fn skipped(&self) -> u64 {
        self.count(Defect::skips)
    }

    fn count(&self, test: impl Fn(Defect) -> bool) -> u64 {
        self.defects.iter().filter(|(it, _)| test(**it)).map(|(_, (count, _))| count).sum()
    }

    /// Fails if the defects leave no row or no work, or if too many rows are unreadable.
    pub(super) fn check(&self, file: &str) -> Result<()> {
        let total = self.readable + self.skipped() + self.unselected;
        let unreadable = self.count(Defect::is_unreadable);

        // A malformed line is one of all lines; only selected lines can have other defects.
        let malformed = self.count(|defect| defect == Defect::Malformed);
        let is_misread = malformed * ROWS_PER_UNREADABLE > total
            || (unreadable - malformed) * ROWS_PER_UNREADABLE > total - self.unselected;

        let is_to_blame: fn(Defect) -> bool = if is_misread && unreadable > UNREADABLE_ANYWAY {
            Defect::is_unreadable
        } else if self.readable == 0 {
            Defect::skips
        } else if self.count(|defect| !defect.skips()) == self.readable {
            |defect| !defect.skips()
        } else {
            return Ok(());
        };
        let blamed = self.defects.iter().filter(|(defect, _)| is_to_blame(**defect));
        let Some((defect, (count, line))) = blamed.max_by_key(|(_, (count, _))| count) else {
            return Ok(());
        };

        let why = defect.reason();
        let rows = format!("in {count} of the {total} rows of {file}, {why}");
        let problem = match &self.bad_time {
            Some(value) if *defect == Defect::BadTime => format!("{rows}; line {line} has {value}"),
            _ => format!("{rows}; the first of them is in line {line}"),
        };
        let (key, remedy) = defect.advice();
        Err(LogError::new(key, problem, remedy))
    }

    /// Whether `where` and the pattern matched no row.
    pub(super) fn selects_nothing(&self) -> bool {
        let selected = self.readable + self.count(|defect| defect != Defect::Malformed);
        self.unselected > 0 && selected == 0
    }

    /// A message for each defect. They are saved, so they quote nothing.
    pub(super) fn notes(&self, file: &str) -> Vec<String> {
        let note = |(defect, (count, line)): (&Defect, &(u64, u32))| {
            let why = defect.reason();
            if defect.skips() {
                text!("replay-skipped", count, file, why, line)
            } else {
                text!("replay-work-unknown", count, file, why, line)
            }
        };
        let count = self.without_duration;
        let ends = (count > 0).then(|| text!("replay-no-duration", count, file));
        self.defects.iter().map(note).chain(ends).collect()
    }
}
