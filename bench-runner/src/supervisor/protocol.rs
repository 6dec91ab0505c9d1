//! What the controller and its supervisor say to each other, as JSON lines: one reply to each request.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::proxy::adapter::Adapter;
use crate::proxy::condition::Condition;
use crate::proxy::counts::Counts;

/// A line to the supervisor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    /// Start a server.
    Start(ServerCommand),
    /// Start a server with manners of its own.
    StartWith(ServerCommand, Manners),
    /// Is this server still there?
    Status(u32),
    /// Kill this server and wait for its end.
    Stop(u32),
    /// Open a link to a server.
    Open(LinkOrder),
    /// Open a link with protocol-specific settings.
    OpenWith(LinkOrder, Adapter),
    /// Make this link refuse new connections, or accept them again.
    Refuse(String, bool),
    /// List the connections of this link.
    SourcePorts(String),
    /// Change what a link does.
    Set(LinkSetting),
    /// What has come through this link?
    Counts(String),
    /// This process is about to be stopped (SIGSTOP): let it go on when all ends, unless it has gone on before.
    Stopped(u32),
    /// This process goes on.
    GoesOn(u32),
    /// Let stopped processes go on, end all links and servers, remove their folders, and exit.
    End,
}

/// A server to start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerCommand {
    /// Its folder below the supervisor's private one, created if it is not there; also its working directory.
    pub folder: String,
    /// The program.
    pub program: PathBuf,
    /// Its arguments; no secrets, every user of the machine can see them.
    pub arguments: Vec<String>,
    /// What is added to its environment; no secrets either.
    pub environment: BTreeMap<String, PathBuf>,
    /// Where its output goes; appended to.
    pub log: PathBuf,
}

/// What is different about a server that is not simply started and killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manners {
    /// Who runs it, if not whoever runs us; only root can choose.
    pub account: Option<Account>,
    /// What it is told before it is killed.
    pub farewell: Farewell,
}

/// A user of this host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Number of the user.
    pub user: u32,
    /// Number of the user's group.
    pub group: u32,
}

/// What a server is told before it is killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Farewell {
    /// Nothing: it leaves nothing behind.
    None,
    /// To quit at once (SIGQUIT), because it has children or memory that outlive a killed one.
    Quit,
}

/// A link to open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkOrder {
    /// Its name; each names one link.
    pub name: String,
    /// Host and port of the server that it leads to.
    pub server: String,
    /// Seed of its jitter.
    pub seed: u64,
    /// What it does at first.
    pub condition: Condition,
}

/// What a link is to do from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkSetting {
    /// Its name.
    pub name: String,
    /// What it does.
    pub condition: Condition,
}

/// A line from the supervisor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// The first line, unasked: it is there, and this is its private folder.
    Hello(PathBuf),
    /// The server was started and has this process id.
    Started(u32),
    /// The link is open and takes connections at this port of 127.0.0.1.
    Opened(u16),
    /// What has come through the link.
    Counts(Counts),
    /// The source port of each client, with the source port that the server sees for it.
    SourcePorts(Vec<(u16, u16)>),
    /// `None` while the server runs; otherwise how it ended, in words.
    Status(Option<String>),
    /// Done.
    Done,
    /// Not done, and why.
    Failed(String),
}
