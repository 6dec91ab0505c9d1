//! The cases in which a server or a connection fails during a request.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context as _, Result};
use applications::wire::{Sent, Target};
use futures_util::future::{join, join_all};
use history::http::request::HttpRequest;
use plan::server_name;
use proxy::condition::Condition;
use proxy::tap::Effect;
use servers::backends::redis::replicated::settled;
use servers::network::redis_connection::ask_once;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::Code;
use text::message::text;
use tokio::time::{sleep, timeout};
use trials::faults::server::outage::Outage;

use crate::application::case::new_request;
use crate::application::context::resetting_connections;
use crate::application::holder::{APPLICATION_TIMEOUT_MAX, Holder};
use crate::application::polling::{PAUSE, wait_until};
use crate::application::races::cases::Disturbance;
use crate::application::races::context::RaceContext;
use crate::application::races::observation::Observation;
use crate::application::trace::{Step, Trace};

/// One of the two requests that come during an outage.
struct Contender<'a> {
    request: HttpRequest,
    /// The commands that it usually sends.
    trace: &'a Trace,
}

impl RaceContext<'_, '_> {
    /// Replaces Redis by one that has a snapshot from before the request, as a lagging replica
    /// would. Its address stays the same, as it does behind DNS or a cloud endpoint.
    pub(super) async fn fail_over(&self) -> Result<Observation> {
        let audit = self.audit;
        let server = server_name(BackendKind::Redis, 1);
        if audit.testbed.lock().await.own(&server).is_err() {
            return Ok(Observation::impossible_for_rival(Code::NeedsManagedRedis));
        }

        let address = audit.client.stores.address(Some(BackendKind::Redis))?;
        ask_once::<()>(address, &["SAVE"]).await?;

        let restart_from_snapshot = async |_: &Holder| {
            audit.record_event(None, Code::ReplacedByReplica);
            let mut testbed = audit.testbed.lock().await;
            let mut outage = Outage::default();
            outage.kill(&mut testbed, &server).await?;
            outage.end(&mut testbed).await?;

            let server_still_down = async || {
                let is_back = outage.is_over(&mut testbed).await?;
                Ok(if is_back { None } else { Some(server.clone()) })
            };
            settled(server_still_down).await.with_context(|| text!("audit-servers-not-back"))
        };
        self.race(restart_from_snapshot).await
    }

    /// Lets the step fail by `effect`. Unless the request succeeds anyway, its rival follows, which
    /// is a retry if it comes from the same user.
    pub(super) async fn fail_step(&self, effect: Effect) -> Observation {
        let audit = self.audit;
        let workload = audit.client.workload;
        audit.wire.set_trap(None, self.spec.target(), effect);
        let has_succeeded = audit.send(self.case, 0, self.user).await.succeeded();

        // A queued write may come after the request's reply.
        if !wait_until(workload.terms.settle(), || !audit.wire.caught().is_empty()).await {
            return Observation::step_not_reached();
        }
        sleep(PAUSE).await;
        audit.release_traps();

        if !has_succeeded {
            let rival = self.rival_request(audit.next_instance(0));
            timeout(workload.timeout(), audit.send_request(self.case, rival)).await.ok();
        }
        Observation::occurred(self.item_usable_event())
    }

    /// Sends two requests while no instance reaches the lock's server. Each is stopped at its
    /// write, so that both writes race if both go on without the lock.
    pub(super) async fn lose_server(&self) -> Result<Observation> {
        let audit = self.audit;
        let profile = self.spec.profile;
        let server = profile.lock_server().context("a request uses no server")?;
        let began = Moment::now();
        audit.record_event(None, self.spec.situation());

        let [trace, rival_trace] = profile.racing_traces();
        let contenders = [
            Contender { request: new_request(self.case.call, 0, self.user), trace },
            Contender { request: self.rival_request(audit.next_instance(0)), trace: rival_trace },
        ];
        if self.spec.step.is_some() {
            self.reject_acquires(&contenders);
        } else if self.spec.disturbance == Disturbance::Stall {
            audit.set_proxies(server, &Condition::default().silenced());
        } else {
            audit.set_proxies(server, &resetting_connections());
        }

        let replies = Cell::new(0);
        let sending = join_all(contenders.iter().map(async |contender| {
            self.set_trap(contender, contender.trace.first_guarded_write(), Effect::HoldRequest);
            audit.send_request(self.case, contender.request).await;
            replies.set(replies.get() + 1);
        }));
        let watching = async {
            let rejected = self.wait_for_reactions(server, &contenders, &replies).await;
            let elapsed = Moment::now().since(began);
            let observation =
                self.observe_outage(server, rejected.as_ref(), replies.get(), elapsed);

            audit.record_event(None, Code::ServerIsBack.with([server.name()]));
            audit.set_proxies(server, &Condition::default());
            audit.release_traps();
            observation
        };

        let (_, observation) = Box::pin(join(sending, watching)).await;
        Ok(observation)
    }

    fn set_trap(&self, contender: &Contender<'_>, target: Target, effect: Effect) {
        self.audit.wire.set_trap(Some(contender.request.instance.into()), target, effect);
    }

    /// Lets the proxies answer the acquire of each contender with an error.
    fn reject_acquires(&self, contenders: &[Contender<'_>]) {
        for contender in contenders {
            if let Some(acquire) = contender.trace.redis_acquire() {
                self.set_trap(contender, acquire.target, Effect::Reject);
            }
        }
    }

    /// Waits until each contender has ended or has reached its write. Returns the acquire if the
    /// proxies were told to reject it.
    async fn wait_for_reactions(
        &self,
        server: BackendKind,
        contenders: &[Contender<'_>],
        replies: &Cell<usize>,
    ) -> Option<Step> {
        let audit = self.audit;
        let have_reacted = || audit.wire.held() + replies.get() >= contenders.len();
        let already_rejected = self.spec.step.clone();

        let acquire = match self.spec.profile.next.redis_acquire() {
            Some(acquire) if self.spec.disturbance != Disturbance::Stall => acquire,
            _ => {
                wait_until(APPLICATION_TIMEOUT_MAX, have_reacted).await;
                return already_rejected;
            }
        };
        if wait_until(audit.client.workload.timeout(), have_reacted).await {
            return already_rejected;
        }

        // A client that queues its commands until it has reconnected never sees an error. It is
        // allowed to reconnect, and then gets one for its acquire.
        if already_rejected.is_none() {
            self.reject_acquires(contenders);
        }
        audit.set_proxies(server, &Condition::default());
        wait_until(APPLICATION_TIMEOUT_MAX, have_reacted).await;
        Some(acquire)
    }

    /// What the two contenders have done without `server`. `rejected` is the step for which they
    /// were to get an error, and `replies` is the number of them that have ended.
    fn observe_outage(
        &self,
        server: BackendKind,
        rejected: Option<&Step>,
        replies: usize,
        elapsed: Duration,
    ) -> Observation {
        let wire = &self.audit.wire;
        let writes = wire.held();

        // If the traps have caught only writes, no acquire was rejected.
        if rejected.is_some() && writes > 0 && wire.caught().len() == writes {
            return Observation::step_not_reached();
        }
        if writes == 0 && replies == 0 {
            let reason = Code::RequestsWaited.with([elapsed.as_millis()]);
            return Observation::impossible_for_rival(reason);
        }

        // A client that has repeated its acquire may hold the lock after all.
        let has_retried = rejected.is_some_and(|acquire| self.is_sent_more_than_usual(acquire));
        let wrote_without_lock =
            writes > 1 && !has_retried && !self.spec.profile.next.has_no_lock();

        let code = if writes == 0 { Code::RequestsEnded } else { Code::RequestsWrote };
        let reaction = code.with([elapsed.as_millis()]);
        self.audit.record_event(None, reaction.clone());
        Observation {
            cause: wrote_without_lock.then(|| Code::WroteAfterError.with([server.name()])),
            settles_rival: writes == 0 && self.spec.step.is_none(),
            ..Observation::occurred(reaction)
        }
    }

    /// Whether the contenders have sent the command of `step` more often than when they ran alone.
    fn is_sent_more_than_usual(&self, step: &Step) -> bool {
        let count_in =
            |commands: &[Sent]| commands.iter().filter(|sent| sent.shape == step.shape).count();
        let [trace, rival_trace] = self.spec.profile.racing_traces();
        let usual = count_in(trace.commands()) + count_in(rival_trace.commands());
        count_in(&self.audit.wire.sent()) > usual
    }
}
