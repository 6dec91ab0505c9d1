//! Locks whose way out is careless: they delete what somebody else holds by now.

use std::time::Duration;

use tokio::time::sleep;

use crate::lock::{Extension, Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, build, pretender};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{Ask, Wire, set_nx};
use crate::strategy::BackendKind;

pub(super) static PLAIN_DEL: Mutant = Mutant {
    entry: pretender("mutant-plain-del", "releases with DEL, without an owner check", |block| {
        build(block, Careless::new(WayOut::PlainDel))
    }),
    shows: "non-owner-release",
};

pub(super) static SHARED_OWNER: Mutant = Mutant {
    entry: pretender("mutant-shared-owner", "all clients use the same owner value", |block| {
        build(block, Careless::new(WayOut::SharedOwner))
    }),
    shows: "non-owner-release",
};

pub(super) static GET_THEN_DEL: Mutant = Mutant {
    entry: pretender("mutant-get-then-del", "compares the owner, pauses, and deletes", |block| {
        build(block, Careless::new(WayOut::GetThenDel))
    }),
    // The release began before the successor came, so what is proved is the damage: a third caller beside the second.
    shows: "mutual-exclusion",
};

/// How long the careless caller thinks between its question and its deed: longer than what is left of its lease.
const THINKS: Duration = Duration::from_millis(25);

/// What is wrong with the way out.
#[derive(Debug, Clone, Copy)]
enum WayOut {
    PlainDel,
    SharedOwner,
    GetThenDel,
}

/// A lock that takes as it should and releases as it should not.
#[derive(Clone)]
struct Careless {
    way_out: WayOut,
    compare_and_delete: Script,
}

impl Careless {
    fn new(way_out: WayOut) -> Self {
        Self { way_out, compare_and_delete: compare_and_delete() }
    }
}

impl Wire for Careless {
    const BACKEND: BackendKind = BackendKind::Redis;

    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, ask: &Ask) -> Result<Option<Lease>, LockError> {
        if let WayOut::SharedOwner = self.way_out {
            let shared = Ask { key: ask.key.clone(), owner: "me".into(), ..*ask };
            return set_nx(line, &shared).await;
        }
        set_nx(line, ask).await
    }

    async fn extend(
        &self,
        _line: &Line<'_>,
        _lease: &mut Lease,
        _ttl: Duration,
    ) -> Result<Extension, LockError> {
        Err(LockError::Unsupported("a mutant cannot extend a lease"))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let delete = || redis::cmd("DEL").arg(&*lease.key).to_owned();
        let removed = match self.way_out {
            WayOut::PlainDel => line.done(&delete()).await?,
            WayOut::SharedOwner => line.run(&self.compare_and_delete, lease, &[]).await?,
            WayOut::GetThenDel => {
                let owner: Option<Vec<u8>> =
                    line.link.query(redis::cmd("GET").arg(&*lease.key)).await?;
                let ours = owner.as_deref() == Some(lease.owner.as_bytes());
                sleep(THINKS).await;
                ours && line.done(&delete()).await?
            }
        };
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
