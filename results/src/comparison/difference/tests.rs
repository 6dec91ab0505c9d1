use super::sample::{cell, edit, hot_key, set_commands};
use super::*;
use crate::metrics::account::Account;
use crate::metrics::account::request::RequestTime;

fn said(base: &CellResult, candidate: &CellResult, metric: &str, ratio: f64) -> Option<String> {
    let metric = Metric::named(metric).unwrap();
    Some(difference(base, candidate, metric, Some(ratio))?.show(Lang::En))
}

/// A cell whose keys are mostly idle, and whose requests take 1 ms before `change`.
fn spread_out(change: impl FnOnce(&mut RequestTime)) -> CellResult {
    let mut requests = RequestTime {
        count: 1_000.0,
        key_free_us: 200.0,
        work_us: 600.0,
        release_us: 200.0,
        ..RequestTime::default()
    };
    change(&mut requests);
    cell(Account { requests, slowest: requests, ..Account::default() })
}

#[test]
fn a_queue_for_a_busy_key_is_explained_by_its_turn() {
    let near = cell(hot_key(10_000.0, 500.0, 500.0));
    let far = cell(hot_key(10_000.0, 9_500.0, 1_500.0));
    let expected = "in each turn of the busiest key, \"round trips under the lock\" takes 9.50ms \
        instead of 500µs";
    assert_eq!(said(&near, &far, "served", 0.52).unwrap(), expected);
    assert_eq!(said(&near, &far, "response.p99", 1.9).unwrap(), expected);

    let found = difference(&near, &far, Metric::Served, Some(0.52)).unwrap();
    assert!(found.show(Lang::Zh).ends_with("“锁内网络往返”耗时从 500µs 变为 9.50ms"));
}

#[test]
fn two_parts_that_share_a_change_are_both_named() {
    let near = cell(hot_key(10_000.0, 500.0, 500.0));
    let far = cell(hot_key(10_000.0, 5_000.0, 4_500.0));
    let text = said(&near, &far, "served", 0.56).unwrap();
    assert!(text.ends_with("and \"free although wanted\" takes 4.50ms instead of 500µs"), "{text}");
}

#[test]
fn a_slow_release_is_not_called_a_free_key() {
    let base = cell(hot_key(2_000.0, 500.0, 2_000.0));
    let mut slow = cell(hot_key(2_000.0, 500.0, 10_700.0));
    assert!(said(&base, &slow, "served", 0.35).unwrap().contains("free although wanted"));

    edit(&mut slow, |account| account.requests.release_us = 8_000.0);
    let text = said(&base, &slow, "served", 0.35).unwrap();
    assert!(text.starts_with("in the mean request, \"releasing the lock\" takes 8.00ms"), "{text}");
}

#[test]
fn without_a_busy_key_the_mean_or_the_slowest_request_is_compared() {
    let base = spread_out(|_| ());
    let mut slow = spread_out(|request| request.release_us = 1_200.0);
    edit(&mut slow, |account| account.slowest.key_free_us = 50_000.0);
    assert_eq!(
        said(&base, &slow, "response.p50", 2.0).unwrap(),
        "in the mean request, \"releasing the lock\" takes 1.20ms instead of 200µs"
    );
    assert_eq!(
        said(&base, &slow, "response.p99", 40.0).unwrap(),
        "in the slowest requests, \"waiting while the key is free\" takes 50.0ms instead of 200µs"
    );
    assert_eq!(said(&base, &slow, "wait.p50", 2.0), None, "the release is no part of the wait");
}

#[test]
fn a_queue_for_workers_is_followed_to_what_occupies_them() {
    let queued = |work_us| {
        let mut cell = spread_out(|request| {
            request.worker_us = 90_000.0;
            request.work_us = work_us;
        });
        edit(&mut cell, |account| account.evidence.open_load = true);
        said(&spread_out(|_| ()), &cell, "response.p50", 80.0).unwrap()
    };
    assert!(queued(900.0).contains("\"work under the lock\" takes 900µs instead of 600µs"));
    assert!(queued(610.0).contains("\"waiting for a worker\" takes 90.0ms"));
}

#[test]
fn a_part_must_have_the_direction_and_the_size_of_the_change() {
    let base = cell(hot_key(10_000.0, 500.0, 500.0));
    let slower = cell(hot_key(11_000.0, 500.0, 500.0));
    assert!(said(&base, &slower, "served", 0.92).is_some());
    assert_eq!(said(&base, &slower, "served", 1.09), None);
    assert_eq!(said(&base, &slower, "served", 0.3), None);
    assert_eq!(said(&base, &slower, "served", 0.995), None);

    let evenly = spread_out(|request| {
        request.key_free_us += 250.0;
        request.work_us += 250.0;
        request.release_us += 250.0;
        request.other_us += 250.0;
    });
    assert_eq!(said(&spread_out(|_| ()), &evenly, "served", 0.5), None);
}

#[test]
fn a_missing_or_older_account_explains_nothing() {
    let current = cell(hot_key(10_000.0, 9_500.0, 500.0));
    let mut older = cell(hot_key(10_000.0, 0.0, 500.0));
    edit(&mut older, |account| account.requests.round_trips_us = None);
    assert_eq!(said(&older, &current, "served", 0.52), None);

    older.time_account = None;
    assert_eq!(said(&older, &current, "served", 0.52), None);
}

#[test]
fn changed_commands_are_named_and_noise_is_not() {
    let mut base = spread_out(|_| ());
    let mut candidate = base.clone();
    set_commands(&mut base, &[("EVAL", 31.4), ("HGET", 10.0), ("PING", 0.01), ("WAIT", 1.0)]);
    set_commands(&mut candidate, &[("EVAL", 35.2), ("HGET", 10.0), ("INFO", 1.99), ("WAIT", 1.04)]);
    assert_eq!(said(&base, &candidate, "served", 1.0).unwrap(), "an acquisition runs 2 more INFO");

    set_commands(&mut candidate, &[("EVAL", 12.1), ("HGET", 11.0), ("WAIT", 1.0)]);
    assert_eq!(
        said(&base, &candidate, "cost.commands", 0.6).unwrap(),
        "an acquisition runs 19.3 fewer EVAL"
    );
    assert_eq!(said(&base, &candidate, "served", 0.6).unwrap(), "an acquisition runs 1 more HGET");

    set_commands(&mut candidate, &[("DEL", 1.0), ("GET", 1.0), ("PING", 0.01), ("SETNX", 1.0)]);
    assert_eq!(
        said(&base, &candidate, "cost.round-trips", 2.0).unwrap(),
        "DEL, GET, SETNX are now requests of their own, in place of scripts"
    );

    edit(&mut base, |account| account.evidence.commands_shared = true);
    assert_eq!(said(&base, &candidate, "cost.commands", 0.6), None);
}

#[test]
fn one_cell_names_its_dominant_part_or_its_commands() {
    let mut hot = cell(hot_key(10_000.0, 500.0, 500.0));
    set_commands(&mut hot, &[("EVAL", 2.0), ("PING", 0.001), ("PTTL", 3.52)]);
    let of = |metric| composition(&hot, Metric::named(metric).unwrap(), Lang::En);

    let turn = "in each turn of the busiest key, \"work under the lock\" takes 10.0ms of 11.0ms";
    let queue = "in the slowest requests, \"waiting while the key is held\" takes 31.5ms of 44.0ms";
    assert_eq!(of("served").unwrap(), turn);
    assert_eq!(of("response.p99").unwrap(), format!("{queue}; {turn}"));
    assert_eq!(of("cost.round-trips").unwrap(), "commands per acquisition: 3.5 PTTL, 2 EVAL");
    assert_eq!(of("violations"), None);
}

#[test]
fn nothing_explains_the_speed_of_a_candidate_that_gives_up_at_once() {
    let waiting = cell(hot_key(10_000.0, 500.0, 500.0));
    let mut once = cell(hot_key(10_000.0, 9_500.0, 1_500.0));
    once.head.options.lock["patience"] = "0s".into();
    assert_eq!(said(&waiting, &once, "served", 0.52), None);
}
