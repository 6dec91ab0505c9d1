//! Finds the leader of the servers under test: an elected leader, a Redis master, or a minority of
//! independent servers.

use std::time::Duration;

use anyhow::Result;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::timeout;

use crate::faults::fault::Scene;

/// The timeout for a test write. A write that takes longer is retried on a later poll.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) fn is_leaderless(fault: &plan::Fault) -> bool {
    fault.is_on(BackendKind::RedisQuorum)
}

fn has_master(fault: &plan::Fault) -> bool {
    fault.is_on(BackendKind::RedisReplicated)
}

/// The name of the leader or master, or the names of a minority if the servers are independent.
/// `None` during an election or a failover.
pub(super) async fn leaders(scene: &mut Scene<'_>) -> Result<Option<Vec<String>>> {
    let fault = scene.plan;
    if is_leaderless(fault) {
        let minority = plan::Fault { strikes: (fault.servers.len() - 1) / 2, ..fault.clone() };
        return Ok(Some(scene.choose_servers(&minority)));
    }

    if has_master(fault) {
        let (redis, _) = scene.replicated()?;
        if redis.unsettled().await?.is_some() {
            return Ok(None);
        }
        return Ok(Some(vec![redis.master().server.name.clone()]));
    }

    Ok(scene.testbed.leader(&fault.servers).await.map(|leader| vec![leader]))
}

/// The leader among the servers that are not `isolated`, once clients can find it.
pub(super) async fn successor(
    scene: &mut Scene<'_>,
    isolated: &[String],
) -> Result<Option<String>> {
    if has_master(scene.plan) {
        let (redis, _) = scene.replicated()?;
        let promoted = redis.former().is_some() || redis.has_successor().await?;
        if !promoted || !redis.is_announced().await? {
            return Ok(None);
        }
        return Ok(Some(redis.master().server.name.clone()));
    }

    let others: Vec<_> =
        scene.plan.servers.iter().filter(|name| !isolated.contains(name)).cloned().collect();
    Ok(scene.testbed.leader(&others).await)
}

/// Writes a unique test value (a marker) through `server` and returns it; `None` if the server
/// cannot commit yet.
pub(super) async fn commit(scene: &Scene<'_>, server: &str) -> Result<Option<String>> {
    let (backend, node) = scene.testbed.node(server)?;
    let marker = format!("marker-{}", Moment::now().0);
    let written = timeout(COMMIT_TIMEOUT, backend.write_marker(&node, &marker)).await;
    Ok(matches!(written, Ok(Ok(()))).then_some(marker))
}

/// Demotes a Redis master that was replaced, instead of waiting about ten more seconds for the
/// sentinels to do it.
pub(super) async fn demote(scene: &mut Scene<'_>) -> Result<()> {
    if has_master(scene.plan) {
        let (redis, _) = scene.replicated()?;
        let port = redis.master().port()?;
        if let Some(former) = redis.former() {
            former.follow(Some(port)).await?;
        }
    }
    Ok(())
}

/// Whether all servers follow one leader.
pub(super) async fn is_united(scene: &mut Scene<'_>) -> Result<bool> {
    if is_leaderless(scene.plan) || has_master(scene.plan) {
        return Ok(leaders(scene).await?.is_some());
    }
    for server in &scene.plan.servers {
        if scene.testbed.role(server).await.is_none() || commit(scene, server).await?.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}
