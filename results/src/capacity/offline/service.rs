//! The model of a captured service, whose requests wait for one lock while they hold another. Each key serves
//! those that are notified in the order of their arrival.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap, VecDeque};

use crate::capacity::offline::request::{Costs, Lock, Request, Served, Step};

/// The clients of a service.
#[derive(Clone, Copy)]
pub(super) struct Clients {
    pub(super) costs: Costs,
    pub(super) instances: u32,
    /// The workers of all instances.
    pub(super) workers: u32,
    /// The acquire timeout of a lock that has none of its own.
    pub(super) timeout_ns: i64,
}

/// How far a request has got.
#[derive(Default, Clone)]
struct Progress {
    step: usize,
    /// When it began to ask for the lock of that step.
    asked_ns: Option<i64>,
    held: Vec<Option<u32>>,
    /// The number of its latest wake-up. Earlier ones are void.
    turn: u32,
    has_queued: bool,
}

#[derive(Clone)]
struct Instance {
    idle_workers: u32,
    backlog: VecDeque<usize>,
}

struct Replay<'a> {
    clients: Clients,
    requests: &'a [Request],
    count: &'a mut dyn FnMut(&Request, Served),
    progress: Vec<Progress>,
    instances: Vec<Instance>,
    /// The keys that are held, each with its waiters and their turns.
    held: HashMap<u32, VecDeque<(usize, u32)>>,
    /// The time, the request and the turn of each wake-up.
    wake_ups: BinaryHeap<Reverse<(i64, usize, u32)>>,
}

/// Serves `requests`, which have steps, and passes each to `count` when it ends.
pub(super) fn serve(
    clients: Clients,
    requests: &[Request],
    count: &mut dyn FnMut(&Request, Served),
) {
    let instances = clients.instances.max(1);
    let idle =
        Instance { idle_workers: (clients.workers / instances).max(1), backlog: VecDeque::new() };
    let mut replay = Replay {
        clients,
        requests,
        count,
        progress: vec![Progress::default(); requests.len()],
        instances: vec![idle; instances as usize],
        held: HashMap::new(),
        wake_ups: BinaryHeap::new(),
    };

    for (index, request) in requests.iter().enumerate() {
        replay.run_until(request.due_ns);
        let instance = replay.instance_of(index);
        if let Some(idle_workers) = instance.idle_workers.checked_sub(1) {
            instance.idle_workers = idle_workers;
            replay.advance(index, request.due_ns);
        } else {
            instance.backlog.push_back(index);
            replay.progress[index].has_queued = true;
        }
    }
    replay.run_until(i64::MAX);
}

impl Replay<'_> {
    fn instance_of(&mut self, index: usize) -> &mut Instance {
        let count = self.instances.len();
        &mut self.instances[index % count]
    }

    fn run_until(&mut self, end_ns: i64) {
        while let Some(&Reverse((now_ns, index, turn))) = self.wake_ups.peek()
            && now_ns <= end_ns
        {
            self.wake_ups.pop();
            if turn == self.progress[index].turn {
                self.advance(index, now_ns);
            }
        }
    }

    fn wake(&mut self, index: usize, now_ns: i64, after_ns: i64) {
        let progress = &mut self.progress[index];
        progress.turn += 1;
        self.wake_ups.push(Reverse((now_ns.saturating_add(after_ns), index, progress.turn)));
    }

    fn advance(&mut self, index: usize, now_ns: i64) {
        let length_ns = match self.requests[index].steps.get(self.progress[index].step) {
            None => return self.finish(index, now_ns, false),
            Some(Step::Acquire(lock)) => return self.acquire(index, *lock, now_ns),
            Some(Step::Work(work_ns)) => *work_ns,
            Some(Step::Release) => {
                self.release(index, now_ns);
                self.clients.costs.release_ns
            }
        };
        self.progress[index].step += 1;
        self.wake(index, now_ns, length_ns);
    }

    fn acquire(&mut self, index: usize, lock: Lock, now_ns: i64) {
        let Some(key) = lock.key.filter(|key| self.held.contains_key(key)) else {
            self.held.extend(lock.key.map(|key| (key, VecDeque::new())));
            return self.grant(index, lock.key, now_ns, self.clients.costs.acquire_ns);
        };

        let progress = &mut self.progress[index];
        progress.has_queued = true;
        let waited_ns = now_ns - *progress.asked_ns.get_or_insert(now_ns);
        let left_ns = lock.timeout_ns.unwrap_or(self.clients.timeout_ns) - waited_ns;
        match lock.pause_ns {
            Some(pause_ns) if pause_ns <= left_ns => self.wake(index, now_ns, pause_ns),
            None if left_ns > 0 && now_ns < i64::MAX => {
                self.wake(index, now_ns, left_ns);
                self.held.entry(key).or_default().push_back((index, self.progress[index].turn));
            }
            _ if lock.is_optional => self.skip_hold(index, now_ns),
            _ => self.finish(index, now_ns, true),
        }
    }

    fn grant(&mut self, index: usize, key: Option<u32>, now_ns: i64, after_ns: i64) {
        let progress = &mut self.progress[index];
        progress.held.push(key);
        progress.asked_ns = None;
        progress.step += 1;
        self.wake(index, now_ns, after_ns);
    }

    fn release(&mut self, index: usize, now_ns: i64) {
        let Some(key) = self.progress[index].held.pop().flatten() else { return };
        let waiters = self.held.entry(key).or_default();
        let mut waiters = std::iter::from_fn(|| waiters.pop_front());
        match waiters.find(|(waiter, turn)| self.progress[*waiter].turn == *turn) {
            Some((next, _)) => self.grant(next, Some(key), now_ns, self.clients.costs.handoff_ns),
            None => drop(self.held.remove(&key)),
        }
    }

    /// Goes on after the release of the lock that the request `index` asks for.
    fn skip_hold(&mut self, index: usize, now_ns: i64) {
        let progress = &mut self.progress[index];
        let mut depth = 0;
        let inside = self.requests[index].steps[progress.step..].iter().take_while(|step| {
            depth +=
                i32::from(matches!(step, Step::Acquire(_))) - i32::from(**step == Step::Release);
            depth > 0
        });
        progress.step += inside.count() + 1;
        progress.asked_ns = None;
        self.wake(index, now_ns, self.clients.costs.acquire_ns);
    }

    fn finish(&mut self, index: usize, now_ns: i64, times_out: bool) {
        while !self.progress[index].held.is_empty() {
            self.release(index, now_ns);
        }
        let request = &self.requests[index];
        let steps = request.steps.len();
        let progress = &mut self.progress[index];
        if !times_out && progress.step == steps && request.outside_ns > 0 {
            progress.step += 1;
            return self.wake(index, now_ns, request.outside_ns);
        }

        progress.turn += 1;
        let response_ns = now_ns - request.due_ns;
        let has_queued = progress.has_queued;
        (self.count)(request, Served { key: request.key, response_ns, has_queued, times_out });

        let instance = self.instance_of(index);
        match instance.backlog.pop_front() {
            Some(next) => self.wake(next, now_ns, 0),
            None => instance.idle_workers += 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn lock(key: u32) -> Lock {
        Lock { key: Some(key), family: 0, timeout_ns: None, pause_ns: None, is_optional: false }
    }

    /// The response times of a payout that holds the key 1 for 50 ns, and of two orders for the key 0, of
    /// which the first takes `inner`. A timeout is negative.
    fn responses(inner: Lock, workers: u32) -> [i64; 3] {
        let hold =
            |lock, inside: &[Step]| [&[Step::Acquire(lock)], inside, &[Step::Release]].concat();
        let work = [Step::Work(10)];
        let order = hold(lock(0), &[&work[..], &hold(inner, &work)].concat());
        let all = [hold(lock(1), &[Step::Work(50)]), order, hold(lock(0), &work)];
        let request = |(steps, due_ns)| Request { due_ns, steps, ..Request::default() };
        let requests: Vec<_> = all.into_iter().zip(0..).map(request).collect();

        let mut responses = [0; 3];
        let clients = Clients { costs: Costs::default(), instances: 1, workers, timeout_ns: 1_000 };
        serve(clients, &requests, &mut |request, served| {
            let sign = if served.times_out { -1 } else { 1 };
            responses[usize::try_from(request.due_ns).unwrap()] = sign * served.response_ns;
        });
        responses
    }

    #[test]
    fn an_outer_hold_grows_while_its_inner_lock_is_awaited() {
        assert_eq!(responses(lock(2), 3), [50, 20, 29]);
        assert_eq!(responses(lock(1), 3), [50, 59, 68]);
        assert_eq!(responses(lock(2), 1), [50, 69, 78]);
    }

    #[test]
    fn each_lock_has_its_own_way_of_waiting() {
        assert_eq!(responses(Lock { pause_ns: Some(30), ..lock(1) }, 3), [50, 80, 89]);
        assert_eq!(responses(Lock { timeout_ns: Some(5), ..lock(1) }, 3), [50, -15, 24]);
        let optional = Lock { timeout_ns: Some(0), is_optional: true, ..lock(1) };
        assert_eq!(responses(optional, 3), [50, 10, 19]);
    }
}
