//! The model of a cache: the workers and the lock of `queue`, over many real periods.
//!
//! Only the reads from a miss until the queues have emptied are replayed. The reads before the next miss
//! are hits, and in time.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use history::period::cache::CacheCycle;
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::capacity::offline::queue::Queue;
use crate::capacity::offline::request::Costs;

/// A replay ends with the first episode after this many reads, or within one after twice as many.
const READS: u64 = 50_000;

/// A cache in its steady state, under random arrivals.
#[derive(Debug, Clone)]
pub struct Cache {
    /// Its period.
    pub cycle: CacheCycle,
    /// The share of the reads that each entry gets.
    pub shares: Vec<f64>,
}

/// Times are in nanoseconds.
#[derive(Clone, Copy)]
#[expect(clippy::struct_field_names, reason = "the suffix is the unit")]
struct Entry {
    fresh_ns: i64,
    expired_ns: i64,
    unlocked_ns: i64,
}

struct Replay<'a> {
    cache: &'a Cache,
    queue: &'a Queue,
    rate: f64,
    random: SplitMix64,
    entries: Vec<Entry>,
    /// The next read of each entry after its expiry, the earliest first. It may be outdated.
    misses: BinaryHeap<Reverse<(i64, usize)>>,
    workers_free_ns: Vec<BinaryHeap<Reverse<i64>>>,
    /// The end of the last read that missed, or waited for a worker.
    quiet_ns: i64,
    reads: u64,
    late: f64,
}

impl Cache {
    /// The late reads at `rate`, as a multiple of those that the SLO of `queue` allows.
    pub(super) fn excess(&self, queue: &Queue, rate: f64, seed: u64) -> f64 {
        let sums = self.shares.iter().scan(0.0, |sum, share| {
            *sum += share;
            Some(*sum)
        });
        let sums: Vec<f64> = sums.collect();

        let mut replay = Replay::new(self, queue, rate, seed);
        let Some((first_ns, mut key)) = replay.next_miss(0) else { return 0.0 };
        let mut now_ns = first_ns;
        while replay.reads < 2 * READS {
            replay.read(now_ns, key);
            now_ns = now_ns.saturating_add(replay.pause_ns(1.0));
            if now_ns < replay.quiet_ns {
                let position: f64 = replay.random.random();
                key = sums.partition_point(|sum| *sum <= position).min(sums.len() - 1);
                continue;
            }

            let Some(miss) = replay.next_miss(replay.quiet_ns) else { break };
            (now_ns, key) = miss;
            if replay.reads >= READS {
                break;
            }
        }

        let all = rate * (now_ns - first_ns) as f64 / 1e9;
        replay.late * queue.samples as f64 / all.max(1.0)
    }
}

impl<'a> Replay<'a> {
    fn new(cache: &'a Cache, queue: &'a Queue, rate: f64, seed: u64) -> Self {
        let mut replay = Self {
            cache,
            queue,
            rate,
            random: SplitMix64::seed_from_u64(seed),
            entries: Vec::new(),
            misses: BinaryHeap::new(),
            workers_free_ns: queue.idle_workers(),
            quiet_ns: 0,
            reads: 0,
            late: 0.0,
        };

        // In each cycle, an entry lies expired until its next read.
        for (key, share) in cache.shares.iter().enumerate() {
            let unread = (rate * share).max(f64::EPSILON).recip();
            let left = replay.random.random::<f64>() * (cache.cycle.mean_ttl() + unread) - unread;
            replay.entries.push(Entry { fresh_ns: 0, expired_ns: nanos(left), unlocked_ns: 0 });
            if *share > 0.0 {
                replay.plan_miss(key, 0);
            }
        }
        replay
    }

    /// The time until the next arrival among this `share` of all.
    fn pause_ns(&mut self, share: f64) -> i64 {
        nanos(-(-self.random.random::<f64>()).ln_1p() / (self.rate * share))
    }

    fn plan_miss(&mut self, key: usize, now_ns: i64) {
        let from_ns = self.entries[key].expired_ns.max(now_ns);
        let at_ns = from_ns.saturating_add(self.pause_ns(self.cache.shares[key]));
        self.misses.push(Reverse((at_ns, key)));
    }

    /// The time and the key of the first miss from `now_ns` on; `None` if the clock ends before it.
    fn next_miss(&mut self, now_ns: i64) -> Option<(i64, usize)> {
        loop {
            let Reverse((at_ns, key)) = *self.misses.peek()?;
            if at_ns >= now_ns.max(self.entries[key].expired_ns) {
                return (at_ns < i64::MAX / 2).then_some((at_ns, key));
            }
            self.misses.pop();
            self.plan_miss(key, now_ns);
        }
    }

    fn read(&mut self, due_ns: i64, key: usize) {
        self.reads += 1;
        let instance = usize::try_from(self.reads).unwrap_or(0) % self.workers_free_ns.len();
        let Some(Reverse(free_ns)) = self.workers_free_ns[instance].pop() else { return };

        let seen_ns = due_ns.max(free_ns) + self.queue.costs.unlocked_ns;
        let entry = self.entries[key];
        let is_hit = (entry.fresh_ns..entry.expired_ns).contains(&seen_ns);
        let answer = if is_hit { Ok(seen_ns) } else { self.miss(seen_ns, key) };

        let (Ok(ended_ns) | Err(ended_ns)) = answer;
        self.workers_free_ns[instance].push(Reverse(ended_ns));
        self.late += f64::from(answer.is_err() || ended_ns - due_ns > self.queue.slo_ns);
        if !is_hit || free_ns > due_ns {
            self.quiet_ns = self.quiet_ns.max(ended_ns);
        }
    }

    /// When a read ends that missed at `seen_ns`; `Err` if it times out.
    fn miss(&mut self, seen_ns: i64, key: usize) -> Result<i64, i64> {
        let Costs { acquire_ns, round_trips_ns, handoff_ns, release_ns, .. } = self.queue.costs;
        let CacheCycle { rebuild, others_wait, .. } = self.cache.cycle;
        let seed = self.random.next_u64();
        let entry = &mut self.entries[key];

        if seen_ns >= entry.expired_ns {
            let work_ns = nanos(rebuild.of_arrival(seed, self.reads).as_secs_f64());
            entry.fresh_ns = seen_ns + acquire_ns + work_ns + round_trips_ns;
            entry.expired_ns = entry.fresh_ns.saturating_add(nanos(self.cache.cycle.mean_ttl()));
            entry.unlocked_ns = entry.fresh_ns;
        } else if !others_wait {
            return Ok(seen_ns + acquire_ns);
        } else if entry.unlocked_ns + handoff_ns - seen_ns > self.queue.timeout_ns {
            return Err(seen_ns + self.queue.timeout_ns);
        } else {
            entry.unlocked_ns += handoff_ns + round_trips_ns;
        }
        Ok(entry.unlocked_ns + release_ns)
    }
}

fn nanos(seconds: f64) -> i64 {
    Costs::nanos(seconds * 1e6)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use history::arrivals::work::Work;
    use history::period::cache::CacheStart;

    use super::*;

    /// The late percentage under a TTL of 30 s, a rebuild of 800 ms and an SLO of 100 ms.
    fn late(keys: u32, rate: f64, workers: u32, others_wait: bool) -> f64 {
        let cycle = CacheCycle {
            ttl: Duration::from_secs(30),
            jitter: Duration::ZERO,
            rebuild: Work::constant(Duration::from_millis(800)),
            others_wait,
            start: CacheStart::Steady,
        };
        let queue = Queue {
            pool: None,
            costs: Costs::default(),
            instances: 1,
            workers,
            slo_ns: 100_000_000,
            samples: 100,
            timeout_ns: i64::MAX,
            is_steady: true,
        };
        Cache { cycle, shares: vec![1.0 / f64::from(keys); keys as usize] }.excess(&queue, rate, 1)
    }

    #[track_caller]
    fn assert_near(value: f64, expected: f64) {
        assert!((value / expected - 1.0).abs() < 0.05, "{value} instead of {expected}");
    }

    #[test]
    fn a_rebuild_delays_its_own_read_and_those_that_wait() {
        assert_near(late(1, 100.0, 1_000, true), 100.0 * 71.0 / 3_081.0);
        assert_near(late(10, 1_000.0, 1_000, true), 100.0 * 71.0 / 3_081.0);
        assert_near(late(1, 100.0, 1_000, false), 100.0 / 3_081.0);
    }

    #[test]
    fn readers_that_take_all_workers_delay_the_other_keys_too() {
        assert!(late(10, 1_000.0, 10, true) > 5.0 * late(10, 1_000.0, 1_000, true));
    }
}
