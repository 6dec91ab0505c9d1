//! Ends a case by using its item again, which finds a user who is locked out or a unit of stock
//! that is lost.

use std::time::Duration;

use anyhow::{Context as _, Result};
use applications::kinds::rows::refresh;
use history::event::Outcome as Reply;
use results::audit::impact::Consequence;
use results::http::balance::{Anomaly, Balance, balances};
use strategies::clock::Moment;
use text::audit::{Code, Message};
use tokio::time::{sleep, timeout};

use crate::application::case::new_request;
use crate::application::check_result::Failure;
use crate::application::holder::{LEASE_MAX, TAKEOVER_TIMEOUT};
use crate::application::lock_state::{expire_leftover_locks, explain_missing_lease};
use crate::application::polling::PAUSE;
use crate::application::races::context::RaceContext;

/// The pauses between attempts grow to this, so that a rate limiter cannot be the reason for every
/// rejection.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// The finding that requests could not use the item, although its state allowed them to.
pub(super) struct Blockage {
    pub(super) failure: Failure,
    pub(super) messages: Vec<Message>,
}

/// What requests are repeated for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    /// In a sale, the buyer whose request was disturbed gets their unit.
    OwnUnit,
    /// In a sale, other buyers get all units that are left.
    SoldOut,
    /// This named request is done or refused.
    Answer(u8),
}

/// A reading of a sale's item, without waiting for its data to settle.
struct SaleState {
    balance: Balance,
    /// The stored orders of the disturbed buyer, or their `sold` replies if those are more.
    units_of_buyer: usize,
}

impl RaceContext<'_, '_> {
    /// Tests that the item can still be used, unless the case already has a violation.
    ///
    /// In a sale, the disturbed buyer tries again, others buy the rest, and one more finds the item
    /// sold out. Named requests must each get an answer again.
    pub(super) async fn follow_up(&self) -> Result<Option<Blockage>> {
        if self.has_violation().await? {
            return Ok(None);
        }

        let profile = self.spec.profile;
        let [first_goal, last_goal] = if profile.pairing.is_some() {
            let [call, rival_call] = profile.calls();
            [Goal::Answer(rival_call), Goal::Answer(call)]
        } else {
            [Goal::OwnUnit, Goal::SoldOut]
        };

        let first_blockage = self.retry_until(first_goal).await?;
        if let Some(blockage) = self.retry_until(last_goal).await? {
            return Ok(Some(blockage));
        }

        self.audit.send_with_timeout(self.case, 0, self.audit.next_user()).await;
        self.audit.record_event(None, self.item_usable_event());
        Ok(first_blockage)
    }

    async fn has_violation(&self) -> Result<bool> {
        if self.spec.profile.pairing.is_some() {
            let mut case = self.case.clone();
            let requests = self.audit.settle(&mut case).await?;
            return Ok(case.record.broken_invariant(&requests).is_some());
        }

        let balance = self.read_sale().await?.balance;
        Ok(Anomaly::ALL.into_iter().any(|anomaly| balance.proves(anomaly)))
    }

    /// Sends requests to the instances in turn, until `goal` is reached or clearly cannot be.
    async fn retry_until(&self, goal: Goal) -> Result<Option<Blockage>> {
        let audit = self.audit;
        let profile = self.spec.profile;
        let is_sale = !matches!(goal, Goal::Answer(_));
        let base_timeout = TAKEOVER_TIMEOUT.max(audit.client.workload.terms.settle());

        let began = Moment::now();
        let mut waited = Duration::ZERO;
        let mut pause = PAUSE;
        let mut instance = 0;
        let mut reply = None;
        // This counts only after another reading, because an earlier request may have reached the
        // goal while the last one ran.
        let mut suspected = None::<Blockage>;

        while let Some(mut shortfall) = self.shortfall(goal, waited.as_secs()).await? {
            if let Some(mut blockage) = suspected {
                if reply.is_none() {
                    shortfall = Code::LaterRequestHangs.with([self.reply_timeout().as_secs()]);
                }
                blockage.messages.insert(0, shortfall);
                return Ok(Some(blockage));
            }

            waited = Moment::now().since(began);
            instance = audit.next_instance(instance);
            reply = self.attempt(goal, instance).await;
            if is_sale && reply == Some(Reply::Granted) && waited < base_timeout + LEASE_MAX {
                continue;
            }

            let leftovers = expire_leftover_locks(audit, &profile.acquires()).await?;
            let permanent_lock = explain_missing_lease(audit, &leftovers);
            if !is_sale && self.is_answer(reply, permanent_lock.is_some()) {
                return Ok(None);
            }

            // A lock that the audit cannot expire, or cannot see, gets the time to end by itself.
            let may_be_locked = !leftovers.is_empty()
                || (profile.next.may_hide_lock() && reply != Some(Reply::Refused));
            let may_expire = may_be_locked && permanent_lock.is_none();
            if may_expire && waited > base_timeout + audit.lease.get().min(LEASE_MAX) {
                let messages = vec![Code::LeaseMayBeLonger.into()];
                suspected = Some(Blockage { failure: Failure::Inconclusive, messages });
            } else if !may_expire && waited > base_timeout {
                let failure = Failure::Defect(Consequence::Blocked);
                let messages = permanent_lock.into_iter().collect();
                suspected = Some(Blockage { failure, messages });
            } else {
                sleep(pause).await;
                pause = PAUSE_MAX.min(2 * pause);
            }
        }
        Ok(None)
    }

    /// Sends one request for `goal` to `instance`. Returns `None` if it times out.
    async fn attempt(&self, goal: Goal, instance: usize) -> Option<Reply> {
        let audit = self.audit;
        let request = match goal {
            Goal::OwnUnit => new_request(0, instance, self.user),
            Goal::SoldOut => new_request(0, instance, audit.next_user()),
            Goal::Answer(call) => new_request(call, instance, self.user),
        };

        let sending = audit.send_request(self.case, request);
        let response = timeout(self.reply_timeout(), sending).await.ok()?;
        Some(response.request.outcome)
    }

    /// How long a request may take, which may rightly wait for a lease to end.
    fn reply_timeout(&self) -> Duration {
        self.audit.client.workload.timeout() + self.audit.lease.get().min(LEASE_MAX)
    }

    /// Whether the `reply` to a named request shows that its item is not blocked.
    fn is_answer(&self, reply: Option<Reply>, has_permanent_lock: bool) -> bool {
        match reply {
            Some(Reply::Granted) => true,
            // A lock that stays forever may look like a refusal.
            Some(Reply::Refused) => !has_permanent_lock,
            // The key that marks a request as done may look like a busy lock.
            Some(Reply::Denied) => {
                self.spec.profile.racing_traces().iter().all(|trace| trace.has_no_lock())
            }
            _ => false,
        }
    }

    /// Says what is still missing for `goal` after these `seconds`. Returns `None` if the stored
    /// data shows that it is reached, which only that of a sale can.
    async fn shortfall(&self, goal: Goal, seconds: u64) -> Result<Option<Message>> {
        if let Goal::Answer(_) = goal {
            return Ok(Some(Code::ItemBlocked.with([seconds])));
        }

        let SaleState { balance, units_of_buyer } = self.read_sale().await?;
        if balance.unsold() == 0 {
            return Ok(None);
        }

        let setup = &self.spec.setup;
        if goal == Goal::OwnUnit {
            if units_of_buyer > setup.earlier_calls.len() {
                return Ok(None);
            }
            return Ok(Some(Code::BuyerLockedOut.with([self.user.into(), seconds])));
        }

        let values = [seconds, balance.orders, setup.stock.into()].map(u64::cast_signed);
        Ok(Some(Code::UnitsUnsold.with(values.into_iter().chain(balance.remaining))))
    }

    async fn read_sale(&self) -> Result<SaleState> {
        let mut record = self.case.record.clone();
        refresh(&self.audit.client, &mut record, &[0]).await?;

        let rows = record.sale().and_then(|log| log.rows.as_ref()?.get(&0));
        let buyers_of_orders = rows.iter().flat_map(|rows| &rows.orders);
        let stored = buyers_of_orders.filter(|buyer| **buyer == self.user).count();

        let requests = self.case.requests.borrow();
        let sold = requests
            .iter()
            .filter(|request| request.user == self.user && request.outcome == Reply::Granted)
            .count();

        let balance = balances(&record, &requests).pop().context("no request was sent")?;
        Ok(SaleState { balance, units_of_buyer: stored.max(sold) })
    }
}
