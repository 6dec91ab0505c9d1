//! Reads the counters of the servers and the drivers.

use std::collections::BTreeMap;

use history::trial::ServerFacts;
use servers::backends::backend::{Backend, Counters, Snapshot};
use servers::backends::server_info::Info;
use servers::backends::several;
use strategies::strategy::BackendKind;

use super::{DRIVERS, Testbed};

impl Testbed {
    /// Reads the counters of all servers. While a server is paused, only the resource store is
    /// queried, to avoid blocking.
    pub async fn snapshot(&mut self) -> Snapshot {
        let none_paused = self.paused.is_empty();
        let asked =
            self.backends_mut().filter(|it| none_paused || it.kind() == BackendKind::Witness);
        let mut snapshot = several::counters(asked).await;
        snapshot.extend(self.driver_counters());
        snapshot
    }

    /// Server activity between two snapshots, by name. Covers the resource store and the backends
    /// whose kind is in `needs`, or all servers if there is no such backend.
    pub async fn facts(
        &mut self,
        needs: &[BackendKind],
        (before, after): (&Snapshot, &Snapshot),
    ) -> BTreeMap<String, ServerFacts> {
        several::facts(self.charged(needs), (before, after)).await
    }

    /// Reads the counters that [`Self::facts`] needs for one slice of load.
    pub(crate) async fn slice_snapshot(&mut self, needs: &[BackendKind]) -> Snapshot {
        let mut snapshot = Snapshot::from_iter(self.driver_counters());
        for backend in self.charged(needs) {
            snapshot.extend(backend.prompt_counters().await);
        }
        snapshot
    }

    /// The [`Backend::statistics`] of the backends of these `kinds`.
    pub(crate) async fn statistics(&mut self, kinds: &[BackendKind]) -> BTreeMap<String, Info> {
        several::statistics(self.backends_mut().filter(|it| kinds.contains(&it.kind()))).await
    }

    /// The backends whose activity counts as the cost of a lock with these `needs`.
    fn charged(&mut self, needs: &[BackendKind]) -> impl Iterator<Item = &mut dyn Backend> {
        let is_used = |kind| needs.contains(&kind) || kind == BackendKind::Witness;
        let lock_has_server = self.backends().any(|backend| needs.contains(&backend.kind()));
        self.backends_mut().filter(move |backend| !lock_has_server || is_used(backend.kind()))
    }

    fn driver_counters(&self) -> Option<(String, Option<Counters>)> {
        let cpu_us = Some(self.drivers.cpu_us()?);
        Some((DRIVERS.to_owned(), Some(Counters { cpu_us, ..Counters::default() })))
    }
}
