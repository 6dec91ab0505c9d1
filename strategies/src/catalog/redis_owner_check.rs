//! `redis-owner-check`: the client compares the owner, then deletes the key in a second command.

use std::time::Duration;

use crate::lock::{Extension, Lease, LockError, Release};
use crate::probe::Point;
use crate::redis::line::Line;
use crate::redis::polling::{AcquireArgs, BASE, CLAIMS, PollingStrategy, Wire, set_nx};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redis-owner-check",
    summary: "SET NX PX, released non-atomically by GET, a client-side comparison and DEL",
    page: PAGE,
    claims: CLAIMS,
    commands: |_| &["SET", "GET", "DEL"],
    build: |block| PollingStrategy::build(OwnerCheck, block),
    ..BASE
};

const PAGE: &str = "\
Checks the owner before releasing, but the result may be stale by the time it deletes the key.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` (1 round trip per attempt). Release: `GET key`, then `DEL key`
if the owner matches (2 round trips, or 1 on a mismatch). Waiters poll.

**Based on.** A common snippet in articles and code bases, not a specific library.

**Limitations.** If the lease expires between `GET` and `DEL` (the fault point `between-get-and-del`), `DEL` removes the next
holder's lock. No lease extension, renewal, fairness or reentrancy.
";

#[derive(Clone)]
struct OwnerCheck;

impl Wire for OwnerCheck {
    const POINTS: &'static [Point] = &[Point::BetweenGetAndDel];

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        set_nx(line, args).await
    }

    fn extend(
        &self,
        _line: &Line<'_>,
        _lease: &mut Lease,
        _ttl: Duration,
    ) -> impl Future<Output = Result<Extension, LockError>> {
        std::future::ready(Err(LockError::Unsupported("redis-owner-check cannot extend a lease")))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let owner: Option<Vec<u8>> = line.link.query(redis::cmd("GET").arg(&*lease.key)).await?;
        if owner.as_deref() != Some(lease.owner.as_bytes()) {
            return Ok(Release::NotHeld);
        }
        line.probe.point(Point::BetweenGetAndDel).await;
        let removed = line.done(redis::cmd("DEL").arg(&*lease.key)).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
