//! The cases in which a server, a connection or an instance fails during a request.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::{join, join_all};
use results::audit::message::Code;
use results::text::message::text;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::{sleep, timeout};
use traffic::proxy::condition::Condition;
use traffic::proxy::tap::Effect;

use crate::application::wire::Sent;
use crate::audit::application::holder::{Holder, TIMEOUT_MAX};
use crate::audit::application::races::cases::{Disturbance, Occurrence, Played};
use crate::audit::application::races::race::Scene;
use crate::audit::application::stage::{PAUSE, reset, until, wanted};
use crate::audit::application::trace::Step;
use crate::backends::redis::replicated::settled;
use crate::faults::server::outage::Outage;
use crate::network::redis_connection::ask_once;
use crate::plan::server_name;

impl Scene<'_, '_> {
    /// Redis is replaced by one that has a snapshot from before the request, as a replica that lags
    /// would. Its address stays, as it does behind DNS or a cloud endpoint.
    pub(super) async fn failover(&self) -> Result<Played> {
        let stage = self.stage;
        let server = server_name(BackendKind::Redis, 1);
        if stage.testbed.lock().await.own(&server).is_err() {
            return Ok(Played {
                is_enough: true,
                ..Occurrence::Impossible(Code::NeedsManagedRedis.into()).into()
            });
        }
        ask_once::<()>(stage.client.stores.address(Some(BackendKind::Redis))?, &["SAVE"]).await?;
        let replace = async |_: &Holder| {
            stage.note(None, Code::ReplacedByReplica);
            let mut testbed = stage.testbed.lock().await;
            let mut outage = Outage::default();
            outage.kill(&mut testbed, &server).await?;
            outage.end(&mut testbed).await?;
            let is_back =
                async || Ok((!outage.is_over(&mut testbed).await?).then(|| server.clone()));
            settled(is_back).await.with_context(|| text!("audit-servers-not-back"))
        };
        self.race(replace).await
    }

    /// Loses the reply to the step. Unless the request succeeds, its rival follows, which may be a retry.
    pub(super) async fn lose_reply(&self) -> Played {
        let stage = self.stage;
        stage.wire.set_trap(None, self.spec.target(), Effect::LoseReply);
        let is_sold = stage.ask(self.case, 0, self.buyer).await.succeeded();
        if until(stage.client.workload.terms.settle(), || stage.wire.caught().pop()).await.is_none()
        {
            return Occurrence::Missed(Code::StepNotReached).into();
        }
        sleep(PAUSE).await;
        stage.release();
        if !is_sold {
            let again = stage.ask_for(self.case, self.rival(stage.other(0)));
            timeout(stage.client.workload.timeout(), again).await.ok();
        }
        Occurrence::Shown(self.finale().into()).into()
    }

    /// Two requests come while no instance reaches the lock's server.
    pub(super) async fn lose_server(&self) -> Result<Played> {
        let Self { stage, profile, .. } = *self;
        let server = profile.lock_server().context("a request uses no server")?;
        let stalls = self.spec.disturbance == Disturbance::Stall;
        let began = Moment::now();
        // A client that queues its commands until it has reconnected shows no error, so it is given one.
        let acquire = profile.next.redis_acquire().filter(|_| !stalls);
        stage.note(None, self.spec.situation(profile));

        let [first, next] = profile.parties();
        let replies = Cell::new(0);
        let both =
            [(wanted(self.case.call, 0, self.buyer), first), (self.rival(stage.other(0)), next)];
        let reject = || {
            for (request, trace) in both {
                if let Some(Step { target, .. }) = trace.redis_acquire() {
                    stage.wire.set_trap(Some(request.instance.into()), target, Effect::Reject);
                }
            }
        };
        match &self.spec.step {
            Some(_) => reject(),
            None => {
                stage.set(server, &if stalls { Condition::default().silenced() } else { reset() });
            }
        }
        let buying = both.map(async |(request, trace)| {
            stage.wire.set_trap(
                Some(request.instance.into()),
                trace.guarded_write(),
                Effect::HoldRequest,
            );
            stage.ask_for(self.case, request).await;
            replies.set(replies.get() + 1);
        });
        let healing = async {
            let have_reacted = || (stage.wire.held() + replies.get() >= both.len()).then_some(());
            let limit =
                if acquire.is_some() { stage.client.workload.timeout() } else { TIMEOUT_MAX };
            let mut rejected = self.spec.step.as_ref();
            if until(limit, have_reacted).await.is_none()
                && let Some(acquire) = &acquire
            {
                if rejected.replace(acquire).is_none() {
                    reject();
                }
                stage.set(server, &Condition::default());
                until(TIMEOUT_MAX, have_reacted).await;
            }
            let played = self.reaction(server, rejected, replies.get(), Moment::now().since(began));
            stage.note(None, Code::ServerIsBack.with([server.backend_name()]));
            stage.set(server, &Condition::default());
            stage.release();
            played
        };
        Ok(Box::pin(join(join_all(buying), healing)).await.1)
    }

    /// What two requests, with so many `replies`, have done without `server` in the time that has `passed`.
    /// They were to get an error for the step `rejected`.
    fn reaction(
        &self,
        server: BackendKind,
        rejected: Option<&Step>,
        replies: usize,
        passed: Duration,
    ) -> Played {
        let writes = self.stage.wire.held();
        if rejected.is_some() && writes > 0 && self.stage.wire.caught().len() == writes {
            return Occurrence::Missed(Code::StepNotReached).into();
        }
        // A client that repeats its acquire may hold the lock.
        let has_retried = rejected.is_some_and(|step| {
            let count = |all: &[Sent]| all.iter().filter(|sent| sent.shape == step.shape).count();
            count(&self.stage.wire.sent())
                > self.profile.parties().iter().map(|trace| count(&trace.recording.sent)).sum()
        });
        let deed = match (writes, replies) {
            (0, 0) => {
                let waited =
                    Occurrence::Impossible(Code::RequestsWaited.with([passed.as_millis()]));
                return Played { is_enough: true, ..waited.into() };
            }
            (0, _) => Code::RequestsEnded,
            _ => Code::RequestsWrote,
        }
        .with([passed.as_millis()]);
        self.stage.note(None, deed.clone());
        Played {
            cause: (writes > 1 && !has_retried && !self.profile.next.has_no_lock())
                .then(|| Code::WroteAfterError.with([server.backend_name()])),
            is_enough: writes == 0 && self.spec.step.is_none(),
            ..Occurrence::Shown(deed).into()
        }
    }
}
