//! Builds the Java drivers of the upstream libraries, and finds their class paths.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;

/// How to install Java.
pub(crate) const REMEDY: &str = "run scripts/setup tests, which installs Java and Maven";

/// Compiles the Redisson (`java`) or Curator part of `drivers/java` once, and returns its class
/// path.
pub(crate) fn class_path(project: &'static str) -> String {
    static BUILT: Mutex<BTreeMap<&str, String>> = Mutex::new(BTreeMap::new());
    BUILT.lock().unwrap().entry(project).or_insert_with(|| build(project)).clone()
}

fn build(project: &str) -> String {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("driver-{project}"));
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
    let below = std::fs::read_to_string(folder.join("classpath")).unwrap();
    format!("{}:{}", folder.join("classes").display(), below.trim())
}
