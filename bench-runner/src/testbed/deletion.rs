//! Deletes a run's keys from its servers, also after an interrupt.

use std::time::Duration;

use anyhow::{Context as _, Result};
use strategies::strategy::BackendKind;

use super::Testbed;
use crate::backends::backend::Backend;
use crate::backends::lock_objects::LockObjects;
use crate::os::signals::Signals;

/// How long an external server may take, after an interrupt, to show that it still answers.
const SIGN_OF_LIFE: Duration = Duration::from_secs(2);

impl Testbed {
    /// Deletes `objects` from the server of a lock with these `needs`.
    pub(crate) async fn delete_locks(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        signals: &Signals,
    ) -> Result<()> {
        self.clean(needs, signals, async |server| server.delete(objects).await.map(|_| ())).await
    }

    /// Runs `deletion` on the backend of one of these `kinds`. It fails only if an external server may have kept keys.
    ///
    /// An interrupt cuts it short only on a server that is managed or does not answer. Each request has its own timeout.
    pub(crate) async fn clean(
        &mut self,
        kinds: &[BackendKind],
        signals: &Signals,
        deletion: impl AsyncFnOnce(&mut dyn Backend) -> Result<()>,
    ) -> Result<()> {
        let Some(server) = self.lock_server(kinds) else { return Ok(()) };
        if server.infos().values().all(|it| it.managed) {
            // It is emptied before the next trial anyway.
            signals.spare(deletion(server)).await;
            return Ok(());
        }
        let silent = signals.spare_for(SIGN_OF_LIFE, server.silent()).await;
        if silent.is_some_and(|it| it.is_empty()) {
            return deletion(server).await;
        }
        let deleted = signals.spare(deletion(server)).await;
        deleted.with_context(|| format!("{} does not answer", server.place()))?
    }
}
