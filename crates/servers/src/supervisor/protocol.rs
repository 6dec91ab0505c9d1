//! The messages between the main lockbench process and the supervisor, the process that owns the
//! servers and proxies that a run starts: JSON lines, with one reply to each request.

use std::collections::BTreeMap;
use std::path::PathBuf;

use proxy::adapter::Adapter;
use proxy::condition::Condition;
use proxy::counts::Counts;
use proxy::tap::decoding::Decoding;
use serde::{Deserialize, Serialize};

/// A line to the supervisor. One holds secrets, so this type does not implement `Debug`.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    /// Start a server.
    Start(ServerCommand, Manners),
    /// Report whether this server is running.
    Status(u32),
    /// Reply `Done` if this process has exited with code 0, and its `Status` otherwise.
    Outcome(u32),
    /// Kill this server and wait for it to exit.
    Stop(u32),
    /// Open a link (a TCP proxy) to a server.
    Open(LinkOrder, Adapter),
    /// Make this link refuse new connections, or accept them again.
    Refuse(String, bool),
    /// List the connections of this link.
    SourcePorts(String),
    /// Change the condition of a link: the delays and faults that it injects.
    Set(LinkSetting),
    /// Report the traffic counts of this link.
    Counts(String),
    /// Write the traffic of the new connections of some links to a file.
    Record {
        /// The file.
        path: PathBuf,
        /// What is masked in it.
        secrets: Vec<String>,
        /// The links.
        links: Vec<RecordedLink>,
    },
    /// Close the file of the current recording.
    EndRecording,
    /// This process is about to be paused (SIGSTOP). Resume it at shutdown if it is still paused.
    Stopped(u32),
    /// This process was resumed.
    GoesOn(u32),
    /// Resume paused processes, stop all links and servers, remove their folders, and exit.
    End,
}

/// The name of a link, how a recording names its two ends, and its protocol.
#[derive(Serialize, Deserialize)]
pub struct RecordedLink {
    pub name: String,
    pub client: String,
    pub server: String,
    pub decoding: Decoding,
}

/// A server to start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerCommand {
    /// Its working directory, relative to the supervisor's private folder. Created if missing.
    pub folder: String,
    /// The program.
    pub program: PathBuf,
    /// Its arguments. They must not contain secrets, because every user of the machine can see
    /// them.
    pub arguments: Vec<String>,
    /// Additional environment variables. They must not contain secrets either.
    pub environment: BTreeMap<String, PathBuf>,
    /// The file to which its output is appended.
    pub log: PathBuf,
}

/// How to run and stop a server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manners {
    /// The user to run it as, if not the current one. Requires root.
    pub account: Option<Account>,
    /// The signal that it gets before it is killed.
    pub farewell: Farewell,
}

/// A user of this host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The user id.
    pub user: u32,
    /// The group id.
    pub group: u32,
}

/// The signal that a server gets before it is killed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Farewell {
    /// No signal: killing it leaks nothing.
    #[default]
    None,
    /// SIGQUIT, because SIGKILL would leak its child processes or shared memory.
    Quit,
}

/// A link to open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkOrder {
    /// Its unique name.
    pub name: String,
    /// Host and port of the upstream server.
    pub server: String,
    /// Seed of its jitter.
    pub seed: u64,
    /// Its initial condition.
    pub condition: Condition,
}

/// A new condition for a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkSetting {
    /// The name of the link.
    pub name: String,
    /// The new condition.
    pub condition: Condition,
}

/// A line from the supervisor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// The greeting, sent on start-up, with the supervisor's private folder.
    Hello(PathBuf),
    /// The server was started and has this process id.
    Started(u32),
    /// The link accepts connections on this port of 127.0.0.1.
    Opened(u16),
    /// The traffic counts of the link.
    Counts(Counts),
    /// The source port of each client, with the source port that the server sees for it.
    SourcePorts(Vec<(u16, u16)>),
    /// A description of how the server exited; `None` while it is running.
    Status(Option<String>),
    /// The request succeeded.
    Done,
    /// The request failed for this reason.
    Failed(String),
}
