//! The disturbances after which others move on without `A`: its silence, a request that it has left
//! in the network, a slow clean-up, and the loss of one of its keys.

use std::cell::Cell;

use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::cases::blame::{CallResult, Promise};
use crate::cases::case::{Lease, Successor};
use crate::cases::play::{Play, Played, SECOND};
use crate::checks::steps::ms;
use crate::rig::CRASH_SLACK;
use crate::rig::actor::{FREE_WITHIN, SETTLE};
use crate::rig::ask::{Ask, Expiry};
use crate::rig::stop::{Checked, Harm, Stop};

impl Play<'_, '_> {
    /// Expects a newcomer to get the key, although `A` neither continues its call nor disconnects.
    pub(super) async fn goes_silent(&self) -> Checked {
        let armed = Moment::now();
        let returned = Cell::new(Moment::NEVER);
        self.a.arm(Effect::HoldRequest, self.nth);
        self.doubt_from(armed);
        let calling = async {
            self.step().await?;
            returned.set(Moment::now());
            std::future::pending().await
        };
        let is_silent = tokio::select! {
            biased;
            failed = calling => return failed,
            is_silent = self.is_trapped(&returned, armed) => is_silent?,
        };
        if !is_silent {
            return Ok(());
        }

        self.a.stall(0..self.a.servers());
        let keeps_session = self.case.lock.on_sql && self.case.lock.expiry == Expiry::Session;
        let slack = if keeps_session { SETTLE } else { CRASH_SLACK };
        let began = Moment::now();
        let limit = self.rig.outlives(self.own_ask().lock.lease) + slack;

        // The other thread of `C` may still hold a local mutex.
        let newcomer = if self.case.follows_expiry() { &self.b } else { &self.c };
        let polling = newcomer.poll(Ask::LONG.answered_within(limit), began + limit);
        let ((), polled) = tokio::try_join!(self.release(&self.peer), polling)?;
        if polled.is_ok() {
            return Ok(());
        }

        let values = [newcomer.name(), Moment::now().since(began).as_secs().to_string()];
        let stop = if keeps_session {
            Stop::inherent(Harm::Blocked, Code::BlockedWhileConnected.with(values))
        } else {
            Stop::suspect(Harm::Blocked, Code::BlockedBySilence.with(values))
        };
        Err(self.breach(Promise::Freedom(CallResult::Failed), stop))
    }

    /// Delivers a request of `A` after `successor` has acquired the key anew.
    pub(super) async fn strands_request(&self, successor: Successor) -> Checked {
        let armed = Moment::now();
        let returned = Cell::new(Moment::NEVER);
        self.a.arm(Effect::Strand, self.nth);
        self.doubt_from(armed);
        let calling = async {
            let reply = self.step().await;
            returned.set(Moment::now());
            reply
        };
        let (_, is_stranded) = tokio::try_join!(calling, self.is_trapped(&returned, armed))?;
        if !is_stranded {
            return Ok(());
        }

        self.release(&self.a).await?;
        // Wait out the lease, or the same thread could re-enter the hold that its failed release
        // has left.
        if self.case.lease == Lease::Short {
            sleep(self.rig.short_hold() + SETTLE).await;
        }
        self.excuses.borrow_mut().doubt.end = Moment::now();

        let (next, ask) = match successor {
            Successor::SameThread => (&self.a, Ask::FAULTED.in_mode(self.own_ask().mode)),
            Successor::Peer => (&self.peer, self.peer_ask()),
        };
        let limit = if self.case.lease == Lease::Renewed {
            self.rig.measured(self.rig.session.get())
        } else {
            SETTLE
        };
        if next.poll(ask, Moment::now() + limit + FREE_WITHIN).await?.is_ok() {
            // This delivers the stranded request.
            self.a.disarm();
            sleep(SETTLE).await;
            self.finds_held().await?;
            self.recovers().await?;
        }
        Ok(())
    }

    /// Fails the call of `A`, so that it may have left the key taken, and lets `A` try again.
    /// Request `nth` after the error waits until the peer has acquired the key.
    pub(super) async fn cleans_up_late(&self, nth: usize) -> Checked {
        let armed = Moment::now();
        let returned = Cell::new(Moment::NEVER);
        let is_over = Cell::new(false);
        self.a.then_hold_back(nth);
        self.a.arm(
            if self.case.step.acquires() { Effect::LoseReply } else { Effect::LoseRequest },
            self.nth,
        );

        let calling = async {
            let reply = self.step().await?;
            returned.set(Moment::now());
            if reply.is_some_and(|reply| matches!(reply.answer, Answer::Failed(_))) {
                self.a.acquire(self.own_ask().answered_within(Ask::FAULTED.grace)).await?;
            }
            sleep(SETTLE).await;
            is_over.set(true);
            Checked::Ok(())
        };

        let moving = async {
            if self.is_trapped(&returned, armed).await? {
                while !self.a.is_held_back() && !is_over.get() {
                    sleep(ms(5)).await;
                }
            }
            if self.a.is_held_back() {
                self.peer_takes_over().await?;
            }
            self.a.disarm();
            sleep(SETTLE).await;
            Ok(())
        };

        tokio::try_join!(calling, moving)?;
        if self.played.get() == Played::NoSuchRequest {
            return Ok(());
        }
        self.finds_held().await?;
        self.recovers().await
    }

    /// Passes the key of `A` to the peer without a release. Returns `false` if the audit cannot
    /// remove it.
    pub(super) async fn loses_key(&self) -> Checked<bool> {
        if self.case.lease == Lease::Renewed {
            self.a.loses_key(|name| !name.contains(SECOND)).await;
        }
        self.peer_takes_over().await
    }

    /// Whether the peer gets the key once a short lease has ended.
    async fn peer_takes_over(&self) -> Checked<bool> {
        let deadline = Moment::now() + self.rig.outlives(self.rig.short());
        Ok(self.peer.poll(self.peer_ask(), deadline).await?.is_ok())
    }
}
