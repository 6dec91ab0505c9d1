//! `lockbench selftest`, as a user runs it.

use serde_json::Value;
use test_servers::{PATIENCE, within};

use crate::support;
use crate::support::{Bench, promised, soon};

fn selftest(bench: &Bench) -> Value {
    let ended = bench.command(&["selftest", "--format", "json"]).ends();
    let card: Value = serde_json::from_str(&ended.stdout).expect("JSON on standard output");
    assert_eq!(ended.code, Some(i32::from(!wrong(&card).is_empty())), "{}", ended.stderr);
    card
}

fn wrong(card: &Value) -> Vec<&Value> {
    card["cases"].as_array().unwrap().iter().filter(|case| case["right"] == false).collect()
}

#[test]
fn an_interrupt_stops_the_selftest_and_leaves_nothing_running() {
    let bench = Bench::new("");
    let selftest = bench.command(&["selftest"]);
    within(PATIENCE, "a server runs", || selftest.children().len() > 2);
    let pids: Vec<u32> = selftest.children().into_iter().map(|(pid, _)| pid).collect();
    let folder = format!("lockbench-selftest-{}-", selftest.child.id());
    selftest.signal(nix::sys::signal::Signal::SIGINT);
    let ended = selftest.ends_within(promised(10));
    assert_eq!(ended.code, Some(130), "{}", ended.stderr);
    within(soon(), "all are gone", || !pids.iter().any(|pid| support::alive(*pid)));
    let mut files = std::fs::read_dir(std::env::temp_dir()).unwrap().flatten();
    assert!(!files.any(|file| file.file_name().to_string_lossy().starts_with(&folder)));
}

#[test]
fn no_scenario_can_name_a_mutant() {
    let bench = Bench::new("name: a\nstrategies: [mutant-ignores-nx]\nworkloads: [lock-only]\n");
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(2));
    assert!(ended.stderr.contains("only for `lockbench selftest`"), "{}", ended.stderr);
}

mod slow {
    use super::*;

    #[test]
    fn every_case_passes_and_reports_show_the_score() {
        let bench = Bench::new(
            "name: short\nstrategies: [redis-lua]\nworkloads: [lock-only]\ncontrols: false\n\
         clients: { instances: 1, workers: 2 }\nlock: { lease: 1s }\nwarmup: 0s\nmeasure: 300ms\ntrials: 1\n",
        );
        let before = bench.run(&[]).ends();
        assert!(before.stdout.contains("Selftest: not run with this build"), "{}", before.stdout);

        let card = selftest(&bench);
        assert!(wrong(&card).is_empty(), "{:#?}", wrong(&card));
        assert!(
            card["caught"]["all"].as_u64() >= Some(28)
                && card["cleared"]["all"].as_u64() >= Some(10)
        );

        let after = bench.run(&[]).ends();
        let score = format!("{0}/{0} defects detected", card["caught"]["all"]);
        assert!(after.stdout.contains(&score), "{}", after.stdout);
    }
}
