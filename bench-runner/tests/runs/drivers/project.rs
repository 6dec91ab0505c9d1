//! `driver new java --project`, and the gate on a pull request to a Spring project.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::worktree::git;
use super::{cached, edit, exits};
use crate::support::lists::non_empty;
use crate::support::{Bench, Ended, files};

const DRIVER: &str = "ci/it's $HOME";
const STORE: &str = "store/src/main/java/shop/Store.java";
const UNWIRED: &str = "throw new UnsupportedOperationException(\"this driver has no lock yet; \
    create yours in `open` of MyLock.java\");";
const WIRED: &str = "Driver.Server server = open.servers().get(0);
    shop.Store store = new shop.Store(server.host(), server.port());
    return new LockAdapter(it -> new shop.OrderLock(store, it.key(), it.leaseMs()), store,
        IllegalMonitorStateException.class);";

fn lockbench(bench: &Bench, code: i32, arguments: &[&str]) -> Ended {
    let ended = bench.command(arguments).ends_within(Duration::from_mins(15));
    assert_eq!(ended.code, Some(code), "{}{}", ended.stdout, ended.stderr);
    ended
}

fn commit(bench: &Bench) {
    git(bench, "add .");
    git(bench, "commit --allow-empty --message=change");
}

/// Copies the Spring project into a new git repository.
fn check_out(bench: &Bench) {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/spring-project");
    for file in non_empty(files(&fixture)) {
        let copy = bench.folder.path().join(file.strip_prefix(&fixture).unwrap());
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::copy(file, copy).unwrap();
    }
    git(bench, "init");
}

/// The project with a new driver for `module`, whose scenario is cut down to uncontended round
/// trips, which do not depend on the load of the machine.
fn project(module: &str) -> Bench {
    let bench = cached("java");
    check_out(&bench);
    lockbench(&bench, 0, &["driver", "new", "java", DRIVER, "--project", module]);
    let scenario = bench.folder.path().join(DRIVER).join("pull-request.yaml");
    let text = fs::read_to_string(&scenario).unwrap();
    let gates = &text[text.find("gates:").unwrap()..];
    edit(&scenario, gates, "gates: [cost.round-trips +10% versus variant base]\n");
    edit(&scenario, "keys: 4", "pick: own");
    edit(&scenario, "warmup: 500ms\nmeasure: 2s", "warmup: 200ms\nmeasure: 1s\ntrials: 4");
    edit(&scenario, "instances: 2, workers: 2 }", "instances: 1, workers: 2 }\ncontrols: false");
    bench
}

fn wire(bench: &Bench) {
    edit(&bench.folder.path().join(DRIVER).join("MyLock.java"), UNWIRED, WIRED);
    commit(bench);
}

/// Commits the changes, and runs the gate against the commit before. Returns whether the report
/// says that both have the same code.
fn pull_request(bench: &Bench, code: i32) -> bool {
    commit(bench);
    let scenario = format!("{DRIVER}/pull-request.yaml");
    lockbench(bench, code, &["run", &scenario, "--base", "HEAD~", "--no-audit", "--allow-exec"]);
    exits(bench, 0, "report runs/latest --format markdown").stdout.contains("loaded identical code")
}

/// The change is in a sibling of the driver's module, and follows a build of the unchanged code.
fn only_the_regression_fails(bench: &Bench) {
    wire(bench);
    assert!(pull_request(bench, 0));
    let old = "        return redis.";
    let new = "        redis.hasKey(key);\n        return redis.";
    edit(&bench.folder.path().join(STORE), old, new);
    assert!(!pull_request(bench, 1));
    let run = bench.run_json();
    let gates = run["gates"].as_array().unwrap().iter();
    let failed = gates.filter(|it| it["outcome"] != "pass" && it["outcome"] != "not-tested");
    for gate in non_empty(failed) {
        assert!(gate["outcome"] == "fail" && gate.to_string().contains("round-trips"), "{gate}");
    }
}

#[test]
fn the_driver_of_a_module_is_built_with_its_sibling() {
    let bench = project("locks");
    wire(&bench);
    lockbench(&bench, 0, &["driver", "check", DRIVER]);
}

#[test]
fn a_wrong_project_is_rejected_and_nothing_is_written() {
    let bench = Bench::new("");
    check_out(&bench);
    for (arguments, expected) in [
        ("java --project nowhere", "--project nowhere: No such file"),
        ("java --project locks/src", "found no pom.xml, build.gradle or build.gradle.kts"),
        ("java --project .", "(its modules: store, locks)"),
        ("go --project locks", "--project is only for java"),
    ] {
        let error = exits(&bench, 2, &format!("driver new {arguments}")).stderr;
        assert!(error.contains(expected), "{error}");
        assert!(!bench.folder.path().join("my-lock").exists());
    }
}

mod slow {
    use super::*;

    /// Starts the driver, which must fail, and returns its output.
    fn failed_start(bench: &Bench) -> String {
        let mut run = Command::new(bench.folder.path().join(DRIVER).join("run"));
        let ended = bench.spawn(&mut run).ends();
        assert_eq!(ended.code, Some(1), "{}", ended.stderr);
        ended.stderr
    }

    fn a_compile_error_is_shown(bench: &Bench) {
        edit(&bench.folder.path().join(STORE), "connections.destroy()", "connections.demolish()");
        let output = failed_start(bench);
        assert!(output.contains("Store.java") && output.contains("demolish()"), "{output}");
    }

    #[test]
    fn gradle_gates_a_pull_request_and_shows_a_compile_error() {
        let gradle = server_setup::program::find(&["gradle"]);
        assert!(gradle.is_some(), "gradle is not on PATH; `make test-full` installs it");
        let bench = project("locks/build.gradle");
        only_the_regression_fails(&bench);
        a_compile_error_is_shown(&bench);
    }

    #[test]
    fn a_driver_passes_only_with_a_lock_from_its_checkout() {
        let bench = project("locks");
        let top = bench.folder.path();
        let pom = bench.folder.path().join("locks/pom.xml");
        edit(&pom, "com.google.code.gson", "org.slf4j");
        edit(&pom, ">gson<", ">slf4j-api<");
        let scenario = format!("{DRIVER}/pull-request.yaml");
        let unwired =
            lockbench(&bench, 3, &["run", &scenario, "--allow-exec", "--only=*candidate*"]);
        assert!(unwired.stderr.contains("has no lock yet"), "{}", unwired.stderr);
        wire(&bench);
        lockbench(&bench, 0, &["driver", "check", DRIVER]);

        fs::create_dir(top.join("1-SNAPSHOT")).unwrap();
        let builds = files(&top.join(DRIVER).join(".build/.gson"));
        fs::copy(&builds[0], top.join("1-SNAPSHOT/shared.jar")).unwrap();
        let shared = "<dependency><groupId>example</groupId><artifactId>shared</artifactId>\
            <version>1-SNAPSHOT</version><scope>system</scope>\
            <systemPath>${project.basedir}/../1-SNAPSHOT/shared.jar</systemPath></dependency>";
        edit(&pom, "</dependencies>", &format!("{shared}</dependencies>"));
        let output = failed_start(&bench);
        assert!(output.contains("shared.jar is not built from this checkout"), "{output}");
        a_compile_error_is_shown(&bench);
    }

    #[test]
    fn twice_the_round_trips_fail_and_an_unchanged_lock_passes() {
        only_the_regression_fails(&project("locks"));
    }
}
