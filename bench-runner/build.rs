//! Rejects systems other than Linux, and records the source revision in `BUILT_REVISION`, from
//! `LOCKBENCH_REVISION` or from git. Debug builds do not ask git, so that a commit does not rebuild the
//! tests.

use std::env;
use std::path::Path;
use std::process::Command;

/// What the binary is built from, relative to the workspace.
const SOURCES: [&str; 6] =
    ["Cargo.lock", "bench-runner/src", "crates", "results/src", "strategies/src", "workloads/src"];

fn main() {
    if env::var("CARGO_CFG_TARGET_OS").is_ok_and(|it| it != "linux") {
        println!(
            "cargo::error=lockbench needs Linux; use its container or WSL 2: see docs/install.md#containers"
        );
        return;
    }
    println!("cargo::rerun-if-env-changed=LOCKBENCH_REVISION");
    let given = env::var("LOCKBENCH_REVISION").ok().filter(|it| !it.is_empty());
    let debug = env::var("PROFILE").ok().filter(|profile| profile == "debug");
    let revision = given.or(debug).or_else(checkout).unwrap_or_default();
    println!("cargo::rustc-env=BUILT_REVISION={revision}");
}

/// The commit of the checkout, with `-dirty` if its sources are modified.
fn checkout() -> Option<String> {
    // An unpacked source archive may be inside another repository.
    if !Path::new("../.git").exists() {
        return None;
    }
    let commit = git(&["rev-parse", "--short=12", "HEAD"])?;
    let heads = ["HEAD", "logs/HEAD"].map(|name| git(&["rev-parse", "--git-path", name]));
    for path in heads.into_iter().flatten().chain(SOURCES.map(str::to_owned)) {
        let path = Path::new("..").join(path);
        // A missing path would rerun this script in every build.
        if path.exists() {
            println!("cargo::rerun-if-changed={}", path.display());
        }
    }
    let changes = git(&[&["status", "--porcelain", "--"], &SOURCES[..]].concat())?;
    Some(if changes.is_empty() { commit } else { format!("{commit}-dirty") })
}

fn git(arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    let output = command.args(["--no-optional-locks", "-C", ".."]).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
