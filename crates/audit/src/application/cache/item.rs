//! An item of a cache that is updated once, and the verdict on what its readers get afterwards.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::Result;
use applications::commands::Shape;
use applications::process::routes::name;
use history::http::request::HttpRequest;
use history::http::staleness::{STALE_READ, Updates};
use history::timeline::{Kind, Step};
use proxy::tap::now_us;
use strategies::clock::Moment;
use text::audit::{Code, Message};
use text::duration::rounded;
use tokio::time::sleep;

use crate::application::case::Case;
use crate::application::check_result::{CheckResult, Events, Evidence, Failure};
use crate::application::context::AuditContext;
use crate::application::redis_keys::{KeyState, display_name, expire_now, read_keys_of};

/// The longest `stale-for` that is waited for. A longer one is compared with the entry's TTL.
const STALE_FOR_MAX: Duration = Duration::from_mins(1);

/// The pause after each round of readers.
pub(super) const READ_INTERVAL: Duration = Duration::from_millis(50);

/// An update has arrived once all instances have served it in this many rounds in a row.
const FRESH_ROUNDS: u32 = 2;

/// The item of one case.
pub(super) struct Item<'a, 'b> {
    context: &'a AuditContext<'b>,
    pub(super) case: Case,
    updates: RefCell<Updates>,
    /// The command with which a reader fills the cache, if the case has traced one.
    pub(super) fill: Option<Shape>,
}

/// What remains of the old value when the audit stops waiting for an update.
struct Staleness {
    /// The instances that still serve it.
    instances: Vec<u8>,
    /// The cache entry, if all instances kept serving the old value.
    entry: Option<KeyState>,
    /// Whether that entry expires within a `stale-for` that is too long to wait for.
    expires_in_time: bool,
}

impl<'a, 'b> Item<'a, 'b> {
    /// Creates an item that has no entry in the cache.
    pub(super) async fn uncached(context: &'a AuditContext<'b>) -> Result<Self> {
        let case = context.new_case(1, 0).await?;
        context.client.expire(case.record.first_item).await?;

        let updates = case.record.updates().cloned().unwrap_or_default();
        Ok(Self { context, case, updates: RefCell::new(updates), fill: None })
    }

    /// Creates an item that every instance has served.
    pub(super) async fn cached(context: &'a AuditContext<'b>) -> Result<Self> {
        let item = Self::uncached(context).await?;
        item.read_from_all().await;

        context.wire.start_recording();
        Ok(item)
    }

    /// Sends one reader to each instance, the first instance last, and pauses.
    pub(super) async fn read_from_all(&self) -> Vec<HttpRequest> {
        let context = self.context;
        let mut reads = Vec::new();
        for instance in (0..context.instance_count()).rev() {
            reads.push(context.send(&self.case, instance, context.next_user()).await.request);
        }

        sleep(READ_INTERVAL).await;
        reads
    }

    /// Sends the workload's `update` request to `instance`.
    pub(super) async fn update(&self, instance: usize) {
        let context = self.context;
        let item = self.case.record.first_item;

        // The log is moved out, so that the cell is not borrowed across the await.
        let mut updates = self.updates.take();
        let began_us = now_us();
        let request =
            HttpRequest::new(0, context.next_user(), instance.try_into().unwrap_or(u8::MAX), 0);
        if let Some(response) = context.client.update(item, &request, &mut updates).await {
            context.wire.add(Step::new(began_us, Kind::Call, &name(instance), response.call));
            context.wire.add(Step::new(now_us(), Kind::Return, &name(instance), response.reply));
        }
        self.updates.replace(updates);
    }

    /// The cache entry that a reader has filled, or else that the last reader of the item has used.
    pub(super) async fn entry(&self) -> Result<Option<KeyState>> {
        let commands = self.context.wire.sent();
        let mut uses = commands.iter().filter(|sent| sent.names_item && !sent.shape.is_sql());
        let fill = uses.clone().find(|sent| Some(&sent.shape) == self.fill.as_ref());
        let Some(command) = fill.or_else(|| uses.next_back()) else { return Ok(None) };
        Ok(read_keys_of(self.context, command).await?.into_iter().next())
    }

    /// Reads the updated item and ends the case. If readers get an old value for too long, the
    /// result is a `failure`. `suspected_cause` is reported if it fits what the readers got.
    pub(super) async fn judge(
        &self,
        situation: Code,
        failure: Failure,
        suspected_cause: Option<Message>,
    ) -> Result<CheckResult> {
        let staleness = self.observe_staleness().await?;
        let requests = self.case.requests.take();
        let events = Events { requests, recording: self.context.wire.end_recording() };

        let updates = self.updates.take();
        let stalest = updates.stalest(&events.requests);
        let violation = stalest
            .filter(|read| read.age > updates.stale_for_ns)
            .map(|read| Code::Violated.with([STALE_READ, &updates.describe(&read)]));

        if violation.is_none() {
            if staleness.instances.is_empty() {
                let stale_for = stalest.map(|read| Duration::from_nanos(read.age));
                return Ok(pass(&events, situation, stale_for));
            }
            // Without a stale read, only an entry that outlives `stale-for` proves a violation.
            if staleness.entry.is_none() || staleness.expires_in_time {
                let reason = Code::StaleForTooLong.with([STALE_FOR_MAX.as_secs()]);
                return Ok(events.fail(Failure::Inconclusive, vec![situation.into(), reason]));
            }
        }

        let mut messages = vec![situation.into()];
        messages.extend(violation);
        messages.extend(staleness.entry.as_ref().map(|entry| self.describe_lifetime(entry)));
        if !matches!(failure, Failure::Inherent(_)) {
            messages.extend(self.cause(&staleness.instances, situation, suspected_cause));
        }
        Ok(events.fail(failure, messages))
    }

    /// Waits for the update to reach the readers, for as long as `stale-for` allows. If that is too
    /// long and the entry would expire within it, the entry is expired now.
    async fn observe_staleness(&self) -> Result<Staleness> {
        let context = self.context;
        let stale_for = Duration::from_nanos(self.updates.borrow().stale_for_ns);
        let can_wait = stale_for <= STALE_FOR_MAX;
        let mut instances =
            self.read_until_fresh(if can_wait { stale_for } else { Duration::ZERO }).await;

        // The entry explains nothing if some instance serves the new value.
        let mut entry = self.entry().await?;
        if instances.len() != context.instance_count() {
            entry = None;
        }

        let ttl = entry.as_ref().and_then(|entry| entry.ttl);
        let expires_in_time = !can_wait && ttl.is_some_and(|ttl| ttl <= stale_for);
        if expires_in_time
            && context.owns_redis
            && let Some(entry) = &entry
        {
            expire_now(context, &entry.key).await?;
            instances = self.read_until_fresh(Duration::ZERO).await;
        }

        Ok(Staleness { instances, entry, expires_in_time })
    }

    /// Reads until all instances serve the new version, or until `stale_for` has clearly passed.
    /// Returns the instances that still serve an old version.
    async fn read_until_fresh(&self, stale_for: Duration) -> Vec<u8> {
        let updates = self.updates.borrow().clone();
        let deadline = Moment::now() + stale_for + self.context.client.workload.terms.settle();
        let is_fresh = |read: &HttpRequest| read.version.map(u32::from) == Some(updates.latest());

        let mut fresh_rounds = 0;
        let last_round = loop {
            // The last round must begin after the deadline, so that an old value in it is too old.
            let is_past_deadline = Moment::now() > deadline;
            let round = self.read_from_all().await;

            fresh_rounds = if round.iter().all(is_fresh) { fresh_rounds + 1 } else { 0 };
            if is_past_deadline || fresh_rounds == FRESH_ROUNDS {
                break round;
            }
        };

        let are_acknowledged = updates.all.iter().all(|update| update.acknowledged.is_some());
        if fresh_rounds > 0 && are_acknowledged {
            self.context.record_event(None, Code::AllServeUpdate);
        }

        let stale_reads = last_round.iter().filter_map(|read| updates.stale(read));
        stale_reads.map(|stale| stale.request.instance).collect()
    }

    /// Says for how long a stale `entry` stays in the cache.
    fn describe_lifetime(&self, entry: &KeyState) -> Message {
        let key = display_name(self.context, &entry.key);
        match entry.ttl {
            Some(ttl) => Code::StaleUntilTtl.with([key, rounded(ttl)]),
            None => Code::StaleWithoutTtl.with([key]),
        }
    }

    /// Explains a stale read by the instances that still serve the old value.
    fn cause(
        &self,
        stale_instances: &[u8],
        situation: Code,
        suspected_cause: Option<Message>,
    ) -> Option<Message> {
        match stale_instances {
            [] if situation == Code::CommitHeld && suspected_cause.is_some() => suspected_cause,
            [] => Some(Code::FreshLater.into()),
            [first, ..] if stale_instances.len() < self.context.instance_count() => {
                Some(Code::StaleOnOneInstance.with([name(usize::from(*first))]))
            }
            _ => suspected_cause,
        }
    }
}

/// The result of a case whose readers got the new version in time, if its `situation` occurred.
/// `stale_for` is the age of the stalest read.
fn pass(events: &Events, situation: Code, stale_for: Option<Duration>) -> CheckResult {
    let observation = match stale_for {
        Some(age) => Code::StaleWithinLimit.with([rounded(age)]),
        None => Code::NeverStale.into(),
    };

    // An update that runs alone has no rival.
    let situation_event =
        if situation == Code::UpdatedAlone { Code::AllServeUpdate } else { Code::RivalCame };
    let evidence = [Evidence::Event(situation_event), Evidence::Event(Code::AllServeUpdate)];
    CheckResult::pass_or(events.prove([situation.into(), observation], evidence), Code::NoRival)
}
