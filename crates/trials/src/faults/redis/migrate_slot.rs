//! `migrate-slot`: the slot of a held lock moves to another master of a Redis Cluster.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use servers::backends::redis::slot_migration::SlotMigration;
use strategies::clock::Moment;
use strategies::redis::client::slot::slot_of;
use text::message::text;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "migrate-slot",
    summary: "migrates the slot of a held lock to another Redis Cluster master",
    page: PAGE,
    target: Target::Slots,
    lasts: Some("100ms"),
    points: false,
    options: &[],
    commands: &[],
    build: |_| Box::new(MigrateSlot::default()),
};

const PAGE: &str = "\
Migrates the slot of a held lock to the next master as an operator would: `CLUSTER SETSLOT` with `IMPORTING` and `MIGRATING`, then `MIGRATE` for the
key. After `for`, it migrates the remaining keys and runs `SETSLOT` with `NODE` on all masters. The old master redirects clients with `ASK` during the migration and `MOVED` afterwards.
The slot is not moved back; the next injection moves it on.

**Proof.** `MIGRATE` found the lock key, which it moves atomically.

**What to expect.** No lock is lost: the key keeps its owner and remaining lease. A multi-key script with some keys missing, such as
Redisson's release script, fails with `TRYAGAIN` until the migration completes.
";

/// The timeout for migrating a slot while its lock is held.
const HELD_WITHIN: Duration = Duration::from_secs(5);

#[derive(Default)]
struct MigrateSlot {
    in_progress: Option<SlotMigration>,
    began: Option<Moment>,
}

impl MigrateSlot {
    async fn finish(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        if let Some(migration) = self.in_progress {
            migration.finish(scene.testbed.cluster()?.0).await?;
            self.in_progress = None;
        }
        Ok(())
    }
}

#[async_trait(?Send)]
impl Fault for MigrateSlot {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit { target: text!("fault-target-slot"), workers: None })
    }

    fn patience(&self) -> Duration {
        HELD_WITHIN
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        // If the lock was released before the previous attempt could move it, that migration is
        // still open. Finish it first.
        self.finish(scene).await?;

        let (cluster, _) = scene.testbed.cluster()?;
        let Some((from, key)) = cluster.some_key().await? else { return Ok(None) };

        let to = (from + 1) % cluster.parts().len();
        let migration = SlotMigration { slot: slot_of(&key), from, to };
        self.in_progress = Some(migration);
        self.began = Some(Moment::now());
        migration.begin(cluster).await?;
        if !migration.carry(cluster, &key).await? {
            return Ok(None);
        }

        let mut name = |place: usize| cluster.parts()[place].master().server.name.clone();
        let from = name(from);
        let to = name(to);
        Ok(Some(format!(
            "{key} was held when it moved with slot {} from {from} to {to}",
            migration.slot
        )))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.finish(scene).await
    }
}
