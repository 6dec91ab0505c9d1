//! A Redis master and the replicas that can take its place, all of them ours: alone, with sentinels that see to it, or as
//! the part of a Cluster that has some of its slots.

mod backend;

use std::time::Duration;

use anyhow::{Context, Result, bail};
use strategies::clock::Moment;
use strategies::strategy::{REPLICATED, SENTINEL, ServerAddress};
use tokio::time::sleep;

use crate::backends::own_server::OwnServer;
use crate::backends::redis::replica::{Replica, Replication};
use crate::backends::redis::sentinel::{MASTER, Opinion, Sentinel};
use crate::backends::redis::server::RedisServer;
use crate::os::process::Process;
use crate::supervisor::client::SupervisorLink;

/// How long all may take to agree again after a change of master. Sentinels look at replicas every ten seconds.
pub const SETTLED_WITHIN: Duration = Duration::from_secs(30);

/// How often they are looked at meanwhile.
pub const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// Who puts a replica in the place of a master that is gone.
#[derive(Debug)]
pub enum Successors {
    /// We do.
    ByOperator,
    /// Sentinels, who also tell clients.
    BySentinels(Vec<Sentinel>),
    /// The other masters of the Cluster.
    ByVote,
}

/// One master, its replicas, and who watches over them.
#[derive(Debug)]
pub struct RedisReplicated {
    members: Vec<Replica>,
    successors: Successors,
    /// The place of the master among them.
    master: usize,
    /// The place of the one before, until it follows.
    former: Option<usize>,
}

impl RedisReplicated {
    /// Servers that follow the first of them from now on; waits until they do, and all sentinels know.
    ///
    /// # Errors
    ///
    /// When they do not come together.
    pub async fn new(members: Vec<Replica>, successors: Successors) -> Result<Self> {
        let mut together = Self { members, successors, master: 0, former: None };
        let port = together.master().port()?;
        for member in &mut together.members {
            member.hurry().await?;
        }
        for replica in together.replicas() {
            replica.follow(Some(port)).await?;
        }
        together.settle().await?;
        // They have told what they were before they came together.
        let followers = together.members.len() - 1;
        together.master().server.info.replicas = Some(followers as u64);
        for replica in together.replicas() {
            replica.server.info.role = Some("slave".to_owned());
        }
        Ok(together)
    }

    /// The master.
    pub fn master(&mut self) -> &mut Replica {
        &mut self.members[self.master]
    }

    /// All of them.
    pub fn members(&mut self) -> impl Iterator<Item = &mut Replica> {
        self.members.iter_mut()
    }

    fn servers(&mut self) -> impl Iterator<Item = &mut RedisServer> {
        self.members.iter_mut().map(|member| &mut member.server)
    }

    /// All but the master.
    pub fn replicas(&mut self) -> impl Iterator<Item = &mut Replica> {
        let master = self.master;
        let others = self.members.iter_mut().enumerate().filter(move |(place, _)| *place != master);
        others.map(|(_, member)| member)
    }

    /// Whether a replica takes the place of a master that is gone without our doing.
    pub const fn heals_itself(&self) -> bool {
        !matches!(self.successors, Successors::ByOperator)
    }

    fn sentinels(&self) -> &[Sentinel] {
        match &self.successors {
            Successors::BySentinels(sentinels) => sentinels,
            Successors::ByOperator | Successors::ByVote => &[],
        }
    }

    /// How many bytes the master has written that no replica has.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn unreplicated(&mut self) -> Result<u64> {
        // The master first: what it writes in between is on its way.
        let written = self.master().replication().await?.offset;
        Ok(written.saturating_sub(self.heard().await?))
    }

    /// How far the replica that has heard the most is in the stream of writes.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn heard(&mut self) -> Result<u64> {
        let mut most = 0;
        for replica in self.replicas() {
            most = most.max(replica.replication().await?.offset);
        }
        Ok(most)
    }

    /// Whether a replica has become a master; it counts as the master from now on.
    ///
    /// # Errors
    ///
    /// When a replica does not answer.
    pub async fn has_successor(&mut self) -> Result<bool> {
        for place in (0..self.members.len()).filter(|place| *place != self.master) {
            if self.members[place].replication().await?.follows.is_none() {
                self.former = Some(std::mem::replace(&mut self.master, place));
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whom another took the place of; `None` once it follows.
    pub fn former(&mut self) -> Option<&mut Replica> {
        self.former.map(|place| &mut self.members[place])
    }

    /// Makes the replica that has the most a master, as an operator does.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn promote(&mut self) -> Result<()> {
        let mut best: Option<(u64, &mut Replica)> = None;
        for replica in self.replicas() {
            let offset = replica.replication().await?.offset;
            if best.as_ref().is_none_or(|(most, _)| offset > *most) {
                best = Some((offset, replica));
            }
        }
        let (_, heir) = best.context("there is no replica")?;
        heir.follow(None).await
    }

    /// Starts a master that was killed again, as a replica of who took its place, as soon as somebody has; whether it serves.
    /// Asked again and again, and waits for nothing.
    ///
    /// # Errors
    ///
    /// When it cannot be started, or a replica does not answer.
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

    /// Whether all sentinels lead clients to whoever is the master now.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn is_announced(&mut self) -> Result<bool> {
        let port = self.master().port()?;
        for sentinel in self.sentinels() {
            if sentinel.opinion().await?.master != Some(port) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Has everybody follow the master directly, and waits until they do and the sentinels know.
    ///
    /// # Errors
    ///
    /// What is not as it should be after a long while.
    pub async fn settle(&mut self) -> Result<()> {
        settled(async || self.unsettled().await).await
    }

    /// What is not as [`RedisReplicated::settle`] wants it, if anything; what a word to a server can change is changed.
    ///
    /// # Errors
    ///
    /// When a server does not answer.
    pub async fn unsettled(&mut self) -> Result<Option<String>> {
        // A master may have been replaced that only was slow.
        if self.heals_itself()
            && (self.former.is_none() || self.master().replication().await?.follows.is_some())
        {
            self.has_successor().await?;
        }
        if !self.is_announced().await? {
            return Ok(Some("the sentinels do not report the new master".to_owned()));
        }
        let port = self.master().port()?;
        let followers = self.members.len() - 1;
        for replica in self.replicas() {
            let Replication { follows, connected, .. } = replica.replication().await?;
            if follows != Some(port) {
                replica.follow(Some(port)).await?;
            }
            if follows != Some(port) || !connected {
                return Ok(Some(format!(
                    "{} is not replicating from its master",
                    replica.server.name
                )));
            }
        }
        let online = self.master().replication().await?.followers;
        if online != followers as u64 {
            return Ok(Some(format!("the master has {online} of {followers} replicas")));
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

    /// Where clients find whoever is the master.
    fn address(&self) -> ServerAddress {
        ServerAddress::new(if self.sentinels().is_empty() {
            format!("{REPLICATED}{}", self.hosts().collect::<Vec<_>>().join(","))
        } else {
            let all: Vec<&str> = self.sentinels().iter().map(|it| it.at.as_str()).collect();
            format!("{SENTINEL}{}/{MASTER}", all.join(","))
        })
    }
}

/// Waits until `look` finds nothing any more that is not as it should be.
///
/// # Errors
///
/// What it still finds after a long while.
pub async fn settled(mut look: impl AsyncFnMut() -> Result<Option<String>>) -> Result<()> {
    let give_up = Moment::now() + SETTLED_WITHIN;
    while let Some(why) = look().await? {
        if Moment::now() > give_up {
            bail!("{why} after {} s", SETTLED_WITHIN.as_secs());
        }
        sleep(LOOK_AGAIN).await;
    }
    Ok(())
}
