//! `expire-session`: the servers expire the sessions of a running, connected agent (a load
//! process).

use anyhow::{Result, ensure};
use async_trait::async_trait;
use results::text::message::text;
use strategies::clock::Moment;

use crate::backends::backend::Backend;
use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "expire-session",
    summary: "expires the sessions of one running agent without notifying it",
    page: PAGE,
    target: Target::Session,
    lasts: None,
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(ExpireSession { breakpoint: Breakpoint::stopping(fault), began: None }),
};

const PAGE: &str = "\
Terminates all ZooKeeper, etcd, MySQL or PostgreSQL sessions of one random agent on the server, as if they had expired, which frees their locks.
The agent learns of the expiry when it reconnects, from its next etcd keep-alive, or from its next MySQL statement. It is paused for those few milliseconds, so that it cannot reclaim a session. With `point`, the target is the agent of the first client to reach that point. Managed servers only.

**Proof.** The servers confirm that none of the sessions exists any more.

**What to expect.** The next waiter acquires the lock immediately, while the previous holder keeps working until it is notified.
A `lost-signal` client stops then. Other clients run to completion, and only fencing at the resource blocks their
writes.
";

struct ExpireSession {
    breakpoint: Breakpoint,
    began: Option<Moment>,
}

#[async_trait(?Send)]
impl Fault for ExpireSession {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.breakpoint.arm(scene).await
    }

    fn hit(&self) -> Option<Hit> {
        self.breakpoint.hit()
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some((number, process)) = self.breakpoint.caught(scene) else {
            return Ok(None);
        };
        self.began = Some(Moment::now());
        let (links, supervisor) = scene.testbed.links();
        let connections = links.connections(supervisor, process).await?;
        let mut ended = 0;
        // The agent may also have sessions on a database that stores its resource.
        let named = |it: &&dyn Backend| {
            supports(it.kind(), Capability::SessionExpiry) && scene.plan.is_on(it.kind())
        };
        let own = scene.testbed.backends().find(named).map(Backend::kind);
        for backend in scene.testbed.backends().filter(|it| own.is_none_or(|own| it.kind() == own))
        {
            ended += backend.expire_sessions(process, &connections).await?;
        }
        self.breakpoint.lift(scene).await;
        ensure!(ended > 0, text!("fault-no-session", count = number));
        Ok(Some(format!(
            "{ended} sessions of agent {number} were terminated and no longer exist on any server"
        )))
    }

    /// Only resumes the agent: an expired session cannot be restored.
    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        Ok(())
    }
}
