//! How many scripts and cases run at once. They mostly wait for leases to end, but opening a client
//! can take much CPU time, and a busy machine makes them miss their timing.

use std::convert::Infallible;
use std::future::pending;
use std::ops::RangeInclusive;
use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::sleep;
use trials::trial::host_cpu::HostCpu;

use crate::checks::check::Phase;
use crate::rig::subject::Subject;

const USUAL: usize = 12;
/// The limit on an idle machine. An external server may not take that many connections.
const MOST: usize = 48;
/// The limit if each client needs a process of its own.
const ISOLATED: usize = 4;

/// Places are added below this use of the CPUs, and removed above it.
const BUSY_PERCENT: RangeInclusive<u64> = 50..=80;
const PERIOD: Duration = Duration::from_millis(125);

pub(super) struct Places {
    free: Semaphore,
    count: RangeInclusive<usize>,
}

impl Places {
    pub(super) fn of(subject: &Subject<'_>, phase: Phase) -> Self {
        let count = match phase {
            Phase::First | Phase::Alone => 1..=1,
            Phase::Together if subject.isolates.get() => ISOLATED..=ISOLATED,
            Phase::Together if subject.is_managed() && !subject.has_table() => USUAL..=MOST,
            Phase::Together => USUAL..=USUAL,
        };
        Self { free: Semaphore::new(*count.start()), count }
    }

    pub(super) const fn most(&self) -> usize {
        *self.count.end()
    }

    pub(super) async fn take(&self) -> SemaphorePermit<'_> {
        self.free.acquire().await.expect("the semaphore is never closed")
    }

    /// Adds places while all are taken and the machine is idle, and removes them while it is busy.
    pub(super) async fn follow_load(&self) -> Infallible {
        let mut count = *self.count.start();
        if count == self.most() {
            pending::<()>().await;
        }

        loop {
            let before = HostCpu::now();
            sleep(PERIOD).await;
            let Some(busy) = HostCpu::now().percent_since(before) else { continue };

            let is_full = self.free.available_permits() == 0;
            if busy < *BUSY_PERCENT.start() && is_full && count < self.most() {
                self.free.add_permits(1);
                count += 1;
            } else if busy > *BUSY_PERCENT.end() && count > *self.count.start() {
                self.take().await.forget();
                count -= 1;
            }
        }
    }
}
