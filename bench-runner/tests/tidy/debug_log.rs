//! The debug log stays off the operation path, and users can select every folder that logs.

use super::tree::{CRATES, File, code, expect_none, lines_with_word, read, sources};

/// The code of `bench-runner` that runs for each operation or request.
const OPERATION_PATH: [&str; 2] = ["agent/mod.rs", "run/warmup/load.rs"];

/// The files that use `tracing`.
fn logging() -> Vec<File> {
    let all = CRATES.into_iter().chain(["async-net"]).flat_map(sources);
    all.filter(|file| !lines_with_word(&code(&file.text), "tracing").is_empty()).collect()
}

#[test]
fn operation_path_does_not_log() {
    let runner = sources("bench-runner");
    for part in OPERATION_PATH {
        assert!(
            runner.iter().any(|it| it.path.contains(part)),
            "{part} has moved: update the list"
        );
    }
    let is_hot = |file: &File| {
        let path = file.path.strip_prefix("bench-runner/src/");
        path.is_none_or(|path| OPERATION_PATH.iter().any(|it| path.starts_with(it)))
    };
    let problem = |file: File| {
        format!("{}: logging would distort the measurement: log in the controller", file.path)
    };
    expect_none(&logging().into_iter().filter(is_hot).map(problem).collect::<Vec<_>>());
}

#[test]
fn every_folder_that_logs_is_a_documented_target() {
    let log = read("bench-runner/src/os/log.rs");
    let page = read("docs/commands.md");
    let (_, section) = page.split_once("## Troubleshooting").unwrap();
    let problem = |file: File| {
        let folder = file.path.split('/').nth(2)?;
        let listed =
            log.contains(&format!("\"{folder}\",")) && section.contains(&format!("`{folder}`"));
        (!listed).then(|| format!("add `{folder}` to TARGETS in os/log.rs and to docs/commands.md"))
    };
    expect_none(&logging().into_iter().filter_map(problem).collect::<Vec<_>>());
}
