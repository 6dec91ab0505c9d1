//! Lists what a lock left on its server.

use std::time::Duration;

use history::aftermath::Leftover;
use servers::backends::lock_objects::LockObjects;
use strategies::strategy::BackendKind;

use super::Testbed;

impl Testbed {
    /// The objects that a lock left after the trial, allowing time for them to expire. `None` if
    /// its server cannot be queried.
    pub async fn leftovers(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Option<Vec<Leftover>> {
        self.list_leftovers(needs, objects, patience).await.ok()
    }

    /// Like [`Self::leftovers`], but fails with the error of the server.
    pub(crate) async fn list_leftovers(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> anyhow::Result<Vec<Leftover>> {
        match self.lock_server(needs) {
            Some(server) => server.leftovers(objects, patience).await,
            // An in-process or file-based lock has no server that could hold leftovers.
            None => Ok(Vec::new()),
        }
    }
}
