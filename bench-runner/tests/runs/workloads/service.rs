//! The replay of a captured service, the readers of a cache that sleep, and the rows of `steps`.

use std::fs;

use history::arrivals::recording::Recording;
use itertools::{Itertools as _, chain};
use serde_json::Value;

use crate::runs::lifecycle::saved_runs::{output, unpacked};
use crate::support::lists::exactly;
use crate::support::{Bench, single};

const ONCE: &str = "trials: 1\ncontrols: false\nserver-warmup: 0s\nwarmup: 0s\n";

/// A bench with a capture of these `commands`, each as `MILLISECOND WORD…`.
fn captured(commands: &[String]) -> Bench {
    let line = |command: &String| {
        let (at, words) = command.split_once(' ').unwrap();
        let at: u64 = at.parse().unwrap();
        let words = words.split(' ').map(|word| format!("\"{word}\"")).join(" ");
        format!("{}.{:03}000 [0 192.0.2.1:5000] {words}\n", 1_700_000_000 + at / 1_000, at % 1_000)
    };
    let bench = Bench::new("");
    fs::write(bench.folder.path().join("c.txt"), commands.iter().map(line).join("")).unwrap();
    bench
}

/// A payout holds a shop for 1.6 s. An order waits for that inside its item, and takes it twice. A second order
/// needs no shop.
fn shop() -> Bench {
    let first = ["0 SET shop payout NX PX 50000", "100 SET item order NX PX 40000"];
    let tries = (0..15).map(|tries| format!("{} SET shop order NX PX 50000", 110 + 100 * tries));
    let rest = [
        "1600 DEL shop",
        "1610 SET shop order NX PX 50000",
        "1620 DEL shop",
        "1650 SET shop order NX PX 50000",
        "1660 DEL shop",
        "1670 DEL item",
        "1700 SET item second NX PX 40000",
        "1710 DEL item",
        "1900 PING",
    ];
    captured(&chain!(first.map(str::to_owned), tries, rest.map(str::to_owned)).collect_vec())
}

fn run(bench: &Bench, scenario: &str) -> Value {
    fs::write(bench.folder.path().join("scenario.yaml"), scenario).unwrap();
    output(bench, &["run", "scenario.yaml"], 0);
    bench.run_json()["cells"][0].clone()
}

#[test]
fn a_family_that_is_not_understood_leaves_the_service_unknown() {
    let commands = (0..20).flat_map(|round| {
        let at = 50 * round;
        let mutex = [format!("{at} SET doc own-{round} NX PX 9000"), format!("{} DEL doc", at + 9)];
        let other = [(10, "SET seat 1 NX PX 9000"), (11, "INCR seat"), (20, "DEL seat")];
        chain!(mutex, other.map(|(after, words)| format!("{} {words}", at + after)))
    });
    let bench = captured(&commands.collect_vec());
    let answer = output(&bench, &["profile", "c.txt", "--scenario", "s.yaml", "--slo", "20s"], 0);
    assert!(answer.contains("The figures of `seat` are unknown"), "{answer}");

    let scenario = fs::read_to_string(bench.folder.path().join("s.yaml")).unwrap();
    assert!(scenario.contains(r#"families: ["doc", "seat"] }   # for an answer"#), "{scenario}");
    run(&bench, &(scenario + ONCE));
    let report = output(&bench, &["report", "runs/latest"], 0);
    assert!(report.contains("\nUnknown: "), "{report}");
}

#[test]
fn a_profile_names_nested_locks_and_its_scenario_suits_every_command() {
    let bench = shop();
    let answer = output(&bench, &["profile", "c.txt", "--scenario", "s.yaml", "--slo", "20s"], 0);
    assert!(answer.contains("`shop` was asked for 2 times by a holder of `item`"), "{answer}");

    let scenario = fs::read_to_string(bench.folder.path().join("s.yaml")).unwrap();
    assert!(scenario.contains(r#"families: ["shop", "item"]"#), "{scenario}");
    assert!(scenario.contains("\"item\":\n          lease: 40s"), "{scenario}");
    output(&bench, &["plan", "s.yaml", "--capacity"], 0);

    let plan = output(&bench, &["plan", "s.yaml", "--choose", "--format", "json"], 0);
    let plan: Value = serde_json::from_str(&plan).unwrap();
    let choice = &plan["effective"]["choose"];
    let candidates = exactly(3, choice["candidates"].as_array().unwrap());
    let backends = candidates.into_iter().map(|it| it["backend"].as_str().unwrap()).collect_vec();
    assert_eq!(backends, ["redis-replicated", "redis-quorum", "zookeeper"]);
    assert_eq!(choice["present"], choice["candidates"][0]["strategy"]);

    for (from, to, problem) in [
        ("\"item\":", "\"cart\":", "the replay has no family `cart`"),
        ("zookeeper-mutex", "no-lock", "write `workloads: [seckill"),
    ] {
        fs::write(bench.folder.path().join("t.yaml"), scenario.replace(from, to)).unwrap();
        let ended = bench.command(&["plan", "t.yaml", "--choose"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(problem), "{ended:?}");
    }
}

#[test]
fn an_outer_hold_lasts_while_its_inner_lock_is_awaited() {
    let bench = shop();
    let scenario = |shop: &str| {
        format!(
            "name: shop\nstrategies: [redisson-lock]\nload: [replay: {{ file: c.txt }}]\n{ONCE}\
             lock: {{ lease: 50s, acquire-timeout: 50s }}\nclients: {{ agents: 1, instances: 1 }}\n\
             workloads: [lock-only: {{ families: {{ shop: {shop} }} }}]\n"
        )
    };

    // The order works for 70 ms, but cannot have the shop before its first pause has ended.
    let cell = run(&bench, &scenario("{ retry: { fixed: 2s } }"));
    assert_eq!(
        (&cell["outcomes"]["granted"], &cell["verdict"]),
        (&3.into(), &"valid".into()),
        "{cell}"
    );
    assert!(cell["hold_us"]["granted"]["max"].as_f64() > Some(2e6), "{cell}");

    let cell = run(&bench, &scenario("{ acquire-timeout: 0s }"));
    assert_eq!(cell["outcomes"]["denied"], 1, "{cell}");

    let sale =
        "name: a\nstrategies: [redis-lua]\nworkloads: [seckill]\nload: [replay: { file: c.txt }]";
    fs::write(bench.folder.path().join("t.yaml"), sale).unwrap();
    let ended = bench.command(&["plan", "t.yaml"]).ends();
    assert!(ended.stderr.contains("seckill cannot take `shop` inside another lock"), "{ended:?}");
}

#[test]
fn a_busy_family_does_not_hide_that_another_misses_the_slo() {
    // Two of three orders find their item taken, beside 400 logins that never meet.
    let orders = ["0 SET item a NX", "100 SET item b NX", "200 SET item c NX", "900 DEL item"];
    let logins = (0..400).flat_map(|user| {
        let at = 1_000 + 2 * user;
        [format!("{at} SET user:{user} u{user} NX"), format!("{} DEL user:{user}", at + 1)]
    });
    let bench = captured(&chain!(orders.map(str::to_owned), logins).collect_vec());

    let cell = run(
        &bench,
        &format!(
            "name: shop\nstrategies: [redis-lua]\nworkloads: [lock-only]\n{ONCE}gates: []\n\
         load: [replay: {{ file: c.txt, denied: requests }}]\nslo: {{ response: 40s }}\n\
         lock: {{ lease: 50s, acquire-timeout: 0s }}\n"
        ),
    );
    assert_eq!(cell["outcomes"]["granted"], 401, "{cell}");
    single::assert_reported(
        &bench,
        "text",
        "66.7% of the requests for `item` were not served in time",
    );
}

#[test]
fn a_saved_recording_with_steps_opens_whole() {
    let bench = unpacked("recording-format-2");
    let recording = Recording::of_run(&bench.folder.path().join("saved"), "ee6d898c").unwrap();
    let order = recording.rows.requests().nth(1).unwrap();
    let steps = order.steps.iter().map(|step| (step.work().as_millis(), step.key()));
    assert_eq!(
        steps.collect_vec(),
        [(0, Some(0)), (10, Some(1)), (10, None), (30, Some(1)), (10, None)]
    );

    output(&bench, &["run", "saved/scenario.yaml"], 0);
    assert_eq!(bench.cells(1)[0]["outcomes"]["granted"], 3);
}

#[test]
fn a_reader_that_tries_once_can_be_served_without_the_lock() {
    let commands = ["0 SET page a NX", "300 SET page b NX", "400 SET page c NX", "900 DEL page"];
    let bench = captured(&commands.map(str::to_owned));
    for (denied, granted) in [("requests", 1), ("served", 3)] {
        let scenario = format!(
            "name: page\nstrategies: [redis-lua]\nworkloads: [lock-only]\n{ONCE}gates: []\n\
             load: [replay: {{ file: c.txt, denied: {denied} }}]\nlock: {{ lease: 50s, acquire-timeout: 0s }}\n"
        );
        assert_eq!(run(&bench, &scenario)["outcomes"]["granted"], granted, "{denied}");
    }
}

#[test]
fn readers_that_reread_get_the_new_value_without_the_lock() {
    let (_, cell) = single::run(
        0,
        &[
            "workloads: [cache-rebuild: { expire-after: 30m, rebuild: 1s, start: cold, others: reread }]",
            "load: [crowd: { users: 20, within: 0s }]",
            "clients: { instances: 1, workers: 20 }",
            "lock: { lease: 50s, acquire-timeout: 50s }",
            "measure: 50s",
            "gates: []",
        ],
    );
    let cache = &cell["cache"];
    assert!(cache["missed"].as_u64() > Some(1) && cell["outcomes"]["granted"] == 20, "{cell}");
    assert!(cache["rebuilds"] == 1 && cache["served_stale"] == 0, "{cache}");
    assert!(cell["hold_us"]["granted"]["count"].as_u64() < cache["missed"].as_u64(), "{cell}");
}

#[test]
fn each_step_of_a_load_has_a_row() {
    let (bench, cell) = single::run(
        0,
        &[
            "workloads: [lock-only: { pick: own }]",
            "load: [steps: { rates: [10/s, 40/s], each: 1s, arrivals: uniform }]",
            "measure: 2s",
            "gates: []",
        ],
    );
    let steps = exactly(2, cell["over_time"]["steps"].as_array().unwrap());
    let offered = steps.into_iter().map(|it| it["offered_per_second"].as_f64().unwrap());
    assert!(offered.zip([10.0, 40.0]).all(|(found, rate)| (found - rate).abs() <= 1.0), "{cell}");
    single::assert_reported(&bench, "text", "Step 2: ");
}

#[test]
fn the_first_step_that_misses_the_slo_is_named() {
    let (bench, _) = single::run(
        0,
        &[
            "workloads: [lock-only: { keys: 1, hold: 100ms }]",
            "load: [steps: { rates: [1/s, 100/s], each: 3s, arrivals: uniform }]",
            "slo: { response: 2s }",
            "measure: 6s",
            "gates: []",
        ],
    );
    let report = bench.command(&["report", "runs/latest"]).ends().stdout;
    let report = report.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(report.contains("Step 2, at 100/s, is the first that misses the SLO."), "{report}");
}
