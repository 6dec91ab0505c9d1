//! Gives the offline replay of a capacity search the arrivals that the agents would generate.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use generator::schedule::profile::Profile;
use generator::schedule::{Rhythm, Schedule, Share};
use history::arrivals::recording::Recording;
use history::arrivals::traffic::Traffic;
use history::arrivals::visits::{Visit, Visits};
use plan::recordings::visits_of;
use plan::resolved::ResolvedCell;
use plan::{Arrivals, Plan};
use reports::statement::scope::short_name;
use results::capacity::forecast::Search;
use results::capacity::offline::Requests;
use results::capacity::offline::cache::Cache;
use results::capacity::offline::request::{Lock, Request, Step};
use results::capacity::offline::saved::{Halves, OfflineCell};
use results::capacity::timing::Timing;
use results::run::capacity::{ProbeSpec, Stage};
use results::run::scenario::search::{Searched, Settings};
use results::run::wording::load as show_load;
use strategies::retry::polling_pause;
use system::failure::Failure;
use text::lang::Lang;
use text::message::text;
use trials::trial::spec::TrialSpec;
use workloads::action::Action;
use workloads::work_time::outside_work_of;
use workloads::workload::Pick;

use crate::run::admission::Admission;
use crate::run::capacity::probes;
use crate::run::capacity::searched::{mean_work, steady_cache};

/// The time that a request to a server on this host is assumed to take, with the wake-up of its client.
const LOCAL_ROUND_TRIP: Duration = Duration::from_micros(300);

/// Saves the prediction of the search in the run `directory` whose first probe has just run, if any, and
/// returns it as a message.
pub(in crate::run) fn predict(
    plan: &Plan,
    settings: &Settings,
    directory: &Path,
    room: &Admission,
) -> Result<Option<String>, Failure> {
    for cell in plan.cells.iter().filter(|cell| settings.cells.contains_key(&cell.head.id)) {
        let cell = cell.resolve()?;
        let searched = Searched::of_cell(&cell.head);
        let requests = long_probes(&cell, settings, None);
        let offline = offline(&cell, settings, directory, &requests);
        let halves = halves(&cell, settings);
        let lanes = |rate| probes::lanes(plan, settings, &cell, rate, room);
        if let Some(rate) = offline
            .predict(plan.seed, &lanes, halves.as_deref())
            .context("could not read the probes")?
        {
            let name = short_name(&cell.head, plan.cells.iter().map(|cell| &cell.head), Lang::En);
            let load = show_load(rate, searched.scale_at(rate));
            return Ok(Some(text!("progress-search-predicted", name, load)));
        }
    }
    Ok(None)
}

/// The likely duration of the `search` of `cell`, before it has begun; `None` if it has no model.
pub(super) fn likely_time(search: &Search<'_>, cell: &ResolvedCell, seed: u64) -> Option<Duration> {
    let requests = long_probes(cell, search.settings, None);
    let offline = offline(cell, search.settings, Path::new(""), &requests);
    let round_trip = LOCAL_ROUND_TRIP + cell.network.map_or_default(|it| it.rtt);
    search.likely_time(&offline, round_trip, seed)
}

/// The halves of the log that `cell` replays, if any.
fn halves<'a>(cell: &'a ResolvedCell, settings: &'a Settings) -> Option<Box<Halves<'a>>> {
    let log = cell.reading()?;
    Some(Box::new(move |seed| {
        Some(Box::new(long_probes(cell, settings, Some(log.recording.half(seed)?))))
    }))
}

/// Gives the arrivals of a long probe of `cell` for its rate and its seed. A `half` of its log replaces that.
fn long_probes(
    cell: &ResolvedCell,
    settings: &Settings,
    half: Option<Recording>,
) -> impl Fn(f64, u64) -> Vec<Request> {
    let searched = Searched::of_cell(&cell.head);
    let work = mean_work(cell, &searched);
    move |rate, seed| {
        let probe = ProbeSpec { stage: Stage::Confirm, rate, keys: 0, workers: 0 };
        let Timing { warmup, measure } =
            Timing::of(probe, settings, work, searched.traffic.as_ref());
        let traffic = searched.traffic.as_ref().map(|traffic| traffic.at_rate(rate));
        Probe { cell, traffic, half: half.as_ref(), rate, warmup, measure }.requests(seed)
    }
}

/// The seed that gives the probe `trial` typical arrivals.
pub(crate) fn typical_seed(
    trial: &TrialSpec,
    settings: &Settings,
    directory: &Path,
) -> Result<u64, Failure> {
    let TrialSpec { ref cell, warmup, measure, seed, .. } = *trial;
    let Some(spec) = trial.probe else { return Ok(seed) };

    let probe =
        Probe { cell, traffic: cell.traffic(), half: None, rate: spec.rate, warmup, measure };
    let steady = spec.rate * measure.as_secs_f64();
    let operations = probe.traffic.as_ref().map_or(steady, Traffic::arrivals);

    let requests = |_, seed| probe.requests(seed);
    let offline = offline(cell, settings, directory, &requests);
    Ok(offline.typical_seed(spec, operations, seed).context("could not read the probes")?)
}

fn offline<'a>(
    cell: &'a ResolvedCell,
    settings: &'a Settings,
    directory: &'a Path,
    requests: &'a Requests<'a>,
) -> OfflineCell<'a> {
    // The model of a cache skips most hits, and so needs them to be quick.
    let has_model = cell.traffic().is_none() && cell.workload.outside_work().is_none();
    let cycle = if has_model { steady_cache(cell) } else { None };
    let cache = cycle.map(|cycle| Cache { cycle, shares: cell.shares() });
    OfflineCell {
        directory,
        settings,
        head: &cell.head,
        timeout: cell.lock.patience,
        pool: cell.strategy.occupied_pool(),
        requests,
        cache,
    }
}

/// The load of one probe.
struct Probe<'a> {
    cell: &'a ResolvedCell,
    /// Its replay or its crowd. Without one, it has the constant `rate`.
    traffic: Option<Traffic>,
    /// The half of its log that it replays in place of the whole.
    half: Option<&'a Recording>,
    rate: f64,
    warmup: Duration,
    measure: Duration,
}

impl Probe<'_> {
    /// Its arrivals in a trial with this `seed`.
    fn requests(&self, seed: u64) -> Vec<Request> {
        let workload = &self.cell.workload;
        let visits = self.traffic.as_ref().map(|traffic| match self.half {
            None => visits_of(traffic, seed, self.measure),
            half => Arc::new(traffic.at_rate(2.0 * self.rate).visits(half, seed, self.measure)),
        });
        let picker = workload.picker(self.cell.clients.total(), seed).following(visits.clone());
        let has_own_keys = workload.pick() == Pick::Own;
        let stated_work = workload.work_time();
        let outside = workload.outside_work();
        let pause = polling_pause(&*self.cell.strategy);

        let request = |(number, due_ns)| {
            let visit = visits.as_ref().and_then(|visits| visits.numbered(number));
            let shares_key = !has_own_keys || visit.is_some_and(|visit| visit.key().is_some());
            let work = match visit.and_then(Visit::work) {
                Some(logged) => workload.work_in_hold(logged),
                None => stated_work.of_arrival(seed, number),
            };
            let actions = visits.as_ref().and_then(|visits| workload.actions(visits, number, seed));
            Request {
                steps: actions.into_iter().flatten().map(|it| step(it, pause)).collect(),
                due_ns,
                key: shares_key.then(|| picker.pick(number, 0)),
                work_ns: nanos(work),
                outside_ns: outside.map_or(0, |it| nanos(outside_work_of(&it, seed, number))),
            }
        };
        (0..).zip(self.due_times(visits.as_deref(), seed)).map(request).collect()
    }

    /// The scheduled starts, in nanoseconds after the start of the window.
    fn due_times(&self, visits: Option<&Visits>, seed: u64) -> Vec<i64> {
        if let Some(visits) = visits {
            return visits.iter().map(|visit| visit.due_ns().cast_signed()).collect();
        }

        let rhythm = Rhythm {
            profile: Profile::even(self.rate),
            arrivals: self.cell.load.arrivals().unwrap_or(Arrivals::Poisson),
            seed,
            length: nanos(self.warmup + self.measure).cast_unsigned(),
        };
        let warmup_ns = nanos(self.warmup);
        let schedule = Schedule::new(rhythm, Share { instance: 0, of: 1 });
        schedule.map(|arrival| arrival.due.cast_signed() - warmup_ns).collect()
    }
}

/// `pause` is that of the strategy, which applies unless the family has its own.
fn step(action: Action, pause: Option<Duration>) -> Step {
    match action {
        Action::Acquire(locking) => Step::Acquire(Lock {
            key: Some(locking.key),
            family: locking.family,
            timeout_ns: locking.patience.map(nanos),
            pause_ns: locking.retry.map(|retry| retry.shortest()).or(pause).map(nanos),
            is_optional: locking.is_optional,
        }),
        Action::Work(duration) => Step::Work(nanos(duration)),
        Action::Release => Step::Release,
    }
}

fn nanos(duration: Duration) -> i64 {
    i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use strategies::retry::Retry;
    use strategies::units::Period;
    use workloads::action::Locking;

    use super::*;
    use crate::planning;
    use crate::scenario::Scenario;

    /// The pause of the offline replay, for a family with this `retry` and a lock with this `strategy`.
    fn pause_ms(strategy: &str, retry: Option<Retry>) -> Option<i64> {
        let text = format!("name: shop\nstrategies: [{strategy}]\nworkloads: [lock-only]\n");
        let plan = planning::plan(&Scenario::parse("", &text, &|_| None)).unwrap();
        let pause = polling_pause(&*plan.cells[0].resolve().unwrap().strategy);

        let locking =
            Locking { key: 0, family: 0, lease: None, patience: None, retry, is_optional: false };
        let Step::Acquire(lock) = step(Action::Acquire(locking), pause) else { panic!() };
        lock.pause_ns.map(|ns| ns / 1_000_000)
    }

    #[test]
    fn a_family_without_a_retry_delay_waits_as_its_strategy_does() {
        let polling = "redis-lua: { retry: { fixed: 101ms } }";
        assert_eq!(pause_ms(polling, None), Some(101));
        assert_eq!(pause_ms(polling, Some(Retry::Fixed(Period::millis(7)))), Some(7));
        assert_eq!(pause_ms("redisson-lock", None), None);
    }
}
