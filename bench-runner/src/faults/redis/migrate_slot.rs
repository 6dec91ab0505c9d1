//! `migrate-slot`: the slot of a held lock moves to another master of a Redis Cluster.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use strategies::clock::Moment;
use strategies::redis::client::slot::slot_of;

use crate::backends::redis::slot_migration::SlotMigration;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "migrate-slot",
    summary: "the slot of a held lock moves to another master of a Redis Cluster",
    page: PAGE,
    target: Target::Slots,
    lasts: Some("100ms"),
    points: false,
    options: &[],
    commands: &[],
    build: |_| Box::new(MigrateSlot::default()),
};

const PAGE: &str = "\
The slot of a lock that is held moves to the next master, in the steps of an operator: `CLUSTER SETSLOT` with `IMPORTING` and `MIGRATING`, `MIGRATE` of the
key, and when `for` has passed `MIGRATE` of what is left and `SETSLOT` with `NODE` at all masters. In between the old master sends clients on with `ASK`, afterwards with `MOVED`.
The slot stays where it is then; the next time it moves on.

**Proof.** `MIGRATE` found the key of the lock, which it moves in a single step.

**What to expect.** No lock is lost: the key takes its owner and what is left of its lease along. A script that names several keys of which some are not there, as those by which
Redisson gives a lock back, is refused with `TRYAGAIN` until the slot has arrived.
";

/// How long a lock may take to be held at the right moment.
const HELD_WITHIN: Duration = Duration::from_secs(5);

#[derive(Default)]
struct MigrateSlot {
    under_way: Option<SlotMigration>,
    began: Option<Moment>,
}

impl MigrateSlot {
    async fn finish(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        if let Some(migration) = self.under_way {
            migration.finish(scene.testbed.cluster()?.0).await?;
            self.under_way = None;
        }
        Ok(())
    }
}

#[async_trait(?Send)]
impl Fault for MigrateSlot {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit { target: "the slot of a held lock".to_owned(), workers: None })
    }

    fn patience(&self) -> Duration {
        HELD_WITHIN
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        // The last try came too late, and its slot has to arrive first.
        self.finish(scene).await?;
        let (cluster, _) = scene.testbed.cluster()?;
        let Some((from, key)) = cluster.some_key().await? else { return Ok(None) };
        let to = (from + 1) % cluster.parts().len();
        let migration = SlotMigration { slot: slot_of(&key), from, to };
        self.under_way = Some(migration);
        self.began = Some(Moment::now());
        migration.begin(cluster).await?;
        if !migration.carry(cluster, &key).await? {
            return Ok(None);
        }
        let mut name = |place: usize| cluster.parts()[place].master().server.name.clone();
        let (from, to) = (name(from), name(to));
        Ok(Some(format!(
            "{key} was held when it moved with slot {} from {from} to {to}",
            migration.slot
        )))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.finish(scene).await
    }
}
