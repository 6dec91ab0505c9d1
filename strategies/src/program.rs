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
    Embedded(Package, String),
    /// A command with its arguments, and how long it may take to start.
    Command(Vec<String>, Duration),
}

/// A library with an embedded driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Package {
    /// Redisson, for Java.
    Redisson,
    /// Apache Curator, for Java.
    Curator,
    /// Spring Integration's `RedisLockRegistry`, for Java.
    Spring,
    /// redsync, for Go.
    Redsync,
    /// redis-py, for Python.
    RedisPy,
    /// redlock, for Node.js.
    Redlock,
    /// redis-semaphore, for Node.js.
    RedisSemaphore,
}

impl Package {
    /// A name that is safe in a path.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Redisson => "redisson",
            Self::Curator => "curator",
            Self::Spring => "spring",
            Self::Redsync => "redsync",
            Self::RedisPy => "redis-py",
            Self::Redlock => "redlock",
            Self::RedisSemaphore => "redis-semaphore",
        }
    }
}

/// The major and minor number of a library's `version`.
pub fn series(version: &str) -> (u32, u32) {
    let mut numbers = version.split('.').map(|it| it.parse().unwrap_or(0));
    (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0))
}

/// A driver, and what its lock does with the chosen options.
#[derive(Debug, Clone, PartialEq, Eq)]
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
    /// If the lock makes only one attempt: the pause between the attempts that lockbench asks for.
    pub poll_interval: Option<Duration>,
    /// What every lease must be a multiple of.
    pub lease_unit: Duration,
    /// Whether all clients of a process use the connection that its first client opened.
    pub one_connection: bool,
    /// Whether the lease of a key is one setting, which all its clients must share.
    pub one_lease: bool,
}

impl Driver {
    /// The command of a user's own driver, and how long it may take to start.
    pub fn command(&self) -> Option<(&[String], Duration)> {
        match &self.program {
            Program::Command(words, limit) => Some((words, *limit)),
            Program::Embedded(..) => None,
        }
    }

    /// The library of an embedded driver, and its exact version.
    pub fn package(&self) -> Option<(Package, &str)> {
        match &self.program {
            Program::Embedded(package, version) => Some((*package, version)),
            Program::Command(..) => None,
        }
    }

    /// Whether it may run on a JVM. A command does not show whether it starts one.
    pub fn may_run_on_jvm(&self) -> bool {
        self.package().is_none_or(|(package, _)| {
            matches!(package, Package::Redisson | Package::Curator | Package::Spring)
        })
    }

    /// Whether this is the embedded driver of `package`.
    pub fn runs(&self, package: Package) -> bool {
        self.package().is_some_and(|(embedded, _)| embedded == package)
    }

    /// The shortest lease that the lock accepts and that lasts at least for `lease`.
    pub fn whole_lease(&self, lease: Duration) -> Duration {
        let units = lease.as_nanos().div_ceil(self.lease_unit.as_nanos().max(1));
        self.lease_unit.saturating_mul(units.try_into().unwrap_or(u32::MAX))
    }

    pub(crate) fn embedded(package: Package, version: &str) -> Self {
        Self::of(Program::Embedded(package, version.to_owned()))
    }

    pub(crate) const fn of(program: Program) -> Self {
        Self {
            program,
            tokens: false,
            renews: true,
            verifies_release: true,
            no_leak: true,
            env: BTreeMap::new(),
            config: None,
            poll_interval: None,
            lease_unit: Duration::from_millis(1),
            one_connection: false,
            one_lease: false,
        }
    }
}
