use super::sample::{self, LUA, REDISSON, REDLOCK, ZOOKEEPER, cell_mut, configure, decided, shop};
use super::*;
use crate::metrics::impact::Span;
use crate::run::file;
use crate::run::scenario::choice::Incident;
use crate::stats::rate::Rate;

const STRICT: [&str; 2] = ["double-grants == 0", "outage <= 10s"];
const TOLERANT: [&str; 1] = ["outage <= 10s"];
const HELD_RESTART: ChoiceTest = ChoiceTest::Held(Incident::Restart);

fn choice(run: RunResult, gates: &[&str]) -> Choice {
    decided(run, gates).choice.unwrap()
}

fn recommended(run: RunResult, gates: &[&str]) -> Option<String> {
    choice(run, gates).recommended
}

fn outcome_of_zookeeper(run: RunResult, gates: &[&str]) -> GateOutcome {
    choice(run, gates).candidates[3].outcome
}

#[test]
fn the_gates_decide_between_the_safe_lock_and_the_fast_one() {
    assert_eq!(recommended(shop(), &STRICT).unwrap(), ZOOKEEPER);
    assert_eq!(recommended(shop(), &TOLERANT).unwrap(), LUA);
    assert_eq!(
        recommended(shop(), &["double-grants == 0 where fault != restart-server"]).unwrap(),
        ZOOKEEPER
    );
    assert_eq!(recommended(shop(), &["violations == 0"]), None, "no lock stops a paused holder");
}

#[test]
fn without_gates_there_are_two_answers() {
    let both = choice(shop(), &[]);
    assert_eq!(both.recommended.unwrap(), ZOOKEEPER);
    assert_eq!(both.if_second_holder_is_tolerable.unwrap(), LUA);
    assert_eq!(choice(shop(), &STRICT).if_second_holder_is_tolerable, None);
}

#[test]
fn fewer_servers_come_before_speed_and_headroom_before_the_median() {
    let mut run = shop();
    sample::serve_in_time(cell_mut(&mut run, LUA, ChoiceTest::TwiceTheLoad), 0.5);

    // RedLock is faster than Redisson, but has five servers.
    let choice = choice(run, &TOLERANT);
    assert_eq!(choice.recommended.unwrap(), REDISSON);
    assert!(choice.candidates.iter().all(|it| it.outcome == GateOutcome::Pass));
}

#[test]
fn a_lower_median_wins_only_beyond_noise_and_the_load_of_the_host() {
    let with_lua = |median_us, busy_percent| {
        let mut run = shop();
        sample::respond(&mut run, LUA, median_us, busy_percent);
        sample::respond(&mut run, REDISSON, 31_600.0, 60);
        run
    };
    assert_eq!(recommended(with_lua(42_400.0, 33), &TOLERANT).unwrap(), REDISSON);
    assert_eq!(recommended(with_lua(42_400.0, 79), &TOLERANT).unwrap(), LUA);
    assert_eq!(recommended(with_lua(33_000.0, 0), &TOLERANT).unwrap(), LUA);

    let mut unsteady = with_lua(42_400.0, 33);
    let trials = vec![Some(30_000.0), Some(55_000.0)];
    let cell = cell_mut(&mut unsteady, LUA, ChoiceTest::Load);
    cell.per_trial.insert("response.p50".to_owned(), trials);
    assert_eq!(recommended(unsteady, &TOLERANT).unwrap(), LUA);
}

#[test]
fn a_missed_slo_rules_a_lock_out_unless_the_host_was_the_limit() {
    let mut run = shop();
    sample::serve_in_time(cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load), 0.5);
    assert!(choice(run.clone(), &STRICT).rules_out(ZOOKEEPER));
    assert_eq!(recommended(run.clone(), &STRICT), None);

    // A busy host does not excuse waiters that sleep.
    cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load).host_cpu_percent = Some(99);
    assert!(choice(run.clone(), &STRICT).rules_out(ZOOKEEPER));

    sample::crowd_host(cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load), 80);
    let limited = choice(run, &STRICT);
    assert_eq!(limited.candidates[3].at_load, Speed::NotMeasuredHere);
    assert!(!limited.rules_out(ZOOKEEPER));
    assert_eq!(limited.recommended.unwrap(), ZOOKEEPER);
}

#[test]
fn a_lock_with_a_measured_speed_comes_before_one_without() {
    let mut run = shop();
    let limited = cell_mut(&mut run, LUA, ChoiceTest::Load);
    sample::crowd_host(limited, 99);
    assert_eq!(recommended(run, &TOLERANT).unwrap(), REDISSON);
}

#[test]
fn an_outage_on_a_saturated_host_rules_nothing_out() {
    let mut run = shop();
    let test = ChoiceTest::Traffic(Incident::Restart);
    let impact = cell_mut(&mut run, ZOOKEEPER, test).impact.as_mut().unwrap();
    impact.outage = Some(Span { us: 11_000_000, at_least: false });
    assert_eq!(outcome_of_zookeeper(run.clone(), &STRICT), GateOutcome::Fail);

    cell_mut(&mut run, ZOOKEEPER, test).host_cpu_percent = Some(99);
    assert_eq!(outcome_of_zookeeper(run, &STRICT), GateOutcome::NoData);
}

#[test]
fn a_pass_needs_an_injection_that_tested_the_held_key() {
    let mut run = shop();
    sample::leave_untested(cell_mut(&mut run, ZOOKEEPER, HELD_RESTART), Rate::new(0, 2));
    assert_eq!(outcome_of_zookeeper(run.clone(), &STRICT), GateOutcome::Pass);

    sample::leave_untested(cell_mut(&mut run, ZOOKEEPER, HELD_RESTART), None);
    assert_eq!(outcome_of_zookeeper(run.clone(), &STRICT), GateOutcome::NoData);
    assert_eq!(recommended(run, &STRICT), None);
}

#[test]
fn overlaps_in_the_users_traffic_count_too() {
    let test = ChoiceTest::Traffic(Incident::LeaderCrash);
    let mut run = shop();
    sample::overlap(cell_mut(&mut run, ZOOKEEPER, test), |it| &mut it.unattributed);
    assert_eq!(outcome_of_zookeeper(run.clone(), &STRICT), GateOutcome::NoData);

    sample::overlap(cell_mut(&mut run, ZOOKEEPER, test), |it| &mut it.double_grants);
    assert_eq!(outcome_of_zookeeper(run, &STRICT), GateOutcome::Fail);
}

#[test]
fn a_gate_on_speed_applies_to_the_load_unless_it_names_a_fault_or_a_variant() {
    let variants = |rule| {
        let run = decided(shop(), &[rule]);
        let of_redlock = run.gates[0].cells.iter().filter(|id| id.starts_with(REDLOCK));
        of_redlock.filter_map(|id| id.rsplit('.').next()).join(" ")
    };
    assert_eq!(variants("response.p99 < 1s"), "load");
    assert_eq!(variants("response.p99 < 1s where fault == none"), "load");
    assert_eq!(variants("response.p99 < 1s where variant == twice-the-load"), "twice-the-load");
    assert_eq!(variants("error-share < 5% where fault == kill-leader"), "leader-crash");
    assert_eq!(variants("outage < 5s"), "leader-isolated leader-crash restart");
}

#[test]
fn a_gate_that_needs_tokens_is_not_met_without_them() {
    let choice = choice(shop(), &["damage == 0 where guard == fence"]);
    assert_eq!(choice.candidates[0].shortfalls[0].measured, "this lock has no fencing tokens");
    assert_eq!(choice.recommended.unwrap(), ZOOKEEPER);
}

#[test]
fn a_fault_that_was_not_injected_is_excused_only_on_a_single_managed_server() {
    let mut run = shop();
    for test in [ChoiceTest::Traffic, ChoiceTest::Held] {
        sample::skip(cell_mut(&mut run, ZOOKEEPER, test(Incident::LeaderCrash)), "no leader");
    }
    assert_eq!(recommended(run.clone(), &STRICT), None);

    configure(&mut run, |settings| settings.candidates[3].nodes = 1);
    assert_eq!(recommended(run.clone(), &STRICT).unwrap(), ZOOKEEPER);

    configure(&mut run, |settings| settings.candidates[3].is_external = true);
    assert_eq!(recommended(run, &STRICT), None);
}

#[test]
fn another_slo_is_decided_as_far_as_the_saved_percentiles_allow() {
    let speed = |slo_ms: f64, percentile: &str| {
        let mut run = shop();
        configure(&mut run, |settings| {
            settings.slo_us = Some(slo_ms * 1e3);
            settings.percentile = percentile.to_owned();
        });
        choice(run, &STRICT).candidates[3].at_load
    };

    // Its p90 is 39.6 ms, and its p99 is 66 ms.
    assert_eq!(speed(500.0, "p99"), Speed::Met);
    assert_eq!(speed(70.0, "p99"), Speed::Met);
    assert_eq!(speed(60.0, "p99"), Speed::Missed);
    assert_eq!(speed(60.0, "p90"), Speed::Met);
    assert_eq!(speed(60.0, "p95"), Speed::Unknown);
}

#[test]
fn a_partial_or_untrusted_run_recommends_nothing() {
    assert_eq!(recommended(RunResult { partial: true, ..shop() }, &STRICT), None);
    assert_eq!(recommended(RunResult { trusted: false, ..shop() }, &STRICT), None);
}

#[test]
fn the_choice_is_saved_at_the_top_level_and_read_back() {
    let run = decided(shop(), &STRICT);
    let saved = serde_json::to_value(run.saved()).unwrap();
    assert_eq!(saved["choice"]["recommended"], ZOOKEEPER);
    assert!(saved["environment"]["choice"].is_null());

    let read = file::parse(saved.to_string().as_bytes()).unwrap();
    assert_eq!(read.choice.as_ref(), run.choice.as_ref());
}

#[test]
fn the_users_traffic_alone_passes_no_gate_on_safety() {
    let outcome =
        |clause| outcome_of_zookeeper(shop(), &[&format!("double-grants == 0 where {clause}")]);
    assert_eq!(outcome("fault == restart-server"), GateOutcome::Pass);
    assert_eq!(outcome("variant == restart"), GateOutcome::NoData);
}

#[test]
fn two_isolations_are_no_series() {
    let mut run = shop();
    let series = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Held(Incident::BackToBack));
    series.injections.as_mut().unwrap().proved = 2;
    assert_eq!(outcome_of_zookeeper(run, &STRICT), GateOutcome::NoData);
}

#[test]
fn a_slow_server_is_not_ruled_out_while_other_programs_saturate_its_host() {
    let at_load = |busy_percent| {
        let mut run = shop();
        let cell = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load);
        sample::crowd_host(cell, busy_percent);
        let mut account = cell.time_account.as_deref().unwrap().clone();
        account.evidence.own_cores = 0.2;
        account.evidence.lock_server.fsync = Some(0.9);
        cell.time_account = Some(Box::new(account));
        choice(run, &STRICT).candidates[3].at_load
    };
    assert_eq!([at_load(100), at_load(70)], [Speed::NotMeasuredHere, Speed::Missed]);
}
