//! `redis-setnx-expire`: SETNX, then EXPIRE.

use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError, Release};
use crate::probe::Point;
use crate::redis::line::{Line, millis};
use crate::redis::polling::{AcquireArgs, BASE, CLAIMS, PollingStrategy, Wire};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redis-setnx-expire",
    summary: "SETNX then EXPIRE, released by DEL: the historical pattern, with a crash window",
    page: PAGE,
    claims: CLAIMS,
    commands: |_| &["SETNX", "EXPIRE", "PEXPIRE", "DEL"],
    build: |block| PollingStrategy::build(SetnxExpire, block),
    ..BASE
};

const PAGE: &str = "\
The historical pattern from before `SET` had options: two commands with a crash window between them.

**On the wire.** Acquire: `SETNX key owner`, then `EXPIRE key seconds` if it returns 1 (2 round trips, or 1 if the lock is
held). Release: `DEL key` (1 round trip). Leases with fractional seconds use `PEXPIRE key milliseconds`. Waiters poll. The
lease is counted from just before `EXPIRE` is sent, because that command starts the TTL.

**Based on.** Old blog posts and the Redis documentation of `SETNX`, not a specific library.

**Limitations.** A client that crashes between the two commands (the fault point `after-setnx`) leaves a key without expiry,
which blocks all clients until it is deleted manually. If `EXPIRE` is rejected or its reply is lost, the outcome is unknown
and the key may never expire. `DEL` does not check the owner, so an expired holder deletes its successor's lock. No lease
extension, renewal or fairness.
";

#[derive(Clone)]
struct SetnxExpire;

impl Wire for SetnxExpire {
    const POINTS: &'static [Point] = &[Point::AfterSetnx];

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let sent = Moment::now();
        if !line.done(redis::cmd("SETNX").arg(&*args.key).arg(&*args.owner)).await? {
            return Ok(None);
        }
        line.probe.point(Point::AfterSetnx).await;

        let expire_sent = Moment::now();
        // The reply is ignored, as in the historical pattern.
        line.done(&expire(args)).await.map_err(|error| perhaps_held(line, &error))?;

        let mut lease = Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl);
        // The TTL starts when EXPIRE executes, which is no earlier than when it was sent.
        lease.valid_until = expire_sent + args.ttl;
        Ok(Some(lease))
    }

    fn extend(
        &self,
        _line: &Line<'_>,
        _lease: &mut Lease,
        _ttl: Duration,
    ) -> impl Future<Output = Result<Extension, LockError>> {
        std::future::ready(Err(LockError::Unsupported("redis-setnx-expire cannot extend a lease")))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.done(redis::cmd("DEL").arg(&*lease.key)).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}

/// Builds `EXPIRE`, or `PEXPIRE` if the lease is not a whole number of seconds.
fn expire(args: &AcquireArgs) -> redis::Cmd {
    let milliseconds = millis(args.ttl);
    let (name, amount) = match milliseconds % 1000 {
        0 => ("EXPIRE", milliseconds / 1000),
        _ => ("PEXPIRE", milliseconds),
    };
    let mut command = redis::cmd(name);
    command.arg(&*args.key).arg(amount);
    command
}

/// The error for a failed `EXPIRE`. `SETNX` succeeded, so the key exists and may never expire.
fn perhaps_held(line: &Line<'_>, error: &LockError) -> LockError {
    LockError::Lost {
        server: line.link.server().to_owned(),
        reason: format!("the key was set, but setting its expiry failed: {error}"),
    }
}
