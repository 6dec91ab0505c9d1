//! Locks that stay held for too long when a client skips a release.

use std::cell::Cell;
use std::rc::Rc;

use crate::clock::Moment;
use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, millis};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire};

pub(super) static NO_TTL: Mutant = Mutant {
    entry: mutant_entry("mutant-no-ttl", "no TTL, and a client that fails to release", |block| {
        PollingStrategy::build(Forgetful::new(Life::Endless), block)
    }),
    shows: "leak",
};

pub(super) static LEASE_TOO_LONG: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-lease-too-long",
        "passes milliseconds where seconds are expected",
        |block| PollingStrategy::build(Forgetful::new(Life::MillisAsSeconds), block),
    ),
    shows: "lost-wake-up",
};

/// An instance skips every nth release.
const SKIP_EVERY: u32 = 10;

/// How long a key lives on the server.
#[derive(Debug, Clone, Copy)]
enum Life {
    Endless,
    MillisAsSeconds,
}

/// A lock that sometimes skips a release.
#[derive(Clone)]
struct Forgetful {
    life: Life,
    releases: Rc<Cell<u32>>,
    compare_and_delete: Script,
}

impl Forgetful {
    fn new(life: Life) -> Self {
        Self { life, releases: Rc::default(), compare_and_delete: compare_and_delete() }
    }
}

impl Wire for Forgetful {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let mut command = redis::cmd("SET");
        command.arg(&*args.key).arg(&*args.owner).arg("NX");
        if let Life::MillisAsSeconds = self.life {
            command.arg("EX").arg(millis(args.ttl));
        }
        let sent = Moment::now();
        let won = line.set(&command).await?;
        Ok(won.then(|| Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl)))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        self.releases.set(self.releases.get() + 1);
        if self.releases.get().is_multiple_of(SKIP_EVERY) {
            return Ok(Release::Unverified);
        }
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
