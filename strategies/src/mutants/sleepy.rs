//! A lock whose waiters sleep much longer than its declared retry delay.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::lock::{Lease, LeasePolicy, LockError, LockInstance, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::options;
use crate::probe::Probe;
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, PollingOptions, PollingStrategy, Wire, set_nx};
use crate::retry::Retry;
use crate::strategy::{InstanceSetup, Strategy};
use crate::units::Period;

pub(super) static SLEEPY_WAITER: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-sleepy-waiter",
        "sleeps longer than its declared retry delay",
        |block| {
            let mut polling: PollingOptions = options::read(block)?;
            polling.validate()?;
            let options = options::filled(&polling);
            let promised = polling.retry.longest();
            polling.retry = Retry::Fixed(Period(ACTUAL_DELAY));
            let wire = CorrectLock { compare_and_delete: compare_and_delete() };
            Ok(Box::new(Sleepy { inner: PollingStrategy { wire, polling, options }, promised }))
        },
    ),
    shows: "lost-wake-up",
};

/// The actual delay between attempts.
const ACTUAL_DELAY: Duration = Duration::from_millis(900);

struct Sleepy {
    inner: PollingStrategy<CorrectLock>,
    promised: Duration,
}

#[async_trait(?Send)]
impl Strategy for Sleepy {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        self.inner.open(setup, probe).await
    }

    fn options(&self) -> Value {
        self.inner.options()
    }

    fn objects(&self, key: &str) -> Vec<String> {
        self.inner.objects(key)
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(self.promised)
    }
}

/// A correct lock, so that the retry delay is the only defect.
#[derive(Clone)]
struct CorrectLock {
    compare_and_delete: Script,
}

impl Wire for CorrectLock {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        set_nx(line, args).await
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
