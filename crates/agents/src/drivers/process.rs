//! One running driver (a process that runs a real client library), in a process group of its own.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, PipeReader, Read as _, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use history::trial::DriverFacts;
use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::signal::Signal;
use nix::sys::wait::{Id, WaitPidFlag, WaitStatus, waitid};
use nix::unistd::{Pid, getpgid};
use server_setup::tether::tie;
use strategies::clock::Moment;
use strategies::driver::channel::{Channel, SOCKET};
use strategies::driver::secrets::SECRETS;
use strategies::net::mask::Mask;
use strategies::program::GRACE;
use system::group_guard::GroupGuard;
use system::process::{cpu_us, jvm};
use system::wall_clock::WallClock;
use text::message::text;
use tokio::time::{sleep, timeout};
use tracing::{debug, info};

use crate::drivers::excerpt::errors_in;

const LOG_MAX: u64 = 16 << 20;
const POLL: Duration = Duration::from_millis(20);
/// How long the output of a driver that has exited may take to reach its log.
const LAST_OUTPUT: Duration = Duration::from_secs(2);
/// The number of `hello` calls whose median is the driver's call latency.
const HELLO_CALLS: usize = 101;

/// How a driver exited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DriverExit {
    #[error("exited with code {0}")]
    Code(i32),
    #[error("was killed by {0}")]
    Signal(Signal),
}

/// A driver process. Dropping it kills its process group.
#[derive(Debug)]
pub struct DriverProcess {
    /// Not reaped until the drop, so that the id of the group cannot be reused.
    child: Child,
    guard: Option<GroupGuard>,
    directory: File,
    /// The file of [`list_secrets`], which must stay open.
    pub(super) secrets: Option<File>,
    pub log: PathBuf,
    /// The id of the process that listens on the driver's socket; a wrapper script may be its
    /// parent.
    pub pid: u32,
    pub facts: DriverFacts,
    /// The digest of the code that it loaded, if it reports one.
    pub(super) digest: Option<String>,
    /// The thread that writes `log`. It ends when the driver's output is closed.
    logging: JoinHandle<io::Result<()>>,
    /// Its adjustable wall clock, if the pool started it for a plan with a clock fault.
    pub clock: Option<WallClock>,
}

impl DriverProcess {
    /// Starts `command` with its socket in `directory`. Its output goes to `log`, without
    /// the secrets in `mask`.
    pub fn spawn(
        command: &[String],
        env: Vec<(&str, OsString)>,
        directory: &Path,
        log: PathBuf,
        mask: Arc<Mask>,
    ) -> Result<Self> {
        let directory = File::open(directory)?;
        let (output, input) = io::pipe()?;
        let file = File::options().create(true).append(true).open(&log)?;
        let logging = std::thread::spawn(move || copy_log(output, file, &mask));

        let mut process = Command::new(&command[0]);
        process
            .args(&command[1..])
            .envs(env)
            .env("LOCKBENCH_SOCKET", short_path(&directory).join(SOCKET))
            .env("PYTHONUNBUFFERED", "1");
        process.stdin(Stdio::piped()).stdout(input.try_clone()?).stderr(input).process_group(0);
        tie(&mut process, Signal::SIGKILL);
        let child =
            process.spawn().with_context(|| text!("driver-not-started", command = command[0]))?;
        info!(program = %command[0], pid = child.id(), log = %log.display(), "driver started");

        Ok(Self {
            pid: child.id(),
            guard: Some(GroupGuard::new(child.id())),
            child,
            directory,
            secrets: None,
            log,
            facts: DriverFacts::default(),
            digest: None,
            logging,
            clock: None,
        })
    }

    /// Waits until the driver listens on its socket, then records its library, version and median
    /// call latency.
    pub async fn greet(&mut self, within: Duration) -> Result<()> {
        let greeted = self.handshake(Moment::now() + within).await;
        let Err(error) = greeted else { return Ok(()) };
        bail!("{error:#}; see {}{}", self.log.display(), self.logged_errors().await)
    }

    /// The lines of its log that explain a failure, each indented on a new line.
    pub async fn logged_errors(&self) -> String {
        // Another process of its group may keep the output open, so the wait has a limit.
        let deadline = Moment::now() + LAST_OUTPUT;
        while self.ended().is_some() && !self.logging.is_finished() && Moment::now() < deadline {
            sleep(POLL).await;
        }
        errors_in(&self.log)
    }

    /// Connects to the driver's socket, retrying until `deadline` while the driver starts.
    async fn connect_when_listening(&self, deadline: Moment) -> Result<Channel> {
        loop {
            if let Ok(channel) = Channel::connect(&self.directory()).await {
                return Ok(channel);
            }

            sleep(POLL).await;
            if let Some(how) = self.ended() {
                bail!("the driver {how} before it listened on $LOCKBENCH_SOCKET");
            }
            ensure!(
                Moment::now() < deadline,
                "the driver did not listen on $LOCKBENCH_SOCKET within its start-timeout"
            );
        }
    }

    async fn handshake(&mut self, deadline: Moment) -> Result<()> {
        let mut channel = self.connect_when_listening(deadline).await?;

        // Signals go to the process group, so the process that listens must still be in it.
        let pid = channel
            .pid()
            .filter(|pid| getpgid(Some(Pid::from_raw(*pid))) == Ok(Pid::from_raw(self.group())));
        self.pid = pid.with_context(|| text!("driver-left-group"))?.unsigned_abs();
        debug!(pid = self.pid, "driver listens; sending hello");

        let mut times = [Duration::ZERO; HELLO_CALLS];
        for time in &mut times {
            let sent = Moment::now();
            (self.facts.library, self.facts.version) = timeout(GRACE, channel.hello())
                .await
                .with_context(|| text!("driver-no-hello"))??;
            *time = Moment::now().since(sent);
        }
        self.digest =
            timeout(GRACE, channel.digest()).await.with_context(|| text!("driver-no-hello"))??;

        times.sort_unstable();
        self.facts.call_us = times[times.len() / 2].as_micros().try_into()?;
        let DriverFacts { library, version, call_us, .. } = &self.facts;
        info!(pid = self.pid, library, version, call_us, "driver ready");
        Ok(())
    }

    /// The offset of its wall clock from `CLOCK_MONOTONIC` in nanoseconds, accurate to one call;
    /// `None` if the driver does not report its clock.
    pub async fn clock_ahead(&self) -> Result<Option<i64>> {
        let asking = async { Channel::connect(&self.directory()).await?.clock_ms().await };
        let shown = timeout(GRACE, asking).await.with_context(|| text!("driver-no-hello"))??;
        let now = i64::try_from(Moment::now().0)?;
        Ok(shown.map(|ms| ms.saturating_mul(1_000_000).saturating_sub(now)))
    }

    /// The directory of its socket.
    pub fn directory(&self) -> PathBuf {
        short_path(&self.directory)
    }

    pub fn group(&self) -> i32 {
        self.child.id().cast_signed()
    }

    pub(super) fn close_input(&mut self) {
        self.child.stdin = None;
    }

    /// How the driver exited; `None` while it is running.
    pub fn ended(&self) -> Option<DriverExit> {
        // `WNOWAIT` leaves the process unreaped.
        let flags = WaitPidFlag::WEXITED | WaitPidFlag::WNOHANG | WaitPidFlag::WNOWAIT;
        match waitid(Id::Pid(Pid::from_raw(self.group())), flags).ok()? {
            WaitStatus::Exited(_, code) => Some(DriverExit::Code(code)),
            WaitStatus::Signaled(_, signal, _) => Some(DriverExit::Signal(signal)),
            _ => None,
        }
    }

    pub(super) fn cpu_us(&self) -> Option<u64> {
        cpu_us(self.pid)
    }
}

impl Drop for DriverProcess {
    fn drop(&mut self) {
        let how = self.ended().map_or_else(|| "is being stopped".to_owned(), |it| it.to_string());
        info!(pid = self.pid, "driver {how}");

        // A JVM that is killed would leave this file behind.
        if let Some(file) = jvm::counters_file(self.pid.cast_signed()) {
            let _ = std::fs::remove_file(file);
        }
        drop(self.guard.take());
        // Fails only if it is already gone.
        let _ = self.child.wait();
    }
}

/// A path to `file` that fits a socket address, however long TMPDIR is.
pub fn short_path(file: &File) -> PathBuf {
    format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd()).into()
}

/// Makes `secrets` available to the load processes, which mask them in the driver's replies. They
/// are written to an in-memory file; `directory` gets only a symlink to it.
pub(super) fn list_secrets(secrets: &[String], directory: &Path) -> Result<File> {
    let file = File::from(memfd_create(SECRETS, MFdFlags::MFD_CLOEXEC)?);
    serde_json::to_writer(&file, secrets)?;
    symlink(short_path(&file), directory.join(SECRETS))?;
    Ok(file)
}

/// Copies the first `LOG_MAX` bytes of a driver's `output` to `log`, with its secrets masked.
fn copy_log(output: PipeReader, mut log: File, mask: &Mask) -> io::Result<()> {
    let mut limited = BufReader::with_capacity(1 << 16, output.take(LOG_MAX));
    let mut lines = Vec::new();
    while limited.read_until(b'\n', &mut lines)? > 0 {
        // Take all complete lines in the buffer at once, so that logging does not stall the driver.
        let whole =
            limited.buffer().iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        lines.extend_from_slice(&limited.buffer()[..whole]);
        limited.consume(whole);

        lines.pop_if(|last| *last == b'\n');
        log.write_all((mask.apply(&String::from_utf8_lossy(&lines)) + "\n").as_bytes())?;
        lines.clear();
    }

    // Read and discard the rest, because a full pipe would block the driver.
    let mut output = BufReader::new(limited.into_inner().into_inner());
    if !output.fill_buf()?.is_empty() {
        writeln!(log, "lockbench: the log was cut after {LOG_MAX} bytes")?;
    }
    io::copy(&mut output, &mut io::sink()).map(drop)
}
