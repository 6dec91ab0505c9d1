use results::run::sample;
use serde_json::json;

use super::*;
use crate::model::View;
use crate::reporters::tests::render_as;

/// The sample run, in which the search of the second cell confirmed `rate` and failed at 160/s.
fn searched(rate: f64) -> RunResult {
    let mut run = sample::run();
    let head = &run.cells[1].head;
    let capacity = json!({
        "cell": head.id, "strategy": head.strategy, "workload": head.workload,
        "rate": rate, "low": rate, "high": 160.0, "at_least": false, "limited_by": "hot-key",
        "time_account": sample::account(), "probes": [],
    });
    run.capacity.push(serde_json::from_value(capacity).unwrap());
    run
}

fn rows(run: &RunResult) -> Vec<Vec<String>> {
    Accounts::of(run, &[&run.cells[0], &run.cells[1]], Lang::En).rows()
}

#[test]
fn a_search_also_shows_the_account_of_its_failed_probes() {
    let found = rows(&searched(150.0));
    assert_eq!(found[0][1..], ["redis-set-nx at 150/s", "redis-set-nx failing at 160/s"]);
    assert_eq!(found[1], ["limited_by", "retry-delay", "hot-key"]);

    assert_eq!(rows(&searched(0.0))[0][1..], ["redis-set-nx failing at 160/s"]);
}

#[test]
fn what_was_not_measured_has_no_row() {
    let mut account = sample::account();
    account.busiest_key = None;
    account.requests.round_trips_us = None;
    account.slowest = RequestTime::default();
    let mut run = sample::run();
    run.cells[1].time_account = Some(Box::new(account));

    let rows = rows(&run);
    assert_eq!(rows[2][1], "9.00ms / –");
    assert!(!rows.iter().any(|row| row[0].contains("round trips") || row[0].contains("busiest")));
    assert_eq!(Accounts::of(&run, &[&run.cells[0]], Lang::En).rows().len(), 0);
}

#[test]
fn the_page_draws_three_bars_for_each_account_in_both_languages() {
    for (lang, tooltip) in [
        (Lang::En, "waiting while the key is free: 6.00ms (60.0%)"),
        (Lang::Zh, "等待（键空闲）：6.00ms (60.0%)"),
    ] {
        let page = render_as("html", &searched(150.0), View { lang, details: false });
        assert_eq!(page.matches("class=\"stack\"").count(), 6);

        let segment = format!("class=\"part-free\" style=\"width:60%\" title=\"{tooltip}\"");
        assert_eq!(page.matches(&segment).count(), 2, "{segment}");
    }
}
