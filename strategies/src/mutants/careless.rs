//! Locks with a broken release, which can delete another client's lock.

use std::time::Duration;

use tokio::time::sleep;

use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire, set_nx};

pub(super) static PLAIN_DEL: Mutant = Mutant {
    entry: mutant_entry("mutant-plain-del", "releases with DEL, without an owner check", |block| {
        PollingStrategy::build(Careless::new(ReleaseDefect::PlainDel), block)
    }),
    shows: "non-owner-release",
};

pub(super) static SHARED_OWNER: Mutant = Mutant {
    entry: mutant_entry("mutant-shared-owner", "all clients use the same owner value", |block| {
        PollingStrategy::build(Careless::new(ReleaseDefect::SharedOwner), block)
    }),
    shows: "non-owner-release",
};

pub(super) static GET_THEN_DEL: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-get-then-del",
        "compares the owner, pauses, and deletes",
        |block| PollingStrategy::build(Careless::new(ReleaseDefect::GetThenDel), block),
    ),
    // The release starts before the successor acquires, so the checker cannot prove a release by a
    // non-owner, only its consequence: a third client overlaps with the second.
    shows: "mutual-exclusion",
};

/// The delay between `GET` and `DEL`, longer than the rest of the lease.
const DELETE_DELAY: Duration = Duration::from_millis(25);

#[derive(Debug, Clone, Copy)]
enum ReleaseDefect {
    PlainDel,
    SharedOwner,
    GetThenDel,
}

/// A lock with a correct acquire and a defective release.
#[derive(Clone)]
struct Careless {
    defect: ReleaseDefect,
    compare_and_delete: Script,
}

impl Careless {
    fn new(defect: ReleaseDefect) -> Self {
        Self { defect, compare_and_delete: compare_and_delete() }
    }
}

impl Wire for Careless {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        if let ReleaseDefect::SharedOwner = self.defect {
            let shared = AcquireArgs { key: args.key.clone(), owner: "me".into(), ..*args };
            return set_nx(line, &shared).await;
        }
        set_nx(line, args).await
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let delete = || redis::cmd("DEL").arg(&*lease.key).to_owned();
        let removed = match self.defect {
            ReleaseDefect::PlainDel => line.done(&delete()).await?,
            ReleaseDefect::SharedOwner => line.run(&self.compare_and_delete, lease, &[]).await?,
            ReleaseDefect::GetThenDel => {
                let owner: Option<Vec<u8>> =
                    line.link.query(redis::cmd("GET").arg(&*lease.key)).await?;
                let is_owner = owner.as_deref() == Some(lease.owner.as_bytes());
                sleep(DELETE_DELAY).await;
                is_owner && line.done(&delete()).await?
            }
        };
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
