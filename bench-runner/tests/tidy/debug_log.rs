//! The debug log stays off the operation path, and users can select every part that logs.

use super::tree::{
    File, LOAD, OFFLINE, all_sources, code, expect_none, lines_with_word, read, sources,
};

/// The code of the controller's crates that runs for each operation or request.
const OPERATION_PATH: [&str; 2] =
    ["crates/agents/src/agent/mod.rs", "bench-runner/src/run/warmup/load.rs"];

/// The files that use `tracing`.
fn logging() -> Vec<File> {
    let all = all_sources().into_iter().chain(sources("crates/patches/async-net"));
    all.filter(|file| !lines_with_word(&code(&file.text), "tracing").is_empty()).collect()
}

#[test]
fn operation_path_does_not_log() {
    let all = all_sources();
    for path in OPERATION_PATH {
        assert!(all.iter().any(|it| it.path == path), "{path} has moved: update the list");
    }
    let silent = [&LOAD[..], &OFFLINE, &["crates/replay", "crates/patches/async-net"]].concat();
    let is_hot =
        |file: &File| silent.contains(&file.package()) || OPERATION_PATH.contains(&&*file.path);
    let problem = |file: File| {
        format!("{}: logging would distort the measurement: log in the controller", file.path)
    };
    expect_none(&logging().into_iter().filter(is_hot).map(problem).collect::<Vec<_>>());
}

#[test]
fn every_part_that_logs_is_a_documented_target() {
    let log = read("bench-runner/src/cli/log.rs");
    let page = read("docs/commands.md");
    let (_, section) = page.split_once("## Troubleshooting").unwrap();
    let targets = log.lines().filter_map(|line| {
        line.trim().strip_prefix("(\"")?.strip_suffix("\"),")?.split_once("\", \"")
    });
    let documented: Vec<_> =
        targets.filter(|(name, _)| section.contains(&format!("`{name}`"))).collect();

    let problem = |file: File| {
        let path = file.path.trim_start_matches("crates/").replace("/src/", "/");
        let module = path.replace('-', "_").replace('/', "::");
        let is_listed = documented.iter().any(|(_, start)| module.starts_with(start));
        (!is_listed).then(|| {
            format!("{}: add it to TARGETS in cli/log.rs and to docs/commands.md", file.path)
        })
    };
    expect_none(&logging().into_iter().filter_map(problem).collect::<Vec<_>>());
}
