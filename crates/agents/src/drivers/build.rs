//! Builds a driver, the program that runs a real client library, from its embedded sources. The
//! build is cached for each library version. No step is run through a shell.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use nix::sys::signal::Signal;
use nix::unistd::{User, geteuid};
use server_setup::tether::tie;
use strategies::clock::Moment;
use strategies::program::{Driver, Package, Program};
use system::cache;
use system::group_guard::GroupGuard;
use text::message::text;
use tokio::process::Command;
use tokio::time::{interval, sleep};
use tracing::{debug, info};

use crate::drivers::excerpt::errors_in;
use crate::drivers::recipe::{IOREDIS, Recipe, Toolchain, distutils, lettuce};
use crate::drivers::sources;

const BUILD_TIMEOUT: Duration = Duration::from_mins(15);
/// The file that marks a finished build.
const BUILT: &str = "built";
/// The subdirectory that the build tools get as `TMPDIR`, so that the next build removes whatever a
/// killed build left there.
const TEMPORARY: &str = "tmp";
/// What the build tools print if the requested version of a library does not exist.
const NOT_FOUND: [&str; 8] = [
    "Could not find artifact",
    "Could not resolve dependencies",
    "unknown revision",
    "invalid version",
    "404 Not Found",
    "410 Gone",
    "No matching distribution",
    "No matching version",
];

/// Returns the command that starts `driver`, building it first if necessary. A build calls
/// `progress` every second.
pub async fn command(driver: &Driver, mut progress: impl FnMut(String)) -> Result<Vec<String>> {
    let (library, version) = match &driver.program {
        Program::Embedded(package, version) => (*package, version),
        Program::Command(words, _) => return Ok(words.clone()),
    };

    // The folder's name has a checksum of the sources, so that changed sources are built again.
    let checksum = Recipe::of(library)
        .files
        .iter()
        .fold(0, |sum, (_, text)| crc32c::crc32c_append(sum, text.as_bytes()));
    let folder = format!("drivers/{}-{version}-{checksum:08x}", library.name());
    let usual = cache::directory().map(|it| it.join(&folder));
    // Check this first, so that drivers in a read-only cache are still used.
    if let Some(command) = usual.as_ref().and_then(|it| built(library, it)) {
        debug!(%folder, "using a cached driver");
        return Ok(command);
    }

    let directory = match usual.filter(|it| it.parent().is_some_and(cache::is_writable)) {
        Some(usual) => usual,
        None => cache::substitute()?.join(folder),
    };

    let began = Moment::now();
    let mut ticks = interval(Duration::from_secs(1));
    let mut building = std::pin::pin!(cached(library, version, &directory));
    let name = format!("{} {version}", library.name());
    let what = format!("the driver for {name}");
    info!(log = %directory.join("build.log").display(), "building {what}");
    while Moment::now() < began + BUILD_TIMEOUT {
        tokio::select! {
            biased;
            built = &mut building => return built.with_context(|| format!("could not build {what}")),
            _ = ticks.tick() => {
                let count = Moment::now().since(began).as_secs();
                progress(text!("progress-building", name, count));
            }
        }
    }
    bail!("building {what} timed out; see {}/build.log", directory.display())
}

/// Builds the driver in `directory`, unless another run has done so, and returns its command.
async fn cached(library: Package, version: &str, directory: &Path) -> Result<Vec<String>> {
    fs::create_dir_all(directory)
        .with_context(|| format!("could not create {}", directory.display()))?;
    // Another run may be building the same driver.
    let guard = File::create(format!("{}.lock", directory.display()))?;
    debug!("waiting for other builds of this driver");
    while matches!(guard.try_lock(), Err(TryLockError::WouldBlock)) {
        sleep(Duration::from_millis(100)).await;
    }

    if let Some(command) = built(library, directory) {
        return Ok(command);
    }

    fs::remove_dir_all(directory)?;
    sources::write(Recipe::of(library).files, directory)?;
    fs::create_dir(directory.join(TEMPORARY))?;
    compile(library, version, directory).await?;
    fs::write(directory.join(BUILT), "")?;
    info!("driver built");
    launch_command(library, directory).context("the build left nothing that can be started")
}

async fn compile(library: Package, version: &str, directory: &Path) -> Result<()> {
    let toolchain = Recipe::of(library).toolchain;
    let name = library.name();
    // Splitting at spaces is safe, because versions are validated. `last` may contain a path, so it
    // is passed as one word.
    let run = async |line: &str, last: Option<String>| {
        let words: Vec<_> = line.split(' ').chain(last.as_deref()).collect();
        step(directory, toolchain.requirement(), &words).await
    };

    match toolchain {
        Toolchain::Maven { .. } => {
            // Java takes the home directory from the user database, not from `HOME`.
            let home = User::from_uid(geteuid()).ok().flatten().map(|it| it.dir);
            let own_repository =
                format!("-Dmaven.repo.local={}", directory.with_file_name("maven").display());

            let client = match lettuce(version) {
                Some(it) if library == Package::Spring => {
                    format!(" -Dlettuce.version={it}.RELEASE")
                }
                _ => String::new(),
            };
            let chosen = format!("-P{name} -Dlibrary.version={version}{client}");
            let line = format!("mvn --batch-mode --update-snapshots {chosen} compile");
            run(&line, is_read_only(home, ".m2/repository").then_some(own_repository)).await
        }
        Toolchain::Go { module } => {
            run(&format!("go get -modcacherw {module}@v{version}"), None).await?;
            let flags = "-mod=mod -modcacherw -buildvcs=false -trimpath";
            run(&format!("go build {flags} -o main ./{name}"), None).await
        }
        Toolchain::Pip { distribution, .. } => {
            run("python3 -m venv venv", None).await?;
            let line =
                format!("venv/bin/python -m pip install --no-input {distribution}=={version}");
            run(&line, distutils(version).map(str::to_owned)).await
        }
        Toolchain::Npm => {
            let cache = format!("--cache={}", directory.with_file_name("npm").display());
            let flags = "--prefix . --ignore-scripts --no-audit --no-fund";
            let line = format!("npm install {flags} {name}@{version} {IOREDIS}");
            run(&line, is_read_only(cache::variable("HOME"), ".npm").then_some(cache)).await
        }
    }
}

/// The command that starts the driver in `directory`, if its build has finished.
fn built(library: Package, directory: &Path) -> Option<Vec<String>> {
    if !directory.join(BUILT).exists() {
        return None;
    }
    launch_command(library, directory)
}

/// Whether a build tool cannot write to its default cache, the path `place` under `home`.
fn is_read_only(home: Option<PathBuf>, place: &str) -> bool {
    home.is_none_or(|it| !cache::is_writable(&it.join(place)))
}

/// Redirects the caches of Go and pip to folders beside the build `directory` if their default
/// locations are read-only.
fn move_caches(command: &mut Command, directory: &Path) {
    if cache::variable("GOPATH").is_none() && is_read_only(cache::variable("HOME"), "go") {
        command.env("GOPATH", directory.with_file_name("go"));
    }
    if cache::directory().is_none_or(|it| !directory.starts_with(it)) {
        command.env("XDG_CACHE_HOME", directory.with_file_name("tools"));
    }
}

/// The command that starts the driver built in `directory`. `None` if a file is missing, such as a
/// jar that was removed from Maven's repository.
fn launch_command(library: Package, directory: &Path) -> Option<Vec<String>> {
    let file = |name: &str| existing_file(directory, name);
    match Recipe::of(library).toolchain {
        Toolchain::Maven { main_class } => java_command(directory, main_class),
        Toolchain::Go { .. } => Some(vec![file("main")?]),
        Toolchain::Pip { script, .. } => Some(vec![file("venv/bin/python")?, file(script)?]),
        Toolchain::Npm => Some(vec!["node".to_owned(), file(&format!("{}.mjs", library.name()))?]),
    }
}

/// Keeps a JVM from publishing its counters in a mapped file, where a busy disk can lengthen its
/// pauses.
const WITHOUT_COUNTERS: &str = "-XX:-UsePerfData";

/// Makes a built-in Java driver publish the counters of its heap. They show a leak only at
/// collections, which the default young generation spaces minutes apart.
pub(super) fn show_heap(command: &mut [String]) {
    if let Some(flag) = command.iter_mut().find(|word| *word == WITHOUT_COUNTERS) {
        "-XX:MaxNewSize=32m".clone_into(flag);
    }
}

fn java_command(directory: &Path, main_class: &str) -> Option<Vec<String>> {
    let jars = fs::read_to_string(existing_file(directory, "target/classpath")?).ok()?;
    if !jars.split(':').all(|jar| Path::new(jar).exists()) {
        return None;
    }

    let java = server_setup::zookeeper::java().ok()?;
    let class_path = format!("{}:{jars}", existing_file(directory, "target/classes")?);
    let words = [
        java.to_str()?,
        "-Xmx1g",
        WITHOUT_COUNTERS,
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-cp",
        &class_path,
        main_class,
    ];
    Some(words.map(str::to_owned).to_vec())
}

/// The path of `name` in `directory`, if that file exists and the path is UTF-8.
fn existing_file(directory: &Path, name: &str) -> Option<String> {
    let path = directory.join(name);
    if !path.exists() {
        return None;
    }
    path.into_os_string().into_string().ok()
}

/// Runs one build command in `directory`, and appends its output to `build.log`. `toolchain` says
/// what the user must install if it fails.
async fn step(directory: &Path, toolchain: &str, words: &[&str]) -> Result<()> {
    let program = words[0];
    let path = directory.join("build.log");
    let log = File::options().create(true).append(true).open(&path)?;
    info!("running `{}`", words.join(" "));

    let mut command = Command::new(program);
    command
        .args(&words[1..])
        .current_dir(directory)
        .env("GOWORK", "off")
        .env("TMPDIR", directory.join(TEMPORARY))
        .process_group(0)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .kill_on_drop(true);
    move_caches(&mut command, directory);
    tie(command.as_std_mut(), Signal::SIGKILL);

    let mut child = command
        .spawn()
        .with_context(|| format!("could not run `{program}`; install {toolchain}"))?;
    // Build tools start child processes, so kill the whole process group on drop.
    let _group = child.id().map(GroupGuard::new);
    if child.wait().await?.success() {
        return Ok(());
    }

    let output = fs::read_to_string(&path).unwrap_or_default();
    let problem = if NOT_FOUND.iter().any(|phrase| output.contains(phrase)) {
        "this version was not found; check `version` and".to_owned()
    } else {
        format!("`{program}` failed; it needs {toolchain}, a supported `version`, and")
    };
    bail!("{problem} access to the package registry (log: {}){}", path.display(), errors_in(&path))
}
