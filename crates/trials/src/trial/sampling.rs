//! Chooses when to read the server counters. An operation that is in flight during a reading is
//! only partly counted, which distorts the cost per operation at low rates.

use agents::agent::protocol::Assignment;
use generator::schedule::Schedule;

use crate::trial::monitor::Timetable;

/// With this many operations in a trial, the partly counted ones are negligible, so no idle moments
/// are sought.
const MANY: usize = 1_000;

/// The longest time by which a reading of the counters precedes the next operation. A reading must
/// finish within this time, even on a busy host.
const LEAD_NS: u64 = 250_000_000;

/// Returns `timetable` with the start and end of its window moved to nearby gaps between scheduled
/// operations. Use the result only to time the readings.
pub(crate) fn at_idle_moments(timetable: Timetable, assignment: &Assignment) -> Timetable {
    let Timetable { start, mut window_start, mut window_end, .. } = timetable;

    let schedules = (0..assignment.clients.instances).filter_map(|it| Schedule::of(assignment, it));
    let mut due: Vec<u64> =
        schedules.flatten().take(MANY).map(|arrival| start.0 + arrival.due).collect();
    if (1..MANY).contains(&due.len()) {
        due.extend([0, window_end.0]);
        due.sort_unstable();

        // A gap qualifies if it is at least half as long as the average. Its idle moment is shortly
        // before the operation that ends it.
        let mean_gap = (window_end.0 - start.0) / due.len() as u64;
        let gaps = due.windows(2).filter(|pair| pair[1] - pair[0] >= mean_gap / 2);
        let max_shift = assignment.measure_ns / 4;
        let lead = LEAD_NS.min(max_shift / 2);
        let idle = gaps.map(|pair| pair[1] - lead.min((pair[1] - pair[0]) / 4));

        for end in [&mut window_start, &mut window_end] {
            let near = idle.clone().filter(|at| at.abs_diff(end.0) <= max_shift);
            end.0 = near.min_by_key(|at| at.abs_diff(end.0)).unwrap_or(end.0);
        }
    }
    Timetable { window_start, window_end, ..timetable }
}
