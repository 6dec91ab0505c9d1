//! Finds and deletes the ZooKeeper nodes of locks, using batched requests.

use std::cmp::Reverse;
use std::collections::HashSet;

use anyhow::{Result, bail};
use history::aftermath::Leftover;
use itertools::Itertools as _;
use zookeeper_client::{Client, Error, MultiReadResult, MultiWriteError};

use super::ZooKeeperEnsemble;
use crate::backends::backend::Backend as _;
use crate::backends::lock_objects::{BATCH, LockObjects};

/// The longest session timeout that is assumed, in milliseconds. It is reported as the TTL of an
/// ephemeral node, which ends with its session.
const LONGEST_SESSION_MS: u64 = 60_000;

/// Above this many locks, listing the root is cheaper than asking for each of them.
const LIST_ROOT_THRESHOLD: u32 = 10_000;

#[derive(Clone, Copy)]
enum Read {
    Children,
    Data,
}

/// The result of listing the children of some nodes.
struct Listing {
    /// The paths of the listed nodes that exist.
    existing: Vec<String>,
    /// The paths of all their children.
    children: Vec<String>,
}

impl Read {
    async fn batched(
        self,
        client: &Client,
        paths: &[String],
    ) -> Result<Vec<MultiReadResult>, Error> {
        let mut reader = client.new_multi_reader();
        for path in paths {
            match self {
                Self::Children => reader.add_get_children(path)?,
                Self::Data => reader.add_get_data(path)?,
            }
        }
        reader.commit().await
    }

    async fn single(self, client: &Client, path: &str) -> Result<MultiReadResult, Error> {
        let reply = match self {
            Self::Children => client
                .list_children(path)
                .await
                .map(|children| MultiReadResult::Children { children }),
            Self::Data => {
                client.get_data(path).await.map(|(data, stat)| MultiReadResult::Data { data, stat })
            }
        };
        reply.or_else(|err| {
            if err == Error::NoNode { Ok(MultiReadResult::Error { err }) } else { Err(err) }
        })
    }
}

impl ZooKeeperEnsemble {
    /// The names of the children of the root.
    pub(super) async fn top_level(&mut self) -> Result<Vec<String>> {
        self.ask(async |client| client.list_children("/").await).await
    }

    /// Reads `paths`, and returns those that exist, each with its reply.
    async fn read(
        &mut self,
        what: Read,
        paths: &[String],
    ) -> Result<Vec<(String, MultiReadResult)>> {
        // Servers before ZooKeeper 3.6 cannot read several nodes in one request.
        let mut versions = self.servers.iter().filter_map(|it| it.info.version.as_deref());
        let mut replies = Vec::new();
        if versions.any(|it| it.starts_with("3.4.") || it.starts_with("3.5.")) {
            for path in paths {
                replies.push(self.ask(async |client| what.single(client, path).await).await?);
            }
        } else {
            for batch in paths.chunks(BATCH) {
                replies.extend(self.ask(async |client| what.batched(client, batch).await).await?);
            }
        }

        let mut found = Vec::new();
        for (path, reply) in paths.iter().zip(replies) {
            match reply {
                MultiReadResult::Error { err: Error::NoNode } => {}
                MultiReadResult::Error { err } => bail!("{} failed at {path}: {err}", self.place()),
                reply => found.push((path.clone(), reply)),
            }
        }
        Ok(found)
    }

    async fn list(&mut self, paths: &[String]) -> Result<Listing> {
        let mut listing = Listing { existing: Vec::new(), children: Vec::new() };
        for (path, reply) in self.read(Read::Children, paths).await? {
            if let MultiReadResult::Children { children } = reply {
                listing.children.extend(children.iter().map(|child| format!("{path}/{child}")));
            }
            listing.existing.push(path);
        }
        Ok(listing)
    }

    /// The paths of locks that may exist. On a managed ensemble, these are simply the top-level
    /// nodes with the trial's prefix, because nothing else uses it.
    pub(super) async fn paths(&mut self, objects: LockObjects<'_>) -> Result<Vec<String>> {
        if self.is_managed() {
            let names = self.top_level().await?.into_iter();
            let matching = names.filter(|name| name.starts_with(objects.prefix));
            return Ok(matching.map(|name| format!("/{name}")).collect());
        }

        // With many locks, list the root to skip those that do not exist. A failure is ignored,
        // because the root may be unreadable or too large to list.
        let listed =
            if objects.keys > LIST_ROOT_THRESHOLD { self.top_level().await.ok() } else { None };
        let listed: Option<HashSet<String>> = listed.map(HashSet::from_iter);

        let paths = objects.batches().flatten().filter_map(|name| {
            let name = name.trim_start_matches('/');
            let top = name.split('/').next()?;
            listed.as_ref().is_none_or(|it| it.contains(top)).then(|| format!("/{name}"))
        });
        Ok(paths.collect())
    }

    /// Deletes `paths` and everything below them, and returns the number of nodes.
    pub(super) async fn delete_trees(&mut self, mut paths: Vec<String>) -> Result<u64> {
        let mut seen = HashSet::new();
        let mut nodes = Vec::new();
        while !paths.is_empty() {
            paths.retain(|path| seen.insert(path.clone()));
            let listing = self.list(&paths).await?;
            nodes.extend(listing.existing);
            paths = listing.children;
        }

        // Children before their parents.
        nodes.sort_by_key(|path| Reverse(path.len()));
        let mut deleted = 0;
        for batch in nodes.chunks(BATCH) {
            let mut batch = batch.to_vec();
            while let Some(gone) = self.ask(async |client| delete(client, &batch).await).await? {
                // The server removes empty containers and the nodes of expired sessions itself,
                // usually several at once. So check which nodes still exist before retrying.
                batch.remove(gone);
                batch = self.list(&batch).await?.existing;
            }
            deleted += batch.len() as u64;
        }
        Ok(deleted)
    }

    /// Returns the nodes below `paths`, except those that persist by design. Replaces `paths` with
    /// the parents of those nodes, so that the next call checks only these.
    pub(super) async fn remaining_nodes(
        &mut self,
        objects: LockObjects<'_>,
        paths: &mut Vec<String>,
    ) -> Result<Vec<Leftover>> {
        let kept = objects.kept();
        let mut seen = HashSet::new();
        let mut nodes = Vec::new();
        while !paths.is_empty() {
            paths.retain(|path| seen.insert(path.clone()));
            let below = self.list(paths).await?.children.into_iter();
            let (containers, others): (Vec<_>, Vec<_>) = below.partition(|it| kept.contains(it));
            nodes.extend(others);
            *paths = containers;
        }

        let parents = nodes.iter().filter_map(|node| Some(node.rsplit_once('/')?.0.to_owned()));
        paths.extend(parents.unique());

        let leftover = |(node, reply): (String, MultiReadResult)| {
            let ephemeral =
                matches!(reply, MultiReadResult::Data { stat, .. } if stat.ephemeral_owner != 0);
            let short = node.trim_start_matches('/');
            let short = short.strip_prefix(objects.prefix).unwrap_or(short);
            Leftover {
                name: short.trim_start_matches(':').to_owned(),
                expires_in_ms: ephemeral.then_some(LONGEST_SESSION_MS),
            }
        };
        Ok(self.read(Read::Data, &nodes).await?.into_iter().map(leftover).collect())
    }
}

/// Deletes `paths` atomically. If one no longer exists, deletes nothing and returns its index.
async fn delete(client: &Client, paths: &[String]) -> Result<Option<usize>, Error> {
    let mut writer = client.new_multi_writer();
    for path in paths {
        writer.add_delete(path, None)?;
    }
    match writer.commit().await {
        Ok(_) => Ok(None),
        Err(MultiWriteError::OperationFailed { index, source: Error::NoNode }) => Ok(Some(index)),
        Err(error) => Err(error.into()),
    }
}
