//! One window of a log, without personal data, and its file in a run directory.
//!
//! The file is in `replays/`. It has the line `LBREPL01`, a line of JSON with the query, the
//! summary, the notes and counts of the whole log, and then one zstd frame of records, sorted by time.
//! A record has three little-endian numbers: 8 bytes of nanoseconds after the start of the window, 4
//! of the number of the key, and 4 of the work in microseconds. `0xffffffff` is no key or no work.
//!
//! A recording whose rows have steps begins with `LBREPL02`, and its frame goes on with those. Each has four
//! numbers of 4 bytes: its row, its key or `0xffffffff` for a release, its family, and the work before it.

use std::fs;
use std::io::{self, BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use serde::{Deserialize, Serialize};

use crate::arrivals::earlier::Earlier;
use crate::arrivals::profile::Misreading;
use crate::arrivals::query::Query;
use crate::arrivals::scaling::popularity::WholeLog;
use crate::arrivals::scaling::service::Service;
use crate::arrivals::scaling::users::Users;
use crate::arrivals::service::Family;
use crate::arrivals::visits::{Request, Visit, Visits};
use crate::fs::{atomic_file, regular_file};

const FOLDER: &str = "replays";
const EXTENSION: &str = "lbr";
/// The first line of a recording without steps, and of one with them.
const MAGICS: [&str; 2] = ["LBREPL01\n", "LBREPL02\n"];
/// The most bytes of the two lines before the records.
const HEAD_MAX: u64 = 1 << 20;
/// Chance changes a smaller count of rows by about a fifth or more.
const HOTTEST_ROWS_MIN: u64 = 30;

/// The share of the halves of a recording that get a hold longer than all of its own.
const UNSEEN_CHANCE: f64 = 0.25;

/// The arrivals in one window of a log.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Recording {
    /// What was read.
    pub query: Query,
    /// Its size and its peak.
    pub summary: Summary,
    /// The messages that every result of a replay carries, such as that its times were spread.
    pub notes: Vec<String>,
    /// The log around the window. The recordings of 0.5.0 lack it, and keep that release's rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub whole_log: Option<WholeLog>,
    /// Whether its work is the holds that a server saw, which include round trips.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_holds: bool,
    /// The rows before the window; `None` if they are not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier: Option<Earlier>,
    /// The rows. Keys are numbered from 0, the most frequent first.
    #[serde(skip)]
    pub rows: Visits,
    /// The number of their steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    steps: Option<u64>,
    #[serde(skip)]
    derived: Derived,
}

/// What follows from the other fields, once a scale needs it.
#[derive(Debug, Default)]
struct Derived {
    users: OnceLock<Users>,
    service: OnceLock<Service>,
}

impl PartialEq for Derived {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// What a cell says about the recording that it replays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The digest of the rows and the window, which names the file of the recording.
    pub id: String,
    /// The number of rows.
    pub rows: u64,
    /// The length of the window in milliseconds.
    pub window_ms: u64,
    /// The most rows in one second of the window.
    pub peak: u64,
    /// The number of different keys; `None` if the log has no keys.
    pub keys: Option<u32>,
    /// The number of rows of the most frequent key; `None` if the log has no keys.
    pub hottest: Option<u64>,
    /// Whether any row has its own work.
    pub has_work: bool,
    /// Whether another window of the log has clearly more rows for one key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_harder_window: bool,
    /// Why the rows of a capture support no answer, if they do not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub misreading: Option<Box<Misreading>>,
    /// The families of the locks of a capture.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub families: Vec<Family>,
}

impl Summary {
    /// The length of the window.
    pub const fn window(&self) -> Duration {
        Duration::from_millis(self.window_ms)
    }

    /// The rows of its hottest key, if they are too few to tell how hot more users would make it.
    pub fn too_few_rows(&self) -> Option<u64> {
        // An inner lock of a capture has the rows of many outer keys.
        let of_families =
            self.families.iter().filter_map(|it| Some(u64::from(it.hottest.first()?.1)));
        of_families.chain(self.hottest).max().filter(|rows| *rows < HOTTEST_ROWS_MIN)
    }
}

impl Recording {
    /// The recording of `rows`, whose times are below `window`. Either none of them has a key, or
    /// all have, numbered from 0 in descending order of frequency.
    pub fn new(query: Query, window: Duration, rows: Visits, notes: Vec<String>) -> Self {
        let window_ms = u64::try_from(window.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX);
        let inner = rows.steps().iter().filter_map(|step| step.key());
        let keys = rows.iter().filter_map(|row| row.key()).chain(inner).max().map(|last| last + 1);
        let hottest = rows.iter().filter(|row| row.key() == Some(0)).count() as u64;

        let summary = Summary {
            id: id_of(&rows, window_ms),
            rows: rows.len() as u64,
            window_ms,
            peak: rows.seconds().map(|second| second.len() as u64).max().unwrap_or(0),
            keys,
            hottest: keys.and(Some(hottest)),
            has_work: rows.iter().any(|row| row.work().is_some()),
            has_harder_window: false,
            misreading: None,
            families: rows.families.clone(),
        };
        Self {
            query,
            summary,
            notes,
            whole_log: Some(WholeLog::default()),
            has_holds: false,
            earlier: None,
            steps: Some(rows.steps().len() as u64).filter(|count| *count > 0),
            rows,
            derived: Derived::default(),
        }
    }

    /// A random half of its rows, which keep the numbers of their keys; `None` if no row is left. At twice the
    /// scale, it differs from this recording as much as that differs from the traffic that it is a sample of.
    ///
    /// A sample lacks the holds that are too rare for it, so some halves get one that is longer than any row's.
    pub fn half(&self, seed: u64) -> Option<Self> {
        let mut random = SplitMix64::seed_from_u64(seed);
        let mut rows: Vec<_> = self.rows.requests().filter(|_| random.random()).collect();
        let Request { visit, steps } = rows.choose(&mut random)?.clone();
        // Two rows at the same moment would be taken for a rush.
        let due_ns = random.random_range(0..=self.rows.last()?.due_ns());
        if random.random_bool(UNSEEN_CHANCE) {
            let longer = self.unseen_work().map(|it| Visit::new(due_ns, visit.key(), Some(it)));
            rows.extend(longer.map(|visit| Request { visit, steps }));
        }

        let rows = Visits::of_requests(rows).of_families(self.rows.families.clone());
        Some(Self {
            whole_log: self.whole_log.clone(),
            has_holds: self.has_holds,
            ..Self::new(self.query.clone(), self.summary.window(), rows, Vec::new())
        })
    }

    /// The typical work beyond the longest, by Hill's estimate of the tail from the longest √n of n rows.
    fn unseen_work(&self) -> Option<Duration> {
        let mut works: Vec<_> = self.rows.iter().filter_map(|row| row.work()).collect();
        let rank = works.len().checked_sub(works.len().isqrt() + 1)?;
        let (_, threshold, tail) = works.select_nth_unstable(rank);
        let excess: f64 = tail.iter().map(|work| work.div_duration_f64(*threshold).ln()).sum();
        let longest = tail.iter().max()?.as_secs_f64();
        Duration::try_from_secs_f64(longest * (excess / tail.len() as f64).exp()).ok()
    }

    /// The work that this `share` of the rows with work, from 0 to 1, does not exceed.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a rank")]
    pub fn work_at(&self, share: f64) -> Option<Duration> {
        let mut works: Vec<_> = self.rows.iter().filter_map(|row| row.work()).collect();
        let rank = (works.len().checked_sub(1)? as f64 * share).ceil() as usize;
        Some(*works.select_nth_unstable(rank).1)
    }

    /// The most keys that further users add to those of the log, up to this `scale`.
    pub fn new_keys(&self, scale: f64) -> u64 {
        self.service().map_or_else(|| self.users().new_keys(scale), |it| it.new_keys(scale))
    }

    pub(super) fn users(&self) -> &Users {
        let users = || Users::of(&self.rows, self.window_ns(), self.whole_log.as_ref());
        self.derived.users.get_or_init(users)
    }

    /// Its requests by their outermost family, if they have steps.
    pub(super) fn service(&self) -> Option<&Service> {
        let service = || Service::of(&self.rows, self.window_ns());
        self.steps.map(|_| self.derived.service.get_or_init(service))
    }

    fn window_ns(&self) -> u64 {
        self.summary.window_ms.max(1).saturating_mul(1_000_000)
    }

    /// Saves it in the directory of a `run`. Two queries may give the same rows, so a file is named
    /// after both.
    pub fn save(&self, run: &Path) -> io::Result<()> {
        let folder = run.join(FOLDER);
        fs::create_dir_all(&folder)?;
        let query = crc32c::crc32c(&serde_json::to_vec(&self.query)?);
        let path = folder.join(format!("{}-{query:08x}.{EXTENSION}", self.summary.id));

        atomic_file::write_with(&path, |file| self.write(file).map(|()| true))
    }

    /// Its file in Base64.
    pub fn to_base64(&self) -> io::Result<String> {
        let mut file = Vec::new();
        self.write(&mut file)?;
        Ok(BASE64_STANDARD.encode(file))
    }

    /// The place of a further recording with this `number`, relative to the directory of a run.
    pub fn place_of(number: usize) -> PathBuf {
        Path::new(FOLDER).join(format!("{number}.{EXTENSION}"))
    }

    fn write(&self, mut file: impl io::Write) -> io::Result<()> {
        let magic = MAGICS[usize::from(self.steps.is_some())];
        writeln!(file, "{magic}{}", serde_json::to_string(self)?)?;
        let mut encoder = zstd::Encoder::new(file, 1)?;
        self.rows.records().iter().try_for_each(|records| encoder.write_all(records))?;
        encoder.finish().map(drop)
    }

    /// The files of the recordings that are saved in the directory of a `run`.
    pub fn files_of(run: &Path) -> Vec<PathBuf> {
        let entries = fs::read_dir(run.join(FOLDER)).into_iter().flatten().flatten();
        let paths = entries.map(|entry| entry.path());
        paths.filter(|path| path.extension().is_some_and(|it| it == EXTENSION)).collect()
    }

    /// Reads the recording with this `id` from the directory of a `run`.
    pub fn of_run(run: &Path, id: &str) -> io::Result<Self> {
        let has_id = |path: &PathBuf| {
            path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(id))
        };
        let path = Self::files_of(run).into_iter().find(has_id).ok_or_else(|| {
            io::Error::new(ErrorKind::NotFound, format!("{FOLDER}/ has no recording {id}"))
        })?;
        Self::open(&path)
    }

    /// Reads a saved recording, and verifies its digest.
    pub fn open(path: &Path) -> io::Result<Self> {
        let invalid = |problem| io::Error::new(ErrorKind::InvalidData, problem);
        let mut file = BufReader::new(regular_file::open(path)?);
        let mut head = file.by_ref().take(HEAD_MAX);

        let mut line = String::new();
        head.read_line(&mut line)?;
        if !MAGICS.contains(&line.as_str()) {
            return Err(invalid("not a recording of this version of lockbench"));
        }
        line.clear();
        head.read_line(&mut line)?;
        let mut recording: Self = serde_json::from_str(&line)?;

        let Summary { id, rows, window_ms, families, .. } = &recording.summary;
        let records = zstd::Decoder::with_buffer(file)?;
        let rows = Visits::read(records, *rows, recording.steps.unwrap_or(0))?;
        recording.rows = rows.of_families(families.clone());
        if id_of(&recording.rows, *window_ms) != *id {
            return Err(invalid("the rows do not match their digest"));
        }
        Ok(recording)
    }
}

fn id_of(rows: &Visits, window_ms: u64) -> String {
    let records = rows.records().into_iter().fold(0, crc32c::crc32c_append);
    let digest = crc32c::crc32c_append(records, &window_ms.to_le_bytes());
    format!("{digest:08x}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arrivals::query::Files;
    use crate::arrivals::visits::SECOND_NS;

    fn recording() -> Recording {
        let row = |tenths: u64, key| Visit::new(tenths * SECOND_NS / 10, Some(key), None);
        let rows = Visits::sorted(vec![row(1, 0), row(12, 1), row(15, 0), row(19, 0), row(25, 2)]);
        let query = Query { file: Files::One("orders.csv".to_owned()), ..Query::default() };
        Recording::new(query, Duration::from_secs(3), rows, vec!["a note".to_owned()])
    }

    #[test]
    fn the_summary_has_the_peak_and_the_keys() {
        let Summary { rows, window_ms, peak, keys, hottest, has_work, .. } = recording().summary;
        assert_eq!((rows, window_ms, peak), (5, 3_000, 3));
        assert_eq!((keys, hottest, has_work), (Some(3), Some(3), false));
    }

    #[test]
    fn the_rows_of_an_inner_lock_can_be_enough() {
        let mut summary = recording().summary;
        assert_eq!(summary.too_few_rows(), Some(3));
        summary.families = vec![Family { hottest: vec![(7, 279)], ..Family::default() }];
        assert_eq!(summary.too_few_rows(), None);
    }

    #[test]
    fn a_saved_recording_opens_whole_and_a_damaged_one_does_not() {
        let run = tempfile::tempdir().unwrap();
        let recording = recording();
        recording.save(run.path()).unwrap();
        assert_eq!(Recording::of_run(run.path(), &recording.summary.id).unwrap(), recording);

        let file = &Recording::files_of(run.path())[0];
        let mut bytes = fs::read(file).unwrap();
        let window = bytes.windows(4).position(|it| it == b"3000").unwrap();
        bytes[window] = b'4';
        fs::write(file, bytes).unwrap();
        let error = Recording::open(file).unwrap_err();
        assert_eq!(error.to_string(), "the rows do not match their digest");
    }
}
