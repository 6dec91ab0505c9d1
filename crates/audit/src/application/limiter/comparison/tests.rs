//! The verdicts of recorded measurements, for a declared quota of five requests in a day.

use std::time::Duration;

use history::http::quota::Scope;
use results::http::limiter::excess::Bound;

use super::*;
use crate::application::limiter::measurement::{Counter, RefillWatch, RepeatedCase, Sharing};

const HOUR: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);

const DECLARED: Quota = Quota {
    algorithm: None,
    limit: 5,
    burst: 5,
    window_ns: DAY.as_secs() * 1_000_000_000,
    per: Scope::User,
    counts_limited: false,
    block_ns: 0,
};

/// A limiter whose two instances admit a new user this often, and then limit them.
fn measured(admissions: [usize; 2]) -> Measurement {
    let mut requests = Vec::new();
    for (instance, count) in (0..).zip(admissions) {
        for outcome in std::iter::repeat_n(Reply::Granted, count).chain([Reply::Refused]) {
            let sent = 1_000_000 * requests.len() as u64;
            requests.push(HttpRequest { outcome, ..HttpRequest::new(0, 1, instance, sent) });
        }
    }
    let excess = Bound::between_edges(&DECLARED).excess(&requests, 0);
    let events = Events::recorded(requests, &[]);

    Measurement {
        declared: DECLARED,
        sharing: Sharing {
            scope: Some(Scope::User),
            events: Events::recorded(Vec::new(), &[]),
            had_new_users: true,
        },
        had_full_quota: true,
        sequence: RepeatedCase { events, excess, proved_after: Some(1) },
        refill_watch: RefillWatch::default(),
        refill: Some(Refill::Never { within: 10_000_000_000 }),
        counter: Some(Counter { name: "count:1".to_owned(), ttl: Some(DAY), is_plain: true }),
        has_fixed_ttl: true,
        can_reset: true,
        traces: Vec::new(),
        traced_user: "1".to_owned(),
        twice_changed_key: None,
        server: None,
    }
}

/// The findings for `limiter.quota`; none if the measurement leaves that to concurrent requests.
fn quota(measured: &Measurement) -> Vec<String> {
    let result = excess_without_concurrency(&Judge::new(measured));
    result
        .into_iter()
        .flat_map(|it| with_comparison(it, measured).briefly("limiter.quota"))
        .collect()
}

fn new_user(measured: &Measurement) -> Vec<String> {
    let result = judge_new_user(&Judge::new(measured));
    with_comparison(result, measured).briefly("limiter.new-user")
}

#[test]
fn a_limiter_that_keeps_its_quota_has_no_defect() {
    assert_eq!(quota(&measured([5, 0])), [""; 0]);
    assert_eq!(new_user(&measured([5, 0])), ["pass"]);
}

#[test]
fn an_excess_is_unsafe_unless_the_edge_of_a_window_can_explain_it() {
    assert_eq!(quota(&measured([5, 5])), ["unsafe counts-per-instance"]);
    assert_eq!(quota(&measured([9, 0])), ["unsafe other-settings"]);

    let mut once = measured([9, 0]);
    once.sequence.proved_after = None;
    assert_eq!(quota(&once), ["inconclusive"]);
}

#[test]
fn a_counter_that_lasts_an_hour_of_its_day_is_unsafe() {
    let mut early = measured([5, 0]);
    early.counter.as_mut().unwrap().ttl = Some(HOUR);
    assert_eq!(quota(&early), ["unsafe short-counter-ttl"]);

    // A window of the calendar may simply end within the hour.
    early.has_fixed_ttl = false;
    assert_eq!(quota(&early), [""; 0]);
}

#[test]
fn a_quota_that_is_shared_too_little_is_unsafe_and_one_that_is_shared_too_widely_blocks() {
    let declared = Quota { per: Scope::Everyone, ..DECLARED };
    assert_eq!(quota(&Measurement { declared, ..measured([5, 0]) }), ["unsafe other-settings"]);

    let mut shared = measured([0, 0]);
    shared.sharing.scope = Some(Scope::Everyone);
    assert_eq!(new_user(&shared), ["blocked shared-quota"]);

    shared.sharing.had_new_users = false;
    assert_eq!(new_user(&shared), ["inconclusive"]);
}

#[test]
fn too_few_admissions_are_a_lock_out_only_if_the_quota_was_full() {
    let twice_changed_key = Some("count:1".to_owned());
    let mut halved = Measurement { twice_changed_key, ..measured([2, 0]) };
    assert_eq!(new_user(&halved), ["blocked counts-twice"]);

    halved.had_full_quota = false;
    assert_eq!(new_user(&halved), ["inconclusive"]);
}
