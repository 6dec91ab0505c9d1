//! Turns the requests for single locks into those of a service, each with the locks inside its first.
//!
//! The work of a request is the time for which it held a lock and waited for none. A request that was denied,
//! or whose hold is unknown, may get the lock in a trial, and so borrows a random hold.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::time::Duration;

use history::arrivals::service::{Family, HOTTEST_MAX, Step};
use history::arrivals::visits::{self, Visit, Visits};
use itertools::Itertools as _;
use rand::SeedableRng as _;
use rand::seq::IndexedRandom as _;
use rand_xoshiro::SplitMix64;

use crate::capture::Capture;
use crate::capture::request::{Fate, Request, between};
use crate::keys::number;
use crate::rows::{FastMap, NO_WORK, Row};

/// The selected requests of a capture. They are known by their indices in it.
pub(super) struct Requests<'c> {
    capture: &'c Capture,
    families: Vec<Family>,
    /// For each family of the capture, its index in `families`.
    selected: Vec<Option<u32>>,
    /// Whether the denied tries of clients that seem to try once are left out.
    skips_denied: bool,
}

/// Builds the steps of one request after another.
struct Walk<'r> {
    requests: &'r Requests<'r>,
    /// The requests inside each hold, in their order.
    inner: HashMap<u32, Vec<u32>>,
    /// The requests with a hold, sorted by family and key.
    holders: Vec<u32>,
    random: SplitMix64,
    /// The number of each key so far, and the next one.
    keys: FastMap<u64, u32>,
    next_key: u32,
    steps: Vec<Step>,
    /// The work since the last step.
    work_us: u32,
}

impl<'c> Requests<'c> {
    /// Those of these `families`, each with its index in `capture`.
    pub(super) fn of(
        capture: &'c Capture,
        families: Vec<(u16, Family)>,
        skips_denied: bool,
    ) -> Self {
        let mut selected = vec![None; capture.families.len()];
        for ((index, _), own) in families.iter().zip(0..) {
            selected[usize::from(*index)] = Some(own);
        }
        let families = families.into_iter().map(|(_, family)| family).collect();
        Self { capture, families, selected, skips_denied }
    }

    fn get(&self, index: u32) -> &'c Request {
        &self.capture.requests[index as usize]
    }

    /// The family of the request `index`, if that is replayed.
    fn family_of(&self, index: u32) -> Option<u32> {
        let request = self.get(index);
        let family = self.selected[usize::from(request.family)].filter(|_| request.is_arrival())?;
        let is_retry = self.skips_denied && self.families[family as usize].tries_once;
        (request.fate != Fate::Denied || !is_retry).then_some(family)
    }

    /// The nearest replayed request around the request `index`.
    fn outer_of(&self, index: u32) -> Option<u32> {
        let outer = |index: &u32| Some(self.capture.outers.get(index)?.index);
        std::iter::successors(outer(&index), outer).find(|it| self.family_of(*it).is_some())
    }

    fn replayed(&self) -> impl Iterator<Item = u32> {
        (0..).take(self.capture.requests.len()).filter(|index| self.family_of(*index).is_some())
    }

    /// A row for each outermost request, in the order of their times. Its line is its index.
    pub(super) fn rows(&self) -> Vec<Row> {
        let row = |line| {
            let Request { asked_us, key, .. } = *self.get(line);
            Row { time: asked_us.saturating_mul(1_000), key, work_us: NO_WORK, line }
        };
        let outermost = self.replayed().filter(|index| self.outer_of(*index).is_none());
        outermost.map(row).sorted_unstable_by_key(|row| (row.time, row.line)).collect()
    }

    /// The arrivals of some of its `rows`, in a window from `start`.
    pub(super) fn visits(&self, mut rows: Vec<Row>, start: i64) -> Visits {
        number(&mut rows);
        let mut walk = Walk::new(self, &rows);
        let has_steps = self.families.len() > 1 || !walk.inner.is_empty();

        let mut families = self.families.clone();
        let mut uses = FastMap::<(usize, u32), u32>::default();
        let mut plain = Vec::new();
        let mut stepped = Vec::new();
        for row in rows {
            let work = walk.request(row.line);
            for (index, step) in walk.steps.iter().enumerate() {
                let Some(key) = step.key() else { continue };
                families[step.family()].is_inner |= index > 0;
                *uses.entry((step.family(), key)).or_default() += 1;
            }

            let visit = Visit::new(row.time.abs_diff(start), walk.steps[0].key(), work);
            if has_steps {
                stepped.push(visits::Request { visit, steps: walk.steps.clone() });
            } else {
                plain.push(visit);
            }
        }

        let uses = uses.into_iter().sorted_unstable_by_key(|(key, count)| (Reverse(*count), *key));
        for ((family, key), count) in uses {
            let family = &mut families[family];
            family.uses += u64::from(count);
            family.hottest.extend((family.hottest.len() < HOTTEST_MAX).then_some((key, count)));
        }
        let visits = if has_steps { Visits::of_requests(stepped) } else { Visits::sorted(plain) };
        visits.of_families(families)
    }
}

impl<'r> Walk<'r> {
    /// The keys of `rows` are numbered already.
    fn new(requests: &'r Requests<'r>, rows: &[Row]) -> Self {
        let inner = requests.capture.outers.keys().filter(|it| requests.family_of(**it).is_some());
        let inner = inner.sorted_by_key(|index| (requests.get(**index).asked_us, **index));
        let key = |row: &Row| Some((requests.get(row.line).key, row.key.try_into().ok()?));
        let keys: FastMap<u64, u32> = rows.iter().filter_map(key).collect();
        Self {
            requests,
            inner: inner.filter_map(|it| Some((requests.outer_of(*it)?, *it))).into_group_map(),
            holders: requests
                .replayed()
                .filter(|it| requests.get(*it).hold_us().is_some())
                .collect(),
            random: SplitMix64::seed_from_u64(0),
            next_key: keys.values().max().map_or(0, |last| last + 1),
            keys,
            steps: Vec::new(),
            work_us: 0,
        }
    }

    /// Leaves the steps of the outermost request `index` in `steps`, and returns all its work, if that is known.
    fn request(&mut self, index: u32) -> Option<Duration> {
        self.steps.clear();
        self.work_us = 0;
        self.acquire(index);

        let model = self.model_of(index)?;
        let has_same_key = self.requests.get(model).key == self.requests.get(index).key;
        self.hold(model);
        let work = self.steps.iter().map(|step| step.work()).sum::<Duration>();
        // The inner locks of another key may be unrelated, or in the wrong order.
        self.steps.truncate(if has_same_key { usize::MAX } else { 1 });
        Some(work + Duration::from_micros(self.work_us.into()))
    }

    fn acquire(&mut self, index: u32) {
        let key = *self.keys.entry(self.requests.get(index).key).or_insert(self.next_key);
        self.next_key = self.next_key.max(key + 1);
        let family = self.requests.family_of(index).unwrap_or_default();
        self.steps.push(Step::acquire(key, family, std::mem::take(&mut self.work_us)));
    }

    /// Adds what happens within the hold of the request `index`.
    fn hold(&mut self, index: u32) {
        let own = self.requests.get(index);
        let mut now_us = own.acquired_us();
        for index in self.inner.get(&index).cloned().unwrap_or_default() {
            let inner = self.requests.get(index);
            self.work(between(now_us, inner.asked_us));
            self.acquire(index);
            match self.model_of(index) {
                Some(model) if model == index => self.hold(index),
                model => self.work(model.map_or(0, |it| self.requests.get(it).hold_us)),
            }
            self.steps.push(Step::release(std::mem::take(&mut self.work_us)));
            now_us = now_us.max(inner.ended_us());
        }
        self.work(between(now_us, own.ended_us()));
    }

    const fn work(&mut self, more_us: u32) {
        self.work_us = self.work_us.saturating_add(more_us);
    }

    /// The request `index` if it has a hold, or else a random holder of its key, or else of its family.
    fn model_of(&mut self, index: u32) -> Option<u32> {
        let own = self.requests.get(index);
        if own.hold_us().is_some() {
            return Some(index);
        }

        let holders = |first: u64, last: u64| {
            let place = |it: &u32| (self.requests.get(*it).family, self.requests.get(*it).key);
            let start = self.holders.partition_point(|it| place(it) < (own.family, first));
            &self.holders[start..self.holders.partition_point(|it| place(it) <= (own.family, last))]
        };
        let of_key = holders(own.key, own.key);
        let pool = if of_key.is_empty() { holders(0, u64::MAX) } else { of_key };
        pool.choose(&mut self.random).copied()
    }
}
