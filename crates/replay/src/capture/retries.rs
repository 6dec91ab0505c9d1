//! Joins the tries of a family into requests.
//!
//! An owner may be a token for one request, the name of a thread that returns with new requests, a value
//! that all share, or a new one for each try. The last two leave only the times of the tries.

use std::ops::Range;

use history::arrivals::profile::{BackOff, RetryDelay};
use itertools::Itertools as _;

use crate::capture::request::{Fate, Request, between, longest_wait_us, percentile_ms};
use crate::rows::FastMap;

/// A try within this time of another is a part of the same step, such as a subscription.
const AT_ONCE_US: u32 = 10_000;
/// A waiter that a release has woken tries within this time, also on a busy host.
const WAKE_US: u32 = 30_000;
/// A key that stays free for this long has no such waiter.
const IDLE_US: u32 = 50_000;
/// The longest pause of an owner that also returns with new requests.
const PAUSE_US: u32 = 3_000_000;
/// The most holders and denials from which a habit is derived, and the most tries.
const SAMPLES_MAX: usize = 1_000;
const TRIES_SAMPLED: usize = 100_000;
/// Fewer requests that gave up do not prove a timeout.
const GAVE_UP_MIN: usize = 5;
/// A rhythm needs this many denied tries, and is looked for among this many later ones.
const DENIED_MIN: usize = 10;
const NEIGHBOURS_MAX: usize = 256;
/// A pause is a rhythm if this many more tries in a thousand have it than chance explains.
const RHYTHM_PER_MILLE: usize = 500;

/// Which later try repeats a denied one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    /// None, because each is a request.
    Never,
    /// The capture does not tell.
    Unknown,
    /// The next of its owner, within this pause or after a release.
    Owner(u32),
    /// The next of its owner, unless the key was idle meanwhile, or that try begins a request.
    Woken,
    /// The one that is nearest to this pause.
    Rhythm(u32),
    /// The first that comes at once after a release, in the order of the waiters.
    Queue,
}

/// A try that repeats another.
#[derive(Clone, Copy)]
pub(super) struct Retry {
    /// The retries of its request before it.
    ordinal: u32,
    pause_us: u32,
    /// The time since a release that may have woken it.
    pub(super) woken_us: Option<u32>,
}

impl Retry {
    /// Until `next` is joined, its `wait_us` is the time since its key last became free.
    fn of(last: &Request, next: &Request, ordinal: u32) -> Self {
        let pause_us = between(last.asked_us, next.asked_us);
        let woken_us = Some(next.wait_us).filter(|it| *it <= pause_us.min(WAKE_US));
        Self { ordinal, pause_us, woken_us }
    }
}

const fn is_same_key(one: &Request, next: &Request) -> bool {
    one.key == next.key && one.node == next.node
}

const fn is_same_owner(one: &Request, next: &Request) -> bool {
    is_same_key(one, next) && one.owner == next.owner
}

/// The rule for the `tries` of one family, which are sorted by key, node, owner and time. If owners do not
/// tell, it leaves them sorted by time.
pub(super) fn rule(tries: &mut [Request]) -> Rule {
    let denied = tries.iter().filter(|it| it.fate == Fate::Denied).count();
    if denied == 0 {
        return Rule::Never;
    }
    let pairs = || tries.iter().tuple_windows().filter(|(one, next)| is_same_owner(one, next));
    let followed = || pairs().filter(|(one, _)| one.fate == Fate::Denied);

    // Nobody is denied a lock that they hold.
    let is_inside = |(one, next): &(&Request, &Request)| {
        next.fate == Fate::Denied && next.asked_us < one.asked_us + i64::from(one.hold_us)
    };
    let series = denied - followed().filter(|(_, next)| next.fate == Fate::Denied).count();
    let is_shared = 5 * pairs().filter(is_inside).count() > series;

    let holders = tries.iter().filter(|it| it.has_acquired() && it.node == tries[0].node);
    let holders = holders.take(SAMPLES_MAX).map(|it| (it.owner, it.asked_us / 1_000));
    let holders = holders.unique().collect_vec();
    let is_reused = 10 * holders.iter().unique_by(|it| it.0).count() < 9 * holders.len();

    if !is_shared && is_reused {
        let returns = pairs().filter(|(one, _)| one.hold_us().is_some());
        let rests = returns.map(|(one, next)| {
            between(one.asked_us + i64::from(one.hold_us), next.asked_us).min(PAUSE_US)
        });
        let retries = followed().map(|(one, next)| Retry::of(one, next, 0));
        let retries = retries.filter(|it| it.pause_us <= PAUSE_US).collect_vec();
        return of_threads(&retries, denied, &rests.sorted_unstable().collect_vec());
    }
    if !is_shared && 3 * followed().count() >= denied {
        return Rule::Owner(u32::MAX);
    }
    tries.sort_unstable_by_key(|it| (it.key, it.node, it.asked_us));
    match rhythm(tries) {
        _ if denied < DENIED_MIN => Rule::Unknown,
        Some(pause_us) => Rule::Rhythm(pause_us),
        None if is_queue(tries, denied) => Rule::Queue,
        None => Rule::Unknown,
    }
}

const fn is_prompt(next: &Request) -> bool {
    next.wait_us <= AT_ONCE_US
}

/// Whether releases bring about as many `tries` as were `denied`, and hardly any if none was.
fn is_queue(tries: &[Request], denied: usize) -> bool {
    let share = |is_denied| {
        let pairs = tries.iter().tuple_windows().filter(|(one, next)| {
            is_same_key(one, next) && (one.fate == Fate::Denied) == is_denied && next.has_acquired()
        });
        100 * pairs.clone().filter(|(_, next)| is_prompt(next)).count() / pairs.count().max(1)
    };
    share(true) >= share(false) + 50
        && 4 * tries.iter().filter(|it| is_prompt(it)).count() > 3 * denied
}

/// The rule for owners that return. `retries` may repeat some of the `denied` tries, and `rests_us` are
/// the sorted times from a release to the next try of its owner.
fn of_threads(retries: &[Retry], denied: usize, rests_us: &[u32]) -> Rule {
    let pauses_us = retries.iter().map(|it| it.pause_us).sorted_unstable().collect_vec();
    if 2 * pauses_us.len() < denied {
        return Rule::Never;
    }
    let at = |percent: usize| pauses_us[pauses_us.len() * percent / 100];
    let is_steady = at(75) <= at(25) + at(25) / 2;
    let is_quick = 3 * at(50) < rests_us.get(rests_us.len() / 2).copied().unwrap_or(PAUSE_US);

    if !is_steady && follow_releases(retries) {
        Rule::Woken
    } else if is_steady || is_quick {
        Rule::Owner(3 * at(90))
    } else {
        Rule::Never
    }
}

/// The pause after which most denied `tries` have another, and most granted ones do not.
fn rhythm(tries: &[Request]) -> Option<u32> {
    let sample = |is_denied| {
        let all = tries.iter().positions(|it| (it.fate == Fate::Denied) == is_denied).collect_vec();
        all.iter().copied().step_by(all.len() / SAMPLES_MAX + 1).collect_vec()
    };
    let samples = [true, false].map(sample);
    let pauses = |sample: &[usize], from_us: u32| {
        let pause = |index: &usize| {
            let mut pauses = later(tries, *index).map(|(_, pause_us)| pause_us);
            pauses.find(|it| *it >= from_us).filter(|it| *it <= from_us + from_us / 25 + 1_500)
        };
        sample.iter().filter_map(pause).sorted_unstable().collect_vec()
    };
    let per_mille =
        |sample: &[usize], from_us| 1_000 * pauses(sample, from_us).len() / sample.len().max(1);
    let [denied, granted] = &samples;
    let excess = |from_us| per_mille(denied, from_us).saturating_sub(per_mille(granted, from_us));

    let starts = std::iter::successors(Some(1_000), |from_us| Some(from_us + from_us / 50));
    let starts = starts.take_while(|from_us| *from_us < PAUSE_US);
    let best = starts.clone().map(|from_us| (excess(from_us), from_us)).max();
    let (_, from_us) = best.filter(|(excess, _)| *excess >= RHYTHM_PER_MILLE)?;
    let found = pauses(denied, from_us);
    let usual_us = found[found.len() / 2];

    // Callers on a schedule come back after about that pause, whether or not they were denied.
    let returns = starts.filter(|it| near(usual_us).contains(it)).map(|it| per_mille(granted, it));
    (returns.max() < Some(per_mille(granted, from_us) + RHYTHM_PER_MILLE)).then_some(usual_us)
}

/// The pauses that pass for a retry after `usual_us`.
const fn near(usual_us: u32) -> Range<u32> {
    usual_us - usual_us / 8 - 500..usual_us + usual_us / 4 + 3_000
}

/// The next tries for the key of the try `index`, each with the pause until it.
fn later(tries: &[Request], index: usize) -> impl Iterator<Item = (usize, u32)> {
    let own = &tries[index];
    let same = tries[index + 1..].iter().take(NEIGHBOURS_MAX).take_while(|it| is_same_key(own, it));
    (index + 1..).zip(same.map(|it| between(own.asked_us, it.asked_us)))
}

/// Gives the last try of each request the start of its first, and marks the others. Returns a sample of
/// the retries.
pub(super) fn join(tries: &mut [Request], rule: Rule) -> Vec<Retry> {
    if matches!(rule, Rule::Never | Rule::Unknown | Rule::Owner(u32::MAX)) {
        return join_within(tries, rule, u32::MAX);
    }

    // A request that gave up would go on with the tries of a later one, so a first pass finds the timeout.
    let mut sample = tries[..tries.len().min(TRIES_SAMPLED)].to_vec();
    join_within(&mut sample, rule, u32::MAX);
    sample.retain(|it| it.fate != Fate::Repeated && it.wait_us > 0);
    let timeout_us = timeout_us(&sample, matches!(rule, Rule::Owner(_) | Rule::Rhythm(_)));
    join_within(tries, rule, timeout_us.unwrap_or(u32::MAX))
}

/// A time that none of these `waiters` can really have waited, if enough gave up to show one.
fn timeout_us(waiters: &[Request], polls: bool) -> Option<u32> {
    let gave_up = waiters.iter().filter(|it| it.fate == Fate::Denied).map(|it| it.wait_us);
    let gave_up = gave_up.sorted_unstable().collect_vec();
    if gave_up.len() < GAVE_UP_MIN.max(waiters.len() / 100) {
        return None;
    }
    // A client that polls tries until its deadline. One that is woken may have last tried long before.
    let up_to = |wait_us: u32| gave_up.partition_point(|it| *it <= wait_us);
    let alike = |wait_us: u32| up_to(wait_us.saturating_add(wait_us / 10)) - up_to(wait_us - 1);
    let is_deadline = |usual_us: &u32| {
        let beyond = waiters.iter().filter(|it| it.wait_us / 6 > usual_us / 5).count();
        polls && 3 * alike(*usual_us) > gave_up.len() && beyond <= 2 * gave_up.len()
    };
    let usual_us = gave_up.iter().copied().max_by_key(|it| alike(*it)).filter(is_deadline);
    let longest_us = usual_us.unwrap_or_else(|| longest_wait_us(waiters, usize::MAX));
    Some(longest_us.saturating_add(longest_us / 5))
}

/// Whether the first of `tries` was denied, and its owner tried again at once without a release.
fn is_double(tries: &[Request]) -> bool {
    let [one, next, ..] = tries else { return false };
    let Retry { pause_us, woken_us, .. } = Retry::of(one, next, 0);
    is_same_owner(one, next)
        && one.fate == Fate::Denied
        && pause_us <= AT_ONCE_US
        && woken_us.is_none()
}

fn join_within(tries: &mut [Request], rule: Rule, timeout_us: u32) -> Vec<Retry> {
    // Nobody waits for a key that has stayed free, if releases wake the waiters.
    let moment = |it: &Request| (it.key, it.node, it.asked_us);
    let idle =
        tries.iter().filter(|it| rule == Rule::Woken && it.has_acquired() && it.wait_us > IDLE_US);
    let idle = idle.map(moment).sorted_unstable().collect_vec();

    // Most clients try twice only at first: before and after they subscribe. Some do so whenever woken.
    let woken = tries.iter().tuple_windows().positions(|(one, next)| {
        let is_retry = is_same_owner(one, next) && one.fate == Fate::Denied;
        is_retry && next.fate == Fate::Denied && Retry::of(one, next, 0).woken_us.is_some()
    });
    let doubles = woken.clone().filter(|index| is_double(&tries[index + 1..])).count();
    let doubles_begin = 3 * doubles <= woken.count();

    let mut retries = Vec::new();
    // For each try that is known to be a retry: the start of its request, and the tries before it.
    let mut begun = FastMap::<usize, (i64, u32)>::default();
    for index in 0..tries.len() {
        let own = tries[index];
        let (asked_us, ordinal) = begun.remove(&index).unwrap_or((own.asked_us, 0));
        let next = tries.get(index + 1).filter(|next| is_same_owner(&own, next));
        let of_owner =
            next.filter(|_| own.fate == Fate::Denied).map(|it| Retry::of(&own, it, ordinal));

        let next = match (rule, of_owner) {
            (Rule::Rhythm(usual_us), _) if own.fate == Fate::Denied => {
                let near = near(usual_us);
                let free = later(tries, index).filter(|(at, _)| !begun.contains_key(at));
                let free = free.take_while(|it| it.1 < near.end).filter(|it| near.contains(&it.1));
                free.min_by_key(|it| it.1.abs_diff(usual_us)).map(|it| it.0)
            }
            (Rule::Queue, _) if own.fate == Fate::Denied => {
                let is_busy = |at: usize| is_prompt(&tries[at]) || !tries[at].has_acquired();
                let is_woken = |at: usize, pause_us| tries[at].wait_us <= AT_ONCE_US.min(pause_us);
                let mut busy = later(tries, index).take_while(|it| is_busy(it.0));
                busy.find(|it| is_woken(it.0, it.1) && !begun.contains_key(&it.0)).map(|it| it.0)
            }
            (Rule::Owner(longest_us), Some(it)) => {
                (it.pause_us <= longest_us || it.woken_us.is_some()).then_some(index + 1)
            }
            (Rule::Woken, Some(it)) => {
                let idle = idle.get(idle.partition_point(|it| *it <= moment(&own)));
                let is_new = idle.is_some_and(|it| *it <= moment(&tries[index + 1]))
                    || doubles_begin
                        && ordinal > 0
                        && it.pause_us > AT_ONCE_US
                        && is_double(&tries[index + 1..]);
                (!is_new).then_some(index + 1)
            }
            _ => None,
        };

        if let Some(next) = next.filter(|at| between(asked_us, tries[*at].asked_us) <= timeout_us) {
            if retries.len() < TRIES_SAMPLED {
                retries.push(Retry::of(&own, &tries[next], ordinal));
            }
            begun.insert(next, (asked_us, ordinal + 1));
            tries[index].fate = Fate::Repeated;
        } else {
            tries[index] = Request { asked_us, wait_us: between(asked_us, own.asked_us), ..own };
        }
    }
    retries
}

/// Whether most `retries` come right after a release. A poll does so only by chance.
pub(super) fn follow_releases(retries: &[Retry]) -> bool {
    let slept = retries.iter().filter(|it| it.pause_us > AT_ONCE_US || it.woken_us.is_some());
    let is_prompt = |it: &&Retry| it.woken_us.is_some_and(|after_us| 3 * after_us < it.pause_us);
    2 * slept.clone().filter(is_prompt).count() > slept.count()
}

/// The pauses of these `retries`, as a client that polls would make them.
pub(super) fn delay(retries: &[Retry]) -> Option<RetryDelay> {
    let percentile = |ordinal: Option<u32>, percent| {
        let chosen = retries.iter().filter(|it| ordinal.is_none_or(|own| own == it.ordinal));
        percentile_ms(&chosen.map(|it| it.pause_us).sorted_unstable().collect_vec(), percent)
    };
    let [p10_ms, p50_ms, p90_ms] = [10, 50, 90].map(|percent| percentile(None, percent));

    let back_off = || {
        let [from_ms, third_ms] = [percentile(Some(0), 50)?, percentile(Some(2), 50)?];
        let factor = (third_ms / from_ms.max(0.1)).sqrt();
        (factor > 1.3).then_some(BackOff { from_ms, to_ms: percentile(None, 99)?, factor })
    };
    Some(RetryDelay { p10_ms: p10_ms?, p50_ms: p50_ms?, p90_ms: p90_ms?, back_off: back_off() })
}
