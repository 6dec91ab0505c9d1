use history::event::flags;
use history::host::HostFacts;
use history::injection::Injection;
use history::injection::sample::pause;
use history::marks::user_mark::UserMark;
use history::trial::TrialFacts;

use super::steps::{Counts, StepCounts};
use super::terms::UserTerms;
use super::{peak, slo, user_wait};
use crate::check::checked_trial::scripted::{BEGIN, MS, Op, facts, holder, measure};
use crate::metrics::over_time::OverTime;
use crate::metrics::over_time::period::Period;
use crate::metrics::over_time::slo::SloMiss;
use crate::stats::percentiles::Percentile;

fn over_time(ops: &[Op], facts: &TrialFacts, terms: &UserTerms) -> OverTime {
    measure(ops, facts, terms).over_time.as_deref().unwrap().clone()
}

fn timeout(called: u64, returned: u64) -> Op {
    Op { scheduled: called, called, returned, ..Op::default() }
}

fn period(from_ms: u64, to_ms: u64) -> Period {
    Period { from_us: from_ms * 1_000, to_us: to_ms * 1_000 }
}

/// Ten steps for each of `seconds`, which gives the requests and the misses of each of its steps.
fn counts(seconds: &[(u64, u64)]) -> StepCounts {
    let steps = seconds.iter().flat_map(|second| [*second; 10]);
    let all = steps.map(|(offered, missed)| Counts { offered, missed, ..Counts::default() });
    StepCounts {
        all: all.collect(),
        ..StepCounts::new(100 * MS, seconds.len() as u64 * 1_000 * MS)
    }
}

fn miss(counts: &StepCounts, percentile: Percentile) -> SloMiss {
    slo::find(counts, percentile, counts.sum(0..counts.all.len()).missed)
}

#[test]
fn a_peak_has_the_rate_of_its_busiest_second_and_exact_edges() {
    let spike = peak::find(&counts(&[(1, 0), (500, 0), (600, 0), (1, 0), (1, 0)])).unwrap();
    assert_eq!((spike.per_second, spike.period), (6_000.0, period(1_100, 3_000)));

    let rising = peak::find(&counts(&[(1, 0), (1, 0), (9, 0)])).unwrap();
    assert_eq!((rising.per_second, rising.period), (90.0, period(2_000, 3_000)));
    assert_eq!(peak::find(&counts(&[(0, 0)])), None);
}

#[test]
fn a_burst_of_less_than_a_second_ends_with_its_last_request() {
    let mut burst = counts(&[(0, 0); 3]);
    burst.all[0].offered = 300;
    assert_eq!(peak::find(&burst).unwrap().period, period(0, 100));
}

#[test]
fn marks_link_attempts_whatever_their_pauses_and_give_a_crowd_its_answers() {
    let first = |user, op| Op { user: Some(UserMark { user, will_retry: true }), ..op };
    let retry = |user, will_retry, op| Op {
        user: Some(UserMark { user, will_retry }),
        flags: flags::RETRY,
        ..op
    };

    // User 1 overtakes user 0, and gives up. The retry of user 2 would come after the window.
    let ops = [
        first(0, timeout(0, 100)),
        first(1, timeout(50, 150)),
        first(2, timeout(60, 560)),
        holder(70, 71, 79),
        retry(1, true, timeout(160, 260)),
        retry(1, false, timeout(270, 370)),
        retry(0, false, holder(800, 810, 899)),
    ];
    let facts = TrialFacts { open_load: true, ..facts(&ops, 1_000) };
    let found = over_time(&ops, &facts, &UserTerms { crowd: Some(5), ..UserTerms::default() });

    let wait = found.user_wait.unwrap();
    assert_eq!((wait.time_us.count, wait.retried, wait.unanswered), (4, 2, 1));
    assert_eq!(wait.time_us.max, Some(900_000.0));

    let retries = found.retries.unwrap();
    assert_eq!((retries.requests, retries.mean_per_user, retries.most_per_user), (7, 1.75, 3));

    // The fifth user is in no history.
    let crowd = found.crowd.unwrap();
    assert_eq!((crowd.succeeded, crowd.timed_out, crowd.unanswered), (2, 1, 2));
    assert_eq!((crowd.last_answer_us, crowd.dropped), (900_000, 0));
}

#[test]
fn a_miss_has_its_period_its_first_rate_and_its_end() {
    let found = miss(&counts(&[(3, 0), (30, 20), (9, 9), (3, 0), (3, 0)]), Percentile::P99);
    assert_eq!((found.period, found.periods), (period(1_000, 3_000), 1));
    assert_eq!((found.requests, found.missed, found.began_per_second), (390, 290, 300.0));
    assert_eq!((found.before_per_second, found.met_again_us), (Some(30.0), Some(3_000_000)));
}

#[test]
fn the_slo_is_not_met_again_without_requests_that_show_it() {
    for end in [(9, 9), (0, 0)] {
        let found = miss(&counts(&[(3, 0), (30, 20), end, end]), Percentile::P99);
        assert_eq!(found.met_again_us, None, "{end:?}");
    }
}

#[test]
fn the_percentile_decides_which_steps_miss() {
    let background = counts(&[(100, 5), (100, 90), (100, 5), (100, 5)]);
    assert_eq!(miss(&background, Percentile::P99).period, period(0, 4_000));
    assert_eq!(miss(&background, Percentile::P90).period, period(1_000, 2_000));
}

#[test]
fn of_two_periods_the_worse_is_told_and_the_later_ends_the_miss() {
    let found = miss(&counts(&[(9, 9), (3, 0), (9, 4), (3, 0)]), Percentile::P99);
    assert_eq!((found.period, found.periods), (period(0, 1_000), 2));
    assert_eq!(found.met_again_us, Some(3_000_000));
}

#[test]
fn scattered_and_unrecorded_misses_get_no_period() {
    let scattered = counts(&[(5, 1), (5, 0)].repeat(6));
    assert_eq!(miss(&scattered, Percentile::P99).periods, 0);
    assert_eq!(slo::find(&counts(&[(5, 1), (5, 0)]), Percentile::P99, 500).periods, 0);
}

#[test]
fn the_chart_counts_by_start_and_by_end_and_weighs_waits_by_time() {
    let ops =
        [holder(0, 50, 150), timeout(50, 250), Op { scheduled: 200, ..holder(280, 290, 294) }];
    let chart = over_time(&ops, &facts(&ops, 300), &UserTerms::default()).chart;

    assert_eq!(chart.offered, [20.0, 0.0, 10.0]);
    assert_eq!(chart.served, [0.0, 10.0, 10.0]);
    assert_eq!(chart.timeouts, [0.0, 0.0, 10.0]);
    assert_eq!(chart.waiting, [1.0, 1.0, 1.4]);
    let p99_ms: Vec<_> = chart.p99_us.iter().map(|time| time.map(|us| us / 1_000)).collect();
    assert_eq!(p99_ms, [Some(200), None, Some(95)]);
}

#[test]
fn a_chart_has_at_most_120_steps_for_any_window() {
    let ops = [holder(0, 1, 2)];
    for length_ms in [1, 149, 12_049, 12_051, 60_000, 3_601_000, 30 * 86_400_000] {
        let facts = TrialFacts { scheduled: Some(u64::MAX), ..facts(&ops, length_ms) };
        let chart = over_time(&ops, &facts, &UserTerms::default()).chart;
        assert!((1..=120).contains(&chart.offered.len()), "{length_ms}: {}", chart.offered.len());
        assert_eq!(chart.length_us, length_ms * 1_000);
    }
}

/// Two users time out and retry after 100 ms. The first then succeeds, and the second gives up. A
/// third succeeds at once, and submits twice.
fn retrying_users() -> [Op; 6] {
    let retry = |op| Op { flags: flags::RETRY, ..op };
    [
        timeout(0, 200),
        timeout(190, 210),
        retry(holder(300, 310, 319)),
        retry(timeout(310, 590)),
        holder(600, 601, 609),
        Op { flags: flags::DOUBLE, ..holder(610, 611, 900) },
    ]
}

#[test]
fn a_user_waits_from_the_first_attempt_to_the_last_answer() {
    let ops = retrying_users();
    let facts = TrialFacts { open_load: true, ..facts(&ops, 1_000) };
    let terms = UserTerms { retries: 1, retry_pause_ns: 100 * MS, ..UserTerms::default() };
    let wait = over_time(&ops, &facts, &terms).user_wait.unwrap();

    assert_eq!((wait.time_us.count, wait.retried, wait.unanswered), (3, 2, 0));
    assert_eq!(wait.time_us.max, Some(400_000.0));
    assert!((wait.time_us.p50.unwrap() - 320_000.0).abs() < 500.0, "{wait:?}");

    let both = user_wait::merge(&[&wait, &wait]).unwrap();
    assert_eq!((both.time_us.count, both.retried, both.time_us.p50), (6, 4, wait.time_us.p50));
}

#[test]
fn retries_that_cannot_be_followed_give_no_wait() {
    let ops = retrying_users();
    assert_eq!(over_time(&ops, &facts(&ops, 1_000), &UserTerms::default()).user_wait, None);
}

/// Twenty handoffs of `handoff_ms`. Worker 21 then waits for the free key for 3 s.
fn stalling(handoff_ms: u64) -> Vec<Op> {
    let turn = handoff_ms + 10;
    let mut ops: Vec<_> = (0..=20).map(|at| holder(0, at * turn + 1, at * turn + 11)).collect();
    let released = 20 * turn + 11;
    ops.push(holder(0, released + 3_000, released + 3_010));
    ops
}

fn stalls_of(ops: &[Op], change: impl FnOnce(&mut TrialFacts)) -> Vec<Period> {
    let mut facts = facts(ops, 20_000);
    change(&mut facts);

    // The times of a hold are rounded to microseconds.
    let stalls = over_time(ops, &facts, &UserTerms::default()).chart.stalls;
    stalls.iter().map(|it| period((it.from_us + 500) / 1_000, (it.to_us + 500) / 1_000)).collect()
}

#[test]
fn a_wanted_key_stalls_if_it_stays_free_much_longer_than_its_handoff() {
    assert_eq!(stalls_of(&stalling(1), |_| {}), [period(231, 3_231)]);
    assert_eq!(stalls_of(&stalling(400), |_| {}), []);
}

#[test]
fn a_key_that_is_held_unwanted_or_only_tried_does_not_stall() {
    let held = [holder(0, 1, 5_000), timeout(10, 4_000)];
    let unwanted = [holder(0, 1, 10), holder(5_000, 5_001, 5_010)];
    let tried: Vec<_> = (1..50).map(|at| timeout(at * 100, at * 100 + 1)).collect();
    for ops in [&held[..], &unwanted, &[&unwanted[..1], &tried].concat()] {
        assert_eq!(stalls_of(ops, |_| {}), []);
    }
}

#[test]
fn waiters_that_time_out_in_turn_make_one_stall_that_never_ends() {
    let waiters = (0..8).map(|at| timeout(100 + at * 500, 500 + at * 500));
    let ops: Vec<_> = [holder(0, 1, 10)].into_iter().chain(waiters).collect();
    let stalls = over_time(&ops, &facts(&ops, 5_000), &UserTerms::default()).stalls.unwrap();

    let stall = stalls.longest.unwrap();
    assert_eq!((stalls.count, stall.period), (1, period(100, 4_000)));
    assert_eq!((stall.waiters, stall.ended), (8, false));
}

#[test]
fn a_slow_host_causes_no_stall() {
    let standstills = vec![(BEGIN + 500 * MS, BEGIN + 2_800 * MS)];
    let frozen = HostFacts { standstills, ..HostFacts::default() };
    let saturated = HostFacts { cpu_percent: Some(100), ..HostFacts::default() };
    for host in [frozen, saturated] {
        assert_eq!(stalls_of(&stalling(1), |facts| facts.host = host), []);
    }
}

#[test]
fn a_paused_waiter_does_not_want_its_key_but_another_does() {
    let paused = |facts: &mut TrialFacts| {
        let fault = pause(BEGIN + 300 * MS, Some(vec![(21, 21)]));
        facts.injections = vec![Injection { ended: Some(BEGIN + 3_200 * MS), ..fault }];
    };
    let mut ops = stalling(1);
    assert_eq!(stalls_of(&ops, paused), []);

    ops.push(timeout(0, 3_100));
    assert_eq!(stalls_of(&ops, paused), [period(231, 3_231)]);
}

#[test]
fn a_gate_gets_the_stalls_that_no_report_mentions() {
    let longest_ms = |ops: &[Op], cpu_percent| {
        let host = HostFacts { cpu_percent, ..HostFacts::default() };
        let facts = TrialFacts { host, ..facts(ops, 20_000) };
        let stalls = over_time(ops, &facts, &UserTerms::default()).stalls.unwrap();
        assert_eq!(stalls.count, 0);
        (stalls.longest_us().unwrap() + 500) / 1_000
    };

    assert_eq!(longest_ms(&stalling(400), None), 3_000);
    assert_eq!(longest_ms(&stalling(1), Some(100)), 3_000);
    assert_eq!(longest_ms(&stalling(400)[..=20], None), 400);
    assert_eq!(longest_ms(&stalling(99)[..=20], None), 0);
}
