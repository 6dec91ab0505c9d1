//! `no-lock`: the lock-free baseline, in which the resource protects itself with compare-and-set or
//! an atomic operation.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::options::{self, NoOptions};
use crate::probe::Probe;
use crate::strategy::{Claims, Entry, InstanceSetup, OptionError, Role, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "no-lock",
    summary: "no lock: only the guard (cas or atomic) protects the resource",
    page: PAGE,
    role: Role::NoLock,
    claims: Claims::NONE,
    renews: true,
    build,
    ..BASE
};

const PAGE: &str = "\
Every acquire succeeds immediately, in memory, and a release does nothing.

This is the lock-free baseline. With the guard `cas`, the resource is updated by compare-and-set with retries; with `atomic`,
the whole operation is one atomic step on the server. If that is as fast and as safe, you do not need the lock.

**On the wire.** Nothing.

**Limitations.** No guarantees of its own. It requires `cas` or `atomic`, because without a guard it would equal
`control-none`.
";

/// Builds the strategy, which accepts no options.
pub(super) fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    options::read::<NoOptions>(block)?;
    Ok(Box::new(NoLock))
}

struct NoLock;

#[async_trait(?Send)]
impl Strategy for NoLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        _probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        Ok(Box::new(NoLockInstance { identity: Rc::clone(&setup.identity) }))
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

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        None
    }
}

struct NoLockInstance {
    identity: Rc<str>,
}

#[async_trait(?Send)]
impl LockInstance for NoLockInstance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(NoLockClient { name: format!("{}:{worker}", self.identity).into() }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

struct NoLockClient {
    /// The owner value of every lease. It need not be unique, because owners are never compared.
    name: Rc<str>,
}

#[async_trait(?Send)]
impl LockClient for NoLockClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        let owner = Rc::clone(&self.name);
        let lease = Lease::endless(Rc::clone(&request.key), owner, Moment::BEGINNING);
        Ok(Acquisition::Granted(lease))
    }

    async fn extend(&mut self, _lease: &mut Lease, _ttl: Duration) -> Result<Extension, LockError> {
        Ok(Extension::Extended)
    }

    async fn release(&mut self, _lease: Lease) -> Result<Release, LockError> {
        Ok(Release::Unverified)
    }
}
