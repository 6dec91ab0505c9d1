//! Finds the times in which calls went unanswered, and tells from the pings who stood still.
//!
//! A silence lasts from a call that should be answered at once until the next reply to any client.
//! If a ping waited too, the server was frozen. If pings were answered, either the server took no
//! writes or the client did not run. A single late reply is neither, because other calls overtake it.

use std::collections::BTreeMap;
use std::ops::Range;

use history::event::Nanos;
use itertools::Itertools as _;
use text::order::Ordered as _;

use crate::check::account::backlog::Episode;
use crate::check::account::measured::Measured;
use crate::check::account::sample::{self, Request};
use crate::check::account::servers::{Ping, Servers};
use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::latency::nanos;

/// The shortest silence that counts. The scheduler of a busy host causes shorter ones.
const SILENCE_MIN: Nanos = 100_000_000;
/// A silence is also at least this many times as long as a usual call.
const CALLS_PER_SILENCE: Nanos = 4;
/// Replies that are sent together arrive within this time of each other.
const TOGETHER: Nanos = 20_000_000;
/// Without a ping that waited, a silence needs this many calls that did.
const CALLS_MIN: usize = 3;

/// A call that needed no other client to finish first.
#[derive(Clone)]
struct Call {
    time: Range<Nanos>,
    instance: u32,
    /// Whether nothing but its own request can have delayed it.
    is_unopposed: bool,
}

/// The calls that waited for the same next reply.
struct Silence {
    time: Range<Nanos>,
    calls: Vec<Call>,
}

/// The freezes and pauses that the sampled `requests` of `trial` met.
pub(super) fn find(requests: &[Request], trial: &Measured<'_>) -> Vec<Episode> {
    let mut found = store_freezes(requests, trial);
    let pings = trial.lock_servers().timed_pings();
    if pings.is_empty() {
        return found;
    }

    let is_application = trial.history.http_trial.is_some();
    let usual_us =
        sample::median(requests.iter(), |time| time.release_us.max(time.unlocked_calls_us()));
    let least = SILENCE_MIN.max(CALLS_PER_SILENCE * nanos(usual_us.unwrap_or(0.0)));
    let search = Search { requests, trial, least, is_application };
    let calls = search.long_calls();

    let instances = trial.facts.workers / trial.facts.workers_per_instance();
    let has_drivers = trial.facts.driver.is_some();
    for silence in search.silences(&calls, None) {
        let (kind, start) = match pings.iter().find(|ping| ping.waited_until(silence.time.end)) {
            Some(ping) => (Disturbance::Freeze, ping.time.start.min(silence.time.start)),
            None if is_application || !silence.is_only_of_clients(&pings) => continue,
            None if !has_drivers && silence.has_later_call() => {
                (Disturbance::WriteFreeze, silence.time.start)
            }
            None if has_drivers && silence.instances() > 1 => {
                (Disturbance::Silence, silence.time.start)
            }
            None => continue,
        };
        found.push(Episode { kind, time: start..silence.time.end, key: None });
    }

    if has_drivers {
        let pauses = search.pauses(&calls, instances, &pings);
        let is_new = |pause: &Episode| !found.iter().any(|it| overlap(&it.time, &pause.time));
        found.extend(pauses.into_iter().filter(is_new).collect_vec());
    }
    found
}

impl Ping {
    /// Whether it was held up, and answered with the replies at `end`.
    const fn waited_until(&self, end: Nanos) -> bool {
        self.delay >= TOGETHER && self.time.start < end && self.time.end.abs_diff(end) <= TOGETHER
    }
}

impl Silence {
    /// Whether several calls waited, although a ping was answered meanwhile.
    fn is_only_of_clients(&self, pings: &[Ping]) -> bool {
        let is_within = |ping: &Ping| {
            self.time.start <= ping.time.start && ping.time.end + TOGETHER <= self.time.end
        };
        self.calls.len() >= CALLS_MIN && pings.iter().any(is_within)
    }

    /// Whether a client made a call well after the start, and so was running.
    fn has_later_call(&self) -> bool {
        self.calls.iter().any(|call| call.time.start >= self.time.start + TOGETHER)
    }

    fn instances(&self) -> usize {
        self.calls.iter().map(|call| call.instance).unique().count()
    }
}

struct Search<'a> {
    requests: &'a [Request],
    trial: &'a Measured<'a>,
    /// The length of the shortest silence.
    least: Nanos,
    is_application: bool,
}

impl Search<'_> {
    fn instance_of(&self, worker: u32) -> u32 {
        worker / self.trial.facts.workers_per_instance()
    }

    /// The releases, the acquires of a free key and the requests to an application that took a part
    /// of a silence at least, in order.
    fn long_calls(&self) -> Vec<Call> {
        let calls = self.requests.iter().flat_map(|request| {
            let instance = self.instance_of(request.worker);
            let call = |time, is_unopposed| Call { time, instance, is_unopposed };
            let is_unopposed = request.time.unopposed_us > 0.0 && request.time.sleeps == 0.0;
            [
                self.is_application.then(|| call(request.taken..request.end, true)),
                request.found_free.then(|| call(request.wait_from..request.wait_to, is_unopposed)),
                request.release().map(|time| call(time, true)),
            ]
        });
        let long = calls.flatten().filter(|call| call.time.end >= call.time.start + TOGETHER);
        long.ordered_by_key(|call| call.time.start).collect()
    }

    /// The pauses of each of this many `instances`.
    fn pauses(&self, calls: &[Call], instances: u32, pings: &[Ping]) -> Vec<Episode> {
        let silences = (0..instances).flat_map(|instance| {
            let own = calls.iter().filter(|call| call.instance == instance && call.is_unopposed);
            self.silences(&own.cloned().collect_vec(), Some(instance))
        });
        let pauses = silences.filter(|silence| silence.is_only_of_clients(pings));
        pauses.map(|it| Episode { kind: Disturbance::Pause, time: it.time, key: None }).collect()
    }

    /// The silences that begin with one of the sorted `calls`, and end with a reply to the `instance`
    /// if there is one.
    fn silences(&self, calls: &[Call], instance: Option<u32>) -> Vec<Silence> {
        if !calls.iter().any(|call| call.time.end - call.time.start >= self.least) {
            return Vec::new();
        }

        let mut next_replies = vec![Nanos::MAX; calls.len()];
        self.for_each_reply(instance, |at| {
            let earlier = calls.partition_point(|call| call.time.start < at);
            if let Some(next) = next_replies[..earlier].last_mut() {
                *next = at.min(*next);
            }
        });

        let mut by_end = BTreeMap::<Nanos, Vec<Call>>::new();
        let mut end = Nanos::MAX;
        for (call, next) in calls.iter().zip(next_replies).rev() {
            end = end.min(next);
            by_end.entry(end).or_default().push(call.clone());
        }

        let silences = by_end.into_iter().filter_map(|(end, calls)| {
            // A call that gave up earlier shows a silence only until then.
            let end = end.min(calls.iter().map(|call| call.time.end).max()?);
            let start = calls.last()?.time.start;
            let length = self.trial.history.host.running_time(start, end);
            (length >= self.least).then_some(Silence { time: start..end, calls })
        });
        silences.collect()
    }

    /// Visits the time of every reply to the `instance`, or else to any.
    fn for_each_reply(&self, instance: Option<u32>, mut visit: impl FnMut(Nanos)) {
        if self.is_application {
            return self.requests.iter().for_each(|request| visit(request.end));
        }

        let per_instance = self.trial.facts.workers_per_instance();
        for hold in self.trial.history.holds() {
            if instance.is_none_or(|instance| instance == hold.op.worker() / per_instance) {
                visit(hold.start);
                hold.release_return().into_iter().for_each(&mut visit);
            }
        }
    }
}

/// The times in which the server of the protected resource held up a ping and every access.
fn store_freezes(requests: &[Request], trial: &Measured<'_>) -> Vec<Episode> {
    if trial.has_one_server() {
        return Vec::new();
    }

    let pings = trial.store_servers().timed_pings();
    let usual = sample::median(requests.iter(), |time| time.round_trips_us.unwrap_or(0.0));
    let least = SILENCE_MIN.max(CALLS_PER_SILENCE * nanos(usual.unwrap_or(0.0)));
    let freezes = pings.iter().filter(|ping| ping.delay >= TOGETHER).filter_map(|ping| {
        let end = ping.time.end;
        let holds = || requests.iter().filter_map(|it| Some((it.hold()?, it.time.round_trips_us?)));
        let is_overtaken =
            holds().any(|(hold, _)| ping.time.start < hold.start && hold.end + TOGETHER < end);

        let stuck = holds().filter(|(hold, _)| hold.start < end && end < hold.end + TOGETHER);
        let longest = nanos(stuck.map(|(_, round_trips_us)| round_trips_us).reduce(f64::max)?);
        let time = ping.time.start.min(end.saturating_sub(longest))..end;
        let is_long = trial.history.host.running_time(time.start, time.end) >= least;
        (is_long && !is_overtaken).then_some(time)
    });
    freezes.map(|time| Episode { kind: Disturbance::StoreFreeze, time, key: None }).collect()
}

/// How many pings to the only node of `servers` were late, although a later release was not.
pub(super) fn overtaken_pings(servers: &Servers<'_>, requests: &[Request]) -> u64 {
    if servers.pinged_nodes() != 1 {
        return 0;
    }

    let is_overtaken = |ping: &Ping| {
        let mut releases = requests.iter().filter_map(Request::release);
        let middle = ping.time.start.midpoint(ping.time.end);
        releases.any(|it| ping.time.start + TOGETHER < it.start && it.end < middle)
    };
    let pings = servers.timed_pings();
    pings.iter().filter(|ping| ping.delay >= SILENCE_MIN && is_overtaken(ping)).count() as u64
}

const fn overlap(one: &Range<Nanos>, other: &Range<Nanos>) -> bool {
    one.start < other.end && other.start < one.end
}
