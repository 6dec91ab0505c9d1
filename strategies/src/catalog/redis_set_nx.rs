//! `redis-set-nx`: one SET with NX and PX, and a plain DEL.

use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError, Release};
use crate::redis::line::{Line, millis};
use crate::redis::polling::{AcquireArgs, BASE, CLAIMS, PollingStrategy, Wire, set_nx};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redis-set-nx",
    summary: "SET NX PX, released by a plain DEL without an owner check",
    page: PAGE,
    claims: CLAIMS,
    commands: |_| &["SET", "DEL"],
    build: |block| PollingStrategy::build(SetNx, block),
    ..BASE
};

const PAGE: &str = "\
An atomic acquire with an unchecked release.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` (1 round trip per attempt). Release: `DEL key` (1 round trip).
Extend: `SET key owner XX PX milliseconds` (1 round trip). Waiters poll.

**Based on.** ShedLock's Redis provider (7.9.1-SNAPSHOT, `2495b140`) with `safeUpdate` off, its default, which releases and
extends without checking the owner. Its key prefix and its host-and-time value are not reproduced.

**Limitations.** After a crash the lock expires with its lease. However, a holder whose lease has expired deletes its
successor's lock, so a third client can overlap with the second. Likewise, `extend` can prolong and overwrite another
client's lock, and a successful `release` may have removed one. No renewal, fairness or reentrancy.
";

#[derive(Clone)]
struct SetNx;

impl Wire for SetNx {
    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        set_nx(line, args).await
    }

    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        ttl: Duration,
    ) -> Result<Extension, LockError> {
        let sent = Moment::now();
        let mut command = redis::cmd("SET");
        command.arg(&*lease.key).arg(&*lease.owner).arg("XX").arg("PX").arg(millis(ttl));
        if !line.set(&command).await? {
            return Ok(Extension::Gone);
        }
        lease.valid_until = sent + ttl;
        Ok(Extension::Extended)
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.done(redis::cmd("DEL").arg(&*lease.key)).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
