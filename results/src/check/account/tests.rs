use history::event::{OpId, Outcome, flags};
use history::sleeps::Sleeps;
use history::trial::{Check, TrialFacts};

use super::sample::{Request, Sample};
use crate::check::checked_trial::scripted::{MS, Op, facts, holder, measure, measure_with};
use crate::check::over_time::terms::UserTerms;
use crate::metrics::account::Account;
use crate::metrics::account::request::{RequestPart, RequestTime};

/// The account of `ops` in a window of 100 ms.
fn account(ops: &[Op], check: Check) -> Account {
    let facts = TrialFacts { checks: vec![check], ..facts(ops, 100) };
    measure(ops, &facts, &UserTerms::default()).time_account.as_deref().unwrap().clone()
}

/// Asserts the total milliseconds of each part, over all requests of `time`.
fn assert_totals(time: &RequestTime, expected: [f64; 7]) {
    let found =
        RequestPart::ALL.map(|part| (time.part_us(part) * time.count / 10.0).round() / 100.0);
    assert_eq!(format!("{found:?}"), format!("{expected:?}"));
}

#[test]
fn the_time_of_requests_and_of_their_key_adds_up_with_timeouts() {
    let sleeps = Sleeps { count: 2, total_us: 40_000 };
    let ops = [
        Op { work: Some(15), ..holder(0, 1, 21) },
        Op { scheduled: 5, called: 11, returned: 61, sleeps, ..Op::default() },
        Op { work: Some(5), ..holder(70, 72, 82) },
    ];
    let Account { requests, busiest_key, .. } = account(&ops, Check::MutualExclusion);

    assert_totals(&requests, [6.0, 10.0, 43.0, 20.0, 10.0, 2.0, 0.0]);
    assert!((requests.unopposed_us * 3.0 - 3_000.0).abs() < 1.0, "{requests:?}");
    assert!((requests.asleep_us * 3.0 - 40_000.0).abs() < 1.0, "{requests:?}");

    // The key is wanted by the request that times out, and then by the last.
    let key = busiest_key.unwrap();
    let shares = [key.work, key.round_trips.unwrap(), key.free_wanted, key.idle];
    assert_eq!(format!("{shares:.2?}"), "[0.20, 0.10, 0.42, 0.28]");
}

#[test]
fn an_account_is_read_back_exactly() {
    let ops = [holder(0, 1, 21), holder(2, 23, 30), holder(3, 34, 47)];
    let saved = account(&ops, Check::MutualExclusion);
    let json = serde_json::to_string(&saved).unwrap();
    assert!(json.contains(r#""work_us":13333.333333,"#), "{json}");
    assert_eq!(serde_json::from_str::<Account>(&json).unwrap(), saved);
}

#[test]
fn a_history_without_its_work_has_no_round_trips() {
    let Account { requests, busiest_key, .. } =
        account(&[holder(0, 1, 21)], Check::MutualExclusion);
    assert_totals(&requests, [0.0, 0.0, 1.0, 20.0, 0.0, 1.0, 0.0]);
    assert_eq!((requests.round_trips_us, busiest_key.unwrap().round_trips), (None, None));
}

#[test]
fn a_reader_waits_only_for_writers() {
    let reader = |op| Op { flags: flags::SHARED, ..op };
    let ops = [reader(holder(0, 1, 31)), reader(holder(5, 10, 20)), holder(21, 33, 43)];
    let requests = account(&ops, Check::ReaderWriterOverlap).requests;
    assert_totals(&requests, [0.0, 10.0, 8.0, 50.0, 0.0, 3.0, 0.0]);
}

#[test]
fn a_semaphore_is_held_by_the_share_of_its_permits_in_use() {
    let permit = |op| Op { flags: flags::PERMIT, ..op };
    let ops = [holder(0, 1, 41), holder(2, 6, 26), holder(16, 36, 46)].map(permit);

    // The last request waits for 10 ms with both permits in use, and for 10 ms with one.
    let requests = account(&ops, Check::PermitOverIssue { limit: 2 }).requests;
    assert_totals(&requests, [0.0, 15.0, 10.0, 70.0, 0.0, 3.0, 0.0]);
}

#[test]
fn a_sample_keeps_rare_long_requests_and_estimates_the_rest() {
    let mut sample = Sample::default();
    for number in 0..400_000 {
        let length = if number % 100_000 == 7 { 2_000 * MS } else { 20_000 + number % 50_000 };
        sample.offer(OpId::new(u32::try_from(number % 8).unwrap(), number / 8), length, || {
            Request {
                time: RequestTime { key_free_us: length as f64 / 1e3, ..RequestTime::default() },
                key: 0,
                worker: 0,
                release_call: 0,
                found_free: false,
                disturbed: None,
                intended: 0,
                taken: 0,
                end: 0,
                wait_from: 0,
                wait_to: 0,
                shared: false,
                acquired: true,
                skipped_lock: false,
                outcome: Outcome::Granted,
                missed: length > MS,
            }
        });
    }

    let requests = sample.finish();
    assert_eq!((requests.len(), requests.iter().filter(|it| it.missed).count()), (20_000, 4));
    let mean = super::sample::mean(&requests);
    assert!((mean.count / 400_000.0 - 1.0).abs() < 0.02, "{mean:?}");
    assert!((mean.key_free_us / 65.0 - 1.0).abs() < 0.02, "{mean:?}");

    let slowest = super::sample::mean(&super::slowest(requests));
    assert!((slowest.count / 4_000.0 - 1.0).abs() < 0.03, "{slowest:?}");
}

#[test]
fn the_demand_on_a_key_includes_the_requests_that_timed_out() {
    let timeout = Op { scheduled: 5, called: 5, returned: 30, ..Op::default() };
    let ops = [Op { work: Some(40), ..holder(0, 1, 60) }, timeout, timeout];
    let demand = |open_load| {
        let facts = TrialFacts { open_load, ..facts(&ops, 100) };
        measure(&ops, &facts, &UserTerms::default()).time_account.as_deref().unwrap().key_overload()
    };
    assert_eq!([demand(true), demand(false)], [Some(1.2), None]);
}

#[test]
fn requests_that_a_sell_out_may_reject_demand_no_work() {
    let timeout = Op { scheduled: 5, called: 5, returned: 30, ..Op::default() };
    let ops = [Op { work: Some(40), ..holder(0, 1, 60) }, timeout, timeout];
    let facts = TrialFacts { open_load: true, ..facts(&ops, 100) };
    let aftermath = serde_json::json!({ "pools": [{
        "name": "item 0", "key": 0, "initial": 3, "remaining": 3, "exhausted": false, "takings": [],
    }] });

    // After each three sales, the three workers may be rejected.
    let metrics = measure_with(&ops, &facts, &UserTerms::default(), &aftermath);
    assert_eq!(metrics.time_account.as_deref().unwrap().busiest_key.unwrap().demand, Some(0.6));
}

#[test]
fn a_backlog_that_waits_only_for_its_worker_overloads_no_key() {
    let queued =
        |called| Op { scheduled: 0, work: Some(40), ..holder(called, called + 1, called + 41) };
    let ops = [0, 42, 84].map(queued);
    let facts = TrialFacts { open_load: true, ..facts(&ops, 100) };
    let metrics = measure(&ops, &facts, &UserTerms::default());
    assert_eq!(metrics.time_account.as_deref().unwrap().busiest_key.unwrap().demand, None);
}
