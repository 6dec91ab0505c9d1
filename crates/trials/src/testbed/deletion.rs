//! Deletes a run's keys from its servers, also after an interrupt.

use std::time::Duration;

use anyhow::{Context as _, Result};
use servers::backends::backend::Backend;
use servers::backends::lock_objects::LockObjects;
use strategies::strategy::BackendKind;
use system::signals::Signals;
use text::message::text;

use super::Testbed;

/// After an interrupt, how long to wait for an external server to respond to a liveness check.
const LIVENESS_TIMEOUT: Duration = Duration::from_secs(2);

impl Testbed {
    /// Deletes exactly these lock objects.
    pub async fn delete(&mut self, needs: &[BackendKind], objects: LockObjects<'_>) {
        if let Some(server) = self.lock_server(needs) {
            // A server that is gone has nothing left to delete.
            let _ = server.delete(objects).await;
        }
    }

    /// Deletes `objects` from the lock's servers. `needs` lists the kinds of backend that the lock
    /// uses.
    pub async fn delete_locks(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        signals: &Signals,
    ) -> Result<()> {
        self.clean(needs, signals, async |server| server.delete(objects).await.map(|_| ())).await
    }

    /// Runs `deletion` on the first backend whose kind is in `kinds`, if any. Fails only if keys
    /// may remain on an external (user-provided) server.
    ///
    /// An interrupt cancels the deletion only if the server is managed (started by lockbench) or
    /// unresponsive. Each request has its own timeout.
    pub(crate) async fn clean(
        &mut self,
        kinds: &[BackendKind],
        signals: &Signals,
        deletion: impl AsyncFnOnce(&mut dyn Backend) -> Result<()>,
    ) -> Result<()> {
        let Some(server) = self.lock_server(kinds) else { return Ok(()) };
        tracing::debug!(backend = %server.kind().name(), "deleting keys");

        if server.infos().values().all(|it| it.managed) {
            // Ignore the result, because a managed server is emptied before the next trial anyway.
            signals.spare(deletion(server)).await;
            return Ok(());
        }

        let silent = signals.spare_for(LIVENESS_TIMEOUT, server.silent()).await;
        if silent.is_some_and(|it| it.is_empty()) {
            return deletion(server).await;
        }

        let deleted = signals.spare(deletion(server)).await;
        deleted.with_context(|| text!("server-does-not-answer", name = server.place()))?
    }
}
