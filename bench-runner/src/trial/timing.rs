//! When a trial starts, measures and ends.

use std::time::Duration;

use strategies::clock::Moment;

use crate::trial::monitor::Timetable;
use crate::trial::spec::TrialSpec;

/// From the order to start until the start, so that every agent has read it.
const HEAD_START: Duration = Duration::from_millis(50);

/// What the last answer to a caller who gives up may take.
const LAST_ANSWER: Duration = Duration::from_millis(100);

/// What agents may take, after the last operation, to put everything on disk; a busy machine takes its time.
const GRACE: Duration = Duration::from_secs(3);

/// Long enough for a caller that began to wait at the very end and for its last answer, short enough to end on time.
pub(crate) fn drain(job: &TrialSpec) -> Duration {
    let patience = job.cell.lock.patience;
    patience.clamp(Duration::from_millis(200), Duration::from_secs(1)) + LAST_ANSWER
}

pub(crate) fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

pub(crate) fn timetable(job: &TrialSpec) -> Timetable {
    starting_at(job, Moment::now() + HEAD_START)
}

pub(crate) fn starting_at(job: &TrialSpec, start: Moment) -> Timetable {
    let window_start = start + job.warmup;
    let window_end = window_start + job.measure;
    let driver = job
        .cell
        .strategy
        .driver()
        .map_or(Duration::ZERO, |_| job.cell.lock.patience + 2 * strategies::program::GRACE);
    Timetable {
        start,
        window_start,
        window_end,
        deadline: window_end + drain(job) + GRACE + driver,
    }
}
