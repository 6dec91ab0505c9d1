//! Queries several backends in sequence and combines the results.

use std::collections::BTreeMap;

use anyhow::Result;
use history::trial::ServerFacts;

use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::server_info::Info;

/// The sum of [`Backend::count`].
pub(crate) async fn count<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
    objects: LockObjects<'_>,
) -> Result<u64> {
    let mut sum = 0;
    for backend in all {
        sum += backend.count(objects).await?;
    }
    Ok(sum)
}

/// The sum of [`Backend::delete`].
pub(crate) async fn delete<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
    objects: LockObjects<'_>,
) -> Result<u64> {
    // A server that is down must not keep the others from being cleaned.
    let mut deleted = Vec::new();
    for backend in all {
        deleted.push(backend.delete(objects).await);
    }
    deleted.into_iter().sum()
}

/// The counters of all servers, by name.
pub async fn counters<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
) -> Snapshot {
    let mut counters = Snapshot::new();
    for backend in all {
        counters.extend(backend.counters().await);
    }
    counters
}

/// The [`Backend::statistics`] of all servers, by name.
pub async fn statistics<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
) -> BTreeMap<String, Info> {
    let mut statistics = BTreeMap::new();
    for backend in all {
        statistics.extend(backend.statistics().await);
    }
    statistics
}

/// The activity of all servers between two snapshots of their counters, by name.
pub async fn facts<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
    (before, after): (&Snapshot, &Snapshot),
) -> BTreeMap<String, ServerFacts> {
    let mut facts = BTreeMap::new();
    for backend in all {
        facts.extend(backend.facts(before, after).await);
    }
    facts
}

/// The names of all unresponsive servers.
pub async fn silent<'b, B: Backend + ?Sized + 'b>(
    all: impl IntoIterator<Item = &'b mut B>,
) -> Vec<String> {
    let mut silent = Vec::new();
    for backend in all {
        silent.extend(backend.silent().await);
    }
    silent
}
