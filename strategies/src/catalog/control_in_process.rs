//! `control-in-process`: a fair lock per key in the memory of one process. It is a control: a lock
//! known to be correct, in which the checkers must find no violations.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::keyed_lock::{self, Held};
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Mode, Modes, Release,
};
use crate::options::{self, NoOptions};
use crate::probe::Probe;
use crate::strategy::{Claims, Entry, InstanceSetup, Role, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "control-in-process",
    summary: "control: a fair in-memory lock within one process; must pass",
    page: PAGE,
    role: Role::Control { guilty: false },
    claims: Claims {
        mutual_exclusion: true,
        no_leak: true,
        fifo: true,
        no_starvation: true,
        wake_up: true,
        tokens: false,
    },
    renews: true,
    one_process: true,
    build: |block| {
        options::read::<NoOptions>(block)?;
        Ok(Box::new(InProcess { local: false }))
    },
    ..BASE
};

const PAGE: &str = "\
A control that must show no violations: one in-memory lock per key, shared by all instances in the process. It supports
exclusive (re-entrant), shared and semaphore modes. A release hands the lock to the longest waiter, and new clients queue
behind. Dropping a client releases its locks. The lock never expires, so any lease policy is accepted.

**On the wire.** Nothing.

**Limitations.** No exclusion between processes, so it runs only when one agent generates all the load.
";

pub(super) struct InProcess {
    /// Whether each instance has its own locks.
    pub(super) local: bool,
}

#[async_trait(?Send)]
impl Strategy for InProcess {
    async fn open(
        &self,
        setup: &InstanceSetup,
        _probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        Ok(Box::new(InProcessInstance { identity: Rc::clone(&setup.identity), local: self.local }))
    }

    fn options(&self) -> Value {
        options::filled(&NoOptions {})
    }

    fn modes(&self) -> Modes {
        Modes::ALL
    }

    fn objects(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// Locks never expire. A release hands the lock directly to the next waiter.
    fn lapses(&self) -> bool {
        false
    }

    fn is_local(&self) -> bool {
        self.local
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(Duration::ZERO)
    }
}

struct InProcessInstance {
    identity: Rc<str>,
    local: bool,
}

#[async_trait(?Send)]
impl LockInstance for InProcessInstance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let owner_prefix = format!("{}:{worker}", self.identity);
        let scope = self.local.then(|| Rc::clone(&self.identity));
        Ok(Box::new(InProcessClient { scope, owner_prefix, acquisitions: 0, held: Vec::new() }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

/// Dropping the client releases its locks. A re-entered lock is released with its last hold.
struct InProcessClient {
    /// The instance to which its locks are local, if they are.
    scope: Option<Rc<str>>,
    owner_prefix: String,
    acquisitions: u64,
    held: Vec<Hold>,
}

/// One acquisition. Those of a re-entered lock share `lock`.
struct Hold {
    owner: Rc<str>,
    lock: Rc<Held>,
}

#[async_trait(?Send)]
impl LockClient for InProcessClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        let sent = Moment::now();
        let scoped = |scope| format!("{scope}/{}", request.key).into();
        let key = self.scope.as_ref().map_or_else(|| Rc::clone(&request.key), scoped);

        let lock = if request.mode == Mode::Exclusive
            && let Some(outer) = self.held.iter().find(|hold| hold.lock.is_exclusive(&key))
        {
            Rc::clone(&outer.lock)
        } else {
            match keyed_lock::lock(&key, request.mode, request.patience).await {
                Some(lock) => Rc::new(lock),
                None => return Ok(Acquisition::Denied),
            }
        };

        self.acquisitions += 1;
        let owner: Rc<str> = format!("{}:{}", self.owner_prefix, self.acquisitions).into();
        self.held.push(Hold { owner: Rc::clone(&owner), lock });
        Ok(Acquisition::Granted(Lease::endless(Rc::clone(&request.key), owner, sent)))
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
