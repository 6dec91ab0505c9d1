//! The faults of servers and clocks that checks inject, one step at a time. Only checks that run
//! alone use them.

use std::pin::pin;
use std::time::Duration;

use agents::agent::directed::protocol::{Answer, Call};
use anyhow::{Context as _, Result, bail};
use servers::backends::backend::Backend;
use servers::backends::own_server::OwnServer as _;
use servers::backends::redis::replicated::settled;
use servers::network::redis_connection::ask_once;
use strategies::strategy::ServerAddress;
use system::wall_clock::Way;
use text::audit::Code;
use text::message::text;
use tokio::time::timeout;
use trials::faults::redis::replication_links::{ReplicationLinks, SILENT};
use trials::faults::server::outage::Outage;

use crate::rig::Rig;
use crate::rig::client::Process;

/// The size of a clock jump. It exceeds every lease.
const JUMP: Duration = Duration::from_hours(1);

/// Long enough for a library to give up one wait for its replicas, and to try again.
pub(crate) const STALL_MAX: Duration = Duration::from_secs(4);

impl Rig<'_> {
    /// The name and the address of each server of the lock's backend.
    pub(super) async fn nodes(&self) -> Vec<(String, ServerAddress)> {
        let testbed = self.subject.testbed.lock().await;
        testbed
            .backends()
            .filter(|it| it.kind() == self.backend.get())
            .flat_map(Backend::nodes)
            .collect()
    }

    /// Empties the script cache of every Redis server.
    pub(crate) async fn flush_scripts(&self) -> Result<()> {
        self.journal.note("", Code::ScriptsFlushed);
        let mut flushed = Vec::new();
        for (_, address) in self.nodes().await {
            flushed.push(ask_once::<()>(&address, &["SCRIPT", "FLUSH"]).await);
        }
        // Sentinels have no scripts and reject the command, so one success is enough.
        flushed.into_iter().reduce(Result::or).with_context(|| text!("audit-no-servers"))?
    }

    /// Kills all servers, or only their leader, and waits until they serve again.
    pub(crate) async fn restart(&self, only_leader: bool) -> Result<()> {
        let mut names: Vec<String> = self.nodes().await.into_iter().map(|(name, _)| name).collect();
        let mut testbed = self.subject.testbed.lock().await;
        let mut outage = Outage::default();
        if only_leader {
            names = vec![testbed.leader(&names).await.with_context(|| text!("audit-no-leader"))?];
        }

        self.journal.note("", Code::Restarted.with([names.join(", ")]));
        for name in &names {
            outage.kill(&mut testbed, name).await?;
        }
        outage.end(&mut testbed).await?;
        until(&text!("audit-servers-not-back"), async || outage.is_over(&mut testbed).await).await
    }

    /// Runs `call` while the replicas are cut off from their master. The cut lasts until `call`
    /// returns, or at most for [`STALL_MAX`]. `how` is an option of `ReplicationLinks`, and says
    /// whether the master notices the cut. With `fail_over`, the master dies before the cut ends,
    /// and a replica replaces it.
    pub(crate) async fn without_replicas<T>(
        &self,
        how: &str,
        fail_over: bool,
        call: impl Future<Output = T>,
    ) -> Result<T> {
        let mut links = ReplicationLinks::default();
        let mut testbed = self.subject.testbed.lock().await;
        testbed.replicated()?.0.settle().await?;
        let cut = async || links.cut_in_proxies(&mut testbed, how).await;
        until(&text!("audit-replicas-not-back"), cut).await?;
        drop(testbed);
        self.journal
            .note("", if how == SILENT { Code::ReplicasStall } else { Code::ReplicasDisconnect });

        let mut call = pin!(call);
        let during_cut = timeout(STALL_MAX, &mut call).await;

        self.journal.note("", if fail_over { Code::FailedOver } else { Code::ReplicasResume });
        let mut testbed = self.subject.testbed.lock().await;
        if fail_over {
            let (replicated, supervisor) = testbed.replicated()?;
            supervisor.stop_server(replicated.master().pid()).await?;
            let rejoined = async || replicated.raise_former(supervisor).await;
            until(&text!("audit-no-promotion"), rejoined).await?;
        }
        links.leave_proxies(&mut testbed).await?;
        testbed.replicated()?.0.settle().await?;
        drop(testbed);

        match during_cut {
            Ok(result) => Ok(result),
            Err(_elapsed) => Ok(call.await),
        }
    }

    /// Moves the wall clock of client `A` an hour ahead or back. Returns whether the process that
    /// runs the lock confirms the step.
    pub(crate) async fn set_clock(&self, way: Way) -> Result<bool> {
        let clock = self.subject.clock.as_ref().with_context(|| text!("audit-clock-fixed"))?;
        let process = self.subject.process(0).await?;
        clock.borrow_mut().set_right()?;
        let before = clock_offset(&process).await?;
        clock.borrow_mut().jump(JUMP, way)?;
        self.journal
            .note("A", Code::ClockSteps.with([if way == Way::Forward { "+1" } else { "-1" }]));
        let after = clock_offset(&process).await?;

        let step = before.zip(after).map(|(before, after)| before.abs_diff(after));
        Ok(step.is_some_and(|nanos| Duration::from_nanos(nanos) > JUMP / 2))
    }
}

/// How far the wall clock of the process that runs the lock is ahead, in nanoseconds, if it can
/// tell.
async fn clock_offset(process: &Process) -> Result<Option<i64>> {
    if let Some(driver) = &process.driver {
        return driver.clock_ahead().await;
    }
    match process.agent.call(0, Call::Clock, Duration::from_secs(10)).await?.answer {
        Answer::Clock(offset) => Ok(Some(offset)),
        other => bail!(text!("audit-clock-unreported", answer = format!("{other:?}"))),
    }
}

/// Polls `done` until it holds. `problem` is the error if it does not in time.
async fn until(problem: &str, mut done: impl AsyncFnMut() -> Result<bool>) -> Result<()> {
    settled(async || Ok((!done().await?).then(|| problem.to_owned()))).await
}
