//! Ends a case by using its item, which finds a user who is locked out and a unit that is lost.

use std::time::Duration;

use anyhow::{Context as _, Result};
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::{Anomaly, Balance};
use strategies::clock::Moment;
use tokio::time::{sleep, timeout};
use workloads::internal::USER;

use crate::application::kinds::rows::refresh;
use crate::audit::application::ending::Failure;
use crate::audit::application::holder::{CONTINUES_WITHIN, LEASE_MAX};
use crate::audit::application::lock_state::{age_leftovers, without_lease};
use crate::audit::application::races::race::Scene;
use crate::audit::application::stage::{PAUSE, wanted};

/// The pauses grow to this, so that no rate limiter is the reason for a rejection.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// Why buyers got nothing although units were left.
pub(super) struct Blockage {
    pub(super) failure: Failure,
    pub(super) messages: Vec<Message>,
}

/// What requests are repeated for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    /// The buyer of the case has their unit.
    OwnUnit,
    SoldOut,
    /// This named request is done or refused.
    Answer(u8),
}

impl Scene<'_, '_> {
    /// The balance of the item now, and the orders or `sold` replies of the buyer.
    async fn glance(&self) -> Result<(Balance, usize)> {
        let mut record = self.case.record.clone();
        refresh(&self.stage.client, &mut record, &[0]).await?;
        let requests = self.case.requests.borrow();
        let rows = record.sale().and_then(|log| log.rows.as_ref()?.get(&0));
        let stored =
            rows.iter().flat_map(|rows| &rows.orders).filter(|buyer| **buyer == self.buyer).count();
        let sold = requests
            .iter()
            .filter(|request| request.buyer == self.buyer && request.outcome == Reply::Granted);
        Ok((
            record.balances(&requests).pop().context("no request was sent")?,
            stored.max(sold.count()),
        ))
    }

    /// Unless the case already has a violation: its buyer tries again, others buy the rest, and one more finds
    /// it sold out. Named requests are each sent once more.
    pub(super) async fn use_up(&self) -> Result<Option<Blockage>> {
        let (goals, is_violated) = if self.profile.pairing.is_some() {
            let [call, rival] = self.profile.calls();
            let mut case = self.case.clone();
            let requests = self.stage.settle(&mut case).await?;
            ([rival, call].map(Goal::Answer), case.record.broken_invariant(&requests).is_some())
        } else {
            let (balance, _) = self.glance().await?;
            (
                [Goal::OwnUnit, Goal::SoldOut],
                Anomaly::ALL.into_iter().any(|anomaly| balance.proves(anomaly)),
            )
        };
        if is_violated {
            return Ok(None);
        }
        let first = self.insist(goals[0]).await?;
        let last = self.insist(goals[1]).await?;
        if last.is_none() {
            self.stage.ask_in_time(self.case, 0, self.stage.buyer()).await;
            self.stage.note(None, self.finale());
        }
        Ok(last.or(first))
    }

    /// Says what is missing for `goal` after so many `seconds`; `None` if the rows show that it is reached.
    async fn shortfall(&self, goal: Goal, seconds: u64) -> Result<Option<Message>> {
        if let Goal::Answer(_) = goal {
            return Ok(Some(Code::ItemBlocked.with([seconds])));
        }
        let (balance, bought) = self.glance().await?;
        Ok(match goal {
            _ if balance.unsold() == 0 => None,
            Goal::OwnUnit => (bought <= self.spec.buyers.earlier.len()).then(|| {
                Code::BuyerLockedOut.with([
                    &*self.stage.client.briefing.users.value(self.buyer, USER),
                    &seconds.to_string(),
                ])
            }),
            _ => Some(
                Code::UnitsUnsold.with(
                    [seconds, balance.orders, self.spec.buyers.stock.into()]
                        .map(u64::cast_signed)
                        .into_iter()
                        .chain(balance.remaining),
                ),
            ),
        })
    }

    /// Sends requests until `goal` is reached.
    async fn insist(&self, goal: Goal) -> Result<Option<Blockage>> {
        let Self { stage, profile, .. } = *self;
        let patience = CONTINUES_WITHIN.max(stage.client.workload.terms.settle());
        let began = Moment::now();
        let mut pause = PAUSE;
        let mut instance = 0;
        let named = if let Goal::Answer(call) = goal { Some(call) } else { None };
        loop {
            let waited = Moment::now().since(began);
            let Some(what) = self.shortfall(goal, waited.as_secs()).await? else { return Ok(None) };
            instance = stage.other(instance);
            let buyer = if goal == Goal::SoldOut { stage.buyer() } else { self.buyer };
            let asking = stage.ask_for(self.case, wanted(named.unwrap_or(0), instance, buyer));
            let reply = timeout(stage.client.workload.timeout(), asking)
                .await
                .ok()
                .map(|asked| asked.request.outcome);
            if named.is_none() && reply == Some(Reply::Granted) && waited < patience + LEASE_MAX {
                continue;
            }
            let locks = age_leftovers(stage, &profile.acquires()).await?;
            let cause = without_lease(stage, &locks);
            // A lock that stays may look like a refusal, and the mark of a finished request like a busy lock.
            let is_answer = match reply {
                Some(Reply::Refused) => cause.is_none(),
                Some(Reply::Denied) => profile.parties().iter().all(|trace| trace.has_no_lock()),
                other => other == Some(Reply::Granted),
            };
            if named.is_some() && is_answer {
                return Ok(None);
            }
            let may_expire = cause.is_none()
                && (!locks.is_empty()
                    || profile.next.may_hide_lock() && reply != Some(Reply::Refused));
            let lease = if may_expire { stage.lease.get().min(LEASE_MAX) } else { Duration::ZERO };
            if waited > patience + lease {
                let why = cause.or(may_expire.then(|| Code::LeaseMayBeLonger.into()));
                let failure = if may_expire { Failure::Inconclusive } else { Failure::Defect };
                return Ok(Some(Blockage {
                    failure,
                    messages: [what].into_iter().chain(why).collect(),
                }));
            }
            sleep(pause).await;
            pause = PAUSE_MAX.min(2 * pause);
        }
    }
}
