//! The public locks in `corpus/` have the defects that their scenarios list, and no others.

use std::fs;
use std::os::unix::fs::symlink;

use itertools::Itertools;
use test_servers::PATIENCE;

use super::with_result;
use crate::support::Bench;

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../corpus");

/// The properties in the lines `# RESULT PROPERTY: REASON` of `scenario`.
fn listed<'a>(scenario: &'a str, result: &str) -> Vec<&'a str> {
    let start = format!("# {result} ");
    let lines = scenario.lines().filter_map(|line| line.strip_prefix(&start)?.split_once(':'));
    lines.map(|(property, _reason)| property).sorted().collect()
}

/// Audits the lock in the scenario `name`, and expects the listed results.
fn assert_agrees(name: &str) {
    let scenario = fs::read_to_string(format!("{CORPUS}/{name}.yaml")).unwrap();
    if scenario.contains("corpus/java/run") {
        test_servers::reserve_jvm_slot();
    }
    let bench = Bench::new(&scenario);
    symlink(CORPUS, bench.folder.path().join("corpus")).unwrap();
    let ended =
        bench.command(&["audit", "scenario.yaml", "--allow-exec"]).ends_within(30 * PATIENCE);
    assert!(matches!(ended.code, Some(0 | 1)), "{scenario}{ended:?}");
    for result in ["defect", "inconclusive"] {
        assert_eq!(with_result(&bench, result), listed(&scenario, result), "{}", ended.stdout);
    }
}

/// Declares a test for each scenario, so that they run side by side.
macro_rules! scenarios {
    ($($test:ident: $name:literal,)+) => {
        const NAMES: &[&str] = &[$($name),+];

        $(#[test]
        fn $test() {
            assert_agrees($name);
        })+
    };
}

scenarios! {
    aioredlock_0_7_3: "aioredlock-0.7.3",
    kazoo_2_11_0: "kazoo-2.11.0",
    kazoo_2_8_0: "kazoo-2.8.0",
    lock4j_2_2_7: "lock4j-2.2.7",
    pottery_3_0_1: "pottery-3.0.1",
    python_redis_lock_4_0_0: "python-redis-lock-4.0.0",
    redis_lock_1_0_0: "redis-lock-1.0.0",
    redis_py_2_10_6: "redis-py-2.10.6",
    redis_py_3_0_1: "redis-py-3.0.1",
    redislock_0_9_4: "redislock-0.9.4",
    redlock_py_1_0_8: "redlock-py-1.0.8",
    shedlock_jdbc_6_9_2: "shedlock-jdbc-6.9.2",
    shedlock_redis_6_3_0: "shedlock-redis-6.3.0",
    shedlock_redis_6_9_2: "shedlock-redis-6.9.2",
    sherlock_0_4_1: "sherlock-0.4.1",
    spring_integration_jdbc_6_4_10: "spring-integration-jdbc-6.4.10",
    tooz_9_2_0: "tooz-9.2.0",
}

#[test]
fn every_scenario_has_a_test() {
    let files = fs::read_dir(CORPUS).unwrap().map(|entry| entry.unwrap().file_name());
    let names = files.filter_map(|file| Some(file.to_str()?.strip_suffix(".yaml")?.to_owned()));
    assert_eq!(names.sorted().collect_vec(), NAMES);
}
