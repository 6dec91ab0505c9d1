//! A list of arrivals, and the records in which it is stored.

use std::io::{self, ErrorKind, Read};
use std::ops::Deref;
use std::path::Path;
use std::time::Duration;

use zerocopy::little_endian::{U32, U64};
use zerocopy::{FromBytes, FromZeros as _, Immutable, IntoBytes, KnownLayout};

use crate::fs::regular_file;

/// The most arrivals in one list. Each agent holds the whole list, which then takes 160 MB.
pub const VISITS_MAX: usize = 10_000_000;

/// One second in nanoseconds.
pub(super) const SECOND_NS: u64 = 1_000_000_000;

/// The stored value of a key or a duration that an arrival does not have.
const ABSENT: u32 = u32::MAX;

/// One arrival. Its 16 bytes are also its record in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct Visit {
    due_ns: U64,
    key: U32,
    work_us: U32,
}

impl Visit {
    /// An arrival that is due `due_ns` after the start of the measured window. `work` is kept in
    /// whole microseconds, up to 71 minutes.
    pub fn new(due_ns: u64, key: Option<u32>, work: Option<Duration>) -> Self {
        let micros = |work: Duration| u32::try_from(work.as_micros()).unwrap_or(ABSENT);
        let work_us = work.map_or(ABSENT, |work| micros(work).min(ABSENT - 1));
        Self { due_ns: due_ns.into(), key: key.unwrap_or(ABSENT).into(), work_us: work_us.into() }
    }

    /// Its scheduled start, in nanoseconds after the start of the measured window.
    pub const fn due_ns(self) -> u64 {
        self.due_ns.get()
    }

    /// The number of its key; `None` if the workload picks one.
    pub fn key(self) -> Option<u32> {
        Some(self.key.get()).filter(|key| *key != ABSENT)
    }

    /// Its work under the lock; `None` if the workload decides.
    pub fn work(self) -> Option<Duration> {
        let work_us = Some(self.work_us.get()).filter(|work_us| *work_us != ABSENT)?;
        Some(Duration::from_micros(work_us.into()))
    }

    /// The same arrival at another time.
    #[must_use]
    pub fn at(self, due_ns: u64) -> Self {
        Self { due_ns: due_ns.into(), ..self }
    }
}

/// Arrivals in the order of their times. The index of each is its number.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Visits(Vec<Visit>);

impl Visits {
    /// Sorts `visits` by their times.
    pub fn sorted(mut visits: Vec<Visit>) -> Self {
        visits.sort_unstable_by_key(|visit| (visit.due_ns(), visit.key(), visit.work()));
        Self(visits)
    }

    /// The arrival with this `number`.
    pub fn numbered(&self, number: u64) -> Option<Visit> {
        self.0.get(usize::try_from(number).ok()?).copied()
    }

    /// The arrivals of each second that has any.
    pub fn seconds(&self) -> impl Iterator<Item = &[Visit]> {
        self.0.chunk_by(|one, next| one.due_ns() / SECOND_NS == next.due_ns() / SECOND_NS)
    }

    /// The records of all arrivals, which [`Self::open`] reads from a file.
    pub fn records(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// Reads a file of records.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = regular_file::open(path)?;
        let count = file.metadata()?.len().div_ceil(size_of::<Visit>() as u64);
        Self::read(file, count)
    }

    /// Reads `count` records.
    pub(super) fn read(mut from: impl Read, count: u64) -> io::Result<Self> {
        let invalid = |problem| io::Error::new(ErrorKind::InvalidData, problem);
        let count = usize::try_from(count).ok().filter(|count| *count <= VISITS_MAX);
        let count = count.ok_or_else(|| invalid("too many arrivals"))?;

        let mut visits = vec![Visit::new_zeroed(); count];
        from.read_exact(visits.as_mut_bytes())?;
        if !visits.is_sorted_by_key(|visit| visit.due_ns()) {
            return Err(invalid("the arrivals are not in order"));
        }
        Ok(Self(visits))
    }
}

impl Deref for Visits {
    type Target = [Visit];

    fn deref(&self) -> &[Visit] {
        &self.0
    }
}

impl std::fmt::Debug for Visits {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} arrivals", self.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_keeps_times_keys_and_work() {
        let work = Duration::from_micros(1_500);
        let visits =
            Visits::sorted(vec![Visit::new(9, None, Some(work)), Visit::new(2, Some(7), None)]);
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, visits.records()).unwrap();

        let read = Visits::open(file.path()).unwrap();
        let fields: Vec<_> = read.iter().map(|it| (it.due_ns(), it.key(), it.work())).collect();
        assert_eq!(fields, [(2, Some(7), None), (9, None, Some(work))]);
    }

    #[test]
    fn a_truncated_or_unsorted_file_is_rejected() {
        let records = [Visit::new(9, None, None), Visit::new(2, None, None)];
        let file = tempfile::NamedTempFile::new().unwrap();
        for damaged in [records.as_bytes(), &records.as_bytes()[..20]] {
            std::fs::write(&file, damaged).unwrap();
            assert!(Visits::open(file.path()).is_err());
        }
    }
}
