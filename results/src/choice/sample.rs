//! A run of `lockbench choose` for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use history::injection::Injections;
use history::verdict::{Verdict, ViolationKind};
use serde_json::json;

use crate::gate::versus::Baselines;
use crate::gate::{DEFAULT_GATE, Gate, rulings};
use crate::metrics::account::request::RequestTime;
use crate::metrics::impact::{Impact, Overlaps, Span};
use crate::run::queries::serving::{REQUESTS, SLO_ATTAINMENT};
use crate::run::scenario::choice::{
    ChoiceSettings, ChoiceTest, Deployment, Incident, LockFree, NO_DOUBLE_GRANTS, NO_LOCK, TUNED,
};
use crate::run::{CellResult, PerOutcome, RunResult, sample};
use crate::stats::percentiles::Percentiles;
use crate::stats::rate::Rate;
use crate::workload::stale_writes::StaleWrites;

pub const LUA: &str = "redis-lua";
pub const REDISSON: &str = "redisson-lock";
pub const REDLOCK: &str = "redlock";
pub const ZOOKEEPER: &str = "zookeeper-mutex";

const SLO_US: f64 = 200_000.0;

/// Four locks that meet the SLO, in the order of their speed. Only ZooKeeper has tokens, and grants
/// nothing twice.
pub fn shop() -> RunResult {
    let mut run =
        RunResult { partial: false, cells: Vec::new(), controls: Vec::new(), ..sample::run() };
    let mut candidates = Vec::new();
    for (strategy, backend, nodes, median_us) in [
        (LUA, "redis-replicated", 2, 24_000.0),
        (REDISSON, "redis-replicated", 2, 28_000.0),
        (REDLOCK, "redis-quorum", 5, 25_000.0),
        (ZOOKEEPER, "zookeeper", 3, 33_000.0),
    ] {
        run.cells.extend(ChoiceTest::all().into_iter().map(|test| cell(strategy, test, median_us)));
        let deployment = Deployment {
            strategy: strategy.to_owned(),
            backend: backend.to_owned(),
            nodes,
            sentinels: if nodes == 2 { 3 } else { 0 },
            is_external: false,
            persistence: (strategy != ZOOKEEPER).then(|| "none".to_owned()),
            lock_free: None,
        };
        run.environment.facts["servers"][format!("{strategy}/{backend}-1")] = server(&deployment);
        candidates.push(deployment);
    }

    for (strategy, incident) in [
        (LUA, Incident::LeaderIsolated),
        (LUA, Incident::BackToBack),
        (LUA, Incident::Restart),
        (REDISSON, Incident::BackToBack),
        (REDISSON, Incident::Restart),
        (REDLOCK, Incident::Restart),
    ] {
        overlap(cell_mut(&mut run, strategy, ChoiceTest::Held(incident)), |it| {
            &mut it.double_grants
        });
    }

    let percentile = "p99".to_owned();
    let settings = ChoiceSettings {
        candidates,
        slo_us: Some(SLO_US),
        percentile,
        has_gates: true,
        rate: 300.0,
        present: None,
        skipped_gates: Vec::new(),
    };
    run.scenario.choose = Some(settings);
    run
}

/// The shop, with ZooKeeper on cold servers.
pub fn cold_shop() -> RunResult {
    let mut run = shop();
    for cell in &mut run.cells {
        cell.cold_servers = cell.head.strategy == ZOOKEEPER;
    }
    run
}

/// The shop, with a ZooKeeper that detects an isolated leader after 10 s.
pub fn stock_shop() -> RunResult {
    let mut run = shop();
    let cell = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Traffic(Incident::LeaderIsolated));
    cell.head.options.detection_ms = Some(10_000);
    cell.impact.as_mut().unwrap().outage = Some(Span { us: 10_900_000, at_least: false });
    run.environment.facts["servers"]["zookeeper-mutex/zookeeper-1"]["detection_ms"] = 10_000.into();
    run
}

/// That shop, after ZooKeeper had this outage with shorter timers.
pub fn tuned_shop(outage_us: u64) -> RunResult {
    let mut run = stock_shop();
    let mut cell = cell(ZOOKEEPER, ChoiceTest::Traffic(Incident::LeaderIsolated), 33_000.0);
    cell.head.id = cell.head.id.replace(ZOOKEEPER, &format!("{ZOOKEEPER}{TUNED}"));
    cell.head.options.tuning = vec!["tickTime: 600".to_owned(), "session-timeout: 4s".to_owned()];
    cell.impact.as_mut().unwrap().outage = Some(Span { us: outage_us, at_least: false });
    run.cells.push(cell);
    run
}

/// The shop with a fifth candidate, which has no lock and is the fastest.
pub fn shop_without_lock(why: LockFree) -> RunResult {
    let mut run = shop();
    let tests = ChoiceTest::all().into_iter().filter(|test| test.suits_no_lock());
    run.cells.extend(tests.map(|test| cell(NO_LOCK, test, 21_000.0)));

    let deployment = Deployment {
        strategy: NO_LOCK.to_owned(),
        backend: "witness".to_owned(),
        nodes: 1,
        sentinels: 0,
        is_external: false,
        persistence: None,
        lock_free: Some(why),
    };
    run.environment.facts["servers"]["no-lock/witness"] = server(&deployment);
    configure(&mut run, |settings| settings.candidates.push(deployment));
    run
}

fn server(deployment: &Deployment) -> serde_json::Value {
    if deployment.strategy == ZOOKEEPER {
        let settings = ["forceSync=yes", "tickTime=100", "-Xmx256m", "syncLimit=10"];
        return json!({ "product": "zookeeper", "version": "3.8.0", "settings": settings });
    }
    let settings =
        Vec::from_iter((deployment.sentinels > 0).then_some("down-after-milliseconds=1300"));
    json!({ "product": "redis", "version": "7.0.15", "persistence": "none", "settings": settings })
}

fn cell(strategy: &str, test: ChoiceTest, median_us: f64) -> CellResult {
    let mut cell = sample::run().cells.swap_remove(0);
    let guard = if test == ChoiceTest::Fenced { "fence" } else { "none" };
    cell.head = sample::head(strategy, "constant", guard);
    cell.head.id = format!("{}.{}", cell.head.id, test.variant());
    cell.head.variant = Some(test.variant());
    cell.head.options = serde_json::from_value(json!({
        "clients": { "instances": 2, "workers": 21 },
        "lock": { "lease": "2s", "patience": "500ms" },
        "network": { "rtt": "1ms", "peer-rtt": "2ms" },
    }))
    .unwrap();
    cell.head.options.choose = Some(test);

    let response = Percentiles {
        count: 2_400,
        p50: Some(median_us),
        p90: Some(1.2 * median_us),
        p95: None,
        p99: Some(2.0 * median_us),
        p999: Some(3.0 * median_us),
        max: Some(4.0 * median_us),
        clipped: 0,
    };
    cell.response_us = Some(PerOutcome { granted: Some(response), ..PerOutcome::default() });
    cell.outcomes = Some(PerOutcome { granted: 2_400, ..PerOutcome::default() });
    cell.per_trial.insert(REQUESTS.to_owned(), vec![Some(2_400.0)]);
    serve_in_time(&mut cell, 1.0);

    let mut account = sample::account();
    account.evidence.slo_us = Some(SLO_US);
    cell.time_account = Some(Box::new(account));

    if let Some(incident) = test.incident() {
        inject(&mut cell, test, incident);
    }
    if test == ChoiceTest::Fenced && strategy != ZOOKEEPER {
        skip(&mut cell, "this lock has no fencing tokens");
    }
    cell
}

fn inject(cell: &mut CellResult, test: ChoiceTest, incident: Incident) {
    let fault = match incident {
        Incident::HolderCrash => "kill-client",
        Incident::HolderPause => "pause-client",
        Incident::LeaderIsolated | Incident::BackToBack => "isolate-leader",
        Incident::LeaderCrash => "kill-leader",
        Incident::Restart => "restart-server",
    };
    fault.clone_into(&mut cell.head.fault);
    let outage = test.strikes_servers().then_some(Span { us: 2_500_000, at_least: false });
    cell.impact = Some(Impact { outage, ..Impact::default() });

    // The short holds of the user's traffic do not meet the fault.
    if !test.holds_key() {
        cell.injections = Some(Injections { planned: 1, proved: 1, ..Injections::default() });
        leave_untested(cell, None);
        return serve_in_time(cell, 0.75);
    }

    cell.injections = Some(Injections { planned: 3, proved: 3, hit: 3, ..Injections::default() });
    let mut clean = sample::finding(0, 3, Verdict::Valid);
    clean.trials = Rate::new(0, 3);
    cell.violations.insert(ViolationKind::MutualExclusion, Some(clean));
    if incident == Incident::HolderPause {
        overlap(cell, |it| &mut it.overruns);
    }
    if test == ChoiceTest::Fenced {
        cell.counted.retain(|kind| kind.is_damage());
        cell.stale_writes = Some(StaleWrites { accepted: 0, rejected: Some(3) });
    }
}

/// Gives every injection of `cell` an overlap with this `cause`.
pub fn overlap(cell: &mut CellResult, cause: fn(&mut Impact) -> &mut Overlaps) {
    *cause(cell.impact.get_or_insert_default()) = Overlaps { count: 3, injections: 3 };
    let mut found = sample::finding(3, 3, Verdict::Violated);
    (found.within_lease, found.past_lease) = (0, 0);
    found.trials = Rate::new(3, 3);
    cell.violations.insert(ViolationKind::MutualExclusion, Some(found));
    cell.verdict = Some(Verdict::Violated);
}

/// Makes the verdict of `cell` unknown. `conclusive` are the trials that had one.
pub fn leave_untested(cell: &mut CellResult, conclusive: Option<Rate>) {
    let mut found = sample::finding(0, 0, Verdict::Unknown);
    found.reason = Some("no other client asked".into());
    found.trials = conclusive;
    cell.violations.insert(ViolationKind::MutualExclusion, Some(found));
    cell.verdict = Some(Verdict::Unknown);
    if let Some(injections) = &mut cell.injections {
        injections.hit = conclusive.map_or(0, |rate| rate.of.into());
    }
}

/// Gives `strategy` this median at the user's load, with 20 ms of work, on a host that is this busy.
pub fn respond(run: &mut RunResult, strategy: &str, median_us: f64, busy_percent: u64) {
    let cell = cell_mut(run, strategy, ChoiceTest::Load);
    cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p50 = Some(median_us);
    cell.host_cpu_percent = Some(busy_percent);

    let mut account = cell.time_account.as_deref().unwrap().clone();
    account.requests.work_us = 20_000.0;
    cell.time_account = Some(Box::new(account));
}

/// Makes `cell` miss its SLO because its calls wait for the CPUs of a host that is this busy.
pub fn crowd_host(cell: &mut CellResult, busy_percent: u64) {
    let mut account = cell.time_account.as_deref().unwrap().clone();
    account.slowest = RequestTime {
        count: 1_200.0,
        work_us: 20_000.0,
        release_us: 300_000.0,
        ..RequestTime::default()
    };
    account.evidence.open_load = true;
    account.evidence.host_cpu = Some(busy_percent as f64 / 100.0);
    account.evidence.own_cores = 1.5;

    cell.time_account = Some(Box::new(account));
    cell.host_cpu_percent = Some(busy_percent);
    serve_in_time(cell, 0.5);
}

pub fn serve_in_time(cell: &mut CellResult, share: f64) {
    cell.per_trial.insert(SLO_ATTAINMENT.to_owned(), vec![Some(share)]);
}

pub fn skip(cell: &mut CellResult, reason: &str) {
    *cell = CellResult::empty(cell.head.clone(), Vec::new());
    cell.head.applicable = false;
    cell.head.reason = Some(reason.to_owned().into());
}

pub fn cell_mut<'r>(
    run: &'r mut RunResult,
    strategy: &str,
    test: ChoiceTest,
) -> &'r mut CellResult {
    let mut own = run.cells.iter_mut().filter(|cell| cell.head.strategy == strategy);
    own.find(|cell| cell.head.options.choose == Some(test)).unwrap()
}

pub fn configure(run: &mut RunResult, change: impl FnOnce(&mut ChoiceSettings)) {
    let settings = run.scenario.choose.as_mut().unwrap();
    change(settings);
}

/// `run` with the choice for the user's `gates`, to which the planner adds its own.
pub fn decided(mut run: RunResult, gates: &[&str]) -> RunResult {
    configure(&mut run, |settings| settings.has_gates = !gates.is_empty());
    let rules = gates.iter().copied().chain(gates.is_empty().then_some(NO_DOUBLE_GRANTS));
    let rules: Vec<_> =
        rules.chain([DEFAULT_GATE]).map(|rule| Gate::parse(rule).unwrap()).collect();

    rulings::apply(&rules, &Baselines::new(), &mut run);
    super::attach(&mut run);
    run
}
