//! Infers how busy an application was from its replies, because its lock is not recorded.

use history::event::Outcome;
use history::http::record::Unloaded;
use history::http::request::HttpRequest;
use itertools::Itertools as _;

use crate::analysis::window::Window;
use crate::check::account::levels::{Change, Level};
use crate::check::account::sample::Request;
use crate::check::account::tally::Fastest;
use crate::http::HttpTrial;
use crate::metrics::account::evidence::ApplicationLoad;

/// A reply counts as delayed if it took this many times as long as without load.
const DELAYED_FACTOR: f64 = 1.5;
/// The share of an unloaded reply's time for which a request certainly occupied the application.
/// The rest is spent on the way.
const OCCUPYING_SHARE: f64 = 0.9;
/// A number of concurrent requests is an instance's limit only if it had that many for this share
/// of its busy time.
const PEAK_SHARE_MIN: f64 = 0.05;
/// The most requests from which the concurrency is inferred.
const REQUESTS_MAX: usize = 50_000;

/// The load of the application of `trial`. Its busiest instance used `cores`, if lockbench started
/// it, and `running` is the sample of its requests.
pub(super) fn load(
    trial: &HttpTrial,
    window: Window<'_>,
    cores: Option<f64>,
    running: &[Request],
    fastest: &Fastest,
) -> ApplicationLoad {
    let unloaded = trial.record.sale().and_then(|sale| sale.unloaded.as_ref());
    let fastest_us = |outcome: Outcome| fastest.reply[outcome as usize].micros();
    let traced_us = unloaded.and_then(|it| it.reply_us).map(|reply_us| reply_us as f64);
    let success_us = traced_us.or_else(|| fastest_us(Outcome::Granted));
    let unloaded_us = |outcome: Outcome| {
        let own_us = fastest_us(outcome).unwrap_or(0.0);
        match outcome {
            Outcome::Granted => success_us.unwrap_or(0.0),
            // Even the fastest busy reply may have waited for the lock's timeout, which is no work.
            Outcome::Denied => own_us.min(success_us.unwrap_or(own_us)),
            _ => own_us,
        }
    };

    let all: f64 = running.iter().map(|request| request.time.count).sum();
    let mean = |value: &dyn Fn(&Request) -> f64| {
        running.iter().map(|it| value(it) * it.time.count).sum::<f64>() / all.max(1.0)
    };
    let is_delayed = |it: &Request| it.time.other_us > DELAYED_FACTOR * unloaded_us(it.outcome);

    let concurrency = concurrency(trial, window, unloaded_us);
    let hold = unloaded.and_then(|unloaded| unloaded.hold.as_ref());
    let buyers = unloaded.and_then(|it| it.buyers).filter(|_| !trial.sells_logged_items());
    ApplicationLoad {
        unloaded_us: mean(&|request| unloaded_us(request.outcome).min(request.time.other_us)),
        delayed_share: mean(&|request| if is_delayed(request) { 1.0 } else { 0.0 }),
        at_once: concurrency.map(|it| it.peak),
        fullness: concurrency.map(|it| it.fullness),
        cores,
        // Only instances that lockbench started run behind the proxies that see a lock.
        traced: unloaded.is_some() && cores.is_some(),
        hold_us: hold.map(|hold| hold.hold_us as f64),
        key_in_redis: hold.is_some_and(|hold| hold.key.is_some()),
        key_busy: unloaded.and_then(|unloaded| key_busy(trial, window, unloaded)),
        longest_wait_us: hold
            .filter(|hold| hold.is_per_item())
            .zip(buyers)
            .map(|(hold, buyers)| f64::from(buyers) * hold.hold_us as f64),
    }
}

/// The utilisation of the traced lock while its item is on sale.
fn key_busy(trial: &HttpTrial, window: Window<'_>, unloaded: &Unloaded) -> Option<f64> {
    let hold = unloaded.hold.as_ref()?;

    // A lock for all items is also taken for those that are sold out, but for an unknown time.
    let holders = trial.requests.iter().filter(|request| {
        let counts =
            request.succeeded() || hold.is_per_item() && request.outcome == Outcome::Refused;
        counts && window.holds(request.ended)
    });

    // The items of a log are on sale side by side, so the busiest of their locks counts.
    let holds = if hold.is_per_item() && trial.sells_logged_items() {
        holders.counts_by(|request| request.item).into_values().max().unwrap_or(0)
    } else {
        holders.count()
    };
    Some((holds as f64 * hold.hold_us as f64 / 1e6 / window.seconds()).min(1.0))
}

/// How many requests an application handled at once.
#[derive(Clone, Copy)]
struct Concurrency {
    /// The sum of the highest concurrency of each instance.
    peak: f64,
    /// How close the instances were to that while requests waited, from 0 to 1.
    fullness: f64,
}

/// Infers the concurrency of the application; `None` if no request waited.
///
/// A request is taken to be active for the time of an unloaded reply before its end, and to wait
/// until then. Requests wait for a pool only while it is full, but for a lock at any concurrency.
fn concurrency(
    trial: &HttpTrial,
    window: Window<'_>,
    unloaded_us: impl Fn(Outcome) -> f64,
) -> Option<Concurrency> {
    // The requests are not in the order of time, so a long trial is cut by time.
    let kept = (REQUESTS_MAX as f64 / trial.requests.len().max(1) as f64).min(1.0);
    let is_kept = |request: &&HttpRequest| {
        window.holds(request.ended)
            && window.offset(request.ended) as f64 <= kept * window.length() as f64
    };
    let by_instance = trial.requests.iter().filter(is_kept).into_group_map_by(|it| it.instance);

    let mut peaks = 0;
    let mut waited = 0.0;
    let mut waited_full = 0.0;
    for (_, requests) in by_instance.into_iter().sorted_by_key(|(instance, _)| *instance) {
        let changes = requests.into_iter().flat_map(|request| {
            let sent = request.sent as f64;
            let ended = request.ended as f64;
            let began = (ended - OCCUPYING_SHARE * unloaded_us(request.outcome) * 1e3).max(sent);
            let was_delayed = ended - sent > DELAYED_FACTOR * unloaded_us(request.outcome) * 1e3;
            let waiting = i32::from(was_delayed);
            [
                Change { at: sent, waiting, active: 0 },
                Change { at: began, waiting: -waiting, active: 1 },
                Change { at: ended, waiting: 0, active: -1 },
            ]
        });

        let levels = Level::all(changes);
        let peak = peak(&levels);
        peaks += peak;
        for (active, level) in levels.iter().enumerate() {
            waited += level.waited;
            waited_full += level.waited * (active as f64 / peak as f64).min(1.0);
        }
    }
    (waited > 0.0).then(|| Concurrency { peak: peaks as f64, fullness: waited_full / waited })
}

/// The highest number of active requests that was more than a brief overlap; at least 1.
fn peak(levels: &[Level]) -> usize {
    let busy: f64 = levels.iter().skip(1).map(|level| level.time).sum();
    let mut above = 0.0;
    let peak = levels.iter().rposition(|level| {
        above += level.time;
        above >= PEAK_SHARE_MIN * busy
    });
    peak.unwrap_or(0).max(1)
}
