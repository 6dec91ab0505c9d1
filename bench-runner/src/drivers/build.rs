//! Builds a driver, the program that runs a real client library, from its embedded sources. The
//! build is cached for each library version. No step is run through a shell.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use nix::sys::signal::Signal;
use nix::unistd::{User, geteuid};
use results::text::message::text;
use server_setup::tether::tie;
use strategies::clock::Moment;
use strategies::program::{Driver, Package};
use tokio::process::Command;
use tokio::time::{interval, sleep};
use tracing::{debug, info};

use crate::drivers::excerpt::errors_in;
use crate::drivers::recipe::{IOREDIS, Recipe, Toolchain, lettuce};
use crate::drivers::sources;
use crate::os::cache;
use crate::os::group_guard::GroupGuard;

const BUILD_TIMEOUT: Duration = Duration::from_mins(15);
/// The file that marks a finished build.
const BUILT: &str = "built";
/// The subdirectory that the build tools get as `TMPDIR`, so that the next build removes whatever a
/// killed build left there.
const TEMPORARY: &str = "tmp";

/// Returns the command that starts `driver`, building it first if necessary. A build calls
/// `progress` every second.
pub(crate) async fn command(
    driver: &Driver,
    mut progress: impl FnMut(String),
) -> Result<Vec<String>> {
    let Some(&(library, ref version)) = driver.package.as_ref() else {
        return Ok(driver.command().context("the driver has no command")?.0.to_vec());
    };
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
    // No word contains a space: a version is validated.
    let run = async |line: &str, last: Option<String>| {
        let words: Vec<_> = line.split(' ').chain(last.as_deref()).collect();
        step(directory, toolchain.requirement(), &words).await
    };
    match toolchain {
        Toolchain::Maven { .. } => {
            // Java takes the home directory from the user database, not from `HOME`.
            let home = User::from_uid(geteuid()).ok().flatten().map(|it| it.dir);
            let own = format!("-Dmaven.repo.local={}", directory.with_file_name("maven").display());
            let client = lettuce(version).filter(|_| library == Package::Spring);
            let client =
                client.map(|it| format!(" -Dlettuce.version={it}.RELEASE")).unwrap_or_default();
            let chosen = format!("-P{name} -Dlibrary.version={version}{client}");
            let line = format!("mvn --batch-mode --update-snapshots {chosen} compile");
            run(&line, is_read_only(home, ".m2/repository").then_some(own)).await
        }
        Toolchain::Go { module } => {
            run(&format!("go get -modcacherw {module}@v{version}"), None).await?;
            let flags = "-mod=mod -modcacherw -buildvcs=false -trimpath";
            run(&format!("go build {flags} -o main ./{name}"), None).await
        }
        Toolchain::Pip { distribution, .. } => {
            run("python3 -m venv venv", None).await?;
            run(
                &format!("venv/bin/python -m pip install --no-input {distribution}=={version}"),
                None,
            )
            .await
        }
        Toolchain::Npm => {
            let cache = format!("--cache={}", directory.with_file_name("npm").display());
            let flags = "--prefix . --ignore-scripts --no-audit --no-fund";
            let line = format!("npm install {flags} {name}@{version} {IOREDIS}");
            run(&line, is_read_only(cache::variable("HOME"), ".npm").then_some(cache)).await
        }
    }
}

fn built(library: Package, directory: &Path) -> Option<Vec<String>> {
    directory.join(BUILT).exists().then(|| launch_command(library, directory)).flatten()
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
    let file = |name: &str| {
        Some(directory.join(name)).filter(|path| path.exists())?.into_os_string().into_string().ok()
    };
    let java = |main: &str| {
        let jars = fs::read_to_string(file("target/classpath")?)
            .ok()
            .filter(|jars| jars.split(':').all(|jar| Path::new(jar).exists()))?;
        let java = server_setup::zookeeper::java().ok()?;
        let path = format!("{}:{jars}", file("target/classes")?);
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
    match Recipe::of(library).toolchain {
        Toolchain::Maven { main_class } => java(main_class),
        Toolchain::Go { .. } => Some(vec![file("main")?]),
        Toolchain::Pip { script, .. } => Some(vec![file("venv/bin/python")?, file(script)?]),
        Toolchain::Npm => Some(vec!["node".to_owned(), file(&format!("{}.mjs", library.name()))?]),
    }
}

async fn step(directory: &Path, toolchain: &str, words: &[&str]) -> Result<()> {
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
    let program = words[0];
    let path = directory.join("build.log");
    let log = File::options().create(true).append(true).open(&path)?;
    info!("running `{}`", words.join(" "));
    let mut command = Command::new(program);
    // `scripts/setup` installs a tool here if that of the system is too old.
    if let Some(own) = server_setup::data_directory()
        .map(|it| it.join(program).join("bin").join(program))
        .filter(|it| it.is_file())
    {
        command = Command::new(own);
        command.env_remove("GOROOT");
    }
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
