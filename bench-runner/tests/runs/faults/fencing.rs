//! Guards and fencing tokens, end to end: what fencing prevents, and what happens when the lock server loses its data.

use serde_json::Value;
use test_servers::{RedisServer, eventually};

use crate::support::Bench;
use crate::support::lists::exactly;

/// Leases that expire while their holders work.
const OUTLIVED: &str = "name: outlived
strategies: [redis-lua, redis-lua-fenced]
workloads:
  - seckill: { stock: 10, work: 30ms }
load:
  - constant: { rate: 25/s, arrivals: poisson }
callers: [naive, lost-signal]
guards: [none, fence, cas, atomic]
clients: { instances: 2, workers: 4 }
lock: { lease: 20ms, patience: 500ms, allow-short-lease: true }
warmup: 0ms
measure: 3s
trials: 1
controls: false
gates:
  - damage == 0 where guard == fence
  - stale-write-accepted == 0 where guard == fence
  - token-not-monotonic == 0 where strategy == redis-lua-fenced and guard == none
  - violations >= 1 where guard == none
";

fn cell<'r>(run: &'r Value, strategy: &str, caller: &str, guard: &str) -> &'r Value {
    let is = |cell: &&Value| {
        cell["strategy"] == strategy && cell["caller"] == caller && cell["guard"] == guard
    };
    run["cells"].as_array().unwrap().iter().find(is).unwrap()
}

#[test]
fn fencing_rejects_stale_writes_that_an_unguarded_resource_accepts() {
    let without_signal = OUTLIVED.replace("[naive, lost-signal]", "[naive]");
    let without_atomic = without_signal.replace("[none, fence, cas, atomic]", "[none, fence, cas]");
    let bench = Bench::new(&without_atomic);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    let stale = |strategy, guard| &cell(&run, strategy, "naive", guard)["stale_writes"];

    for strategy in ["redis-lua", "redis-lua-fenced"] {
        let open = cell(&run, strategy, "naive", "none");
        assert!(stale(strategy, "none")["accepted"].as_u64().unwrap() > 0, "{open:#}");
        assert_eq!(stale(strategy, "none")["rejected"], Value::Null, "{open:#}");
        assert_eq!(open["verdict"], "violated");
        assert_eq!(
            *stale(strategy, "cas"),
            Value::Null,
            "cas looks at the value, not at the holder"
        );
        assert_eq!(cell(&run, strategy, "naive", "cas")["damage"], 0);
    }

    let fenced = cell(&run, "redis-lua-fenced", "naive", "fence");
    assert_eq!(fenced["stale_writes"]["accepted"], 0, "{fenced:#}");
    assert!(fenced["stale_writes"]["rejected"].as_u64().unwrap() > 0, "{fenced:#}");
    assert_eq!(fenced["damage"], 0);
    assert!(fenced["sale"]["sold"].as_u64().unwrap() > 0, "somebody came in time");
    assert_eq!(fenced["violations"]["token-not-monotonic"]["verdict"], "valid", "{fenced:#}");

    let without = cell(&run, "redis-lua", "naive", "fence");
    assert_eq!(without["applicable"], false);
    assert_eq!(without["reason"], "this lock has no fencing tokens");

    for gate in exactly(5, run["gates"].as_array().unwrap()) {
        assert_eq!(gate["outcome"], "pass", "{gate:#}");
    }

    let path = bench.latest();
    let markdown =
        bench.command(&["report", path.to_str().unwrap(), "--format", "markdown"]).ends();
    for words in ["stale writes accepted", "fenced off"] {
        assert!(markdown.stdout.contains(words), "{words}: {}", markdown.stdout);
    }
}

#[test]
fn inapplicable_guards_and_callers_are_rejected() {
    let bench = Bench::new(OUTLIVED);
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(
        ended.code,
        Some(2),
        "`atomic` and `lost-signal` fit no cell of these locks: {ended:?}"
    );
    for words in ["guard `atomic` applies to no cell", "caller `lost-signal` applies to no cell"] {
        assert!(ended.stderr.contains(words), "{words}: {ended:?}");
    }
}

/// A scenario whose leases outlast the work, on an external server that the test flushes.
fn lossy(address: &str) -> String {
    format!(
        "name: lossy
strategies: [redis-lua-fenced]
workloads:
  - seckill: {{ stock: 1000, work: 1ms }}
guards: [none, fence]
clients: {{ instances: 1, workers: 4 }}
lock: {{ lease: 5s, patience: 500ms }}
warmup: 0ms
measure: 4s
trials: 1
controls: false
gates: []
backends:
  redis: {{ address: \"{address}\" }}
"
    )
}

#[test]
fn data_loss_resets_tokens_and_fencing_rejects_the_writes() {
    let redis = RedisServer::start(&[]);
    let bench = Bench::new(&lossy(&redis.url()));
    let running = bench.run(&[]).past_preflight();
    let mut lost: Vec<String> = Vec::new();
    for trial in ["first", "second"] {
        let mut counter = None;
        eventually(&format!("the lock of the {trial} trial was granted twenty times"), || {
            let other = |key: &String| key.ends_with(":token") && !lost.contains(key);
            counter = redis.keys().into_iter().find(other);
            let drawn = counter.as_ref().and_then(|key| redis.ask::<Option<u64>>(&["GET", key]));
            drawn.is_some_and(|drawn| drawn >= 20)
        });
        redis.ask::<()>(&["FLUSHALL"]);
        lost.extend(counter);
    }
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    let open = cell(&run, "redis-lua-fenced", "naive", "none");
    let tokens = &open["violations"]["token-not-monotonic"];
    assert_eq!(tokens["verdict"], "violated", "{open:#}");
    assert!(open["counted"].to_string().contains("token-not-monotonic"), "{open:#}");
    let fenced = cell(&run, "redis-lua-fenced", "naive", "fence");
    assert_eq!(fenced["violations"]["token-not-monotonic"]["verdict"], "violated");
    assert_eq!(fenced["stale_writes"]["accepted"], 0, "{fenced:#}");
    assert!(fenced["stale_writes"]["rejected"].as_u64().unwrap() > 0, "{fenced:#}");
    assert_eq!(fenced["damage"], 0, "{fenced:#}");
}
