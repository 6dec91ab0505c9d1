//! Collects the changes that the workload, the lock and the load of a cell offer for its need.

use std::time::Duration;

use history::period::Cycle;
use history::period::cache::CacheStart;
use history::period::ticks::JobCycle;
use history::terms::remedy::RemedyKind;
use itertools::Itertools as _;
use plan::resolved::ResolvedCell;
use plan::{Load, Lock, Plan, session_length};
use results::advice::need::Need;
use results::run::CellResult;
use results::run::advice::Change;
use results::run::scenario::choice::NO_LOCK;
use serde_json::{Value, json};
use strategies::remedies;
use strategies::remedies::{Feature, Substitute};
use strategies::strategy::Role;
use workloads::workload::Demand;

use crate::planning::matrix::cells::lock_value;
use crate::run::capacity::searched::{describe, skew};
use crate::scenario::asked::ACQUIRE_TIMEOUT;
use crate::scenario::syntax::values::show;

/// The round trip within one data centre.
const NEAR: Duration = Duration::from_millis(1);
/// A shorter round trip is near enough.
const FAR: Duration = Duration::from_millis(2);
/// A jitter is the TTL divided by this, unless that leaves fewer than `EXPIRIES_MIN` in a window.
const TTL_DIVISOR: u32 = 10;
const EXPIRIES_MIN: u32 = 8;
/// The shortest and the longest lease that a remedy renews.
const RENEWED_MIN: Duration = Duration::from_secs(1);
const RENEWED_MAX: Duration = Duration::from_secs(30);

/// The changes to `cell` of `plan` that are worth a trial after this `result`, the likeliest first.
pub(super) fn likeliest(plan: &Plan, cell: &ResolvedCell, result: &CellResult) -> Vec<Change> {
    let Some(need) = Need::of(result, &describe(cell, None, true)) else { return Vec::new() };
    let mut offers = of_load(cell, &need);

    // The lock, the work and the servers of an application are its own.
    if cell.application().is_none() {
        offers.extend(of_workload(cell, &need));
        offers.extend(of_period(plan, cell, &need));
        offers.extend(of_lock(cell, &need));
        offers.extend(of_servers(plan, cell));
    }

    let rated = offers.into_iter().filter_map(|it| Some((need.likelihood(it.kind)?, it)));
    let ranked = rated.sorted_by(|one, other| other.0.total_cmp(&one.0));
    ranked.map(|(_, change)| change).unique_by(|it| it.settings.to_string()).collect()
}

const fn of_scenario(kind: RemedyKind, settings: Value) -> Change {
    Change { kind, within: None, settings }
}

fn of_strategy(cell: &ResolvedCell, kind: RemedyKind, settings: Value) -> Change {
    Change { kind, within: Some(cell.head.strategy.clone()), settings }
}

fn of_load(cell: &ResolvedCell, need: &Need<'_>) -> Vec<Change> {
    // With think time, each worker is a user, and more of them are more demand.
    if matches!(cell.load, Load::Closed { think, .. } if !think.is_zero()) {
        return Vec::new();
    }

    // The instances stay. They show that the workers are those of each.
    let instances = cell.clients.instances;
    let workers = need.workers(cell.clients.workers, instances);
    let settings =
        workers.map(|workers| json!({ "clients": { "instances": instances, "workers": workers } }));
    Vec::from_iter(settings.map(|settings| of_scenario(RemedyKind::MoreWorkers, settings)))
}

fn of_workload(cell: &ResolvedCell, need: &Need<'_>) -> Vec<Change> {
    let segments = skew(cell).and_then(|skew| need.segments(skew));
    let sized = [(RemedyKind::Segments, segments), (RemedyKind::LessWork, need.less_work())];
    let sized = sized.into_iter().filter_map(|(kind, settings)| Some((kind, settings?)));

    let within = Some(cell.head.workload.clone());
    let offers = cell.workload.remedies().into_iter().chain(sized);
    offers.map(|(kind, settings)| Change { kind, within: within.clone(), settings }).collect()
}

fn of_period(plan: &Plan, cell: &ResolvedCell, need: &Need<'_>) -> Vec<Change> {
    let option = |kind, name: &str, time| Change {
        kind,
        within: Some(cell.head.workload.clone()),
        settings: json!({ name: show(time) }),
    };
    match cell.cycle() {
        Some(Cycle::Cache(cache)) => Vec::from_iter(match cache.start {
            CacheStart::Steady => {
                need.ttl(cache.ttl).map(|ttl| option(RemedyKind::LongerTtl, "expire-after", ttl))
            }
            CacheStart::Preloaded => {
                let entries = cell.workload.keys(cell.clients.total());
                let sampled = plan.measure_of(cell) * entries / EXPIRIES_MIN;
                let jitter = rounded_down(sampled.min(cache.ttl / TTL_DIVISOR));
                let is_new = entries > 1 && jitter > cache.jitter;
                is_new.then(|| option(RemedyKind::TtlJitter, "jitter", jitter))
            }
            CacheStart::Cold => None,
        }),
        Some(Cycle::Job(job)) => of_lease(cell, &job),
        Some(Cycle::Quota(_)) if cell.entry.role == Role::Lock => {
            // The planner accepts `no-lock` only once the cell has its guard.
            let script = json!({ "guards": ["atomic"], "strategies": [NO_LOCK] });
            let mut offers = vec![of_scenario(RemedyKind::AtomicScript, script)];
            if !cell.lock.patience.is_zero() {
                let once = json!({ "lock": { ACQUIRE_TIMEOUT: show(Duration::ZERO) } });
                offers.push(of_scenario(RemedyKind::SingleAttempt, once));
            }
            offers
        }
        _ => Vec::new(),
    }
}

/// `time` in whole seconds, or in milliseconds if it is shorter.
fn rounded_down(time: Duration) -> Duration {
    match time.as_secs() {
        0 => Duration::from_millis(time.subsec_millis().into()),
        seconds => Duration::from_secs(seconds),
    }
}

/// The leases that outlast a run of `job`, but end before its next tick if the holder is dead.
fn of_lease(cell: &ResolvedCell, job: &JobCycle) -> Vec<Change> {
    let half_tick = rounded_down(job.every.saturating_sub(job.skew.unwrap_or_default()) / 2);
    let renewed = half_tick.clamp(RENEWED_MIN, RENEWED_MAX);

    if let Some(option) = cell.strategy.session_option() {
        let is_shorter = session_length::asked(&*cell.strategy) > Some(renewed);
        let settings = json!({ option: show(renewed) });
        return Vec::from_iter(
            is_shorter.then(|| of_strategy(cell, RemedyKind::ShorterLease, settings)),
        );
    }
    if !cell.strategy.lapses() {
        return Vec::new();
    }

    let shorter = if cell.lock.renewed { renewed } else { half_tick.max(2 * cell.workload.work()) };
    let mut locks = Vec::new();
    if shorter < cell.lock.lease {
        locks.push((RemedyKind::ShorterLease, Lock { lease: shorter, ..cell.lock }));
    }
    if !cell.lock.renewed && cell.entry.refined(&*cell.strategy).renews {
        locks.push((RemedyKind::Renewal, Lock { lease: renewed, renewed: true, ..cell.lock }));
    }

    locks.retain(|(_, lock)| cell.strategy.suits(lock.policy()).is_ok());
    let change =
        |(kind, lock)| of_strategy(cell, kind, json!({ "lease": lock_value(lock)["lease"] }));
    locks.into_iter().map(change).collect()
}

fn of_lock(cell: &ResolvedCell, need: &Need<'_>) -> Vec<Change> {
    let strategy = &*cell.strategy;
    let timeout = need.timeout(cell.lock.patience).filter(|_| !cell.workload.has_own_timeout());
    let timeout = timeout.map(|timeout| {
        let settings = json!({ "lock": { ACQUIRE_TIMEOUT: show(timeout) } });
        of_scenario(RemedyKind::LongerTimeout, settings)
    });

    let other = |kind, feature| {
        let has_readers = match cell.workload.demand() {
            Demand::Alone => false,
            Demand::ReadWrite => strategy.modes().shared,
            Demand::Permits(_) => return None,
        };
        Some(
            match remedies::substitute(
                cell.entry,
                strategy,
                *cell.needs.first()?,
                feature,
                has_readers,
            )? {
                Substitute::Options(settings) => of_strategy(cell, kind, settings),
                Substitute::Lock(item) => of_scenario(kind, json!({ "strategies": [item] })),
            },
        )
    };

    let connections = remedies::more_connections(strategy, cell.clients.workers);
    // A workload that polls by itself does not wait as the lock does.
    let waiting =
        |change: Option<Change>| change.filter(|_| cell.workload.longest_pause().is_zero());
    let shorter = remedies::shorter_retry(strategy);
    let offers = [
        waiting(shorter.map(|it| of_strategy(cell, RemedyKind::ShorterRetry, it))),
        connections.map(|it| of_strategy(cell, RemedyKind::MoreConnections, it)),
        timeout,
        other(RemedyKind::ReentrantLock, Feature::Reentrant),
        waiting(other(RemedyKind::NotifyingLock, Feature::Notifies)),
        waiting(other(RemedyKind::FairLock, Feature::Fair)),
    ];
    offers.into_iter().flatten().collect()
}

fn of_servers(plan: &Plan, cell: &ResolvedCell) -> Vec<Change> {
    let mut offers = Vec::new();
    if let Some(network) = cell.network {
        if network.rtt >= FAR {
            let mut nearer = json!({ "rtt": show(NEAR) });
            if !network.jitter.is_zero() {
                nearer["jitter"] = json!("0ms");
            }
            offers.push(of_scenario(RemedyKind::NearerServer, json!({ "network": nearer })));
        }
        if network.peer_rtt >= Some(FAR) {
            let nearer = json!({ "network": { "peer-rtt": show(NEAR) } });
            offers.push(of_scenario(RemedyKind::NearerReplicas, nearer));
        }
    }

    let backends = plan.backends_of(cell);
    for kind in &cell.needs {
        if backends.spec(*kind).is_some_and(|spec| !spec.external().is_empty()) {
            let managed = json!({ "backends": { kind.name(): "managed" } });
            offers.push(of_scenario(RemedyKind::LocalServer, managed));
        }
    }
    offers
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::run::advice::changes::remedied;
    use crate::scenario::Scenario;

    /// The settings that a job of 1 s every minute is offered for `strategy`, after they were applied.
    fn leases(strategy: &str) -> Vec<String> {
        let text = format!(
            "name: job\nstrategies: [{strategy}]\n\
             workloads: [scheduled-job: {{ every: 1m, skew: 10s, work: 1s, marker: false }}]\n"
        );
        let plan = planning::plan(&Scenario::parse("", &text, &|_| None)).unwrap();
        let cell = plan.cells[0].resolve().unwrap();
        let Some(Cycle::Job(job)) = cell.cycle() else { panic!("it is a job") };

        let applied = |change| {
            let cell = remedied(&plan, &plan.cells[0], &[change]).resolve().unwrap();
            assert!(cell.head.applicable, "{:?}", cell.head.reason);
            match session_length::asked(&*cell.strategy) {
                Some(session) => format!("session {}", show(session)),
                None if cell.lock.renewed => format!("renewed {}", show(cell.lock.lease)),
                None => show(cell.lock.lease),
            }
        };
        of_lease(&cell, &job).into_iter().map(applied).collect()
    }

    #[test]
    fn a_job_is_offered_the_leases_that_its_lock_can_have() {
        assert_eq!(leases("redisson-lock: { lease: 10m }"), ["25s", "renewed 25s"]);
        assert_eq!(leases("redisson-lock: { lease: { renewed: 2m } }"), ["renewed 25s"]);
        assert_eq!(leases("redis-lua: { lease: 10m }"), ["25s"]);
        assert_eq!(leases("zookeeper-mutex: { session-timeout: 40s }"), ["session 25s"]);
        for unchanged in ["redis-lua: { lease: 5s }", "postgres-advisory-lock: { lease: 10m }"] {
            assert!(leases(unchanged).is_empty(), "{unchanged}");
        }
    }
}
