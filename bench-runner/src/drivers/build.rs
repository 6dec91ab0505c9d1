//! Builds an embedded driver against one version of its library, once. No step uses a shell.

use std::fs::{self, File, TryLockError};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use nix::sys::signal::Signal;
use server_setup::tether::tie;
use strategies::clock::Moment;
use strategies::program::{Library, Program};
use tokio::process::Command;
use tokio::time::{interval, sleep};

use crate::drivers::sources;
use crate::os::cache;

const BUILD_TIMEOUT: Duration = Duration::from_mins(15);

/// The command that starts `program`. A build reports its `progress` every second.
pub(crate) async fn command(
    program: &Program,
    mut progress: impl FnMut(String),
) -> Result<Vec<String>> {
    let (library, version) = match program {
        Program::Command(command, _) => return Ok(command.clone()),
        Program::Library(library, version) => (*library, version),
    };
    let checksum = sources::of(library)
        .iter()
        .fold(0, |sum, (_, text)| crc32c::crc32c_append(sum, text.as_bytes()));
    let root = cache::directory()
        .context("no cache directory for drivers: set XDG_CACHE_HOME or HOME")?
        .join("drivers");
    let directory = root.join(format!("{}-{version}-{checksum:08x}", name(library)));
    let (began, mut ticks) = (Moment::now(), interval(Duration::from_secs(1)));
    let mut building = std::pin::pin!(cached(library, version, &directory));
    let what = format!("the driver for {} {version}", name(library));
    while Moment::now() < began + BUILD_TIMEOUT {
        tokio::select! {
            biased;
            built = &mut building => return built.with_context(|| format!("could not build {what}")),
            _ = ticks.tick() => progress(format!("building {what} | {}s", Moment::now().since(began).as_secs())),
        }
    }
    bail!("building {what} timed out; see {}/build.log", directory.display())
}

const fn name(library: Library) -> &'static str {
    match library {
        Library::Redisson => "redisson",
        Library::Curator => "curator",
        Library::Redsync => "redsync",
        Library::RedisPy => "redis-py",
    }
}

async fn cached(library: Library, version: &str, directory: &Path) -> Result<Vec<String>> {
    fs::create_dir_all(directory)
        .with_context(|| format!("could not create {}", directory.display()))?;
    // Another run may be building the same driver.
    let guard = File::create(format!("{}.lock", directory.display()))?;
    while matches!(guard.try_lock(), Err(TryLockError::WouldBlock)) {
        sleep(Duration::from_millis(100)).await;
    }
    let done = directory.join("built");
    if let Some(command) = launch(library, directory).filter(|_| done.exists()) {
        return Ok(command);
    }
    fs::remove_dir_all(directory)?;
    sources::write(sources::of(library), directory)?;
    match library {
        Library::Redisson | Library::Curator => {
            let (profile, version) =
                (format!("-P{}", name(library)), format!("-Dlibrary.version={version}"));
            step(
                directory,
                "Maven and JDK 17 or later",
                &["mvn", "--batch-mode", "--update-snapshots", &profile, &version, "compile"],
            )
            .await?;
        }
        Library::Redsync => {
            let go = "Go 1.21 or later";
            step(
                directory,
                go,
                &["go", "get", &format!("github.com/go-redsync/redsync/v4@v{version}")],
            )
            .await?;
            step(
                directory,
                go,
                &["go", "build", "-mod=mod", "-buildvcs=false", "-o", "main", "./redsync"],
            )
            .await?;
        }
        Library::RedisPy => {
            let python = "Python 3.9 or later with venv";
            step(directory, python, &["python3", "-m", "venv", "venv"]).await?;
            step(
                directory,
                python,
                &[
                    "venv/bin/python",
                    "-m",
                    "pip",
                    "install",
                    "--no-input",
                    &format!("redis=={version}"),
                ],
            )
            .await?;
        }
    }
    fs::write(done, "")?;
    launch(library, directory).context("the build left nothing that can be started")
}

/// `None` if a part is missing, such as a jar that was removed from Maven's repository.
fn launch(library: Library, directory: &Path) -> Option<Vec<String>> {
    let file = |name: &str| {
        Some(directory.join(name)).filter(|path| path.exists())?.into_os_string().into_string().ok()
    };
    let java = |main: &str| {
        let jars = fs::read_to_string(file("target/classpath")?)
            .ok()
            .filter(|jars| jars.split(':').all(|jar| Path::new(jar).exists()))?;
        let (java, path) =
            (server_setup::zookeeper::java().ok()?, format!("{}:{jars}", file("target/classes")?));
        Some(
            [
                java.to_str()?,
                "-Xmx1g",
                "-XX:-UsePerfData",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                &path,
                main,
            ]
            .map(str::to_owned)
            .to_vec(),
        )
    };
    match library {
        Library::Redisson => java("lockbench.RedissonDriver"),
        Library::Curator => java("lockbench.CuratorDriver"),
        Library::Redsync => Some(vec![file("main")?]),
        Library::RedisPy => Some(vec![file("venv/bin/python")?, file("redis_py.py")?]),
    }
}

async fn step(directory: &Path, toolchain: &str, words: &[&str]) -> Result<()> {
    const NOT_FOUND: [&str; 7] = [
        "Could not find artifact",
        "Could not resolve dependencies",
        "unknown revision",
        "invalid version",
        "404 Not Found",
        "410 Gone",
        "No matching distribution",
    ];
    let (program, path) = (words[0], directory.join("build.log"));
    let log = File::options().create(true).append(true).open(&path)?;
    let mut command = Command::new(program);
    command
        .args(&words[1..])
        .current_dir(directory)
        .env("GOWORK", "off")
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .kill_on_drop(true);
    tie(command.as_std_mut(), Signal::SIGKILL);
    if command
        .status()
        .await
        .with_context(|| format!("could not run `{program}`; install {toolchain}"))?
        .success()
    {
        return Ok(());
    }
    let output = fs::read_to_string(&path).unwrap_or_default();
    if NOT_FOUND.iter().any(|phrase| output.contains(phrase)) {
        bail!(
            "this version was not found; check `version` and access to the package registry (log: {})",
            path.display()
        );
    }
    bail!(
        "`{program}` failed; it needs {toolchain}, a supported `version`, and access to the package registry (log: {})",
        path.display()
    )
}
