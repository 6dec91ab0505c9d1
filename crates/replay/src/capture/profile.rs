//! Sums up each family of locks in a capture.

use std::cmp::Reverse;

use history::arrivals::profile::{
    Check, Client, Doubt, Durations, LockFamily, NestedBy, Nesting, Profile,
};
use history::arrivals::query::Files;
use itertools::Itertools as _;

use crate::capture::families::Family;
use crate::capture::proof::{self, Waiting};
use crate::capture::request::{Fate, Request, longest_wait_us, percentile_ms};
use crate::capture::retries::Rule;
use crate::capture::{Capture, HOW_TO_CAPTURE};
use crate::error::LogError;
use crate::source::Source;

/// One in this many calls may be unexplained or of an unknown meaning, and hardly changes a figure.
pub(super) const CALLS_PER_DOUBT: u64 = 50;

/// The locks in the captures `files`, one for each node.
pub fn profile(files: &Files) -> Result<Profile, LogError> {
    let source = Source::open(files)?;
    let capture = Capture::read(&source, None, None)?;
    let seconds = capture.coverage.seconds();
    if seconds <= 0.0 {
        let problem = format!("{} covers no time", source.name);
        return Err(LogError::new("file", problem, HOW_TO_CAPTURE));
    }

    let of_families = capture.requests.chunk_by(|one, next| one.family == next.family);
    let families = of_families.map(|requests| sum_up(&capture, requests));
    let mut families = families.filter(|it| it.1 != Kind::Data).map(|it| it.0).collect_vec();
    families.sort_by_cached_key(|it| {
        let contended = it.waited + it.gave_up;
        let busy = it.hottest_key_busy.unwrap_or(0.0).to_bits();
        (it.hold.is_none(), Reverse((contended, busy, it.requests)), it.key.clone())
    });

    Ok(Profile {
        files: files.names().to_vec(),
        seconds,
        commands: capture.counts.commands,
        unreadable_lines: capture.counts.unreadable,
        read_write_lock_scripts: capture.counts.unsupported,
        scripts_without_commands: capture.counts.unseen,
        nestings: nestings(&capture, &families),
        families,
    })
}

/// How the `locks` of `capture` nest.
fn nestings(capture: &Capture, locks: &[LockFamily]) -> Vec<Nesting> {
    let nesting = |((outer, inner, by), requests): ((u16, u16, NestedBy), u64)| {
        let [outer, inner] = [outer, inner].map(|index| {
            let name = &capture.families[usize::from(index)].pattern;
            locks.iter().find(|it| it.key == *name && it.hold.is_some())
        });
        Some(Nesting {
            outer: outer?.key.clone(),
            inner: inner?.key.clone(),
            requests,
            per_hold: requests as f64 / outer?.hold?.count as f64,
            by,
        })
    };
    let all = capture.nestings().filter_map(nesting);
    all.sorted_by_key(|it| (Reverse(it.requests), it.outer.clone(), it.inner.clone(), it.by))
        .collect()
}

/// What the keys of a family are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Lock,
    /// They are set if absent, and never released.
    Marker,
    Data,
}

/// The figures of the `requests` of one family, and why they may be wrong.
pub(super) fn sum_up(capture: &Capture, requests: &[Request]) -> (LockFamily, Kind) {
    let (rule, retries) = &capture.retries[usize::from(requests[0].family)];
    // Only a request that gave up can be mistaken for a part of another.
    let denied = requests.iter().filter(|it| it.fate == Fate::Denied).count();
    let longest_wait_us = longest_wait_us(requests, denied / 4);
    // A request cannot have given up if others have waited for longer than the capture goes on.
    let end_us = capture.coverage.span().end - i64::from(longest_wait_us);
    let mut family = figures(capture, requests, end_us);
    family.longest_wait_ms = f64::from(longest_wait_us) / 1e3;

    let Check { calls, unexplained, .. } = family.check;
    let is_unexplained = CALLS_PER_DOUBT * unexplained > calls;
    let is_data = capture.families[usize::from(requests[0].family)].habits.look_like_data();
    let kind = match family.hold {
        _ if is_data && (is_unexplained || family.waited + family.gave_up == 0) => Kind::Data,
        Some(_) => Kind::Lock,
        None if is_unexplained || family.requests == 0 => Kind::Data,
        None => Kind::Marker,
    };
    if is_unexplained {
        let doubt = Some(Doubt::Unexplained);
        let unknown =
            LockFamily { hold: None, wait: None, hottest_key_busy: None, doubt, ..family };
        return (unknown, kind);
    }
    if family.hold.is_none() {
        return (family, kind);
    }

    if let Some((waiting, comparison, fits)) = proof::waiting(&family, requests, retries, end_us) {
        match waiting {
            Waiting::Polling(delay) => family.retry_delay = Some(delay),
            Waiting::Notified(_) => family.wakes_waiters = true,
        }
        family.check.replay = Some(comparison);
        family.doubt = (!fits).then_some(Doubt::Mismatch);
    }
    // An inner lock is asked for when the outer one changes hands.
    let is_mostly_inner = || {
        let own = requests[0].family;
        let inner = capture.nested_families();
        let inner = inner
            .filter(|(outer, inner, by)| *inner == own || *outer == own && *by == NestedBy::Call);
        2 * inner.count() > requests.len()
    };
    if *rule == Rule::Unknown && CALLS_PER_DOUBT * family.gave_up > family.requests {
        (family.doubt, family.wait) = (Some(Doubt::Retries), None);
    } else if family.client == Client::Spring && family.waited > 0
        || !is_mostly_inner()
            && proof::has_local_queue(&family, requests, capture.coverage.seconds())
    {
        // Spring always has such a queue, and a busy host can blur its trace.
        family.doubt = Some(Doubt::LocalQueue);
    }
    (family, kind)
}

/// What the `requests` of one family show by themselves. Those after `end_us` may still have been waiting.
pub(super) fn figures(capture: &Capture, requests: &[Request], end_us: i64) -> LockFamily {
    let Family { pattern, habits } = &capture.families[usize::from(requests[0].family)];
    let seconds = capture.coverage.seconds();
    let count = |fate| requests.iter().filter(|it| it.fate == fate).count() as u64;
    let acquired = || requests.iter().filter(|it| it.has_acquired());
    let acquisitions = acquired().count() as u64;
    let denied = count(Fate::Denied);
    let gave_up = requests.iter().filter(|it| it.fate == Fate::Denied && it.asked_us <= end_us);
    let gave_up = gave_up.count() as u64;

    let hold = durations(requests.iter().filter_map(Request::hold_us).collect());
    let by_key = || requests.chunk_by(|one, next| one.key == next.key);
    let client = habits.client();

    let mut family = LockFamily {
        key: pattern.clone(),
        client,
        release_by: habits.release_by(),
        has_separate_lease: 2 * habits.separate_leases > acquisitions,
        nodes: habits.nodes(),
        instances: Some(habits.processes.len()).filter(|it| *it > 0 && client != Client::SetNx),
        keys: by_key().count() as u64,
        requests: acquisitions + denied,
        rate: (acquisitions + denied) as f64 / seconds,
        acquisitions,
        waited: acquired().filter(|it| it.wait_us > 0).count() as u64,
        gave_up,
        hold,
        wait: hold.and(durations(acquired().map(|it| it.wait_us).collect())),
        hottest_key_busy: None,
        lease_ms: habits
            .leases_ms
            .iter()
            .copied()
            .sorted_unstable()
            .nth(habits.leases_ms.len() / 2),
        is_renewed: habits.renewals > 0,
        retry_delay: None,
        wakes_waiters: false,
        neared_lease: count(Fate::ReleasedNarrowly),
        outlasted_lease: count(Fate::ReleasedLate),
        expired_unreleased: count(Fate::Expired),
        began_earlier: count(Fate::Earlier),
        unfinished: count(Fate::Open) + denied - gave_up,
        longest_wait_ms: 0.0,
        doubt: None,
        check: habits.check(acquisitions),
    };
    let busiest_us = by_key().map(|own| held_us(own, family.fixed_lease_ms())).max().unwrap_or(0);
    family.hottest_key_busy = hold.map(|_| (busiest_us as f64 / 1e6 / seconds).min(1.0));
    family
}

/// The time for which the `requests` of one key kept others out.
fn held_us(requests: &[Request], lease_ms: Option<i64>) -> i64 {
    let longest_us = lease_ms.map_or(i64::MAX, |lease_ms| lease_ms.saturating_mul(1_000));
    requests.iter().map(|it| i64::from(it.hold_us).min(longest_us)).sum()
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
