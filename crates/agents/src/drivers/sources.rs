//! The source files of the drivers (the programs that run real client libraries), embedded in the
//! binary from the repository's `drivers/` directory.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use anyhow::{Context as _, Result};

/// Paths in a project, with their contents.
pub(crate) type Files = &'static [(&'static str, &'static str)];

/// Embeds files from `drivers/<language>/`. Each keeps its relative path, unless `as` gives
/// another.
macro_rules! files {
    ($language:literal: $($source:literal $(as $target:literal)?),+) => {
        const { &[$(([$($target,)? $source][0], include_str!(concat!("../../../../drivers/", $language, "/", $source)))),+] }
    };
}
pub(super) use files;

pub const JAVA_EXAMPLE: Files = files!("java":
    "example/MyLock.java" as "src/main/java/lockbench/MyLock.java", "Driver.java" as "src/main/java/lockbench/Driver.java",
    "example/pom.xml" as "pom.xml", "example/run" as "run", "../scenario.yaml" as "scenario.yaml");
pub(super) const JAVA_PROJECT: Files = files!("java/project":
    "MyLock.java", "LockAdapter.java", "../Driver.java" as "Driver.java", "logback.xml", "classpath.gradle",
    "run", "../../scenario.yaml" as "scenario.yaml");
pub const GO_EXAMPLE: Files = files!("go":
    "example/main.go" as "main.go", "driver/driver.go", "driver/redis.go", "go.mod", "go.sum",
    "example/run" as "run", "../scenario.yaml" as "scenario.yaml");
pub const PYTHON_EXAMPLE: Files = files!("python":
    "my_lock.py", "driver.py", "adapters.py", "requirements.txt", "run",
    "../scenario.yaml" as "scenario.yaml");
pub const NODE_EXAMPLE: Files = files!("node":
    "example/my-lock.mjs" as "my-lock.mjs", "driver.mjs", "redis.mjs", "example/package.json" as "package.json",
    "example/run" as "run", "../scenario.yaml" as "scenario.yaml");

/// The scenario that every driver gets for its pull requests.
pub const PULL_REQUEST: &str = "pull-request.yaml";
pub(super) const PULL_REQUEST_TEXT: &str = include_str!("../../../../drivers/pull-request.yaml");

/// Writes `files` into `directory`, and overwrites nothing.
pub fn write(files: &[(&str, &str)], directory: &Path) -> Result<()> {
    for (name, text) in files {
        let path = directory.join(name);
        let mode = if text.starts_with("#!") { 0o755 } else { 0o644 };
        fs::create_dir_all(path.parent().unwrap_or(directory))
            .and_then(|()| {
                let mut file =
                    OpenOptions::new().write(true).create_new(true).mode(mode).open(&path)?;
                file.write_all(text.as_bytes())
            })
            .with_context(|| format!("could not write {}", path.display()))?;
    }
    Ok(())
}
