//! Finds the locks that one caller holds together.
//!
//! A request is inside the hold of another if both have the same owner, and that owner stands for one caller
//! at a time. Other owners leave only a trace: the requests of one family begin within the holds of another
//! more often than shortly before or after them.

use std::collections::HashSet;

use history::arrivals::profile::{Client, NestedBy};
use history::arrivals::visits::INNER_LOCKS_MAX;
use itertools::Itertools as _;

use crate::capture::families::Family;
use crate::capture::request::{Fate, Request};
use crate::rows::FastMap;

/// The locks of one call are released within this time, in any order.
const RELEASE_US: i64 = 10_000;
/// An owner is shared if more than one of this many of its overlaps cannot be those of one caller.
const OVERLAPS_PER_CONFLICT: usize = 10;
/// The trace is looked for among this many families, and this many requests of each.
const FAMILIES_MAX: usize = 12;
const REQUESTS_MAX: usize = 5_000;
/// The distance of the moments that are compared, in mean holds.
const HOLDS_APART: i64 = 3;
/// A trace must have this share of the requests or the holds, and this many standard deviations.
const SHARE_MIN: f64 = 0.25;
const DEVIATIONS: f64 = 4.0;

/// For the index of each request that is inside a hold, that holder.
pub(super) type Outers = FastMap<u32, Outer>;

#[derive(Clone, Copy)]
pub(super) struct Outer {
    pub(super) index: u32,
    pub(super) by: NestedBy,
}

/// Those of `requests`, which are sorted by family.
pub(super) fn by_owners(requests: &[Request], families: &[Family]) -> Outers {
    let mut names_callers = vec![false; families.len()];
    for own in requests.chunk_by(|one, next| one.family == next.family) {
        let family = usize::from(own[0].family);
        names_callers[family] = match families[family].habits.client() {
            Client::Redisson | Client::RedissonFair => true,
            Client::Spring => false,
            Client::SetNx => {
                !own.iter().filter(|it| it.is_arrival()).map(|it| it.owner).all_equal()
            }
        };
    }

    let has_ended = |it: &Request| it.hold_us().is_some() || it.fate == Fate::Denied;
    let ended = requests.iter().zip(0..).filter(|(it, _)| has_ended(it));
    let named = ended.filter(|(it, _)| names_callers[usize::from(it.family)]);
    let mut owners: Vec<(u32, u32)> = named.map(|(it, index)| (it.owner, index)).collect();
    owners.sort_unstable();

    let mut outers = Outers::default();
    for own in owners.chunk_by(|one, next| one.0 == next.0).filter(|own| own.len() > 1) {
        let own = own.iter().map(|(_, index)| (*index, &requests[*index as usize]));
        outers.extend(of_owner(own.sorted_by_key(|(_, it)| (it.asked_us, it.key))));
    }
    outers
}

/// The inner indices and their holders among the `requests` of one owner; none if several callers share it.
fn of_owner<'r>(requests: impl Iterator<Item = (u32, &'r Request)>) -> Vec<(u32, Outer)> {
    let mut pairs = Vec::new();
    let mut conflicts = 0;
    let mut open: Vec<(u32, &Request)> = Vec::new();
    let mut inner = 0;
    for (index, request) in requests {
        let is_over =
            |it: &Request| it.asked_us < request.asked_us && it.ended_us() <= request.asked_us;
        while open.pop_if(|(_, it)| is_over(it)).is_some() {}

        match open.last().map(|(outer, holder)| (*outer, nested_by(holder, request))) {
            None => inner = 0,
            Some((_, None)) => conflicts += 1,
            Some((outer, Some(by))) if inner < INNER_LOCKS_MAX => {
                inner += 1;
                pairs.push((index, Outer { index: outer, by }));
            }
            Some(_) => continue,
        }
        open.push((index, request));
    }
    if OVERLAPS_PER_CONFLICT * conflicts > pairs.len() + conflicts { Vec::new() } else { pairs }
}

/// How `inner` is inside `outer`, if it is. One call was the last try of both if their waits end together.
fn nested_by(outer: &Request, inner: &Request) -> Option<NestedBy> {
    if outer.key == inner.key || inner.ended_us() > outer.ended_us() + RELEASE_US {
        None
    } else if outer.acquired_us() == inner.acquired_us() {
        Some(NestedBy::Call)
    } else {
        (outer.has_acquired() && outer.acquired_us() <= inner.asked_us).then_some(NestedBy::Owner)
    }
}

/// The outer and the inner family of each trace among `requests`, with its estimated requests. The known
/// `outers` leave none.
pub(super) fn traces(requests: &[Request], outers: &Outers) -> Vec<(u16, u16, u64)> {
    let mut first = 0;
    let families = requests.chunk_by(|one, next| one.family == next.family).map(|own| {
        first += own.len();
        (first - own.len(), own)
    });
    let locks = families.filter(|(_, own)| own.iter().any(|it| it.hold_us().is_some()));
    let locks = locks.k_largest_by_key(FAMILIES_MAX, |(_, own)| own.len()).collect_vec();

    // Either lock of one call is inside the other.
    let callers: HashSet<u32> =
        outers.values().filter(|it| it.by == NestedBy::Call).map(|it| it.index).collect();
    let is_free = |index: usize| {
        u32::try_from(index).is_ok_and(|it| !outers.contains_key(&it) && !callers.contains(&it))
    };

    let mut traces = Vec::new();
    for (_, outer) in locks.iter().filter(|_| locks.len() > 1) {
        let holds = Holds::of(outer);
        for (first, inner) in locks.iter().filter(|(_, it)| it[0].family != outer[0].family) {
            let step = inner.len() / REQUESTS_MAX + 1;
            let sample = (*first..).zip(*inner).step_by(step);
            let sample = sample.filter(|(index, it)| it.is_arrival() && is_free(*index));
            let excess = holds.excess(sample.map(|(_, it)| it.asked_us), step);
            traces.extend(excess.map(|count| (outer[0].family, inner[0].family, count)));
        }
    }
    traces
}

/// The sorted starts and ends of the holds of one family.
struct Holds {
    starts_us: Vec<i64>,
    ends_us: Vec<i64>,
}

impl Holds {
    fn of(requests: &[Request]) -> Self {
        let held = || requests.iter().filter(|it| it.hold_us().is_some());
        Self {
            starts_us: held().map(Request::acquired_us).sorted_unstable().collect(),
            ends_us: held().map(Request::ended_us).sorted_unstable().collect(),
        }
    }

    fn open_at(&self, time_us: i64) -> f64 {
        let count = |times: &[i64]| times.partition_point(|it| *it <= time_us) as f64;
        count(&self.starts_us) - count(&self.ends_us)
    }

    /// How many more are open at these moments than around them, if that is no chance. Each moment stands for
    /// `step` requests.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
    fn excess(&self, moments_us: impl Iterator<Item = i64>, step: usize) -> Option<u64> {
        let holds = self.starts_us.len();
        let held_us: i64 = self.ends_us.iter().zip(&self.starts_us).map(|(end, it)| end - it).sum();
        let apart_us = HOLDS_APART * held_us / i64::try_from(holds).ok()?;
        let inside = self.starts_us.first()? + apart_us..self.ends_us.last()? - apart_us;

        let moments_us = moments_us.filter(|it| inside.contains(it)).collect_vec();
        let sum = |shift_us| moments_us.iter().map(|it| self.open_at(it + shift_us)).sum::<f64>();
        let around = f64::midpoint(sum(-apart_us), sum(apart_us));
        let excess = sum(0) - around;

        let possible = (moments_us.len() as f64).min(holds as f64 / step as f64);
        let is_trace =
            excess > SHARE_MIN * possible && excess > DEVIATIONS * (sum(0) + around).sqrt();
        is_trace.then_some((excess * step as f64) as u64)
    }
}
