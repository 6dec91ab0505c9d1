//! The supervisor: the process that owns the servers and proxies that a run starts, and tracks
//! paused processes. It cleans up no matter how the controller (the main lockbench process) exits.
//!
//! It runs in its own session, so that Ctrl-C does not reach it, and ignores termination signals.
//! It exits on request or when its standard input closes. If it is killed, the kernel kills its
//! servers.
//!
//! The controller starts it through a `SupervisorLink`, whose methods each send one request of
//! `protocol` and wait for the `Reply`. The supervisor handles the requests one at a time.

pub mod client;
pub mod protocol;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{DirBuilder, File, Permissions, set_permissions};
use std::io::{self, BufRead, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, chown};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use history::timeline::wire::WIRE_MAX;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpid, setsid};
use proxy::Proxy;
use proxy::adapter::Adapter;
use proxy::recording::{Recording, Track};
use server_setup::tether::tie;
use strategies::clock::Moment;
use system::exit::Exit;
use text::message::text;
use tokio::runtime::Builder;
use tokio::signal::unix::{SignalKind, signal};

use crate::supervisor::protocol::{
    Account, Farewell, LinkOrder, LinkSetting, Manners, RecordedLink, Reply, Request, ServerCommand,
};

/// How long a server may take to quit before it is killed.
const QUIT_TIMEOUT: Duration = Duration::from_secs(3);

/// The hidden command `lockbench supervisor`: serves standard input until it ends.
pub fn run() -> Exit {
    // `setsid` fails only for a process group leader, as when started by hand from a shell.
    let _ = setsid();
    let begun = ignore_termination_signals().and_then(|()| private_folder());
    let served = match begun {
        Ok(folder) => serve(&mut Supervisor::new(folder)),
        Err(error) => send(&mut io::stdout(), &Reply::Failed(error.to_string())).and(Err(error)),
    };
    // The error cannot be reported, because the controller may have exited.
    if served.is_ok() { Exit::Pass } else { Exit::Environment }
}

/// Ignores termination signals. A command such as `killall` also signals the controller, which
/// still needs the supervisor to clean up. The handlers stay installed, and servers do not inherit
/// them.
fn ignore_termination_signals() -> io::Result<()> {
    let runtime = Builder::new_current_thread().enable_io().build()?;
    let _within = runtime.enter();
    for kind in [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::hangup()] {
        drop(signal(kind)?);
    }
    Ok(())
}

fn serve(supervisor: &mut Supervisor) -> io::Result<()> {
    let mut output = io::stdout().lock();
    send(&mut output, &Reply::Hello(supervisor.folder.clone()))?;

    for line in io::stdin().lock().lines() {
        let line = line?;
        let request = match serde_json::from_str(&line) {
            Ok(request) => request,
            Err(error) => {
                send(&mut output, &Reply::Failed(format!("not a request: {error}")))?;
                continue;
            }
        };

        if matches!(request, Request::End) {
            supervisor.end();
            return send(&mut output, &Reply::Done);
        }
        let reply = supervisor.answer(request).unwrap_or_else(|error| failed(&error));
        send(&mut output, &reply)?;
    }
    Ok(())
}

fn send(output: &mut impl Write, reply: &Reply) -> io::Result<()> {
    let mut line = serde_json::to_vec(reply)?;
    line.push(b'\n');
    output.write_all(&line)?;
    output.flush()
}

fn private_folder() -> io::Result<PathBuf> {
    let name = format!("lockbench-{}-{:08x}", getpid(), rand::random::<u32>());
    let temporary = std::env::temp_dir();
    let folder = temporary.join(name);
    DirBuilder::new().mode(0o700).create(&folder).map_err(|error| {
        let place = temporary.display();
        io::Error::other(format!(
            "cannot create a directory in {place} ({error}): set TMPDIR to a writable directory"
        ))
    })?;
    Ok(folder)
}

/// Cleans up when dropped, including after a failed reply or a panic.
struct Supervisor {
    folder: PathBuf,
    servers: BTreeMap<u32, Child>,
    /// The servers that get SIGQUIT before they are killed.
    graceful: Vec<u32>,
    links: BTreeMap<String, Proxy>,
    recording: Option<Arc<Recording>>,
    /// The processes that a fault has paused: servers or load processes.
    stopped: BTreeSet<u32>,
}

impl Supervisor {
    const fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            servers: BTreeMap::new(),
            graceful: Vec::new(),
            links: BTreeMap::new(),
            recording: None,
            stopped: BTreeSet::new(),
        }
    }

    fn answer(&mut self, request: Request) -> io::Result<Reply> {
        Ok(match request {
            Request::Start(command, manners) => Reply::Started(self.start(&command, manners)?),
            Request::Status(pid) => Reply::Status(self.exit_status(pid)?.map(in_words)),
            Request::Open(order, adapter) => Reply::Opened(self.open(order, adapter)?),
            Request::SourcePorts(name) => Reply::SourcePorts(self.link(&name)?.source_ports()),
            Request::Counts(name) => Reply::Counts(self.link(&name)?.counts()),
            Request::Outcome(pid) => match self.exit_status(pid)? {
                Some(status) if status.success() => Reply::Done,
                other => Reply::Status(other.map(in_words)),
            },
            Request::Record { path, secrets, links } => {
                self.record(&path, &secrets, links)?;
                Reply::Done
            }
            Request::EndRecording => {
                self.end_recording()?;
                Reply::Done
            }
            Request::Refuse(name, refuse) => {
                self.link(&name)?.refuse(refuse);
                Reply::Done
            }
            Request::Set(setting) => {
                self.set(setting)?;
                Reply::Done
            }
            Request::Stop(pid) => {
                self.stop(pid)?;
                Reply::Done
            }
            Request::Stopped(pid) => {
                self.stopped.insert(pid);
                Reply::Done
            }
            Request::GoesOn(pid) => {
                self.stopped.remove(&pid);
                Reply::Done
            }
            Request::End => {
                self.end();
                Reply::Done
            }
        })
    }

    fn start(&mut self, server: &ServerCommand, manners: Manners) -> io::Result<u32> {
        let folder = self.folder.join(&server.folder);
        // A restarted server reuses its folder.
        DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
        let log = File::options().create(true).append(true).open(&server.log)?;

        let mut command = Command::new(&server.program);
        prepare_environment(&mut command, server, &folder);
        command.args(&server.arguments).current_dir(&folder).stdin(Stdio::null());
        command.stdout(log.try_clone()?).stderr(log).envs(&server.environment);

        if let Some(Account { user, group }) = manners.account {
            // Let that user reach the server's folder without being able to list the parent.
            set_permissions(&self.folder, Permissions::from_mode(0o711))?;
            chown(&folder, Some(user), Some(group))?;
            command.uid(user).gid(group);
        }
        match manners.farewell {
            Farewell::None => tie(&mut command, Signal::SIGKILL),
            Farewell::Quit => tie(&mut command, Signal::SIGQUIT),
        }

        let child = command.spawn()?;
        let pid = child.id();
        self.servers.insert(pid, child);
        if manners.farewell == Farewell::Quit {
            self.graceful.push(pid);
        }
        Ok(pid)
    }

    fn exit_status(&mut self, pid: u32) -> io::Result<Option<ExitStatus>> {
        let server = self.servers.get_mut(&pid).ok_or_else(|| unknown(pid))?;
        server.try_wait()
    }

    fn stop(&mut self, pid: u32) -> io::Result<()> {
        let told = self.graceful.extract_if(.., |it| *it == pid).collect();
        self.quit_gracefully(told);

        let mut server = self.servers.remove(&pid).ok_or_else(|| unknown(pid))?;
        server.kill()?;
        server.wait().map(|_| ())
    }

    fn open(&mut self, order: LinkOrder, adapter: Adapter) -> io::Result<u16> {
        let LinkOrder { name, server, seed, condition } = order;
        let proxy = Proxy::start(proxy::Order { server, seed, condition }, adapter, None)?;
        let port = proxy.port();
        self.links.insert(name, proxy);
        Ok(port)
    }

    /// Closes the file of the current recording, if there is one. Fails if it is incomplete.
    fn end_recording(&mut self) -> io::Result<()> {
        for link in self.links.values() {
            link.record(None);
        }
        self.recording.take().map_or(Ok(()), |recording| recording.end())
    }

    fn record(
        &mut self,
        path: &Path,
        secrets: &[String],
        links: Vec<RecordedLink>,
    ) -> io::Result<()> {
        // A recording that is still open belongs to a failed trial, so its error does not matter.
        let _ = self.end_recording();

        let recording = Recording::create(path, secrets, WIRE_MAX)?;
        for RecordedLink { name, client, server, decoding } in links {
            let track = Track::new(Arc::clone(&recording), client, server, decoding);
            self.link(&name)?.record(Some(track));
        }
        self.recording = Some(recording);
        Ok(())
    }

    fn link(&self, name: &str) -> io::Result<&Proxy> {
        let missing = || io::Error::new(io::ErrorKind::NotFound, format!("no link {name}"));
        self.links.get(name).ok_or_else(missing)
    }

    fn set(&self, setting: LinkSetting) -> io::Result<()> {
        self.link(&setting.name)?.set(setting.condition);
        Ok(())
    }

    fn end(&mut self) {
        for pid in std::mem::take(&mut self.stopped) {
            send_signal(pid, Signal::SIGCONT);
        }
        self.links.clear();

        let told = std::mem::take(&mut self.graceful);
        self.quit_gracefully(told);
        for server in self.servers.values_mut() {
            // Fails only if the server has already exited.
            let _ = server.kill();
        }
        for (_, mut server) in std::mem::take(&mut self.servers) {
            // This only reaps the process, and an error could not be reported.
            let _ = server.wait();
        }

        remove(&self.folder);
    }

    /// Sends SIGQUIT to the servers `told`, which would leak resources if killed, and waits up to
    /// [`QUIT_TIMEOUT`] for them to exit.
    #[allow(clippy::disallowed_methods, reason = "waits for an end, with a deadline")]
    fn quit_gracefully(&mut self, mut told: Vec<u32>) {
        let lives = |server: &mut Child| matches!(server.try_wait(), Ok(None));
        // Skip servers that have exited: the id of a reaped process may belong to another process
        // by now.
        told.retain(|pid| self.servers.get_mut(pid).is_some_and(lives));
        for pid in &told {
            send_signal(*pid, Signal::SIGQUIT);
        }

        let give_up = Moment::now() + QUIT_TIMEOUT;
        while told.iter().any(|pid| self.servers.get_mut(pid).is_some_and(lives)) {
            if Moment::now() > give_up {
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        self.end();
    }
}

/// Adapts the environment that `server` inherits. `folder` is its working directory.
fn prepare_environment(command: &mut Command, server: &ServerCommand, folder: &Path) {
    // Remove variables meant for the user's own servers: they would override or contradict the
    // arguments.
    let foreign = ["ETCD_", "PG", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS"];
    for (name, _) in std::env::vars_os() {
        if foreign.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }

    // A JVM needs a UTF-8 locale for non-ASCII paths. Otherwise use `C`, because Redis and
    // PostgreSQL refuse a locale that is not installed.
    let is_ascii = folder.as_os_str().is_ascii() && server.arguments.iter().all(|it| it.is_ascii());
    command.env("LC_ALL", if is_ascii { "C" } else { "C.UTF-8" });
}

fn send_signal(pid: u32, signal: Signal) {
    if let Ok(pid) = i32::try_from(pid) {
        // Fails only if the process has already exited.
        let _ = kill(Pid::from_raw(pid), signal);
    }
}

fn remove(folder: &Path) {
    // The folder may already be gone, and an error could not be reported.
    let _ = std::fs::remove_dir_all(folder);
}

fn failed(error: &io::Error) -> Reply {
    Reply::Failed(error.to_string())
}

fn unknown(pid: u32) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("no managed server has process id {pid}"))
}

/// Describes how a process exited.
pub fn in_words(status: ExitStatus) -> String {
    match (status.code(), status.signal().and_then(|signal| Signal::try_from(signal).ok())) {
        (Some(code), _) => text!("process-exited", count = code),
        (None, Some(signal)) => text!("process-killed", signal),
        (None, None) => text!("process-ended"),
    }
}
