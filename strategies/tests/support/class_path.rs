//! Builds the Java drivers of the upstream libraries, and finds their class paths.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

/// How to install Java.
pub(crate) const REMEDY: &str = "run scripts/setup tests, which checks Java and Maven";

/// Compiles the Redisson (`java`) or Curator part of `drivers/java` once per test run, and returns
/// its class path.
pub(crate) fn class_path(project: &'static str) -> String {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("driver-{project}"));
    // Under nextest, each test of a run is a process.
    let run = std::env::var("NEXTEST_RUN_ID").unwrap_or_else(|_| std::process::id().to_string());
    let lock = File::create(folder.with_extension("lock")).unwrap();
    lock.lock().unwrap();
    if fs::read_to_string(folder.join("run")).ok().as_ref() != Some(&run) {
        build(project, &folder);
        fs::write(folder.join("run"), run).unwrap();
    }
    let below = fs::read_to_string(folder.join("classpath")).unwrap();
    format!("{}:{}", folder.join("classes").display(), below.trim())
}

fn build(project: &str, folder: &Path) {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("../drivers/java");
    let built = Command::new("mvn")
        .args(["--quiet", "--batch-mode", "compile", "--file"])
        .arg(sources.join("pom.xml"))
        .arg(if project == "java" { "-Predisson,redisson-peer" } else { "-Pcurator" })
        .arg("-Dmaven.compiler.failOnWarning")
        .arg(format!("-Ddriver.target={}", folder.display()))
        .output()
        .unwrap_or_else(|error| panic!("mvn cannot be run ({error}): {REMEDY}"));
    let words = String::from_utf8_lossy(&built.stdout);
    assert!(built.status.success(), "drivers/java cannot be built ({REMEDY}): {words}");
}
