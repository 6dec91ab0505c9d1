use std::time::Duration;

use history::instruments::responses::{Recent, Responses};

use super::responses::summary;
use super::rule::StopRule;
use super::streak::Streak;
use super::*;
use crate::stats::percentiles::Percentile;

const TICK_MS: u64 = 250;

fn answered(count: u64, millis: u64) -> Responses {
    Responses { ended_us: [(millis * 1_000, count)].into(), ..Responses::default() }
}

fn with_timeouts(timeouts: u64, of: u64) -> Responses {
    Responses { timeouts, ..answered(of, 500) }
}

fn waiting(count: u64, millis: u64) -> Responses {
    Responses { waiting_us: [(millis * 1_000, count)].into(), ..Responses::default() }
}

/// When `rule` stops a load of a minute, in milliseconds, and at what value. `tick` gives the
/// requests of the quarter second that ends at a time.
fn stop_of(rule: &str, tick: impl Fn(u64) -> Responses) -> Option<(u64, f64)> {
    let mut streak = Streak::new(StopRule::parse(rule).unwrap());
    let mut recent = Recent::default();
    let mut totals = Responses::default();
    (1..=240).map(|number| number * TICK_MS).find_map(|at| {
        totals.waiting_us.clear();
        totals.add(&tick(at));
        recent.note(Duration::from_millis(at), totals.clone());
        Some((at, streak.advance(&recent)?))
    })
}

#[test]
fn a_rule_stops_the_load_once_it_has_held_for_its_period() {
    let overload = |at| with_timeouts(if at > 5_000 { 100 } else { 0 }, 100);
    assert_eq!(stop_of("timeout-share > 20% for 10s", overload), Some((15_250, 1.0)));
    assert_eq!(stop_of("timeout-share > 20%", overload), Some((8_250, 1.0)));
    assert_eq!(stop_of("error-share > 20%", overload), None);

    let failing = |_| Responses { errors: 20, ..answered(100, 1) };
    assert_eq!(stop_of("error-share >= 20% for 1s", failing), Some((1_250, 0.2)));
    assert_eq!(stop_of("error-share > 20% for 1s", failing), None);
}

#[test]
fn a_good_second_starts_the_period_again() {
    let bursts = |at| with_timeouts(if at % 8_000 < 6_000 { 100 } else { 0 }, 100);
    assert_eq!(stop_of("timeout-share > 20% for 10s", bursts), None);
}

#[test]
fn clients_that_time_out_together_stop_the_load_although_most_seconds_are_silent() {
    let together = |at| match at % 3_000 {
        0 => with_timeouts(8, 8),
        age => waiting(8, age),
    };
    assert_eq!(stop_of("timeout-share > 20% for 5s", together), Some((9_000, 1.0)));
}

#[test]
fn a_few_bad_requests_do_not_stop_a_load() {
    let sparse = |at| match at {
        1_000 | 30_000 => with_timeouts(1, 2),
        _ => Responses::default(),
    };
    assert_eq!(stop_of("timeout-share > 20% for 1s", sparse), None);

    let one_starves = |at| Responses::sum([&answered(5, 1), &waiting(1, at)]);
    assert_eq!(stop_of("p99 > 2s for 5s", one_starves), None);
}

#[test]
fn a_latency_rule_stops_a_load_in_which_everything_hangs() {
    let hang = |at| if at <= 10_000 { answered(100, 1) } else { waiting(1, at - 10_000) };
    assert_eq!(stop_of("p99 > 2s for 5s", hang), Some((17_250, 7.25e6)));
    assert_eq!(stop_of("timeout-share > 20%", hang), None);
}

#[test]
fn young_requests_in_flight_do_not_lower_a_percentile() {
    let slow = |_| Responses::sum([&answered(5, 3_000), &waiting(500, 10)]);
    assert_eq!(stop_of("response.p50 > 2s for 1s", slow), Some((1_250, 3e6)));
}

#[test]
fn each_percentile_ignores_its_share_of_slow_requests() {
    let tail = |_| Responses::sum([&answered(990, 1), &answered(10, 3_000)]);
    assert_eq!(stop_of("p99 > 2s", tail), None);
    for rule in ["p99.9 > 2s", "max > 2s"] {
        assert_eq!(stop_of(rule, tail), Some((3_250, 3e6)), "{rule}");
    }
}

#[test]
fn an_invalid_rule_has_a_place_a_cause_and_a_remedy() {
    for (rule, offset, expected) in [
        ("timeouts-share > 20%", 0, "did you mean `timeout-share`?"),
        ("throughput < 10/s", 0, "one of timeout-share, error-share, p50"),
        ("timeout-share < 20%", 14, "expected > or >=; a rule says when to stop"),
        ("timeout-share > 20", 16, "not a percentage or fraction"),
        ("timeout-share > 100%", 16, "never holds"),
        ("error-share >= 0", 15, "always holds"),
        ("p99 > 2", 6, "not a duration with a unit"),
        ("p99 > 2s for 10", 13, "not a duration with a unit"),
        ("p99 > 2s for 100ms", 13, "`for 1s` or longer"),
        ("p99 > 2s where load == spike", 9, "applies to every cell"),
        ("p99 > 2s for 5s more", 16, "`more` does not belong"),
    ] {
        let error = StopRule::parse(rule).unwrap_err();
        assert!(error.to_string().contains(expected), "{rule}: {error}");
        assert_eq!(error.offset, offset, "{rule}");
    }
}

#[test]
fn the_summary_tells_failures_from_silence() {
    let failing =
        summary(&Responses { errors: 1, ..with_timeouts(2, 4) }, Percentile::P99, Lang::En)
            .unwrap();
    assert!(failing.contains("% timeouts, 25"), "{failing}");
    assert!(summary(&waiting(2, 1_500), Percentile::P99, Lang::Zh).unwrap().ends_with("没有响应"));
    assert_eq!(summary(&Responses::default(), Percentile::P99, Lang::En), None);
}
