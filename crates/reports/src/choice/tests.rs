use history::verdict::{Verdict, ViolationKind};
use results::choice::sample;
use results::choice::sample::{
    LUA, REDISSON, REDLOCK, ZOOKEEPER, cell_mut, configure, decided, shop,
};
use results::run::RunResult;
use results::run::scenario::choice::{ChoiceTest, Incident, LockFree, NO_LOCK};
use text::lang::Lang;

use super::*;
use crate::model::{Report, View};
use crate::reporters::REPORTERS;

const STRICT: [&str; 2] = ["double-grants == 0", "outage <= 10s"];

fn rendered(run: &RunResult, format: &str, lang: Lang) -> String {
    let entry = REPORTERS.iter().find(|entry| entry.name == format).unwrap();
    let mut text = Vec::new();
    entry
        .reporter
        .render_report(&Report::new(run, View { lang, details: false }), &mut text)
        .unwrap();
    String::from_utf8(text).unwrap()
}

fn sentences(run: RunResult, gates: &[&str]) -> Vec<String> {
    let conclusion = Report::new(&decided(run, gates), View::default()).conclusion;
    [vec![conclusion.answer], conclusion.findings].concat()
}

#[track_caller]
fn assert_answers(run: RunResult, gates: &[&str], expected: &[&str]) {
    let answer = sentences(run, gates).swap_remove(0);
    assert!(answer.starts_with(expected[0]), "{answer}");
    assert!(expected.iter().all(|part| answer.contains(part)), "{answer}");
}

/// The rows of the group at `index` of the whole table.
fn rows(run: RunResult, index: usize) -> Vec<Vec<String>> {
    let run = decided(run, &STRICT);
    table::of(&Facts::of(&run, Lang::En).unwrap(), true).groups.swap_remove(index).1
}

#[test]
fn the_present_lock_stays_if_it_qualifies() {
    let with = |present: &str| {
        let mut run = shop();
        run.scenario.choose.as_mut().unwrap().present = Some(present.to_owned());
        run
    };
    assert_answers(with(LUA), &STRICT, &["Move from redis-lua to zookeeper-mutex: it passes"]);
    assert_answers(with(REDLOCK), &["outage <= 10s"], &["Stay with redlock: it passes"]);
}

#[test]
fn the_answer_in_the_terminal() {
    insta::assert_snapshot!(rendered(&decided(shop(), &STRICT), "text", Lang::En));
}

#[test]
fn two_answers_in_chinese_markdown() {
    insta::assert_snapshot!(rendered(&decided(shop(), &[]), "markdown", Lang::Zh));
}

#[test]
fn every_answer_fits_forty_lines_with_the_three_that_the_command_adds() {
    for gates in [&STRICT[..], &["outage <= 10s"], &["violations == 0"], &[]] {
        // A reservation makes an answer longer.
        let mut run = shop();
        let limited = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load);
        sample::crowd_host(limited, 99);

        let mut run = decided(run, gates);
        run.calibrations.insert(ZOOKEEPER.to_owned(), String::new().into());
        for lang in [Lang::En, Lang::Zh] {
            let text = rendered(&run, "text", lang);
            assert!(text.lines().count() <= 37, "{}:\n{text}", text.lines().count());
        }
    }
}

#[test]
fn the_page_has_the_answer_and_no_second_one_from_the_matrix() {
    let page = rendered(&decided(shop(), &STRICT), "html", Lang::En);
    assert!(page.contains("Use zookeeper-mutex") && page.contains("double grant 3/3"));
    assert!(!page.contains("no gate failed") && !page.contains("ruled out by"));
}

#[test]
fn a_lock_that_qualifies_too_says_why_it_lost() {
    assert_eq!(
        sentences(shop(), &["outage <= 10s"])[1..4],
        [
            "redisson-lock qualifies too, but it is 4.00ms slower.",
            "redlock qualifies too, but it needs 5 servers.",
            "zookeeper-mutex qualifies too, but it is 9.00ms slower.",
        ]
    );
}

#[test]
fn a_difference_that_the_host_may_have_made_is_not_called_one() {
    let mut run = shop();
    sample::respond(&mut run, LUA, 32_000.0, 79);
    let all = sentences(run, &["outage <= 10s"]);
    assert!(all[1].contains("its median is 4.00ms lower, which may be noise"), "{all:?}");
    assert!(all[3].contains("its median is 1.00ms higher, which may be noise"), "{all:?}");
}

#[test]
fn tolerated_double_grants_and_missing_tokens_remain_as_risks() {
    let holders = "two holders (leader isolated, isolated repeatedly, full restart).";
    assert_answers(shop(), &["outage <= 10s"], &["Use redis-lua", "no tokens", holders]);
}

#[test]
fn a_key_that_was_not_acquired_again_is_a_risk_and_an_endless_outage_no_pass() {
    let mut run = shop();
    let test = ChoiceTest::Traffic(Incident::Restart);
    cell_mut(&mut run, ZOOKEEPER, test).injections.as_mut().unwrap().stuck = 1;
    let all = sentences(run.clone(), &STRICT);
    assert!(all[0].starts_with("Use zookeeper-mutex"), "{all:?}");
    assert!(all.concat().contains("again before its test ended (full restart)."), "{all:?}");

    let impact = cell_mut(&mut run, ZOOKEEPER, test).impact.as_mut().unwrap();
    impact.outage.as_mut().unwrap().at_least = true;
    assert_answers(run, &STRICT, &["Unknown: ", "no lock is shown to qualify."]);
}

#[test]
fn fencing_is_verified_only_if_it_rejected_an_access() {
    let mut run = shop();
    assert!(sentences(run.clone(), &STRICT)[0].ends_with("3 pauses damaged no data."));

    cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Fenced).stale_writes = None;
    assert!(sentences(run, &STRICT)[0].ends_with("which this run could not verify."));
}

#[test]
fn a_missed_slo_names_its_limit_and_a_saturated_host_is_a_reservation() {
    let mut run = shop();
    sample::serve_in_time(cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load), 0.5);
    let why =
        "zookeeper-mutex is ruled out: it misses the SLO at 300/s, limited by the retry delay.";
    assert_answers(run.clone(), &STRICT, &["No: ", "no lock qualifies.", why]);

    sample::crowd_host(cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load), 99);
    assert_answers(
        run,
        &STRICT,
        &["Unknown: use zookeeper-mutex if", "Confirm the SLO", "not measured here"],
    );
}

#[test]
fn a_lock_that_overloads_the_host_is_judged_on_fewer_keys() {
    let test = ChoiceTest::FewerKeys(4);
    let overloads = |run: &RunResult| {
        decided(run.clone(), &STRICT).choice.as_ref().unwrap().overloads_host(ZOOKEEPER)
    };
    let mut run = shop();
    assert!(!overloads(&run));

    let whole = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load);
    let mut lighter = whole.clone();
    sample::crowd_host(whole, 99);
    assert!(overloads(&run));

    lighter.head.id += "-lighter";
    lighter.head.options.choose = Some(test);
    run.cells.push(lighter);
    let open = "only the capacity of its servers remains open";
    assert_answers(run.clone(), &STRICT, &["Use zookeeper-mutex", "1/4 of the keys", open]);
    assert!(!overloads(&run));

    sample::serve_in_time(cell_mut(&mut run, ZOOKEEPER, test), 0.5);
    let all = sentences(run.clone(), &STRICT).concat();
    assert!(
        all.contains("no lock is shown") && all.contains("misses the SLO at the load of 1/4"),
        "{all}"
    );

    sample::crowd_host(cell_mut(&mut run, ZOOKEEPER, test), 99);
    assert!(overloads(&run));
}

#[test]
fn requests_of_a_killed_client_do_not_count_and_those_of_a_busy_host_are_a_bound() {
    let mut run = shop();
    let test = ChoiceTest::Traffic(Incident::HolderCrash);
    cell_mut(&mut run, LUA, test).outcomes.as_mut().unwrap().granted = 1_808;
    cell_mut(&mut run, ZOOKEEPER, test).host_cpu_percent = Some(99);

    assert_eq!(rows(run, 4)[0], ["holder crash", "8", "600", "600", "≤600"]);
}

#[test]
fn a_fault_that_met_no_holder_is_not_shown_as_harmless_to_the_data() {
    let mut run = shop();
    let test = ChoiceTest::Traffic(Incident::HolderPause);
    for strategy in [LUA, ZOOKEEPER] {
        let found = cell_mut(&mut run, strategy, test).violations.get_mut(&ViolationKind::Oversell);
        found.unwrap().as_mut().unwrap().verdict = Verdict::Unknown;
    }
    cell_mut(&mut run, ZOOKEEPER, test).damage = Some(8);

    assert_eq!(rows(run, 3)[1], ["holder pause", "unknown", "0", "0", "8"]);
}

#[test]
fn a_single_server_is_recommended_with_its_limit() {
    let mut run = shop();
    configure(&mut run, |settings| settings.candidates[3].nodes = 1);
    let all = sentences(run, &["outage <= 10s"]);
    assert!(all[0].contains("It needs 1 server,") && all[0].contains(LUA), "{all:?}");
    assert!(all.concat().contains("a failover was not tested."), "{all:?}");
}

#[test]
fn an_incomplete_run_names_only_the_locks_that_are_ruled_out() {
    let all = sentences(RunResult { partial: true, ..shop() }, &STRICT);
    assert!(
        all[0].starts_with("Unknown: the run is PARTIAL") && !all[0].contains(ZOOKEEPER),
        "{all:?}"
    );
    assert_eq!((all.len(), all[0].matches("is ruled out").count()), (1, 3), "{all:?}");
}

#[test]
fn a_busy_host_excuses_neither_long_work_nor_an_overloaded_key() {
    let verdict = |work: serde_json::Value, demand| {
        let mut run = shop();
        let cell = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load);
        sample::crowd_host(cell, 100);
        cell.head.options.workload["work"] = work;
        let mut account = cell.time_account.as_deref().unwrap().clone();
        account.busiest_key.as_mut().unwrap().demand = Some(demand);
        cell.time_account = Some(Box::new(account));
        sentences(run, &STRICT).join(" ")
    };

    assert!(verdict("20ms".into(), 0.9).starts_with("Unknown: use zookeeper-mutex"));
    for (work, demand, why) in [
        ("20ms".into(), 1.2, "hottest key needs 120.0% of its time"),
        (serde_json::json!({ "p50": "80ms", "p99": "400ms" }), 0.1, "work alone makes 9.27% of"),
    ] {
        let verdict = verdict(work, demand);
        assert!(verdict.contains("no lock qualifies") && verdict.contains(why), "{verdict}");
    }
}

#[test]
fn an_outage_that_clients_hardly_met_is_a_bound() {
    let mut run = shop();
    let cell = cell_mut(&mut run, LUA, ChoiceTest::Traffic(Incident::Restart));
    cell.impact.as_mut().unwrap().first_acquisition_us = Some(9_000_000);

    assert_eq!(rows(run, 2)[2][..3], ["full restart", "≤9.00s", "2.50s"]);
}

#[test]
fn an_answer_without_a_lock_names_what_persistence_would_not_mend() {
    let mut run = shop();
    sample::serve_in_time(cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Load), 0.5);
    let all = sentences(run, &STRICT).concat();
    assert!(all.contains("redis-lua, redisson-lock and redlock ran without persistence."), "{all}");
    assert!(all.contains("A paused holder overlapped with the next in redis-lua, "), "{all}");
}

#[test]
fn a_gate_that_was_not_tested_leaves_the_answer_unknown() {
    let mut run = shop();
    configure(&mut run, |settings| settings.skipped_gates.push("capacity >= 1000/s".to_owned()));
    let expected = ["Unknown: use redis-lua", "Not tested", "A caveat below"];
    assert_answers(run, &["outage <= 10s"], &expected);
}

#[test]
fn a_candidate_without_a_lock_is_recommended_only_if_it_is_listed() {
    let store = "depends on the redis that stores the data, which was not faulted. Tested only for \
                 locks: `double-grants == 0`, `outage <= 10s`";
    let recommended = |run, gates| decided(run, gates).choice.unwrap().recommended.unwrap();

    let listed = sample::shop_without_lock(LockFree::Listed);
    assert_eq!(recommended(listed.clone(), &STRICT), NO_LOCK);
    let verdict = "Use one atomic update, without a lock: it passes the gates that apply";
    assert_answers(listed.clone(), &STRICT, &[verdict, "needs no lock server", store]);
    assert_answers(listed, &[], &[verdict]);

    let mut suggested = sample::shop_without_lock(LockFree::Suggested);
    assert_eq!(recommended(suggested.clone(), &STRICT), ZOOKEEPER);
    let all = sentences(suggested.clone(), &STRICT);
    let mention = "An atomic update qualifies without a lock.";
    assert!(all[0].contains(mention) && all[0].contains("fencing"), "{all:?}");
    assert!(all[0].contains("24.0ms with redis-lua") && all[1].contains(store), "{all:?}");

    cell_mut(&mut suggested, NO_LOCK, ChoiceTest::Load).head.guard = "cas".to_owned();
    let all = sentences(suggested.clone(), &STRICT).concat();
    assert!(all.contains("Compare-and-set qualifies") && !all.contains("script"), "{all}");

    sample::serve_in_time(cell_mut(&mut suggested, NO_LOCK, ChoiceTest::Load), 0.5);
    let all = sentences(suggested, &STRICT).concat();
    assert!(!all.contains("without a lock") && all.contains("no-lock is ruled out"), "{all}");
}

#[test]
fn an_answer_without_an_slo_speaks_of_none() {
    let mut run = shop();
    configure(&mut run, |settings| settings.slo_us = None);
    assert_answers(
        run.clone(),
        &STRICT,
        &["Use zookeeper-mutex: it passes every gate. It needs 3"],
    );
    assert_answers(
        run.clone(),
        &["violations == 0"],
        &["No: with these gates, no lock qualifies."],
    );

    let text = rendered(&decided(run, &STRICT), "markdown", Lang::En);
    assert!(!text.contains("SLO") && !text.contains("p99"), "{text}");
}

#[test]
fn a_pause_that_is_shorter_than_the_lease_is_a_limit_of_the_answer() {
    let mut run = shop();
    for (strategy, lease, pause) in [(LUA, "14m", "1m"), (REDLOCK, "1m", "1m 30s")] {
        let cell = cell_mut(&mut run, strategy, ChoiceTest::Traffic(Incident::HolderPause));
        cell.head.options.lock["lease"] = lease.into();
        cell.head.options.fault = serde_json::json!({ "pause-client": { "for": pause } });
    }

    let text = rendered(&decided(run, &STRICT), "markdown", Lang::En);
    assert!(text.contains("lasted 60s, and so did not outlast the lease of redis-lua."), "{text}");
}

#[test]
fn the_order_of_the_list_decides_only_between_locks_without_a_median() {
    let loss = |unmeasured: &[&str]| {
        let mut run = shop();
        for strategy in unmeasured {
            cell_mut(&mut run, strategy, ChoiceTest::Load).response_us = None;
        }
        let mut all = sentences(run, &["outage <= 10s"]).into_iter();
        all.find(|it| it.contains("qualifies too") && !it.contains("servers")).unwrap()
    };
    assert_eq!(
        loss(&[LUA, REDISSON, ZOOKEEPER]),
        "redisson-lock qualifies too, but it is listed later."
    );
    assert_eq!(loss(&[LUA]), "redis-lua qualifies too, but it is not shown to be faster.");
}

#[test]
fn the_speed_of_cold_servers_is_only_an_upper_bound() {
    let bounded = "its median response is at most 33.0ms, against 24.0ms with redis-lua";
    assert_answers(sample::cold_shop(), &STRICT, &["Use zookeeper-mutex", bounded]);
    assert_eq!(rows(sample::cold_shop(), 0)[0][3..], ["25.0ms", "≤33.0ms"]);

    let tolerant = sentences(sample::cold_shop(), &["outage <= 10s"]);
    let unranked = "zookeeper-mutex qualifies too, but it is not shown to be faster.";
    assert!(tolerant.iter().any(|it| it == unranked), "{tolerant:?}");
    assert!(tolerant[0].contains("Warm servers of zookeeper-mutex may change"), "{tolerant:?}");
    assert!(!sentences(sample::cold_shop(), &STRICT).concat().contains("Warm servers"));
}

#[test]
fn an_answer_without_a_lock_names_the_settings_that_made_one_qualify() {
    let settings = "`tickTime: 600` and `session-timeout: 4s`";
    let remedy =
        format!("zookeeper-mutex qualifies with {settings}: its longest outage is then 8.00s.");
    let none = "no lock qualifies with its present settings";
    assert_answers(sample::tuned_shop(8_000_000), &STRICT, &["No: ", none, &remedy]);

    let all = sentences(sample::tuned_shop(11_000_000), &STRICT).join(" ");
    assert!(all.contains(&format!("With {settings}, zookeeper-mutex is still ruled out")), "{all}");
    assert!(!all.contains(none), "{all}");
}

#[test]
fn a_remedy_names_the_double_grants_that_no_gate_forbids() {
    let mut run = sample::tuned_shop(8_000_000);
    let restart = cell_mut(&mut run, ZOOKEEPER, ChoiceTest::Held(Incident::Restart));
    sample::overlap(restart, |it| &mut it.double_grants);
    // No other lock keeps the limit.
    for cell in run.cells.iter_mut().filter(|it| it.head.strategy != ZOOKEEPER) {
        cell.impact.iter_mut().flat_map(|it| &mut it.outage).for_each(|it| it.us = 30_000_000);
    }

    let all = sentences(run, &["outage <= 10s"]).join(" ");
    assert!(all.contains("8.00s. It can still be granted twice (full restart)"), "{all}");
}
