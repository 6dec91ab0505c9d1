//! `expire-session`: the servers expire the sessions of a running, connected agent (a load
//! process).

use std::time::Duration;

use anyhow::{Result, ensure};
use async_trait::async_trait;
use servers::backends::backend::Backend;
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use strategies::clock::Moment;
use system::process::Process;
use text::message::text;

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
    build: |fault| {
        let breakpoint = Breakpoint::stopping(fault);
        Box::new(ExpireSession { breakpoint, began: None, give_up: None, retry: None })
    },
};

const PAGE: &str = "\
Terminates all ZooKeeper, etcd, MySQL or PostgreSQL sessions of one random agent on the server, as if they had expired, which frees their locks.
The agent learns of the expiry when it reconnects, from its next etcd keep-alive, or from its next MySQL statement. It is paused for those few milliseconds, so that it cannot reclaim a session. With `point`, the target is the agent of the first client to reach that point. Managed servers only.
If the agent has no session, as while it reconnects, the fault waits up to 10 s for one.

**Proof.** The servers confirm that none of the sessions exists any more.

**What to expect.** The next waiter acquires the lock immediately, while the previous holder keeps working until it is notified.
A `lost-signal` client stops then. Other clients run to completion, and only fencing at the resource blocks their
writes.
";

/// How long an injection waits for its agent to have a session.
const SESSION_TIMEOUT: Duration = Duration::from_secs(10);

/// How long an agent without a session runs before it is paused again.
const RETRY_DELAY: Duration = Duration::from_millis(20);

struct ExpireSession {
    breakpoint: Breakpoint,
    began: Option<Moment>,
    /// When to stop waiting, once an attempt has found no session.
    give_up: Option<Moment>,
    /// When to pause which agent for the next attempt.
    retry: Option<(Moment, (usize, Process))>,
}

/// Expires the sessions of the agent `process` on the servers, and returns their number.
async fn expire_sessions(scene: &mut Scene<'_>, process: Process) -> Result<usize> {
    let (links, supervisor) = scene.testbed.links();
    let connections = links.connections(supervisor, process).await?;

    // The agent may also have sessions on a database that stores its resource. Spare those if the
    // fault names a backend with sessions.
    let is_named = |backend: &&dyn Backend| {
        supports(backend.kind(), Capability::SessionExpiry) && scene.plan.is_on(backend.kind())
    };
    let named_kind = scene.testbed.backends().find(is_named).map(Backend::kind);

    let mut ended = 0;
    for backend in scene.testbed.backends() {
        if named_kind.is_none_or(|kind| backend.kind() == kind) {
            ended += backend.expire_sessions(process, &connections).await?;
        }
    }
    Ok(ended)
}

#[async_trait(?Send)]
impl Fault for ExpireSession {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.began = None;
        self.give_up = None;
        self.retry = None;
        self.breakpoint.arm(scene).await
    }

    fn hit(&self) -> Option<Hit> {
        self.breakpoint.hit()
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    fn is_waiting(&self) -> bool {
        self.began.is_none()
    }

    fn is_connecting(&self) -> bool {
        self.give_up.is_some()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        if let Some((_, victim)) = self.retry.take_if(|(at, _)| *at <= Moment::now()) {
            self.breakpoint.rearm(scene, victim).await?;
        }
        let Some((number, process)) = self.breakpoint.caught(scene) else {
            return Ok(None);
        };

        // From here on, an error may leave some sessions ended.
        let give_up = self.give_up.take().unwrap_or_else(|| Moment::now() + SESSION_TIMEOUT);
        self.began = Some(Moment::now());
        let ended = expire_sessions(scene, process).await?;
        self.breakpoint.lift(scene).await;

        if ended == 0 {
            let now = Moment::now();
            ensure!(now < give_up, text!("fault-no-session", count = scene.agents.id(number)));
            self.give_up = Some(give_up);
            if scene.plan.point.is_some() {
                // Rearm at once, so that the injector still sees the injection wait for its point.
                self.breakpoint.rearm(scene, (number, process)).await?;
            } else {
                self.retry = Some((now + RETRY_DELAY, (number, process)));
            }
            return Ok(None);
        }

        let number = scene.agents.id(number);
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
