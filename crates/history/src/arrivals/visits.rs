//! A list of arrivals, and the records in which it is stored.

use std::io::{self, BufRead as _, BufReader, ErrorKind, Read, Write};
use std::ops::Deref;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zerocopy::little_endian::{U32, U64};
use zerocopy::{FromBytes, FromZeros as _, Immutable, IntoBytes, KnownLayout};

use crate::arrivals::service::{Family, Step};
use crate::fs::regular_file;

/// The most arrivals in one list. Each agent holds the whole list, which then takes 160 MB.
pub const VISITS_MAX: usize = 10_000_000;

/// The most locks inside the outermost one of an arrival, and so its most steps.
pub const INNER_LOCKS_MAX: usize = 64;
const STEPS_MAX: usize = 2 * INNER_LOCKS_MAX + 1;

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

    fn order(self) -> impl Ord {
        (self.due_ns(), self.key(), self.work())
    }
}

/// An arrival with its steps. Those of a log, and of a capture with one lock for each request, have none.
#[derive(Debug, Clone)]
pub struct Request {
    /// Its time, its outermost key and all its work.
    pub visit: Visit,
    /// Its acquires and releases, in order.
    pub steps: Vec<Step>,
}

impl Request {
    /// The same request at `due_ns`, with `key` as its outermost. One that takes several locks of a family
    /// keeps its keys, because its client may rely on their order.
    pub(super) fn copy(&self, due_ns: u64, key: Option<u32>) -> Self {
        let mut copy = Self { visit: self.visit.at(due_ns), steps: self.steps.clone() };
        if let ([first, rest @ ..], Some(key)) = (&mut copy.steps[..], key)
            && rest.iter().all(|it| it.key().is_none() || it.family() != first.family())
        {
            first.key = key.into();
            copy.visit = Visit::new(due_ns, Some(key), self.visit.work());
        }
        copy
    }

    /// Takes a `round_trip` from the work that follows each of its steps.
    pub(super) fn shorten(&mut self, round_trip: Duration) {
        let round_trip_us = round_trip.as_micros().try_into().unwrap_or(u32::MAX);
        let before: Duration = self.steps.iter().map(|it| it.work()).sum();
        for step in &mut self.steps {
            step.work_us = step.work_us.get().saturating_sub(round_trip_us).into();
        }

        let after: Duration = self.steps.iter().map(|it| it.work()).sum();
        let work = self.visit.work().map(|all| after + all.saturating_sub(before + round_trip));
        self.visit = Visit::new(self.visit.due_ns(), self.visit.key(), work);
    }
}

/// Arrivals in the order of their times. The index of each is its number.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Visits {
    list: Vec<Visit>,
    /// Sorted by their arrivals.
    steps: Vec<Step>,
    /// The families of its locks, if they are those of a capture.
    pub families: Vec<Family>,
}

/// The line that precedes the records in the file of the agents.
#[derive(Serialize, Deserialize)]
struct Head {
    arrivals: u64,
    steps: u64,
    families: Vec<Family>,
}

impl Visits {
    /// Sorts `visits` by their times.
    pub fn sorted(mut visits: Vec<Visit>) -> Self {
        visits.sort_unstable_by_key(|visit| visit.order());
        Self { list: visits, ..Self::default() }
    }

    /// Sorts `requests` by their times.
    pub fn of_requests(mut requests: Vec<Request>) -> Self {
        requests.sort_by_key(|it| it.visit.order());
        let mut visits = Self::default();
        for (Request { visit, steps }, number) in requests.into_iter().zip(0_u32..) {
            visits.list.push(visit);
            for mut step in steps {
                step.arrival = number.into();
                visits.steps.push(step);
            }
        }
        visits
    }

    /// The same arrivals, with locks of these `families`.
    #[must_use]
    pub fn of_families(self, families: Vec<Family>) -> Self {
        Self { families, ..self }
    }

    /// The arrival with this `number`.
    pub fn numbered(&self, number: u64) -> Option<Visit> {
        self.list.get(usize::try_from(number).ok()?).copied()
    }

    /// The steps of all arrivals.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// The steps of the arrival with this `number`.
    pub fn steps_of(&self, number: u64) -> &[Step] {
        let start = |number| self.steps.partition_point(|it| u64::from(it.arrival.get()) < number);
        &self.steps[start(number)..start(number + 1)]
    }

    /// Each arrival with its steps.
    pub fn requests(&self) -> impl Iterator<Item = Request> {
        let all = self.list.iter().zip(0..);
        all.map(|(visit, number)| Request { visit: *visit, steps: self.steps_of(number).to_vec() })
    }

    /// The arrivals of each second that has any.
    pub fn seconds(&self) -> impl Iterator<Item = &[Visit]> {
        self.list.chunk_by(|one, next| one.due_ns() / SECOND_NS == next.due_ns() / SECOND_NS)
    }

    /// The records of all arrivals, and those of their steps.
    pub fn records(&self) -> [&[u8]; 2] {
        [self.list.as_bytes(), self.steps.as_bytes()]
    }

    /// The line that precedes the [`Self::records`] in the file of the agents.
    pub fn head(&self) -> io::Result<String> {
        let head = Head {
            arrivals: self.len() as u64,
            steps: self.steps.len() as u64,
            families: self.families.clone(),
        };
        Ok(serde_json::to_string(&head)? + "\n")
    }

    /// Writes the file that [`Self::open`] reads.
    pub fn write(&self, mut file: impl Write) -> io::Result<()> {
        file.write_all(self.head()?.as_bytes())?;
        self.records().iter().try_for_each(|records| file.write_all(records))
    }

    /// Reads the file of the agents.
    pub fn open(path: &Path) -> io::Result<Self> {
        let mut file = BufReader::new(regular_file::open(path)?);
        let mut line = String::new();
        file.read_line(&mut line)?;
        let Head { arrivals, steps, families } = serde_json::from_str(&line)?;
        Ok(Self::read(file, arrivals, steps)?.of_families(families))
    }

    /// Reads the records of this many `arrivals` and `steps`.
    pub(super) fn read(mut from: impl Read, arrivals: u64, steps: u64) -> io::Result<Self> {
        let invalid = |problem| io::Error::new(ErrorKind::InvalidData, problem);
        let count = |count, most| {
            let count = usize::try_from(count).ok().filter(|count| *count <= most);
            count.ok_or_else(|| invalid("too many arrivals"))
        };

        let mut list = vec![Visit::new_zeroed(); count(arrivals, VISITS_MAX)?];
        let mut steps = vec![Step::new_zeroed(); count(steps, list.len() * STEPS_MAX)?];
        from.read_exact(list.as_mut_bytes())?;
        from.read_exact(steps.as_mut_bytes())?;
        if !list.is_sorted_by_key(|visit| visit.due_ns()) {
            return Err(invalid("the arrivals are not in order"));
        }
        Ok(Self { list, steps, families: Vec::new() })
    }
}

impl Deref for Visits {
    type Target = [Visit];

    fn deref(&self) -> &[Visit] {
        &self.list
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
        visits.write(&file).unwrap();

        let read = Visits::open(file.path()).unwrap();
        let fields: Vec<_> = read.iter().map(|it| (it.due_ns(), it.key(), it.work())).collect();
        assert_eq!(fields, [(2, Some(7), None), (9, None, Some(work))]);
    }

    #[test]
    fn steps_stay_with_their_arrivals() {
        let request = |due_ns, steps| Request { visit: Visit::new(due_ns, Some(0), None), steps };
        let nested = vec![Step::acquire(0, 0, 0), Step::acquire(5, 1, 30), Step::release(40)];
        let requests = vec![request(9, nested), request(2, vec![Step::acquire(7, 1, 0)])];
        let visits = Visits::of_requests(requests).of_families(vec![Family::default(); 2]);
        let file = tempfile::NamedTempFile::new().unwrap();
        visits.write(&file).unwrap();

        let read = Visits::open(file.path()).unwrap();
        let keys = |number| read.steps_of(number).iter().map(|it| it.key()).collect::<Vec<_>>();
        assert_eq!([keys(0), keys(1)], [vec![Some(7)], vec![Some(0), Some(5), None]]);
        assert_eq!(read, visits);
    }

    #[test]
    fn a_truncated_or_unsorted_file_is_rejected() {
        let records = [Visit::new(9, None, None), Visit::new(2, None, None)];
        let file = tempfile::NamedTempFile::new().unwrap();
        for damaged in [records.as_bytes(), &records.as_bytes()[..20]] {
            let head = b"{\"arrivals\":2,\"steps\":0,\"families\":[]}\n";
            std::fs::write(&file, [head, damaged].concat()).unwrap();
            assert!(Visits::open(file.path()).is_err());
        }
    }
}
