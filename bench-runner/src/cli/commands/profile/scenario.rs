//! The scenario that replays the service of a profile: its contended families, and those that nest with them.

use history::arrivals::profile::{
    BackOff, Client, Doubt, LockFamily, Profile, ReleaseBy, RetryDelay,
};
use itertools::Itertools as _;
use serde_json::Value;
use text::escape;

/// A longer capture is replayed in its hardest part of this length, so that a search ends in minutes.
const WINDOW_SECONDS: f64 = 60.0;
/// The lease of Redisson's watchdog, and the hold in which it has certainly renewed that: a third of the
/// lease, and a second for a late timer.
const WATCHDOG_MS: i64 = 30_000;
const RENEWED_WITHIN_MS: f64 = 11_000.0;
/// The lease that stands for none.
const ENDLESS: &str = "60s";
/// The delay of Spring's default lock.
const SPRING_DELAY: RetryDelay =
    RetryDelay { p10_ms: 100.0, p50_ms: 100.0, p90_ms: 100.0, back_off: None };

/// If too few requests gave up, the acquire timeout is guessed as the longest of this many mean holds, this many holds at the
/// 99th percentile, this time, and the SLO.
const TIMEOUT_MEANS: f64 = 30.0;
const TIMEOUT_TAILS: f64 = 6.0;
const TIMEOUT_MIN_MS: f64 = 1_000.0;
/// There are workers for this multiple of the requests that hold a lock at once.
const WORKER_FACTOR: f64 = 20.0;
const WORKERS: std::ops::RangeInclusive<f64> = 32.0..=256.0;
/// Fewer nodes are a master with its replica.
const QUORUM_MIN: usize = 3;
const INSTANCES_MAX: usize = 8;

const UNEXPLAINED: &str =
    "   # for an answer about the other families, remove those whose figures are unknown";

/// The text of the scenario, with the user's SLO if any; `None` if no family has a hold.
pub(super) fn of(profile: &Profile, slo_ms: Option<f64>) -> Option<String> {
    let families = profile.service();
    // A client that is woken can also poll, and one that polls can also try once, but not the reverse.
    let rank = |it: &&&LockFamily| (!is_redisson(it), !it.wakes_waiters, polling(it).is_none());
    let family = *families.iter().min_by_key(rank)?;

    let files = match &profile.files[..] {
        [file] => quoted(file),
        files => format!("[{}]", files.iter().map(|file| quoted(file)).join(", ")),
    };
    let is_long = profile.seconds > WINDOW_SECONDS + 1.0;
    let window = if is_long { format!(", hardest: {WINDOW_SECONDS}s") } else { String::new() };

    let strategy = strategy(family);
    let is_quorum = strategy.starts_with("redlock") || strategy == "redisson-red-lock";
    let alternatives = if is_quorum { "zookeeper-mutex" } else { "redlock, zookeeper-mutex" };
    let outside = "a guess: the work of a request outside the lock";

    // An answer without them would seem to be one for the whole service.
    let unexplained = profile.families.iter().filter(|it| it.doubt == Some(Doubt::Unexplained));
    let replayed = families.iter().copied().chain(unexplained).collect_vec();
    let remark = if replayed.len() > families.len() { UNEXPLAINED } else { "" };
    let (name, workload, locks) = if let [only] = replayed[..] {
        (
            "lock",
            format!(" {{ outside: 0ms }}   # {outside}"),
            format!("key: {}", quoted(&only.key)),
        )
    } else {
        let settings = families.iter().map(|it| settings(it, family, slo_ms)).join("");
        let names = replayed.iter().map(|it| quoted(&it.key)).join(", ");
        let workload = format!("\n      outside: 0ms   # {outside}\n      families:{settings}");
        ("service", workload, format!("families: [{names}]"))
    };

    let mut lines = vec![
        "# Replays the arrivals, keys and holds of a capture; see docs/capture.md.".to_owned(),
        format!("name: captured {name}"),
        format!(
            "strategies:\n  - {strategy}   # the nearest to how the captured clients wait and release"
        ),
        format!("alternatives: [{alternatives}]   # what `lockbench choose` compares it with"),
        format!("workloads:\n  - lock-only:{workload}"),
        format!("load:\n  - replay: {{ file: {files}, {locks}{window} }}{remark}"),
        lock(&families, family, slo_ms),
        clients(family, &families),
        slo(slo_ms),
    ];
    if is_quorum {
        let nodes = family.nodes;
        lines.push(format!("backends: {{ redis-quorum: {{ managed: {{ nodes: {nodes} }} }} }}"));
    }
    Some(lines.join("\n") + "\n")
}

const fn is_redisson(family: &LockFamily) -> bool {
    matches!(family.client, Client::Redisson | Client::RedissonFair)
}

/// The entry of `family` in a service whose strategy is that of the family `model`.
fn settings(family: &LockFamily, model: &LockFamily, slo_ms: Option<f64>) -> String {
    // A renewed lease and `allow-short-lease` are those of the whole scenario.
    let lease = (!has_watchdog(family)).then(|| lease(family));
    let retry =
        polling(family).filter(|own| !polling(model).is_some_and(|it| it.is_like(own))).map(retry);
    let lines = [lease, Some(timeout(family, slo_ms)), retry.map(|it| format!("retry: {it}"))];
    let lines = lines.into_iter().flatten().map(|line| format!("\n          {line}")).join("");
    format!("\n        {}:{lines}", quoted(&family.key))
}

/// The pauses of `family`, if its clients are known to poll.
const fn polling(family: &LockFamily) -> Option<RetryDelay> {
    match family.client {
        // Very short holds can make the waiters of Redisson look as if they polled.
        _ if family.wakes_waiters || is_redisson(family) => None,
        Client::Spring => Some(SPRING_DELAY),
        _ => family.retry_delay,
    }
}

fn slo(slo_ms: Option<f64>) -> String {
    match slo_ms {
        Some(ms) => format!("slo: {{ response: {}, percentile: p99 }}", millis(ms)),
        None => "# For a Yes or No, write the time that a request may take:\n\
                 # slo: { response: 300ms, percentile: p99 }"
            .to_owned(),
    }
}

fn strategy(family: &LockFamily) -> String {
    let is_quorum = family.nodes >= QUORUM_MIN;
    let name = match (family.client, family.release_by) {
        (Client::Redisson, _) if is_quorum => "redisson-red-lock",
        (Client::Redisson, _) => "java-redisson",
        (Client::RedissonFair, _) => "java-redisson: { kind: fair }",
        (Client::SetNx, _) if is_quorum => "redlock",
        _ if family.wakes_waiters => "redisson-lock",
        (Client::SetNx, _) if family.has_separate_lease => "redis-setnx-expire",
        (Client::Spring, _) | (Client::SetNx, ReleaseBy::AtomicCheck) => "redis-lua",
        (Client::SetNx, ReleaseBy::ReadThenDelete) => "redis-owner-check",
        (Client::SetNx, ReleaseBy::Delete) => "redis-set-nx",
    };
    polling(family)
        .map_or_else(|| name.to_owned(), |it| format!("{name}: {{ retry: {} }}", retry(it)))
}

fn retry(delay: RetryDelay) -> String {
    let [from, to] = [0.0, 1.0].map(|share| millis(delay.pause_ms(0, share)));
    match delay.back_off {
        _ if delay.is_fixed() => format!("{{ fixed: {from} }}"),
        Some(BackOff { to_ms, factor, .. }) => {
            let to = millis(to_ms);
            format!("{{ back-off: {{ from: {from}, to: {to}, factor: {factor:.1} }} }}")
        }
        None => format!("{{ jitter: {{ from: {from}, to: {to} }} }}"),
    }
}

/// Whether Redisson renews the lease of `family`, or would after a longer hold.
fn has_watchdog(family: &LockFamily) -> bool {
    let is_untold = |ms| ms == WATCHDOG_MS && longest_hold_ms(family) < RENEWED_WITHIN_MS;
    is_redisson(family) && family.lease_ms.is_some_and(|ms| family.is_renewed || is_untold(ms))
}

fn longest_hold_ms(family: &LockFamily) -> f64 {
    family.hold.map_or(0.0, |hold| hold.max_ms)
}

/// The lease that stands for the captured one.
fn lease(family: &LockFamily) -> String {
    let Some(lease_ms) = family.lease_ms.map(|ms| ms as f64) else {
        return format!("lease: {ENDLESS}   # a guess: the captured keys have no lease");
    };
    let length = millis(lease_ms);
    match (has_watchdog(family), family.is_renewed) {
        (true, true) => format!("lease: {{ renewed: {length} }}"),
        (true, false) => format!(
            "lease: {{ renewed: {length} }}   # a guess: no hold was long enough for a renewal; with a \
             `leaseTime`, write `lease: {length}`"
        ),
        (false, true) => {
            let longer = millis(round_up(2.0 * longest_hold_ms(family)).max(lease_ms));
            format!("lease: {longer}   # stands for the captured {length}, which is renewed")
        }
        (false, false) => format!("lease: {length}"),
    }
}

/// The `lock` block of a service whose strategy is that of the family `model`.
fn lock(families: &[&LockFamily], model: &LockFamily, slo_ms: Option<f64>) -> String {
    let leased = families.iter().find(|it| has_watchdog(it)).unwrap_or(&model);
    let is_short = families.iter().any(|it| !it.is_renewed && it.outlasted_lease > 0);
    let allowance = "\n  allow-short-lease: true   # captured holds outlasted it";
    let allowance = if is_short { allowance } else { "" };
    format!("lock:\n  {}{allowance}\n  {}", lease(leased), timeout(model, slo_ms))
}

fn timeout(family: &LockFamily, slo_ms: Option<f64>) -> String {
    let longest_ms = family.longest_wait_ms;
    if family.doubt == Some(Doubt::Retries) {
        let advice = "if your clients try again, write how long, and add `denied: retries` to `replay`; \
                      if not, add `denied: served` or `denied: requests`";
        return format!("acquire-timeout: 0s   # a guess: {advice}");
    }
    if let Some(patience_ms) = family.patience_ms() {
        let time = if patience_ms > 0.0 { millis(patience_ms) } else { "0s".to_owned() };
        return format!("acquire-timeout: {time}   # about the longest captured wait");
    }
    let for_holds =
        family.hold.map_or(0.0, |it| (TIMEOUT_MEANS * it.mean_ms).max(TIMEOUT_TAILS * it.p99_ms));
    let guess =
        millis(round_up(for_holds.max(TIMEOUT_MIN_MS).max(longest_ms).max(slo_ms.unwrap_or(0.0))));
    format!("acquire-timeout: {guess}   # a guess: too few requests gave up to tell")
}

fn clients(family: &LockFamily, all: &[&LockFamily]) -> String {
    let instances = family.instances.unwrap_or(2).min(INSTANCES_MAX);
    let holding: f64 = all.iter().filter_map(|it| Some(it.rate * it.hold?.mean_ms / 1e3)).sum();
    let workers = (WORKER_FACTOR * holding / instances as f64).ceil();
    let workers = workers.clamp(*WORKERS.start(), *WORKERS.end());
    format!(
        "clients: {{ instances: {instances}, workers: {workers} }}   # a guess: your processes, and \
         the threads of each"
    )
}

/// `text` as a YAML string.
fn quoted(text: &str) -> String {
    escape::json(&Value::from(text).to_string())
}

/// The next round number: 1, 1.5, 2, 3 or 5 times a power of ten.
fn round_up(value: f64) -> f64 {
    let power = 10_f64.powf(value.max(1.0).log10().floor());
    let round = [1.0, 1.5, 2.0, 3.0, 5.0].map(|factor| factor * power);
    round.into_iter().find(|round| *round >= value).unwrap_or(10.0 * power)
}

fn millis(ms: f64) -> String {
    let ms = ms.round().max(1.0);
    if ms % 1e3 == 0.0 { format!("{}s", ms / 1e3) } else { format!("{ms}ms") }
}
