//! `control-flock`: flock(2) on one file per key, across the processes of a host. It is a control:
//! a lock known to be correct, in which the checkers must find no violations.

use std::fs::{File, OpenOptions};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use nix::errno::Errno;
use nix::fcntl::{Flock, FlockArg};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Mode, Release,
};
use crate::options;
use crate::probe::Probe;
use crate::retry::{Pauses, Retry, sleep_before_retry};
use crate::strategy::{Claims, Entry, InstanceSetup, Role, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "control-flock",
    summary: "control: flock(2) on one file per key, across processes; must pass",
    page: PAGE,
    role: Role::Control { guilty: false },
    claims: Claims {
        mutual_exclusion: true,
        no_leak: true,
        fifo: false,
        no_starvation: false,
        wake_up: true,
        tokens: false,
    },
    renews: true,
    schema: options::schema::<FlockOptions>,
    build: |block| {
        let options: FlockOptions = options::read(block)?;
        options.retry.validate("retry")?;
        Ok(Box::new(FlockStrategy { options }))
    },
    ..BASE
};

const PAGE: &str = "\
A control that must show no violations across all processes of a host: `flock(2)` on one file per key in a private directory.
Waiters poll without blocking their thread. The kernel releases the lock of a process that dies. The lock never expires, so
any lease policy is accepted. The files are removed with the directory after the trial.

**On the wire.** Nothing. Each attempt makes one `open` and one `flock` system call, and each release one `close`.

**Limitations.** No exclusion between hosts, and no fairness.
";

/// Options of `control-flock`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct FlockOptions {
    /// Delay between attempts.
    retry: Retry,
}

impl Default for FlockOptions {
    fn default() -> Self {
        Self { retry: Retry::Fixed(Period::millis(1)) }
    }
}

struct FlockStrategy {
    options: FlockOptions,
}

#[async_trait(?Send)]
impl Strategy for FlockStrategy {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let folder = setup.endpoints.folder.clone();
        let folder = folder
            .ok_or(LockError::Unsupported("no directory is configured for the lock files"))?;
        Ok(Box::new(FlockInstance {
            probe,
            folder: folder.into(),
            identity: Rc::clone(&setup.identity),
            seed: setup.seed,
            retry: self.options.retry,
        }))
    }

    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn objects(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    fn lapses(&self) -> bool {
        false
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(self.options.retry.longest())
    }
}

struct FlockInstance {
    probe: Rc<dyn Probe>,
    folder: Rc<Path>,
    identity: Rc<str>,
    seed: u64,
    retry: Retry,
}

#[async_trait(?Send)]
impl LockInstance for FlockInstance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(FlockClient {
            folder: Rc::clone(&self.folder),
            owner_prefix: format!("{}:{worker}", self.identity),
            acquisitions: 0,
            pauses: Pauses::new(self.retry, self.seed, worker),
            probe: Rc::clone(&self.probe),
            held: Vec::new(),
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

/// Closing a file releases its lock, so dropping this client or killing its process releases all of
/// them.
struct FlockClient {
    folder: Rc<Path>,
    owner_prefix: String,
    acquisitions: u64,
    pauses: Pauses,
    probe: Rc<dyn Probe>,
    held: Vec<Hold>,
}

/// One acquisition. Dropping it releases the lock.
struct Hold {
    owner: Rc<str>,
    _lock: Flock<File>,
}

impl FlockClient {
    fn failed(&self, reason: &dyn std::fmt::Display) -> LockError {
        LockError::Unreachable {
            server: self.folder.display().to_string(),
            reason: reason.to_string(),
        }
    }

    /// Opens a new file for each acquire: a lock belongs to an open file, so workers must not share
    /// one.
    fn open(&self, key: &str) -> Result<File, LockError> {
        let path = file_of(&self.folder, key);
        let opened = OpenOptions::new().create(true).truncate(false).write(true).open(path);
        opened.map_err(|error| self.failed(&error))
    }

    fn granted(&mut self, key: &Rc<str>, lock: Flock<File>, sent: Moment) -> Acquisition {
        self.acquisitions += 1;
        let owner: Rc<str> = format!("{}:{}", self.owner_prefix, self.acquisitions).into();
        self.held.push(Hold { owner: Rc::clone(&owner), _lock: lock });
        Acquisition::Granted(Lease::endless(Rc::clone(key), owner, sent))
    }
}

#[async_trait(?Send)]
impl LockClient for FlockClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        if request.mode != Mode::Exclusive {
            return Err(LockError::Unsupported(
                "this lock is exclusive: it supports neither shared mode nor permits",
            ));
        }

        let began = Moment::now();
        let mut file = self.open(&request.key)?;
        for tries in 0.. {
            let sent = Moment::now();
            // Must not block: all workers of the instance share this thread.
            file = match Flock::lock(file, FlockArg::LockExclusiveNonblock) {
                Ok(lock) => return Ok(self.granted(&request.key, lock, sent)),
                Err((file, Errno::EWOULDBLOCK | Errno::EINTR)) => file,
                Err((_, error)) => return Err(self.failed(&error)),
            };
            match self.pauses.next(tries, began, request.patience) {
                Some(pause) => sleep_before_retry(pause, &*self.probe).await,
                None => break,
            }
        }
        Ok(Acquisition::Denied)
    }

    async fn extend(&mut self, lease: &mut Lease, _ttl: Duration) -> Result<Extension, LockError> {
        let is_held = self.held.iter().any(|hold| hold.owner == lease.owner);
        Ok(if is_held { Extension::Extended } else { Extension::Gone })
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let Some(place) = self.held.iter().position(|hold| hold.owner == lease.owner) else {
            return Ok(Release::NotHeld);
        };
        self.held.swap_remove(place);
        Ok(Release::Removed)
    }
}

/// Returns the lock file of `key`. Bytes other than letters, digits, `-` and `_` are
/// percent-encoded.
fn file_of(folder: &Path, key: &str) -> PathBuf {
    use std::fmt::Write;

    let mut name = String::with_capacity(key.len() + 5);
    for byte in key.as_bytes() {
        if byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_') {
            name.push(char::from(*byte));
        } else {
            write!(name, "%{byte:02x}").expect("writing to a string cannot fail");
        }
    }
    folder.join(name + ".lock")
}
