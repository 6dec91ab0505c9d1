//! End-to-end runs on real servers: what a run leaves behind, and what survives when it is cut short.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use history::BLOCK_BYTES;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, geteuid};
use serde_json::Value;
use strategies::catalog::STRATEGIES;
use strategies::strategy::BackendKind;
use test_servers::{PATIENCE, eventually, within};

use crate::support::lists::non_empty;
use crate::support::{Bench, Running, alive, files, folders, json, lockbench, promised, soon};

/// Has no gates, because a stall of a busy machine can look like a lost wake-up.
fn scenario(trials: u32, measure: &str) -> String {
    format!(
        "name: whole path
strategies: [redis-lua]
workloads:
  - lock-only: {{ keys: 2, hold: 1ms }}
clients: {{ instances: 2, workers: 2 }}
lock: {{ lease: 500ms, patience: 200ms }}
warmup: 0ms
measure: {measure}
trials: {trials}
controls: false
gates: []
"
    )
}

fn results(run: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> =
        files(run).into_iter().filter(|file| file.ends_with("result.json")).collect();
    all.sort();
    all
}

/// Every JSON file of a run can be read to its end.
fn assert_json_files_parse(run: &Path) {
    for file in files(run) {
        match file.extension().and_then(|ending| ending.to_str()) {
            Some("json") => drop(json(&file)),
            Some("part") => panic!("half a file was left: {}", file.display()),
            _ => {}
        }
    }
}

fn assert_all_exited(pids: &[u32]) {
    within(soon(), "everything is gone", || !pids.iter().any(|pid| alive(*pid)));
}

fn pids(running: &Running) -> Vec<u32> {
    running.children().into_iter().map(|(pid, _)| pid).collect()
}

/// Waits until `finished` trials have a result, and the agents of the next one are generating load.
fn until_trial(bench: &Bench, running: &Running, finished: usize) {
    let runs = bench.folder.path().join("runs");
    eventually("a trial is under way", || {
        results(&runs).len() == finished
            && running.agents().len() == 2
            && files(&runs)
                .iter()
                .filter(|file| file.extension().is_some_and(|ending| ending == "lbh"))
                .any(|file| {
                    let trial = file.parent().unwrap();
                    !trial.join("result.json").exists() && recorded(file) > BLOCK_BYTES + 4096
                })
    });
}

/// The bytes written so far to a history, whose file is preallocated.
fn recorded(history: &Path) -> usize {
    let bytes = fs::read(history).unwrap_or_default();
    bytes.iter().rposition(|byte| *byte != 0).unwrap_or_default()
}

#[test]
fn run_measures_checks_saves_and_leaves_nothing_behind() {
    let text = scenario(2, "1500ms")
        .replace("controls: false", "controls: true")
        .replace("gates: []\n", "")
        // Long intervals, so that a stall cannot look like a violation.
        .replace("[redis-lua]", "[redis-lua: { retry: { fixed: 1s } }]")
        .replace("lease: 500ms", "lease: 5s")
        .replace("trials: 2", "trials: 2\nslo: { response: 1s }");
    let bench = Bench::new(&text);

    let running = bench.run(&[]);
    eventually("servers are there", || running.children().len() >= 3);
    let servers = pids(&running);
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(ended.stdout.contains("redis-lua") && ended.stdout.contains("valid"), "{ended:?}");
    assert!(ended.stdout.contains("report.html"), "{ended:?}");
    assert_all_exited(&servers);

    let run = bench.run_json();
    assert_eq!(run["trusted"], true);
    assert_eq!(run["partial"], false);
    assert_eq!(run["cells"][0]["verdict"], "valid");
    assert_eq!(run["cells"][0]["trials"], 2);
    assert_eq!(run["gates"][0]["outcome"], "pass");
    assert_eq!(run["controls"][0]["control"], "control-none");
    assert_eq!(run["controls"][0]["verdict"], "violated");
    assert_eq!(run["environment"]["servers"]["redis"]["managed"], true);
    assert!(run["cells"][0]["cost"]["server_cpu_us_per_grant"].is_number());

    for (name, pid) in non_empty(run["environment"]["processes"].as_object().unwrap()) {
        let pid = pid.as_u64().unwrap().try_into().unwrap();
        assert!(!alive(pid), "{name} is alive");
    }

    assert_json_files_parse(&bench.latest());
    let by_name = bench.command(&["report", run["run"].as_str().unwrap()]).ends();
    assert_eq!(by_name.code, Some(0), "a report names its run, not a folder: {by_name:?}");
}

#[test]
fn printed_command_works_with_a_custom_output_directory() {
    let text = scenario(1, "300ms").replace("gates: []", "gates: [violations > 1000000]");
    let bench = Bench::new(&text);
    fs::create_dir(bench.folder.path().join("elsewhere")).unwrap();
    let ended = bench.run(&["--out", "elsewhere"]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let again = bench.command(&["report", "elsewhere/latest"]).ends();
    for shown in [&ended, &again] {
        let mut lines = shown.stdout.lines();
        let command = lines.find_map(|line| line.trim().strip_prefix("lockbench "));
        let words: Vec<&str> = command.expect("the gate fails").split(' ').collect();
        let printed = bench.command(&words).ends();
        assert_eq!(printed.code, Some(0), "{words:?}: {printed:?}");
    }
}

#[test]
fn only_flag_drops_the_gates_of_unselected_cells() {
    let no_data = "recovery.max < 1s where strategy == redis-lua";
    let text = scenario(1, "300ms")
        .replace("[redis-lua]", "[redis-lua, redis-set-nx]")
        .replace("gates: []", &format!("gates: [throughput > 0/s, {no_data}]"));
    let bench = Bench::new(&text);
    let part = bench.run(&["--only", "redis-set-nx.*"]).ends();
    let again =
        ["gate", "judge", "report"].map(|word| bench.command(&[word, "runs/latest"]).ends());
    let resumed = bench.run(&["--resume", "runs/latest"]).ends();
    for ended in again.iter().chain([&part, &resumed]) {
        assert_eq!(ended.code, Some(0), "{ended:?}");
        let printed = format!("filter `redis-set-nx.*`: 1 cell; gate {no_data}\n");
        assert!(ended.stdout.replace("\n  ", " ").contains(&printed), "{ended:?}");
    }
    let junit = bench.command(&["report", "runs/latest", "--format", "junit"]).ends().stdout;
    assert!(junit.contains("tests=\"3\" skipped=\"1\" errors=\"0\" failures=\"0\""), "{junit}");

    let missing = bench.run(&["--only", "redis-lua.*"]).ends();
    assert_eq!(missing.code, Some(1), "data that nobody left out are missing: {missing:?}");
    assert!(missing.stdout.contains(&format!("NO DATA: {no_data}")), "{missing:?}");
}

#[test]
fn a_killed_run_leaves_nothing_running_and_is_resumed() {
    let bench = Bench::new(&scenario(3, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 1);
    let everything = pids(&running);
    assert!(everything.len() >= 5, "supervisor, two servers, two agents: {everything:?}");
    running.signal(Signal::SIGKILL);
    assert_all_exited(&everything);
    drop(running);
    let run = bench.latest();
    assert_json_files_parse(&run);
    assert_eq!(bench.run_json()["partial"], true);
    let finished = results(&run);
    let written = fs::metadata(&finished[0]).unwrap().modified().unwrap();

    let ended = bench.run(&["--resume", "runs/latest"]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(bench.latest(), run);
    assert_eq!(bench.run_json()["partial"], false);
    assert_eq!(bench.run_json()["cells"][0]["trials"], 3);
    assert_eq!(results(&run).len(), 3);
    assert_eq!(fs::metadata(&finished[0]).unwrap().modified().unwrap(), written);

    fs::write(bench.folder.path().join("scenario.yaml"), scenario(3, "700ms")).unwrap();
    let ended = bench.run(&["--resume", "runs/latest"]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("measure"), "{ended:?}");
}

#[test]
fn run_killed_in_its_first_trial_is_reported_and_checked_as_partial() {
    // Long intervals, so that a stall cannot look like a violation.
    let text = scenario(1, "1m")
        .replace("[redis-lua]", "[redis-lua: { retry: { fixed: 1s } }]")
        .replace("lease: 500ms", "lease: 5s");
    let bench = Bench::new(&text);

    let running = bench.run(&[]);
    until_trial(&bench, &running, 0);
    let run = bench.latest();
    let run = run.to_str().unwrap();
    let meanwhile = bench.command(&["report", run]).ends();
    assert!(meanwhile.stdout.contains("PARTIAL"), "{meanwhile:?}");
    assert!(!meanwhile.stdout.contains("truncated"), "it may come to its end yet: {meanwhile:?}");

    let everything = pids(&running);
    running.signal(Signal::SIGKILL);
    assert_all_exited(&everything);
    drop(running);

    for (command, code) in [("report", 0), ("judge", 4), ("report", 0)] {
        let ended = bench.command(&[command, run]).ends();
        assert_eq!(ended.code, Some(code), "{command}: {ended:?}");
        for word in ["PARTIAL", "truncated", "unknown"] {
            assert!(ended.stdout.contains(word), "{command} does not say {word}: {ended:?}");
        }
    }

    let cell = &bench.run_json()["cells"][0];
    assert_eq!((&cell["verdict"], &cell["trials"]), (&"unknown".into(), &1.into()), "{cell}");
    assert!(cell["outcomes"]["granted"].as_u64().unwrap() > 0, "{cell}");
    let events = bench.command(&["history", run, cell["id"].as_str().unwrap()]).ends();
    assert!(events.stdout.lines().count() > 100, "{} events", events.stdout.lines().count());
}

#[test]
fn a_killed_agent_makes_the_run_partial_and_the_others_go_on() {
    let bench = Bench::new(&scenario(2, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 0);
    let agent = running.agents()[0];
    kill(Pid::from_raw(agent.try_into().unwrap()), Signal::SIGKILL).unwrap();
    let ended = running.ends();
    assert_eq!(ended.code, Some(4), "{ended:?}");
    let run = bench.run_json();
    assert_eq!(run["partial"], true);
    assert_eq!(run["cells"][0]["trials"], 2, "the second trial was carried out");
    assert_ne!(run["cells"][0]["verdict"], "valid");
    let warnings = run["warnings"].to_string();
    assert!(warnings.contains("was killed by SIGKILL"), "{warnings}");
}

#[test]
fn a_stopped_agent_does_not_hold_up_the_end() {
    let bench = Bench::new(&scenario(1, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 0);
    let seen = Instant::now();
    let agent = running.agents()[0];
    kill(Pid::from_raw(agent.try_into().unwrap()), Signal::SIGSTOP).unwrap();
    // A window of three seconds, then drain and grace, then at most a lease and two seconds for the locks that it left.
    let ended = running.ends_within(promised(12));
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(seen.elapsed() < promised(10), "{:?}", seen.elapsed());
    assert!(!alive(agent));
}

#[test]
fn one_interrupt_saves_and_checks_partial_results() {
    for (signal, code) in [(Signal::SIGINT, 130), (Signal::SIGTERM, 143)] {
        let bench = Bench::new(&scenario(3, "1h"));
        let running = bench.run(&[]);
        until_trial(&bench, &running, 0);
        let everything = pids(&running);
        let asked = Instant::now();
        running.signal(signal);
        let ended = running.ends_within(promised(10));
        assert_eq!(ended.code, Some(code), "{ended:?}");
        assert!(asked.elapsed() < promised(3), "{:?}", asked.elapsed());
        assert_all_exited(&everything);
        let run = bench.run_json();
        assert_eq!(run["partial"], true);
        assert!(run["cells"][0]["outcomes"]["granted"].as_u64().unwrap() > 0, "{run}");
        assert_json_files_parse(&bench.latest());
    }
}

#[test]
fn sigterm_to_all_processes_saves_partial_results_and_leaves_nothing() {
    let bench = Bench::new(&scenario(3, "1h"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 0);
    let everything = running.children();
    let lockbench_processes =
        everything.iter().filter(|(_, words)| words[0].ends_with("lockbench"));
    for (pid, _) in lockbench_processes {
        kill(Pid::from_raw((*pid).try_into().unwrap()), Signal::SIGTERM).unwrap();
    }
    running.signal(Signal::SIGTERM);
    let ended = running.ends_within(promised(10));
    assert_eq!(ended.code, Some(143), "{ended:?}");
    assert_all_exited(&everything.iter().map(|(pid, _)| *pid).collect::<Vec<_>>());
    assert_eq!(folders(&everything), 0, "the supervisor removed its own");
    assert!(bench.run_json()["cells"][0]["outcomes"]["granted"].as_u64() > Some(0));
}

#[test]
fn second_interrupt_exits_immediately_with_intact_files() {
    let bench = Bench::new(&scenario(3, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 1);
    let everything = pids(&running);
    // A stopped agent delays the graceful shutdown, so that the second interrupt has something to abort.
    let agent = running.agents()[0];
    kill(Pid::from_raw(agent.try_into().unwrap()), Signal::SIGSTOP).unwrap();
    let asked = Instant::now();
    running.signal(Signal::SIGINT);
    // Signals of one kind that arrive close together are merged, so repeat it until the process exits.
    let pid = Pid::from_raw(running.child.id().try_into().unwrap());
    eventually("the run is gone", || {
        // Fails only once the process is gone.
        let _ = kill(pid, Signal::SIGINT);
        fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| stat.contains(") Z "))
    });
    let ended = running.ends_within(promised(10));
    assert_eq!(ended.code, Some(130), "{ended:?}");
    assert!(asked.elapsed() < soon(), "{:?}", asked.elapsed());
    assert_all_exited(&everything);
    assert_json_files_parse(&bench.latest());
    assert_eq!(bench.run_json()["cells"][0]["trials"], 1);
}

#[test]
fn server_crash_gives_a_partial_run() {
    let bench = Bench::new(&scenario(3, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 1);
    let journal = bench.latest().join("run.json");
    let redis = json(&journal)["environment"]["processes"]["redis"].as_i64().unwrap();
    kill(Pid::from_raw(redis.try_into().unwrap()), Signal::SIGKILL).unwrap();
    let ended = running.ends_within(PATIENCE);
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(ended.stderr.contains("redis stopped responding"), "{ended:?}");
    assert_eq!(bench.run_json()["partial"], true);
}

#[test]
fn supervisor_loss_keeps_the_results_and_leaves_nothing_behind() {
    for (signal, patience) in [(Signal::SIGKILL, PATIENCE), (Signal::SIGSTOP, PATIENCE * 2)] {
        let bench = Bench::new(&scenario(2, "3s"));
        let running = bench.run(&[]);
        until_trial(&bench, &running, 1);
        let processes = running.children();
        let supervisor =
            processes.iter().find(|(_, words)| words[1..] == ["supervisor"]).unwrap().0;
        let folder = format!("lockbench-{supervisor}-");
        kill(Pid::from_raw(supervisor.try_into().unwrap()), signal).unwrap();
        let ended = running.ends_within(patience);
        // A stopped supervisor is not needed until the end of the run.
        let expected = if signal == Signal::SIGKILL { 4 } else { 0 };
        assert_eq!(ended.code, Some(expected), "{ended:?}");
        assert!(ended.stdout.contains("report.html"), "{ended:?}");
        assert_all_exited(&processes.into_iter().map(|(pid, _)| pid).collect::<Vec<_>>());
        let left = fs::read_dir(std::env::temp_dir()).unwrap().flatten();
        let left = left.filter(|file| file.file_name().to_string_lossy().starts_with(&folder));
        assert_eq!(left.count(), 0, "{folder} is left after {signal}");
    }
}

#[test]
fn run_in_progress_cannot_be_checked() {
    let bench = Bench::new(&scenario(2, "3s"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 1);
    let judged = bench.command(&["judge", "runs/latest"]).ends();
    assert_eq!(judged.code, Some(2), "{judged:?}");
    assert!(judged.stderr.contains("is being written by another lockbench"), "{judged:?}");
    assert_eq!(running.ends().code, Some(0));
    assert_eq!(bench.command(&["judge", "runs/latest"]).ends().code, Some(0));
}

#[test]
fn moved_trial_folders_are_rejected() {
    let two = scenario(1, "300ms").replace("[redis-lua]", "[redis-lua, redis-set-nx]");
    let bench = Bench::new(&two);
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let cells: Vec<PathBuf> =
        fs::read_dir(bench.latest().join("cells")).unwrap().map(|it| it.unwrap().path()).collect();
    let aside = bench.folder.path().join("aside");
    for (from, to) in [(&cells[0], &aside), (&cells[1], &cells[0]), (&aside, &cells[1])] {
        fs::rename(from, to).unwrap();
    }
    let judged = bench.command(&["judge", "runs/latest"]).ends();
    assert_eq!(judged.code, Some(2), "{judged:?}");
    assert!(judged.stderr.contains("it was moved manually"), "{judged:?}");
}

/// A command for `bench` whose disk is full after the first trial. Its runs are then in `kept`.
pub(super) fn on_filling_disk(bench: &Bench) -> Command {
    fs::create_dir(bench.folder.path().join("runs")).unwrap();
    // The small tmpfs exists only in this shell's mount namespace, so its contents are copied out at the end. It is
    // filled as soon as one trial has finished, whatever the load on this machine.
    let script = format!(
        "mount -t tmpfs -o size=64m tmpfs runs || exit 99
        fill() {{
          until find runs -name result.json | grep -q .; do kill -0 $$ || return; sleep 0.02; done
          cat /dev/zero >runs/filler
        }}
        fill 2>/dev/null &
        {} \"$@\"; code=$?; rm -f runs/filler; cp -a runs kept; exit $code",
        env!("CARGO_BIN_EXE_lockbench")
    );

    let mut command = Command::new("unshare");
    if !geteuid().is_root() {
        command.arg("--map-root-user");
    }
    command.args(["--mount", "sh", "-c", &script, "sh"]);
    command
}

#[test]
fn full_disk_stops_the_run_and_keeps_finished_trials_intact() {
    let bench = Bench::new(&scenario(60, "400ms").replace("hold: 1ms", "hold: 0ms"));
    let ended = bench.start(&mut on_filling_disk(&bench), &["--quiet"]).ends();
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(ended.stdout.contains("served/s") && ended.stdout.contains("--resume"), "{ended:?}");

    let kept = bench.folder.path().join("kept");
    let whole: Vec<PathBuf> = results(&kept);
    assert!(!whole.is_empty(), "some trials fit: {:?}", files(&kept));
    for file in files(&kept).iter().filter(|file| file.extension().is_some_and(|e| e == "json")) {
        let _: Value = json(file);
    }

    let warnings = json(&kept.join("latest/run.json"))["warnings"].to_string();
    assert!(
        warnings.contains("No space left"),
        "the result says why it is one in part: {warnings}"
    );
}

#[test]
fn unusable_output_directory_is_rejected_before_anything_starts() {
    let bench = Bench::new(&scenario(1, "500ms"));
    for out in ["scenario.yaml/below", "scenario.yaml", "/proc/1"] {
        let ended = bench.run(&["--out", out]).ends();
        assert_eq!(ended.code, Some(2), "{out}: {ended:?}");
        assert!(ended.stderr.contains(out), "{ended:?}");
    }
}

#[test]
fn missing_redis_error_says_what_to_install() {
    let bench = Bench::new(&scenario(1, "500ms"));
    let ended = bench.start(lockbench().env("PATH", "/nowhere"), &[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("apt-get install redis-server"), "{ended:?}");
    let doctor = lockbench().arg("doctor").env("PATH", "/nowhere").output().unwrap();
    assert_eq!(doctor.status.code(), Some(3));
    assert_eq!(lockbench().arg("doctor").output().unwrap().status.code(), Some(0));
}

#[test]
fn too_many_connections_for_this_machine_are_refused_with_the_number() {
    let text = scenario(1, "500ms").replace("workers: 2", "workers: 3000");
    let bench = Bench::new(&text);
    let script = "ulimit -n 500 && exec \"$0\" \"$@\"";
    let mut command = Command::new("sh");
    command.args(["-c", script, env!("CARGO_BIN_EXE_lockbench")]);
    let ended = bench.start(&mut command, &[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("500") && ended.stderr.contains("open files"), "{ended:?}");
}

#[test]
fn interrupt_is_not_delayed_by_unresponsive_servers() {
    let bench = Bench::new(&scenario(1, "1h"));
    let running = bench.run(&[]);
    until_trial(&bench, &running, 0);
    let processes = running.children();
    let servers = processes.iter().filter(|(_, words)| words[0].contains("redis-server"));
    for (pid, _) in servers {
        kill(Pid::from_raw((*pid).try_into().unwrap()), Signal::SIGSTOP).unwrap();
    }
    running.signal(Signal::SIGINT);
    let ended = running.ends_within(promised(5));
    assert_eq!(ended.code, Some(130), "{}", ended.stderr);
    assert_all_exited(&processes.into_iter().map(|(pid, _)| pid).collect::<Vec<_>>());
}

#[test]
fn lost_run_json_is_rebuilt_from_the_trials() {
    let bench = Bench::new(&scenario(1, "300ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let before = bench.run_json();
    fs::remove_file(bench.latest().join("run.json")).unwrap();
    let printed = bench.command(&["report", "runs/latest"]).ends();
    assert_eq!(printed.code, Some(2), "{printed:?}");
    assert!(printed.stderr.contains("lockbench judge"), "{printed:?}");
    let judged = bench.command(&["judge", "runs/latest"]).ends();
    assert_eq!(judged.code, Some(0), "{judged:?}");
    assert!(judged.stdout.contains("rebuilt from the trials"), "{judged:?}");
    let after = bench.run_json();
    for same in ["run", "scenario", "controls", "gates", "trusted", "partial"] {
        assert_eq!(before[same], after[same], "{same}");
    }
    assert_eq!(before["cells"][0]["throughput"], after["cells"][0]["throughput"]);
}

#[test]
fn unknown_key_or_format_is_rejected() {
    let bench = Bench::new(&scenario(1, "300ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let run = bench.run_json();
    let cell = run["cells"][0]["id"].as_str().unwrap();
    for (arguments, why) in [
        (&["history", "runs/latest", cell, "--key", "999999"][..], "no key 999999"),
        (&["report", "runs/latest", "--format", "htm"], "did you mean `html`"),
    ] {
        let refused = bench.command(arguments).ends();
        assert_eq!(refused.code, Some(2), "{refused:?}");
        assert!(refused.stderr.contains(why), "{refused:?}");
    }
}

mod slow {
    use super::*;

    /// The preflight, the load loop and the checkers support every exclusive lock that runs on a single Redis.
    #[test]
    fn every_single_redis_lock_runs() {
        let alone = STRATEGIES.iter().filter(|entry| entry.needs == [BackendKind::Redis]);
        let exclusive = alone.filter(|entry| {
            let strategy = (entry.build)(&Value::Null).unwrap();
            strategy.modes().exclusive
        });
        let names: Vec<&str> = exclusive.map(|entry| entry.name).collect();
        assert!(names.len() > 10, "{names:?}");
        let all = scenario(1, "1s").replace("redis-lua", &names.join(", "));
        let bench = Bench::new(&all);
        let ended = bench.run(&[]).ends();
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        for cell in bench.cells(names.len()) {
            let granted = cell["outcomes"]["granted"].as_u64();
            assert!(!cell["applicable"].as_bool().unwrap() || granted > Some(0), "{cell}");
        }
    }
}
