//! Sums up each family of locks in a capture.

use std::cmp::Reverse;

use history::arrivals::profile::{Doubt, Durations, LockFamily, Profile};
use history::arrivals::query::Files;
use itertools::Itertools as _;

use crate::capture::doubt::doubt_of;
use crate::capture::families::Family;
use crate::capture::request::{Fate, Request, percentile_ms};
use crate::capture::{Capture, HOW_TO_CAPTURE};
use crate::error::LogError;
use crate::source::Source;

/// One in this many waits may be mistaken.
const WAITS_PER_OUTLIER: usize = 25;

/// The locks in the captures `files`, one for each node.
pub fn profile(files: &Files) -> Result<Profile, LogError> {
    let capture = Capture::read(&Source::open(files)?, None, None)?;
    let seconds = (capture.span.end - capture.span.start) as f64 / 1e6;
    if seconds <= 0.0 {
        let problem = format!("{} covers no time", capture.file);
        return Err(LogError::new("file", problem, HOW_TO_CAPTURE));
    }

    let of_families = capture.requests.chunk_by(|one, next| one.family == next.family);
    let mut families = of_families.map(|it| sum_up(&capture, it, seconds)).collect_vec();
    families.retain(|family| family.requests > 0);
    families.sort_by_cached_key(|it| {
        let contended = it.waited + it.gave_up;
        let busy = it.hottest_key_busy.unwrap_or(0.0).to_bits();
        (it.hold.is_none(), Reverse((contended, busy, it.requests)), it.key.clone())
    });

    Ok(Profile {
        files: files.names().to_vec(),
        seconds,
        commands: capture.commands,
        unreadable_lines: capture.unreadable,
        read_write_lock_scripts: capture.unsupported,
        families,
    })
}

/// The `requests` of one family, sorted by key.
fn sum_up(capture: &Capture, requests: &[Request], seconds: f64) -> LockFamily {
    let Family { pattern, habits, is_released } =
        &capture.families.all[usize::from(requests[0].family)];
    let count = |fate| requests.iter().filter(|it| it.fate == fate).count() as u64;
    let arrivals = || requests.iter().filter(|it| it.is_arrival());
    let acquired = || arrivals().filter(|it| it.fate != Fate::Denied);
    let acquisitions = acquired().count() as u64;
    let denied_tries = habits.denials / habits.nodes() as u64;

    // A request cannot have given up if others have waited for longer than the capture goes on.
    let longest_wait_us = longest_wait_us(requests);
    let has_given_up = |it: &&Request| {
        it.fate == Fate::Denied && it.asked_us + i64::from(longest_wait_us) <= capture.span.end
    };
    let doubt = doubt_of(habits, requests);
    let sees_retries = doubt != Some(Doubt::Retries);
    let denied = if sees_retries { count(Fate::Denied) } else { denied_tries };
    let gave_up =
        if sees_retries { requests.iter().filter(has_given_up).count() as u64 } else { denied };

    let lease_ms = median(habits.leases_ms.clone());
    let fixed_lease_ms = lease_ms.filter(|_| habits.renewals == 0);
    let by_key = || requests.chunk_by(|one, next| one.key == next.key);
    let busiest_us = by_key().map(|own| held_us(own, fixed_lease_ms)).max().unwrap_or(0);

    LockFamily {
        key: pattern.clone(),
        client: habits.client(),
        release_by: habits.release_by(),
        has_separate_lease: 2 * habits.separate_leases > acquisitions,
        nodes: habits.nodes(),
        instances: Some(habits.processes.len()).filter(|count| *count > 0),
        keys: by_key().count() as u64,
        requests: acquisitions + denied,
        rate: (acquisitions + denied) as f64 / seconds,
        acquisitions,
        waited: acquired().filter(|it| it.wait_us > 0 && sees_retries).count() as u64,
        gave_up,
        hold: durations(requests.iter().filter_map(Request::hold_us).collect()),
        wait: durations(acquired().map(|it| it.wait_us).collect())
            .filter(|_| sees_retries && *is_released),
        hottest_key_busy: is_released.then(|| (busiest_us as f64 / 1e6 / seconds).min(1.0)),
        lease_ms,
        is_renewed: habits.renewals > 0,
        retry_delay: habits.retry_delay().filter(|_| sees_retries),
        wakes_waiters: habits.wakes_waiters() && sees_retries,
        neared_lease: count(Fate::ReleasedNarrowly),
        outlasted_lease: count(Fate::ReleasedLate),
        expired_unreleased: count(Fate::Expired),
        began_earlier: count(Fate::Earlier),
        unfinished: count(Fate::Open) + denied - gave_up,
        longest_wait_ms: f64::from(longest_wait_us) / 1e3,
        doubt,
    }
}

/// The longest wait among `requests`, without the few that may be two requests of one thread.
fn longest_wait_us(requests: &[Request]) -> u32 {
    let waits = requests.iter().map(|it| it.wait_us).filter(|wait_us| *wait_us > 0);
    let sorted = waits.sorted_unstable().collect_vec();
    sorted.iter().rev().nth(sorted.len() / WAITS_PER_OUTLIER).copied().unwrap_or(0)
}

/// The time for which the `requests` of one key kept others out.
fn held_us(requests: &[Request], lease_ms: Option<i64>) -> i64 {
    let longest_us = lease_ms.map_or(i64::MAX, |lease_ms| lease_ms.saturating_mul(1_000));
    requests.iter().map(|it| i64::from(it.hold_us).min(longest_us)).sum()
}

fn median<T: Ord + Copy>(mut values: Vec<T>) -> Option<T> {
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}

fn durations(mut micros: Vec<u32>) -> Option<Durations> {
    micros.sort_unstable();
    let sum: u64 = micros.iter().copied().map(u64::from).sum();
    Some(Durations {
        p50_ms: percentile_ms(&micros, 50)?,
        p99_ms: percentile_ms(&micros, 99)?,
        max_ms: percentile_ms(&micros, 100)?,
        mean_ms: sum as f64 / micros.len() as f64 / 1e3,
        count: micros.len() as u64,
    })
}
