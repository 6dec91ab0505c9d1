//! The scenario that replays the first family of a profile.

use history::arrivals::profile::{
    BackOff, Client, Doubt, Durations, LockFamily, Profile, ReleaseBy, RetryDelay,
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
const ENDLESS_MS: i64 = 60_000;
/// The delay of Spring's default lock.
const SPRING_DELAY: &str = "{ fixed: 100ms }";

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

/// The text of the scenario, with the user's SLO if any; `None` if no family has a hold.
pub(super) fn of(profile: &Profile, slo_ms: Option<f64>) -> Option<String> {
    let family = profile.families.first()?;
    let hold = family.hold?;

    let key = quoted(&family.key);
    let files = match &profile.files[..] {
        [file] => quoted(file),
        files => format!("[{}]", files.iter().map(|file| quoted(file)).join(", ")),
    };
    let is_long = profile.seconds > WINDOW_SECONDS + 1.0;
    let window = if is_long { format!(", hardest: {WINDOW_SECONDS}s") } else { String::new() };

    let mut lines = vec![
        "# Replays the arrivals, keys and holds of a capture; see docs/capture.md.".to_owned(),
        "name: captured lock".to_owned(),
        format!("strategies:\n  - {}   # the nearest to how the captured clients wait and release", strategy(family)),
        "workloads:\n  - lock-only: { outside: 0ms }   # a guess: the work of a request outside the lock"
            .to_owned(),
        format!("load:\n  - replay: {{ file: {files}, key: {key}{window} }}"),
        format!("lock:\n  {}\n  {}", lease(family), timeout(family, hold, slo_ms)),
        clients(family, hold),
        slo(slo_ms),
    ];
    if strategy(family).starts_with("redlock") || strategy(family) == "redisson-red-lock" {
        let nodes = family.nodes;
        lines.push(format!("backends: {{ redis-quorum: {{ managed: {{ nodes: {nodes} }} }} }}"));
    }
    Some(lines.join("\n") + "\n")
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
        (Client::Spring, _) => return format!("redis-lua: {{ retry: {SPRING_DELAY} }}"),
        (Client::SetNx, _) if family.has_separate_lease => "redis-setnx-expire",
        (Client::SetNx, ReleaseBy::AtomicCheck) => "redis-lua",
        (Client::SetNx, ReleaseBy::ReadThenDelete) => "redis-owner-check",
        (Client::SetNx, ReleaseBy::Delete) => "redis-set-nx",
    };
    // Very short holds can make the waiters of Redisson look as if they polled.
    match family.retry_delay.filter(|_| family.client == Client::SetNx) {
        Some(delay) => format!("{name}: {{ retry: {} }}", retry(delay)),
        None => name.to_owned(),
    }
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

fn lease(family: &LockFamily) -> String {
    let is_redisson = matches!(family.client, Client::Redisson | Client::RedissonFair);
    let length = millis(family.lease_ms.unwrap_or(ENDLESS_MS) as f64);
    let longest_ms = family.hold.map_or(0.0, |hold| hold.max_ms);
    match family.lease_ms {
        None => format!("lease: {length}   # a guess: the captured keys have no lease"),
        Some(_) if is_redisson && family.is_renewed => format!("lease: {{ renewed: {length} }}"),
        Some(WATCHDOG_MS) if is_redisson && longest_ms < RENEWED_WITHIN_MS => format!(
            "lease: {{ renewed: {length} }}   # a guess: no hold was long enough for a renewal; \
             with a `leaseTime`, write `lease: {length}`"
        ),
        Some(_) if family.is_renewed => {
            let fixed = millis(round_up(2.0 * longest_ms).max(family.lease_ms.unwrap_or(0) as f64));
            format!("lease: {fixed}   # stands for the captured {length}, which is renewed")
        }
        Some(_) if family.outlasted_lease > 0 => {
            format!("lease: {length}\n  allow-short-lease: true   # captured holds outlasted it")
        }
        Some(_) => format!("lease: {length}"),
    }
}

fn timeout(family: &LockFamily, hold: Durations, slo_ms: Option<f64>) -> String {
    let longest_ms = family.longest_wait_ms;
    if family.doubt == Some(Doubt::Retries) {
        let advice = "if your clients try again, write how long, and add `denied: retries` above; if \
                      not, add `denied: requests`";
        return format!("acquire-timeout: 0s   # a guess: {advice}");
    }
    if let Some(patience_ms) = family.patience_ms() {
        let time = if patience_ms > 0.0 { millis(patience_ms) } else { "0s".to_owned() };
        return format!("acquire-timeout: {time}   # about the longest captured wait");
    }
    let for_holds = (TIMEOUT_MEANS * hold.mean_ms).max(TIMEOUT_TAILS * hold.p99_ms);
    let guess =
        millis(round_up(for_holds.max(TIMEOUT_MIN_MS).max(longest_ms).max(slo_ms.unwrap_or(0.0))));
    format!("acquire-timeout: {guess}   # a guess: too few requests gave up to tell")
}

fn clients(family: &LockFamily, hold: Durations) -> String {
    let instances = family.instances.unwrap_or(2).min(INSTANCES_MAX);
    let holding = family.rate * hold.mean_ms / 1e3;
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
