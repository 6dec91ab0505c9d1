//! Describes a driver, the separate process that runs a real lock library, so that the runner can
//! build and start it.

use std::collections::BTreeMap;
use std::time::Duration;

/// How long a closing instance waits for the driver before treating it as hung. For the `close`
/// request, this time counts from the request. For a cancelled call that is still unanswered, it
/// counts from the end of the acquire timeout.
pub const GRACE: Duration = Duration::from_secs(10);

/// How a driver is obtained.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Program {
    /// A driver whose source is embedded in lockbench, built against this version of its library.
    /// The version has been checked to name one exact release.
    Library(Library, String),
    /// A command with its arguments, and how long it may take to start.
    Command(Vec<String>, Duration),
}

/// A library with an embedded driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Library {
    /// Redisson, for Java.
    Redisson,
    /// Apache Curator, for Java.
    Curator,
    /// redsync, for Go.
    Redsync,
    /// redis-py, for Python.
    RedisPy,
}

/// A driver, and what its lock does with the chosen options.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent properties")]
pub struct Driver {
    /// How it is obtained.
    pub program: Program,
    /// Whether acquisitions carry fencing tokens.
    pub tokens: bool,
    /// Whether the library can renew the lease of a held lock.
    pub renews: bool,
    /// Whether a release reports if the lock was still held.
    pub verifies_release: bool,
    /// Whether an abandoned lock must expire, so that leaks can be checked.
    pub no_leak: bool,
    /// Its additional environment variables. The runner expands `${NAME}` in their values.
    pub env: BTreeMap<String, String>,
    /// The path of the library's configuration file.
    pub config: Option<String>,
}

impl Driver {
    pub(crate) const fn of(program: Program) -> Self {
        Self {
            program,
            tokens: false,
            renews: true,
            verifies_release: true,
            no_leak: true,
            env: BTreeMap::new(),
            config: None,
        }
    }
}
