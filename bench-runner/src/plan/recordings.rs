//! The logs that this process has read.
//!
//! A cell names its recording by its digest, because the released `Scenario` and `Plan` have no
//! field for the rows. They are kept here, so that a log is read once for all variants of a
//! scenario, and not at all if a saved run has its recording.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use anyhow::Context as _;
use results::internal::arrivals::{Query, Recording, Traffic};
use traffic::internal::log::{self, LogError, Reading};

use crate::plan::{Cell, Plan};

static KNOWN: Mutex<Vec<Known>> = Mutex::new(Vec::new());

struct Known {
    reading: Arc<Reading>,
    origin: Origin,
}

/// Where a recording came from.
#[derive(PartialEq)]
enum Origin {
    /// A saved run. Its recording applies whatever has become of the log.
    Run,
    /// The log, as it was when it was last modified at this time.
    Log(Option<SystemTime>),
}

fn known() -> MutexGuard<'static, Vec<Known>> {
    KNOWN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads the log of `query`, unless its recording is known.
pub(crate) fn read(query: &Query) -> Result<Arc<Reading>, LogError> {
    let origin = Origin::Log(std::fs::metadata(&query.file).and_then(|it| it.modified()).ok());
    let mut known = known();
    let applies = |it: &&Known| {
        it.reading.recording.query == *query && (it.origin == Origin::Run || it.origin == origin)
    };
    if let Some(found) = known.iter().find(applies) {
        return Ok(Arc::clone(&found.reading));
    }

    let reading = Arc::new(log::read(query)?);
    known.push(Known { reading: Arc::clone(&reading), origin });
    Ok(reading)
}

/// Makes the recordings in the directory of a saved `run` stand for their logs.
pub(crate) fn adopt(run: &Path) -> anyhow::Result<()> {
    for path in Recording::files_of(run) {
        let recording = Recording::open(&path).with_context(|| {
            format!("{} is damaged; delete it to read the log again", path.display())
        })?;

        let mut known = known();
        known.retain(|it| it.reading.recording.query != recording.query);
        let reading = Arc::new(Reading { recording, description: Vec::new() });
        known.push(Known { reading, origin: Origin::Run });
    }
    Ok(())
}

/// Every reading that gave the recording of `traffic`.
fn readings_of(traffic: &Traffic) -> Vec<Arc<Reading>> {
    let known = known();
    let readings = known.iter().map(|it| &it.reading);
    readings.filter(|it| Some(&it.recording.summary) == traffic.recording()).cloned().collect()
}

impl Cell {
    /// What was read from the log that it replays, if any.
    pub(crate) fn reading(&self) -> Option<Arc<Reading>> {
        readings_of(&self.traffic()?).into_iter().next()
    }
}

impl Plan {
    /// What was read from the logs that its cells replay.
    pub(crate) fn readings(&self) -> Vec<Arc<Reading>> {
        let mut readings: Vec<Arc<Reading>> = Vec::new();
        for reading in self.cells.iter().filter_map(Cell::traffic).flat_map(|it| readings_of(&it)) {
            if !readings.iter().any(|earlier| Arc::ptr_eq(earlier, &reading)) {
                readings.push(reading);
            }
        }
        readings
    }
}
