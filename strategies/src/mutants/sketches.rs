//! Locks as published in articles, including their commonly copied mistakes.

use std::time::Duration;

use tokio::time::sleep;

use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire, set_nx};

pub(super) static OWNER_NOT_RETURNED: Mutant = Mutant {
    entry: mutant_entry(
        "sketch-never-tells-its-value",
        "does not return its unique owner value, so the lock cannot be released",
        |block| PollingStrategy::build(Sketch::new(Defect::OwnerNotReturned), block),
    ),
    shows: "lost-wake-up",
};

pub(super) static RELEASES_ANYWAY: Mutant = Mutant {
    entry: mutant_entry(
        "sketch-releases-anyway",
        "unlocks in `finally` even if the acquire failed",
        |block| PollingStrategy::build(Sketch::new(Defect::ReleasesAnyway), block),
    ),
    shows: "mutual-exclusion",
};

pub(super) static HELD_BY_ME_THEN_UNLOCK: Mutant = Mutant {
    entry: mutant_entry(
        "sketch-held-by-me-then-unlock",
        "checks ownership, then unlocks: check-then-act with an extra round trip",
        |block| PollingStrategy::build(Sketch::new(Defect::ChecksThenUnlocks), block),
    ),
    shows: "mutual-exclusion",
};

/// A simulated pause between two statements, as caused by garbage collection or a busy CPU.
const PAUSE: Duration = Duration::from_millis(25);

#[derive(Debug, Clone, Copy)]
enum Defect {
    OwnerNotReturned,
    ReleasesAnyway,
    ChecksThenUnlocks,
}

#[derive(Clone)]
struct Sketch {
    defect: Defect,
    compare_and_delete: Script,
}

impl Sketch {
    fn new(defect: Defect) -> Self {
        Self { defect, compare_and_delete: compare_and_delete() }
    }
}

impl Wire for Sketch {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let taken = set_nx(line, args).await?;
        match (self.defect, taken) {
            (Defect::OwnerNotReturned, Some(mut lease)) => {
                lease.owner = "null".into();
                Ok(Some(lease))
            }
            (Defect::ReleasesAnyway, None) => {
                line.done(redis::cmd("DEL").arg(&*args.key)).await?;
                Ok(None)
            }
            (_, taken) => Ok(taken),
        }
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = match self.defect {
            Defect::OwnerNotReturned => line.run(&self.compare_and_delete, lease, &[]).await?,
            Defect::ReleasesAnyway => line.done(redis::cmd("DEL").arg(&*lease.key)).await?,
            Defect::ChecksThenUnlocks => {
                let owner: Option<Vec<u8>> =
                    line.link.query(redis::cmd("GET").arg(&*lease.key)).await?;
                let mine = owner.as_deref() == Some(lease.owner.as_bytes());
                sleep(PAUSE).await;
                mine && line.done(redis::cmd("DEL").arg(&*lease.key)).await?
            }
        };
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
