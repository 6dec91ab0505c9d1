//! `run --base`, and variants that load the same code.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use super::{cached, edit, exits, write};
use crate::support::Bench;

const RUN: &str = "run scenario.yaml --allow-exec --base HEAD";

pub(super) fn git(bench: &Bench, arguments: &str) -> String {
    let done = Command::new("git")
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
        .args(arguments.split(' '))
        .current_dir(bench.folder.path())
        .output()
        .unwrap();
    assert!(done.status.success(), "{done:?}");
    String::from_utf8(done.stdout).unwrap()
}

/// A repository with the Node.js example in `my-lock`, and a scenario that compares it with its base.
fn repository() -> Bench {
    let bench = cached("");
    exits(&bench, 0, "driver new node my-lock");
    write(
        &bench,
        &[
            "strategies: [external: { command: [my-lock/run] }]",
            "clients: { instances: 1, workers: 2 }",
            "gates: []",
            "variants: { base: { strategies: [external: { command: [base/my-lock/run] }] }, candidate: {} }",
        ],
    );
    for command in ["init --quiet", "add my-lock", "commit --quiet -m lock"] {
        git(&bench, command);
    }
    bench
}

#[test]
fn the_base_is_checked_out_for_the_run_and_identical_code_is_named() {
    let bench = repository();
    let base = bench.folder.path().join("base");
    let identical = "loaded identical code";
    // What a killed run leaves behind.
    git(&bench, "worktree add --quiet --detach base");
    fs::write(bench.folder.path().join(".git/worktrees/base/lockbench"), "").unwrap();
    exits(&bench, 0, RUN);
    exits(&bench, 0, "judge runs/latest");
    let report = exits(&bench, 0, "report runs/latest --format markdown").stdout;
    assert!(report.contains(identical), "{report}");
    assert!(report.contains(git(&bench, "rev-parse HEAD").trim()), "{report}");
    assert!(!base.exists());

    edit(&bench.folder.path().join("my-lock/my-lock.mjs"), "0.1.0", "0.2.0");
    exits(&bench, 0, RUN);
    let report = exits(&bench, 0, "report runs/latest --format markdown").stdout;
    assert!(!report.contains(identical), "{report}");
    let versions = [0, 1].map(|at| bench.run_json()["cells"][at]["driver"]["version"].clone());
    assert_eq!(versions, ["0.1.0", "0.2.0"]);
    assert_eq!(git(&bench, "worktree list").lines().count(), 1);
}

/// Replaces `gates: []` in the scenario of `bench`.
fn set_gates(bench: &Bench, gates: &str) {
    edit(&bench.folder.path().join("scenario.yaml"), "gates: []", gates);
}

#[test]
fn the_audit_of_a_change_is_turned_off_by_a_flag() {
    let bench = repository();
    set_gates(&bench, "stop-on: [error-share > 50% for 5s]");
    edit(&bench.folder.path().join("scenario.yaml"), "controls: false", "controls: true");
    let error = exits(&bench, 2, RUN).stderr;
    assert!(error.contains("`new-defects == 0`") && error.contains("--no-audit"), "{error}");

    let unaudited = format!("{RUN} --no-audit");
    exits(&bench, 0, &unaudited);
    assert!(!bench.latest().join("audits").exists());

    let bench = repository();
    set_gates(&bench, "gates: [new-defects == 0]");
    assert!(exits(&bench, 2, &unaudited).stderr.contains("remove the gate or --no-audit"));
}

/// `scripts/test` supplies the distribution's Python, which loads modules of its own at start-up.
#[test]
fn the_digest_of_a_python_driver_follows_its_own_modules() {
    let bench = Bench::new("");
    exits(&bench, 0, "driver new python my-lock");
    let folder = bench.folder.path().join("my-lock");
    fs::write(folder.join("main.py"), "import driver, lock\nprint(driver.code_digest())").unwrap();
    let digest = |lock: &str| {
        fs::write(folder.join("lock.py"), lock).unwrap();
        bench.spawn(Command::new("python3").arg("-B").arg(folder.join("main.py"))).ends()
    };

    let first = digest("LEASE = 1");
    let changed = digest("LEASE = 2");
    for ended in [&first, &changed] {
        assert_eq!(ended.stdout.trim().len(), 64, "{ended:?}");
    }
    assert_ne!(changed.stdout, first.stdout);
    assert_eq!(digest("LEASE = 1").stdout, first.stdout);

    let lazy = digest("def acquire():\n    import later");
    assert!(lazy.stderr.contains("/lock.py may load more code"), "{lazy:?}");
}

#[test]
fn a_base_that_cannot_be_used_is_rejected_and_nothing_is_lost() {
    let rejects = |bench: &Bench, command: &str, words: &str| {
        let error = exits(bench, 2, command).stderr;
        assert!(error.contains(words), "{error}");
    };
    let bench = repository();
    let base = bench.folder.path().join("base");
    rejects(&bench, &format!("{RUN}~1"), "raise the checkout's fetch depth");
    rejects(&bench, "run scenario.yaml --base=--all", "no such commit");

    git(&bench, "worktree add --quiet --detach base");
    rejects(&bench, RUN, "./base already exists");
    let marker =
        fs::File::create(bench.folder.path().join(".git/worktrees/base/lockbench")).unwrap();
    marker.lock().unwrap();
    rejects(&bench, RUN, "another run is using ./base");
    assert!(base.join("my-lock/run").exists());

    git(&bench, "worktree remove base");
    write(&bench, &[]);
    rejects(&bench, RUN, "nothing uses the checkout of --base");
    assert!(!base.exists());
}

#[test]
fn a_failed_checkout_is_undone() {
    let bench = repository();
    let hook = bench.folder.path().join(".git/hooks/post-checkout");
    fs::create_dir_all(hook.parent().unwrap()).unwrap();
    fs::write(&hook, "#!/bin/sh\necho git-lfs is missing >&2; exit 2\n").unwrap();
    fs::set_permissions(&hook, fs::Permissions::from_mode(0o755)).unwrap();
    let error = exits(&bench, 3, RUN).stderr;
    assert!(error.contains("git-lfs is missing") && error.contains("post-checkout"), "{error}");
    assert!(!bench.folder.path().join("base").exists());
    assert_eq!(git(&bench, "worktree list").lines().count(), 1);
}

#[test]
fn a_scenario_is_planned_before_its_base_is_checked_out() {
    let bench = Bench::new("");
    write(
        &bench,
        &[
            "strategies: [java-redisson: { config: ./base/team.yml }]",
            "trials: 5",
            "gates: [cost.commands +5% versus baseline base/main]",
        ],
    );
    assert_eq!(exits(&bench, 0, "plan scenario.yaml --format needs").stdout, "maven\nredis\n");
    let plan = exits(&bench, 0, "plan scenario.yaml").stdout;
    for path in ["./base/team.yml", "base/main"] {
        assert!(plan.contains(&format!("{path} was not checked")), "{plan}");
    }
    exits(&bench, 0, "doctor scenario.yaml");
    assert!(exits(&bench, 2, "run scenario.yaml").stderr.contains("pass --base COMMIT"));
    fs::create_dir(bench.folder.path().join("base")).unwrap();
    assert!(exits(&bench, 2, "plan scenario.yaml").stderr.contains("could not read"));
}

#[test]
fn a_driver_that_does_not_start_shows_why() {
    let bench = cached("");
    fs::write(bench.folder.path().join("lock.py"), "import no_such_module").unwrap();
    write(&bench, &["strategies: [external: { command: [python3, lock.py] }]"]);
    let error = exits(&bench, 3, "run scenario.yaml --allow-exec").stderr;
    assert!(error.contains("No module named 'no_such_module'"), "{error}");
}

mod slow {
    use super::*;

    #[test]
    fn a_release_that_loses_its_owner_check_fails_without_any_gate() {
        let bench = repository();
        set_gates(&bench, "");
        let lock = bench.folder.path().join("my-lock/my-lock.mjs");
        edit(&lock, "redis.call('GET', KEYS[1]) == ARGV[1]", "true");

        let arguments: Vec<_> = RUN.split(' ').collect();
        let ended = bench.command(&arguments).ends_within(10 * test_servers::PATIENCE);
        assert!(ended.code == Some(1) && ended.stdout.contains("new defect"), "{ended:?}");
        exits(&bench, 0, "clean runs/latest");
    }
}
