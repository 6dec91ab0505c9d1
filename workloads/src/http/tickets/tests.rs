use std::time::Duration;

use history::arrivals::visits::Visit;
use history::event::OpId;
use history::http::quota::{Quota, Scope};

use super::*;
use crate::http::terms::Mix;

/// The keys of a log in which the requests for each key are an even number of arrivals apart.
const KEYS: [u32; 6] = [0, 1, 0, 1, 0, 2];

fn sale(per_user: Option<u32>) -> Terms {
    let settle = Duration::ZERO;
    Terms::Sale { stock: 5, is_stock_auto: false, buyers: 10, per_user, settle, is_hot: false }
}

fn limiter(per: Scope) -> Terms {
    let quota = Quota {
        algorithm: None,
        limit: 1,
        burst: 1,
        window_ns: 1,
        per,
        counts_limited: false,
        block_ns: 0,
    };
    Terms::Limiter { quota, users: 4 }
}

fn two_instances() -> Briefing {
    Briefing { urls: vec![String::new(); 2], items: 3, ..Briefing::default() }
}

fn following(terms: &Terms, keys: impl IntoIterator<Item = Option<u32>>) -> Tickets {
    let visits = (0..).zip(keys).map(|(due_ns, key)| Visit::new(due_ns, key, None));
    let tickets = Tickets::new(terms, &[], None);
    tickets.follow(Visits::sorted(visits.collect()).into(), two_instances().items);
    tickets
}

fn op(worker: u32, arrival: u64, attempt: Attempt) -> Op {
    Op { id: OpId::new(worker, 0), arrival, attempt, key: 0, intended: 0, released: 0, taken: 0 }
}

/// The item, the user and the instance of `op`.
fn sent(tickets: &Tickets, op: Op, briefing: &Briefing) -> [u32; 3] {
    let request = tickets.request_for(&op, briefing);
    [request.item, request.user, request.instance.into()]
}

fn replayed(terms: &Terms) -> [[u32; 3]; 6] {
    let tickets = following(terms, KEYS.map(Some));
    [0, 1, 2, 3, 4, 5]
        .map(|arrival| sent(&tickets, op(0, arrival, Attempt::First), &two_instances()))
}

#[test]
fn the_buyers_of_a_logged_item_differ_and_alternate_between_the_instances() {
    let expected = [[0, 1, 0], [1, 4, 1], [0, 2, 1], [1, 5, 0], [0, 3, 0], [2, 6, 1]];
    assert_eq!(replayed(&sale(None)), expected);
    assert_eq!(replayed(&sale(Some(2))).map(|[_, user, _]| user), [1, 4, 1, 4, 2, 6]);
}

#[test]
fn a_key_is_the_user_of_a_limiter_and_the_item_of_a_cache_or_an_invariant() {
    let items = |terms: &Terms| replayed(terms).map(|[item, ..]| item);
    let users = |terms: &Terms| replayed(terms).map(|[_, user, _]| user - 1);
    assert_eq!([items(&limiter(Scope::User)), users(&limiter(Scope::User))], [KEYS; 2]);
    assert_eq!(
        [items(&limiter(Scope::Everyone)), users(&limiter(Scope::Everyone))],
        [[0; 6], KEYS]
    );

    let cache = Terms::Cache { rebuild: None, allowed: 1, every: Duration::ZERO, versioning: None };
    assert_eq!([items(&cache), users(&cache)], [KEYS, [0; 6]]);

    let mix = Mix { names: Vec::new(), never: Vec::new(), per_item: 12, settle: Duration::ZERO };
    let invariants = Terms::Invariants(mix);
    assert_eq!([items(&invariants), users(&invariants)], [KEYS, [0, 3, 0, 4, 0, 2]]);
}

#[test]
fn arrivals_without_keys_get_runs_of_buyers() {
    let tickets = following(&sale(None), [None; 12]);
    let send = |arrival| sent(&tickets, op(0, arrival, Attempt::First), &two_instances());
    assert_eq!([0, 9, 10].map(send), [[0, 1, 0], [0, 10, 1], [1, 11, 0]]);
}

#[test]
fn one_in_twenty_buyers_of_a_log_repeats_their_last_request() {
    let doubled = |per_user| {
        let tickets = following(&sale(per_user), [Some(0); 50]);
        (0..50).filter(|arrival| tickets.is_doubled(*arrival)).collect::<Vec<_>>()
    };
    assert_eq!(doubled(Some(1)), [0, 20, 40]);
    assert_eq!(doubled(Some(2)), [1, 41]);
    assert_eq!(doubled(None), [] as [u64; 0]);
}

#[test]
fn a_retry_and_a_double_are_the_same_buyer_at_the_next_instance() {
    let tickets = following(&sale(Some(1)), KEYS.map(Some));
    let attempts = [Attempt::First, Attempt::Double, Attempt::Retry(1), Attempt::Retry(2)];
    let requests = attempts.map(|attempt| sent(&tickets, op(0, 3, attempt), &two_instances()));
    assert_eq!(requests, [[1, 5, 0], [1, 5, 1], [1, 5, 1], [1, 5, 0]]);
}

#[test]
fn a_retry_in_a_closed_loop_keeps_its_ticket_while_other_workers_draw() {
    let briefing = Briefing { closed: Some((1, 2)), ..two_instances() };
    let tickets = Tickets::new(&sale(None), &[], None);
    let ops =
        [(0, Attempt::First), (1, Attempt::First), (0, Attempt::Retry(1)), (0, Attempt::First)];
    let requests = ops.map(|(worker, attempt)| sent(&tickets, op(worker, 0, attempt), &briefing));
    assert_eq!(requests, [[0, 1, 0], [0, 2, 1], [0, 1, 1], [0, 3, 0]]);
}
