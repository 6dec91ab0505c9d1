use serde_json::json;

use super::*;

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn work(option: &Value) -> Work {
    Work::parse(option).unwrap()
}

fn assert_close(found: Duration, expected_ms: f64, tolerance: f64) {
    let ratio = found.as_secs_f64() * 1e3 / expected_ms;
    assert!((ratio - 1.0).abs() < tolerance, "{found:?} instead of {expected_ms}ms");
}

#[test]
fn drawn_durations_have_the_stated_percentiles() {
    for (tail, index) in
        ["p90", "p95", "p99", "p999"].into_iter().zip([90_000, 95_000, 99_000, 99_900])
    {
        let work = work(&json!({ "p50": "12ms", tail: "120ms", "max": "200ms" }));
        let mut drawn: Vec<_> = (0..100_000).map(|number| work.of_arrival(1, number)).collect();
        drawn.sort_unstable();

        assert_close(drawn[50_000], 12.0, 0.03);
        assert_close(drawn[index], 120.0, 0.08);
        assert_eq!(drawn.last(), Some(&millis(200)));
        let mean_ms = work.mean().as_secs_f64() * 1e3;
        assert_close(drawn.iter().sum::<Duration>() / 100_000, mean_ms, 0.02);
    }
}

#[test]
fn mean_and_shares_are_those_of_the_log_normal() {
    let work = work(&json!({ "p50": "12ms 300us", "p99": "123ms" }));
    // Sigma is ln(10) / 2.3263, and the mean is 12.3 * exp(sigma^2 / 2).
    assert_close(work.mean(), 20.074, 1e-4);
    assert_close(work.quantile(0.99), 123.0, 1e-6);
    assert!((work.share_above(millis(123)) - 0.01).abs() < 1e-8);
    assert!((work.share_above(millis(50)) - 0.078_26).abs() < 1e-4);
    assert_close(work.scaled(0.5).mean(), 10.037, 1e-4);
}

#[test]
fn nothing_is_above_the_maximum() {
    let work = work(&json!({ "p50": "12ms", "p99": "120ms", "max": "150ms" }));
    assert_eq!([work.quantile(1.0), work.longest_stated()], [millis(150); 2]);
    assert!(work.share_above(millis(149)) > 0.005 && work.share_above(millis(150)) <= 0.0);
}

#[test]
fn a_lower_limit_raises_the_short_durations() {
    let work = work(&json!({ "p50": "12ms", "p99": "120ms" })).at_least(millis(30));
    let drawn = (0..100_000).map(|number| work.of_arrival(1, number));
    assert_eq!([drawn.clone().min().unwrap(), work.median()], [millis(30); 2]);
    assert_close(drawn.sum::<Duration>() / 100_000, work.mean().as_secs_f64() * 1e3, 0.01);
    assert!(work.share_above(millis(29)) >= 1.0 && work.share_above(millis(120)) < 0.011);
}

#[test]
fn consecutive_seeds_share_no_durations() {
    let work = work(&json!({ "p50": "12ms", "p99": "120ms" }));
    let drawn = |seed| (0..100).map(|number| work.of_arrival(seed, number)).collect::<Vec<_>>();
    let next = drawn(8);
    assert!(drawn(7).iter().all(|duration| !next.contains(duration)));
}

#[test]
fn an_option_is_saved_as_it_was_read() {
    for option in [json!("1ms 500us"), json!({ "p50": "12ms", "p95": "80ms", "max": "1s" })] {
        assert_eq!(work(&option).to_value(), option);
    }
    assert_eq!(work(&json!({ "p50": "5ms", "p99": "5ms" })), Work::constant(millis(5)));
    for bad in [json!(null), json!({ "p50": "5ms" }), json!({ "p50": "5ms", "p99": "4ms" })] {
        assert_eq!(Work::parse(&bad), None, "{bad}");
    }
}

#[test]
fn further_percentiles_and_a_mean_are_met_and_saved() {
    for (option, mean_ms) in [
        (json!({ "p50": "155ms", "p99": "760ms", "mean": "270ms" }), Some(270.0)),
        (json!({ "p50": "130ms", "p99": "593ms", "mean": "135ms" }), Some(135.0)),
        (json!({ "p50": "10ms", "p90": "12ms", "p95": "12ms", "p99": "900ms" }), None),
        (
            json!({ "p50": "10ms", "p90": "80ms", "p99": "90ms", "mean": "30ms", "max": "1s" }),
            Some(30.0),
        ),
        (json!({ "p50": "10ms", "mean": "16ms" }), Some(16.0)),
        (json!({ "p99": "120ms", "mean": "20ms" }), Some(20.0)),
    ] {
        let work = work(&option);
        assert_eq!(work.to_value(), option);

        let shares = [("p50", 0.5), ("p90", 0.9), ("p95", 0.95), ("p99", 0.99)];
        for (name, share) in shares.into_iter().filter(|(name, _)| option.get(name).is_some()) {
            let stated = humantime::parse_duration(option[name].as_str().unwrap()).unwrap();
            assert_close(work.quantile(share), stated.as_secs_f64() * 1e3, 1e-6);
        }

        let drawn: Vec<_> = (0..100_000).map(|number| work.of_arrival(1, number)).collect();
        let computed_ms = work.mean().as_secs_f64() * 1e3;
        assert_close(work.mean(), mean_ms.unwrap_or(computed_ms), 1e-4);
        assert_close(work.scaled(2.0).mean(), 2.0 * computed_ms, 1e-4);

        let limit = work.quantile(0.97);
        assert!((work.share_above(limit) - 0.03).abs() < 1e-4, "{option}");
        let cut = work.mean_cut_at(&work.spread.unwrap(), limit).as_secs_f64() * 1e3;
        assert_close(drawn.iter().map(|it| limit.min(*it)).sum::<Duration>() / 100_000, cut, 0.02);
    }
}
