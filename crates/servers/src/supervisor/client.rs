//! The client through which the main lockbench process controls the supervisor, the process that
//! owns the servers and TCP proxies (links) that a run starts.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use proxy::adapter::Adapter;
use proxy::condition::Condition;
use proxy::counts::Counts;
use serde::Serialize;
use text::message::text;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;
use tracing::{debug, info, trace};

use crate::supervisor::protocol::{LinkOrder, LinkSetting, Manners, Reply, Request, ServerCommand};

/// A supervisor that does not reply within this time is considered dead.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);

/// The state of a process that is meant to exit by itself.
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub(crate) enum ProcessOutcome {
    Running,
    /// It exited with code 0.
    Succeeded,
    /// It ended in the way that the text describes.
    Failed(String),
}

/// A running supervisor. When dropped, its standard input closes and it cleans up by itself.
#[derive(Debug)]
pub struct SupervisorLink {
    child: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
    folder: PathBuf,
}

impl SupervisorLink {
    /// Starts a supervisor: `program` is the binary `lockbench`.
    pub async fn start(program: &Path) -> Result<Self> {
        let mut command = Command::new(program);
        command.arg("supervisor").stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child =
            command.stderr(Stdio::null()).spawn().context("could not start the supervisor")?;
        let input = child.stdin.take().context("the supervisor has no standard input")?;
        let output = child.stdout.take().context("the supervisor has no standard output")?;
        let output = BufReader::new(output).lines();

        let mut link = Self { child, input, output, folder: PathBuf::new() };
        match link.reply().await? {
            Reply::Hello(folder) => link.folder = folder,
            Reply::Failed(reason) => bail!("{reason}"),
            other => bail!("the supervisor began with {other:?} instead of a greeting"),
        }

        debug!(pid = link.pid(), directory = %link.folder.display(), "supervisor started");
        Ok(link)
    }

    /// Its private folder, which it removes when it ends.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Its process id, while it runs.
    pub fn pid(&self) -> Option<u32> {
        self.child.id()
    }

    /// Starts a server and returns its process id.
    pub(crate) async fn start_server(
        &mut self,
        command: ServerCommand,
        manners: Manners,
    ) -> Result<u32> {
        let program = command.program.display();
        match self.ask(&Request::Start(command.clone(), manners)).await? {
            Reply::Started(pid) => {
                info!(%program, pid, log = %command.log.display(), "server process started");
                Ok(pid)
            }
            other => bail!("could not start {program}: {other:?}"),
        }
    }

    /// Describes how a server exited; `None` while it is running.
    pub async fn status(&mut self, pid: u32) -> Result<Option<String>> {
        match self.ask(&Request::Status(pid)).await? {
            Reply::Status(status) => Ok(status.inspect(|how| info!(pid, "server process {how}"))),
            other => bail!("the supervisor could not report the state of process {pid}: {other:?}"),
        }
    }

    /// Whether a process is running, has succeeded or has failed.
    #[cfg(any(feature = "mysql", feature = "postgres"))]
    pub(crate) async fn outcome(&mut self, pid: u32) -> Result<ProcessOutcome> {
        match self.ask(&Request::Outcome(pid)).await? {
            Reply::Status(None) => Ok(ProcessOutcome::Running),
            Reply::Done => Ok(ProcessOutcome::Succeeded),
            Reply::Status(Some(how)) => Ok(ProcessOutcome::Failed(how)),
            other => bail!("the supervisor could not report the state of process {pid}: {other:?}"),
        }
    }

    /// Kills a server and waits for it to exit.
    pub async fn stop_server(&mut self, pid: u32) -> Result<()> {
        info!(pid, "killing a server process");
        self.done(&Request::Stop(pid)).await
    }

    /// Opens a link (a TCP proxy to a server) and returns its port on 127.0.0.1.
    pub async fn open_link(&mut self, order: LinkOrder, adapter: Adapter) -> Result<u16> {
        let name = order.name.clone();
        let server = order.server.clone();
        match self.ask(&Request::Open(order, adapter)).await? {
            Reply::Opened(port) => {
                debug!(%name, port, %server, "proxy opened");
                Ok(port)
            }
            other => bail!("could not open a link to {server}: {other:?}"),
        }
    }

    /// Changes the delays and faults that a link injects.
    pub async fn set_link(&mut self, name: &str, condition: Condition) -> Result<()> {
        trace!(%name, ?condition, "setting a proxy");
        self.done(&Request::Set(LinkSetting { name: name.to_owned(), condition })).await
    }

    /// Makes a link refuse new connections, or accept them again.
    pub async fn refuse(&mut self, name: &str, refuse: bool) -> Result<()> {
        self.done(&Request::Refuse(name.to_owned(), refuse)).await
    }

    /// Starts or ends the recording of traffic. Ending it fails if it is incomplete.
    pub async fn record(&mut self, request: &Request) -> Result<()> {
        match self.ask(request).await? {
            Reply::Done => Ok(()),
            Reply::Failed(why) => bail!(text!("stopped-recording-incomplete", why)),
            other => bail!("the supervisor answered {other:?} about a recording"),
        }
    }

    /// The source port of each client of a link, with the source port that the server sees for it.
    pub(crate) async fn source_ports(&mut self, name: &str) -> Result<Vec<(u16, u16)>> {
        match self.ask(&Request::SourcePorts(name.to_owned())).await? {
            Reply::SourcePorts(ports) => Ok(ports),
            other => bail!("the supervisor could not list the connections of {name}: {other:?}"),
        }
    }

    /// The traffic counts of a link.
    pub async fn counts(&mut self, name: &str) -> Result<Counts> {
        match self.ask(&Request::Counts(name.to_owned())).await? {
            Reply::Counts(counts) => Ok(counts),
            other => bail!("the supervisor could not report the traffic on {name}: {other:?}"),
        }
    }

    /// Registers a process to be resumed at shutdown. Call it before pausing the process.
    pub async fn note_stopped(&mut self, pid: u32) -> Result<()> {
        self.done(&Request::Stopped(pid)).await
    }

    /// Records that a paused process was resumed.
    pub async fn note_going_on(&mut self, pid: u32) -> Result<()> {
        self.done(&Request::GoesOn(pid)).await
    }

    /// Shuts the supervisor down and waits for its clean-up. If that fails, kills it, which also
    /// kills its servers, and removes its folder.
    pub async fn end(mut self) {
        info!("stopping the managed servers and proxies");
        if let Err(error) = self.clean_up().await {
            info!("killing the supervisor: {error:#}");
            // The process and its folder may already be gone.
            let _ = self.child.kill().await;
            let _ = std::fs::remove_dir_all(&self.folder);
        }
        debug!("supervisor stopped");
    }

    async fn clean_up(&mut self) -> Result<()> {
        self.done(&Request::End).await?;
        timeout(REPLY_TIMEOUT, self.child.wait())
            .await
            .context("the supervisor did not exit")??;
        Ok(())
    }

    async fn done(&mut self, request: &Request) -> Result<()> {
        match self.ask(request).await? {
            Reply::Done => Ok(()),
            other => bail!("the supervisor answered {other:?} instead of `done`"),
        }
    }

    async fn ask(&mut self, request: &(impl Serialize + Sync)) -> Result<Reply> {
        let mut line = serde_json::to_vec(request)?;
        line.push(b'\n');
        self.input.write_all(&line).await.with_context(|| text!("stopped-supervisor-exited"))?;
        self.reply().await
    }

    async fn reply(&mut self) -> Result<Reply> {
        let Ok(line) = timeout(REPLY_TIMEOUT, self.output.next_line()).await else {
            // Kill it, so that later requests do not wait for the timeout again.
            self.child.start_kill()?;
            bail!(text!("stopped-supervisor-silent"));
        };
        let line = line
            .context("could not read from the supervisor")?
            .with_context(|| text!("stopped-supervisor-exited"))?;
        serde_json::from_str(&line).context("invalid reply from the supervisor")
    }
}
