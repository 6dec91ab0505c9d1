//! Finds the requests that a lock treats differently from the others: a class that starves, and
//! those that wait for a free key because enough other keys are held.

use itertools::Itertools as _;

use crate::check::account::levels::{Change, Level};
use crate::check::account::sample::{self, Request};
use crate::check::account::tally::Fastest;
use crate::metrics::account::evidence::Starved;

/// The fewest requests from which a class is judged.
const CLASS_MIN: f64 = 4.0;
/// A class starves if this share of it times out or is late,
const STARVED_SHARE_MIN: f64 = 0.5;
/// if the other class fares this many times better, and holds the keys this many times as long,
const UNEQUAL_FACTOR: f64 = 5.0;
/// and if it waits for this many holds of the others. A fair lock makes it wait for about one.
const OVERTAKING_HOLDS: f64 = 3.0;

/// A number of holders is a limit if this share of the waiting for free keys happens at it,
const AT_LIMIT_SHARE_MIN: f64 = 0.7;
/// and if it is exceeded for at most this share of the time, as the clients see it.
const ABOVE_LIMIT_SHARE_MAX: f64 = 0.03;
/// Acquires queue for such a limit if they take this many times as long as a call needs.
const QUEUED_FACTOR: f64 = 4.0;

/// The readers or the writers among `requests`, if they starve.
pub(super) fn starved(requests: &[Request]) -> Option<Starved> {
    let class = |shared: bool| requests.iter().filter(move |it| it.shared == shared);
    let missed = |shared: bool| sample::mean(class(shared).filter(|it| it.missed));

    [true, false].into_iter().find_map(|writers| {
        let own = sample::mean(class(!writers));
        let others = sample::mean(class(writers));
        let share = missed(!writers).count / own.count;
        let is_starved = own.count.min(others.count) >= CLASS_MIN
            && share
                >= STARVED_SHARE_MIN.max(UNEQUAL_FACTOR * missed(writers).count / others.count)
            && others.count * others.work_us >= UNEQUAL_FACTOR * own.count * own.work_us
            && missed(!writers).key_held_us >= OVERTAKING_HOLDS * others.work_us;

        let served = sample::mean(class(!writers).filter(|it| it.acquired)).count;
        is_starved.then_some(Starved { writers, requests: own.count, served, missed_share: share })
    })
}

/// The number of holders at which the `running` requests queued for free keys, if there is one. It
/// takes every request to count them, and not a sample.
pub(super) fn holder_limit(running: &[Request], fastest: &Fastest) -> Option<u32> {
    let mean = sample::mean(running);
    let call_us = mean.release_us.max(fastest.acquire.micros()?);
    if mean.unopposed_us < QUEUED_FACTOR * call_us || running.iter().any(|it| it.time.count > 1.0) {
        return None;
    }

    let levels = levels(running);
    let limit = levels.iter().position_max_by(|one, other| one.waited.total_cmp(&other.waited))?;
    let waited: f64 = levels.iter().map(|level| level.waited).sum();
    let time: f64 = levels.iter().map(|level| level.time).sum();
    let above: f64 = levels[limit + 1..].iter().map(|level| level.time).sum();

    let keys = running.iter().map(|request| request.key).unique().count();
    let is_limit = (1..keys).contains(&limit)
        && levels[limit].waited >= AT_LIMIT_SHARE_MIN * waited
        && above <= ABOVE_LIMIT_SHARE_MAX * time;
    if is_limit { u32::try_from(limit).ok() } else { None }
}

/// The time at each number of holders, and the waiting for free keys meanwhile.
fn levels(running: &[Request]) -> Vec<Level> {
    let waits = running.iter().filter(|request| request.time.unopposed_us > 0.0).flat_map(|it| {
        [(it.wait_from, 1), (it.wait_to, -1)].map(|(at, waiting)| Change {
            at: at as f64,
            waiting,
            active: 0,
        })
    });
    let holds = running.iter().filter_map(Request::hold).flat_map(|hold| {
        [(hold.start, 1), (hold.end, -1)].map(|(at, active)| Change {
            at: at as f64,
            waiting: 0,
            active,
        })
    });
    Level::all(waits.chain(holds))
}
