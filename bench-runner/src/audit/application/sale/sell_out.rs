//! Ends a case by selling what is left, which finds a buyer who is locked out and a unit that is lost.

use std::time::Duration;

use anyhow::{Context as _, Result};
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::Balance;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::USER;

use crate::application::kinds::rows::refresh;
use crate::audit::application::ending::Failure;
use crate::audit::application::holder::{CONTINUES_WITHIN, LEASE_MAX};
use crate::audit::application::lock_state::{age_leftovers, without_lease};
use crate::audit::application::sale::race::Scene;
use crate::audit::application::stage::PAUSE;

/// The pauses grow to this, so that no rate limiter is the reason for a rejection.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// Why buyers got nothing although units were left.
pub(super) struct Blockage {
    pub(super) failure: Failure,
    pub(super) messages: Vec<Message>,
}

impl Scene<'_, '_> {
    /// The balance of the item now, and the orders or `sold` replies of the buyer.
    pub(super) async fn glance(&self) -> Result<(Balance, usize)> {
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

    /// The buyer of the case tries again, others buy the rest, and one more finds it sold out.
    pub(super) async fn sell_out(&self) -> Result<Option<Blockage>> {
        let locked_out = self.insist(true).await?;
        let unsold = self.insist(false).await?;
        if unsold.is_none() {
            self.stage.ask_in_time(self.case, 0, self.stage.buyer()).await;
            self.stage.note(None, Code::SoldOut);
        }
        Ok(unsold.or(locked_out))
    }

    /// Sends new buyers until the item is sold out, or with `is_own` the buyer until they have their unit.
    async fn insist(&self, is_own: bool) -> Result<Option<Blockage>> {
        let Self { stage, profile, .. } = *self;
        let patience = CONTINUES_WITHIN.max(stage.client.workload.terms.settle());
        let (began, mut pause, mut instance) = (Moment::now(), PAUSE, 0);
        loop {
            let (balance, bought) = self.glance().await?;
            if balance.unsold() == 0 || is_own && bought > self.spec.buyers.earlier as usize {
                return Ok(None);
            }
            instance = stage.other(instance);
            let waited = Moment::now().since(began);
            let asked = stage
                .ask_in_time(self.case, instance, if is_own { self.buyer } else { stage.buyer() })
                .await;
            let reply = asked.map(|asked| asked.request.outcome);
            if reply == Some(Reply::Granted) && waited < patience + LEASE_MAX {
                continue;
            }
            let locks = age_leftovers(stage, &profile.acquires()).await?;
            let cause = without_lease(stage, &locks);
            let may_expire = cause.is_none()
                && (!locks.is_empty()
                    || profile.next.may_hide_lock() && reply != Some(Reply::Refused));
            let lease = if may_expire { stage.lease.get().min(LEASE_MAX) } else { Duration::ZERO };
            if waited > patience + lease {
                let seconds = waited.as_secs();
                let what = if is_own {
                    Code::BuyerLockedOut.with([
                        &*stage.client.briefing.users.value(self.buyer, USER),
                        &seconds.to_string(),
                    ])
                } else {
                    Code::UnitsUnsold.with(
                        [seconds, balance.orders, self.spec.buyers.stock.into()]
                            .map(u64::cast_signed)
                            .into_iter()
                            .chain(balance.remaining),
                    )
                };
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
