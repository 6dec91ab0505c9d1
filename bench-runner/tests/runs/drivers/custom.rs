//! The projects of `lockbench driver new`, and gates on changes to them.

use std::fs;

use super::{cached, cells, edit, exits, write};
use crate::support::Bench;
use crate::support::faulted::count;
use crate::support::lists::exactly;

fn project(language: &str) -> Bench {
    let bench = cached(language);
    assert!(
        exits(&bench, 2, &format!("driver new {language} ."))
            .stderr
            .contains("scenario.yaml already exists")
    );
    fs::remove_file(bench.folder.path().join("scenario.yaml")).unwrap();
    let created = exits(&bench, 0, &format!("driver new {language} .")).stdout;
    let checked = exits(&bench, 0, "driver check .").stdout;
    assert_eq!(checked.matches("pass  ").count(), 6);
    let untracked = bench.paste("git init -q . && git status --porcelain").stdout;
    assert!(untracked.contains("scenario.yaml"), "{untracked}");
    for built in [".venv", "__pycache__", "node_modules", "target", "my-lock\n"] {
        assert!(!untracked.contains(built), "{untracked}");
    }
    for output in [created, checked] {
        assert!(output.contains("lockbench audit . --allow-exec"), "{output}");
    }
    bench
}

/// The Python example, with the packages that `scripts/setup` has installed already.
fn installed_project() -> Bench {
    let bench = Bench::new("");
    let tools = concat!(env!("CARGO_TARGET_TMPDIR"), "/../python-tools");
    let script = format!(
        "rm scenario.yaml && lockbench driver new python . && mkdir .venv && \
         cp requirements.txt .venv && ln -s '{tools}'/* .venv"
    );
    assert_eq!(bench.paste(&script).code, Some(0));
    bench
}

#[test]
fn the_check_starts_the_backend_that_the_scenario_names() {
    let bench = project("python");
    let path = |name| bench.folder.path().join(name);
    let describe =
        "raise ValueError(request['topology'] + ' ' + request['path'])\n        # By default";
    edit(&path("my_lock.py"), "# By default", describe);
    edit(&path("scenario.yaml"), "kind: lock", "backend: mysql");
    for (flags, topology) in [("", "mysql lockbench"), ("--backend postgres ", "postgres postgres")]
    {
        let checked = exits(&bench, 1, &format!("driver check {flags}.")).stdout;
        assert!(checked.contains(topology), "{checked}");
    }
}

#[test]
fn a_waiter_that_misses_an_expiry_is_not_blamed_on_the_lease() {
    let bench = installed_project();
    let oversleep = "time.sleep(max(0, deadline - time.monotonic()))\n            return None";
    edit(&bench.folder.path().join("my_lock.py"), "time.sleep(0.01)", oversleep);

    let checked = exits(&bench, 1, "driver check .").stdout;
    assert!(checked.contains("the waiter did not notice"), "{checked}");
}

#[test]
fn a_release_without_an_owner_check_fails() {
    let bench = installed_project();
    assert!(exits(&bench, 2, "run scenario.yaml").stderr.contains("--allow-exec"));
    edit(&bench.folder.path().join("my_lock.py"), "eval(RELEASE, 1, key, owner)", "delete(key)");
    assert!(exits(&bench, 1, "driver check .").stdout.contains("removed another client's lock"));
    write(
        &bench,
        &[
            "strategies: [external: { command: [./run] }]",
            "clients: { agents: 2, instances: 2, workers: 2 }",
            "workloads: [lock-only: { keys: 1, hold: 200ms }]",
            "lock: { lease: 1s, acquire-timeout: 200ms }",
            "faults: [pause-client: { point: before-release, at: 0ms, for: 1500ms, every: 2s }]",
            "load: [closed: { think: 20ms }]",
            "measure: 8s",
            "gates: [non-owner-release == 0]",
        ],
    );
    exits(&bench, 1, "run scenario.yaml --allow-exec");
    assert!(count(&bench.run_json()["cells"][0], "non-owner-release") > 0);
    let details = exits(&bench, 0, "report runs/latest --details").stdout;
    let reproduce = details.lines().find(|line| line.trim().starts_with("lockbench run")).unwrap();
    assert_eq!(bench.paste(reproduce).code, Some(1), "{reproduce}");
}

#[test]
fn an_extra_round_trip_fails_against_a_baseline_from_another_machine() {
    let bench = installed_project();
    let scenario = |workload, gates| {
        write(
            &bench,
            &[
                "strategies: [external: { command: [./run] }]",
                "clients: { instances: 1, workers: 2 }",
                "warmup: 500ms",
                "measure: 3s",
                workload,
                gates,
            ],
        );
    };

    // The baseline is a run that claims to come from another machine.
    let own = "workloads: [lock-only: { pick: own, hold: 1ms }]";
    scenario(own, "gates: []");
    cells(&bench, 0);
    let mut base = bench.run_json();
    let folder = bench.folder.path();
    *base.pointer_mut("/environment/cpu_model").unwrap() = "another processor".into();
    fs::create_dir(folder.join("base")).unwrap();
    fs::copy(bench.latest().join("plan.json"), folder.join("base/plan.json")).unwrap();
    fs::write(folder.join("base/run.json"), base.to_string()).unwrap();

    let outcomes = |code| {
        cells(&bench, code);
        bench.run_json()["gates"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["added"] != true)
            .map(|it| it["outcome"].clone())
            .collect::<Vec<_>>()
    };
    let gates = "gates: [cost.round-trips +10% versus baseline base, cost.commands +10% versus \
        baseline base]";

    scenario(own, gates);
    assert_eq!(outcomes(0), ["pass"; 2]);

    // Add one round trip to each acquire.
    edit(
        &folder.join("my_lock.py"),
        "        deadline = ",
        "        self.redis.exists(key)\n        deadline = ",
    );
    assert_eq!(outcomes(1), ["fail"; 2]);

    scenario("workloads: [lock-only: { keys: 1, hold: 1ms }]", gates);
    assert_eq!(outcomes(1), ["no-data"; 2]);
    assert!(bench.run_json()["gates"].to_string().contains("another processor"));
}

#[test]
fn gated_variants_get_new_drivers_for_each_trial_unless_they_can_swap_them() {
    let bench = installed_project();
    for (candidate, drivers) in
        [("{}", 2), ("{ backends: { redis: { managed: { persistence: aof-everysec } } } }", 8)]
    {
        let text = format!(
            "name: forks\nstrategies: [external: {{ command: [./run] }}]\nworkloads: [lock-only: {{ pick: own }}]\nclients: {{ instances: 1, workers: 1 }}\nwarmup: 0s\nmeasure: 200ms\ntrials: 4\nbudget: 0s\ncontrols: false\nvariants: {{ base: {{}}, new: {candidate} }}\ngates: [cost.commands +50% versus variant base]"
        );
        fs::write(bench.folder.path().join("scenario.yaml"), text).unwrap();
        cells(&bench, 0);
        let count =
            |name| bench.paste(&format!("find runs/latest/ -name '{name}'")).stdout.lines().count();
        assert_eq!(["driver-*.log", "slices.json"].map(count), [drivers, 8]);
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_example_passes_its_own_gates() {
        for language in ["java", "go", "python", "node"] {
            for cell in exactly(3, cells(&project(language), 0)) {
                assert_ne!(cell["verdict"], "violated", "{cell}");
            }
        }
    }
}
