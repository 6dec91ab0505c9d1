//! Logs of the resource that do not fit in one reply of the resource store.

use std::time::Duration;

use history::aftermath::Aftermath;
use history::books::CacheEntry;
use history::event::OpId;
use serde_json::json;

use crate::support::verdict::aftermath;
use crate::support::{Trial, run};

/// The final state of `workload` after the Lua `step` ran with the key prefix `P`, for each `i`
/// from 1 to `count`.
fn after(workload: &str, count: u64, step: &str) -> Aftermath {
    after_trial(Trial { workload, ..Trial::default() }, count, step)
}

fn after_trial(trial: Trial<'_>, count: u64, step: &str) -> Aftermath {
    let outcomes = run(&trial.lasting(Duration::ZERO));
    outcomes.redis.ask::<()>(&["FLUSHALL"]);
    let script = format!("local P = ARGV[1] for i = 1, {count} do {step} end");
    outcomes.redis.ask::<()>(&["EVAL", &script, "0", &outcomes.setup.prefix]);
    aftermath(&outcomes)
}

#[test]
fn a_log_above_the_reply_limit_is_read_whole() {
    // 18 MB as one reply.
    let step = "redis.call('RPUSH', P .. ':drawn:0', string.rep('0', 400) .. i, i)";
    let serials = after("serial-number", 43_000, step).serials.unwrap();
    assert!(serials[0].drawn.iter().map(|it| (it.number, it.op.0)).eq((1..).zip(1..=43_000)));
}

#[test]
fn hashes_above_the_reply_limit_are_read_whole() {
    // 18 MB of ends as one reply, between two short entries.
    let step = "local key = i <= 2 and 2 * i - 2 or 1 \
                redis.call('RPUSH', P .. ':began:' .. key, i .. ' 7 1') \
                redis.call('HSET', P .. ':ended:' .. key, i, string.rep('0', 220) .. '2 1 0') \
                redis.call('HSET', P .. ':missed:' .. key, 7, 5)";
    let trial =
        Trial { workload: "cache-rebuild", options: json!({ "keys": 3 }), ..Trial::default() };
    let entries = after_trial(trial, 80_000, step).cache.unwrap();
    let whole = |entry: &CacheEntry| {
        entry.rebuilds.iter().filter(|rebuild| rebuild.written && rebuild.missed == 5).count()
    };
    assert_eq!(entries.iter().map(whole).collect::<Vec<_>>(), [1, 79_998, 1]);
}

#[test]
fn every_kind_of_log_is_read_across_pages() {
    for count in [1_199, 1_200, 1_201] {
        let ops = || (1..=count).map(OpId);
        let step = "redis.call('SET', P .. ':round:0', 1) \
                    redis.call('RPUSH', P .. ':orders:0:1', i .. ':' .. i)";
        let pool = after("seckill", count, step).pools.unwrap().remove(0);
        assert!(pool.takings.into_iter().eq(ops()) && pool.orders.into_iter().eq(1..=count));

        let step = "redis.call('ZADD', P .. ':log:0', i, i) \
                    redis.call('RPUSH', P .. ':refused:0', i)";
        let user = after("rate-limit", count, step).admissions.unwrap().remove(0);
        assert!(user.admitted.iter().map(|it| it.op).eq(ops()));
        assert!(user.refused.into_iter().eq(1..=count));

        let step = "redis.call('RPUSH', P .. ':began:0', i .. ' 0 1') \
                    redis.call('HSET', P .. ':ended:0', i, '2 1 0')";
        let rebuilds = after("cache-rebuild", count, step).cache.unwrap().remove(0).rebuilds;
        assert!(rebuilds.iter().filter(|it| it.written).map(|it| it.op).eq(ops()));
    }
}
