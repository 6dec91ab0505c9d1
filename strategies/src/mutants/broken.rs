//! Locks with a broken acquire, which succeeds while another client holds the lock.

use redis::Value;

use crate::clock::Moment;
use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, millis};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire};

pub(super) static IGNORES_NX: Mutant = Mutant {
    entry: mutant_entry("mutant-ignores-nx", "SET without NX: every acquire succeeds", |block| {
        PollingStrategy::build(Broken::new(AcquireDefect::IgnoresNx), block)
    }),
    shows: "mutual-exclusion",
};

pub(super) static GET_THEN_SET: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-get-then-set",
        "checks that the key is absent, then sets it non-atomically",
        |block| PollingStrategy::build(Broken::new(AcquireDefect::GetThenSet), block),
    ),
    shows: "mutual-exclusion",
};

pub(super) static REENTRANT_FOR_ALL: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-reentrant-for-all",
        "treats any client's acquire as a re-entry",
        |block| PollingStrategy::build(Broken::new(AcquireDefect::CountsEveryone), block),
    ),
    shows: "mutual-exclusion",
};

pub(super) static LEASE_TOO_SHORT: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-lease-too-short",
        "passes seconds where milliseconds are expected",
        |block| PollingStrategy::build(Broken::new(AcquireDefect::SecondsAsMillis), block),
    ),
    shows: "mutual-exclusion",
};

#[derive(Debug, Clone, Copy)]
enum AcquireDefect {
    IgnoresNx,
    GetThenSet,
    CountsEveryone,
    SecondsAsMillis,
}

/// A lock with a correct release and a defective acquire.
#[derive(Clone)]
struct Broken {
    defect: AcquireDefect,
    compare_and_delete: Script,
}

impl Broken {
    fn new(defect: AcquireDefect) -> Self {
        Self { defect, compare_and_delete: compare_and_delete() }
    }
}

impl Wire for Broken {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let sent = Moment::now();
        let mut command = redis::cmd("SET");
        command.arg(&*args.key).arg(&*args.owner);
        let won = match self.defect {
            AcquireDefect::IgnoresNx => line.set(command.arg("PX").arg(millis(args.ttl))).await?,
            AcquireDefect::GetThenSet => {
                let held: Value = line.link.query(redis::cmd("GET").arg(&*args.key)).await?;
                held == Value::Nil && line.set(command.arg("PX").arg(millis(args.ttl))).await?
            }
            AcquireDefect::CountsEveryone => {
                let _: Value = line.link.query(redis::cmd("INCR").arg(&*args.key)).await?;
                let mut expire = redis::cmd("PEXPIRE");
                line.done(expire.arg(&*args.key).arg(millis(args.ttl))).await?
            }
            AcquireDefect::SecondsAsMillis => {
                line.set(command.arg("NX").arg("PX").arg(args.ttl.as_secs().max(1))).await?
            }
        };
        Ok(won.then(|| Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl)))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        if let AcquireDefect::CountsEveryone = self.defect {
            let left: i64 = line.link.query(redis::cmd("DECR").arg(&*lease.key)).await?;
            if left <= 0 {
                line.done(redis::cmd("DEL").arg(&*lease.key)).await?;
            }
            return Ok(Release::Unverified);
        }
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
