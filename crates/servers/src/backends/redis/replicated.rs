//! A managed Redis master and its replicas: on their own, monitored by sentinels, or as one shard
//! of a Cluster.

mod backend;

use std::time::Duration;

use anyhow::{Context, Result, bail};
use strategies::clock::Moment;
use strategies::strategy::{REPLICATED, SENTINEL, ServerAddress};
use system::process::Process;
use text::message::text;
use tokio::time::sleep;

use crate::backends::own_server::OwnServer;
use crate::backends::redis::replica::{Replica, Replication};
use crate::backends::redis::sentinel::{MASTER, Opinion, Sentinel};
use crate::backends::redis::server::RedisServer;
use crate::supervisor::client::SupervisorLink;

/// How the names of Sentinels begin among the nodes of a backend.
pub const SENTINEL_PREFIX: &str = "sentinel-";

/// The time allowed for convergence after a failover. It is long because sentinels poll replicas
/// only every ten seconds.
pub const SETTLED_WITHIN: Duration = Duration::from_secs(30);

/// The polling interval during that wait.
pub(crate) const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// What promotes a replica when the master fails.
#[derive(Debug)]
pub enum Successors {
    /// Lockbench itself, acting as an operator.
    Operator,
    /// Sentinels, which also announce the new master to clients.
    Sentinels(Vec<Sentinel>),
    /// The other masters of the Cluster.
    Vote,
}

/// A master, its replicas and their failover mechanism.
#[derive(Debug)]
pub struct RedisReplicated {
    members: Vec<Replica>,
    successors: Successors,
    /// The index of the master.
    master: usize,
    /// The index of the former master, until it rejoins as a replica.
    former: Option<usize>,
}

impl RedisReplicated {
    /// Makes the first of `members` the master of the rest, and waits until all replicas follow it.
    pub async fn new(members: Vec<Replica>, successors: Successors) -> Result<Self> {
        let mut group = Self { members, successors, master: 0, former: None };
        let port = group.master().port()?;
        for member in &mut group.members {
            member.hurry().await?;
        }
        for replica in group.replicas() {
            replica.follow(Some(port)).await?;
        }
        group.settle().await?;

        // Update the server information, which was collected before replication was set up.
        let followers = group.members.len() - 1;
        group.master().server.info.replicas = Some(followers as u64);
        for replica in group.replicas() {
            replica.server.info.role = Some("slave".to_owned());
        }
        Ok(group)
    }

    /// Leaves failovers to `sentinels`, and waits until they know the replicas and each other.
    pub(super) async fn hand_over_to(&mut self, sentinels: Vec<Sentinel>) -> Result<()> {
        self.successors = Successors::Sentinels(sentinels);
        self.settle().await
    }

    /// The master.
    pub fn master(&mut self) -> &mut Replica {
        &mut self.members[self.master]
    }

    /// The master and all replicas.
    pub fn members(&mut self) -> impl Iterator<Item = &mut Replica> {
        self.members.iter_mut()
    }

    fn servers(&mut self) -> impl Iterator<Item = &mut RedisServer> {
        self.members.iter_mut().map(|member| &mut member.server)
    }

    /// All but the master.
    pub fn replicas(&mut self) -> impl Iterator<Item = &mut Replica> {
        let master = self.master;
        let others = self.members.iter_mut().enumerate().filter(move |(index, _)| *index != master);
        others.map(|(_, member)| member)
    }

    /// Whether failover is automatic.
    pub const fn heals_itself(&self) -> bool {
        !matches!(self.successors, Successors::Operator)
    }

    fn sentinels(&self) -> &[Sentinel] {
        match &self.successors {
            Successors::Sentinels(sentinels) => sentinels,
            Successors::Operator | Successors::Vote => &[],
        }
    }

    /// The number of bytes written by the master that no replica has received.
    pub async fn unreplicated(&mut self) -> Result<u64> {
        // Read the master first, so writes between the two reads do not count as lost.
        let written = self.master().replication().await?.offset;
        Ok(written.saturating_sub(self.heard().await?))
    }

    /// The highest replication offset of any replica.
    pub async fn heard(&mut self) -> Result<u64> {
        let mut most = 0;
        for replica in self.replicas() {
            most = most.max(replica.replication().await?.offset);
        }
        Ok(most)
    }

    /// Whether a replica has been promoted. If so, records it as the master.
    pub async fn has_successor(&mut self) -> Result<bool> {
        for index in (0..self.members.len()).filter(|index| *index != self.master) {
            if self.members[index].replication().await?.follows.is_none() {
                self.former = Some(std::mem::replace(&mut self.master, index));
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The former master; `None` once it has rejoined as a replica.
    pub fn former(&mut self) -> Option<&mut Replica> {
        self.former.map(|index| &mut self.members[index])
    }

    /// Promotes the most up-to-date replica, as an operator would.
    pub async fn promote(&mut self) -> Result<()> {
        let mut best: Option<(u64, &mut Replica)> = None;
        for replica in self.replicas() {
            let offset = replica.replication().await?.offset;
            if best.as_ref().is_none_or(|(most, _)| offset > *most) {
                best = Some((offset, replica));
            }
        }
        let (_, successor) = best.context("there is no replica")?;
        successor.follow(None).await
    }

    /// Restarts a killed master as a replica once it has a successor, and returns whether it is
    /// serving. Does not wait, so callers poll it.
    pub async fn raise_former(&mut self, supervisor: &mut SupervisorLink) -> Result<bool> {
        if self.former.is_none() && !self.has_successor().await? {
            if !self.heals_itself() {
                self.promote().await?;
            }
            return Ok(false);
        }

        let port = self.master().port()?;
        let former = self.former().context("there is no former master")?;
        if Process::now(former.process.pid()).is_none() {
            former.raise(port, supervisor).await?;
        }

        let serves = former.process.serves().await;
        if serves {
            former.hurry().await?;
        }
        Ok(serves)
    }

    /// Whether all sentinels report the current master.
    pub async fn is_announced(&mut self) -> Result<bool> {
        let port = self.master().port()?;
        for sentinel in self.sentinels() {
            if sentinel.opinion().await?.master != Some(port) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Points all replicas directly at the master, and waits until replicas and sentinels agree.
    pub async fn settle(&mut self) -> Result<()> {
        settled(async || self.unsettled().await).await
    }

    /// Describes what still keeps [`RedisReplicated::settle`] waiting, if anything, and corrects
    /// what a command can correct.
    pub async fn unsettled(&mut self) -> Result<Option<String>> {
        // Automatic failover may have replaced a master that was merely slow, so check whether a
        // replica was promoted.
        if self.heals_itself()
            && (self.former.is_none() || self.master().replication().await?.follows.is_some())
        {
            self.has_successor().await?;
        }

        if !self.is_announced().await? {
            return Ok(Some(text!("redis-master-unannounced")));
        }

        // Every replica must follow the master, and the master must list each as online.
        let port = self.master().port()?;
        let followers = self.members.len() - 1;
        for replica in self.replicas() {
            let Replication { follows, connected, .. } = replica.replication().await?;
            if follows != Some(port) {
                replica.follow(Some(port)).await?;
            }
            if follows != Some(port) || !connected {
                return Ok(Some(text!("redis-not-replicating", name = replica.server.name)));
            }
        }

        let online = self.master().replication().await?.followers;
        if online != followers as u64 {
            return Ok(Some(text!(
                "redis-replicas-missing",
                count = online,
                count_all = followers
            )));
        }

        let others = self.sentinels().len().saturating_sub(1);
        let agreed = Opinion { master: Some(port), replicas: Some(followers), others };
        for sentinel in self.sentinels() {
            let opinion = sentinel.opinion().await?;
            if opinion != agreed {
                return Ok(Some(format!("the sentinel at {} sees {opinion:?}", sentinel.at)));
            }
        }

        self.former = None;
        Ok(None)
    }

    /// Host and port of each member.
    pub fn hosts(&self) -> impl Iterator<Item = String> {
        let at = |member: &Replica| {
            let address = member.server.address.to_string();
            address.split_once("://").map_or_else(String::new, |(_, at)| at.to_owned())
        };
        self.members.iter().map(at)
    }

    /// The address through which clients find the current master.
    fn address(&self) -> ServerAddress {
        ServerAddress::new(if self.sentinels().is_empty() {
            format!("{REPLICATED}{}", self.hosts().collect::<Vec<_>>().join(","))
        } else {
            let hosts: Vec<&str> = self.sentinels().iter().map(|it| it.at.as_str()).collect();
            format!("{SENTINEL}{}/{MASTER}", hosts.join(","))
        })
    }
}

/// Polls `check` until it reports no problem. On timeout, fails with the last problem reported.
pub async fn settled(mut check: impl AsyncFnMut() -> Result<Option<String>>) -> Result<()> {
    let deadline = Moment::now() + SETTLED_WITHIN;
    while let Some(why) = check().await? {
        if Moment::now() > deadline {
            bail!(text!("redis-unsettled", why, count = SETTLED_WITHIN.as_secs()));
        }
        sleep(LOOK_AGAIN).await;
    }
    Ok(())
}
