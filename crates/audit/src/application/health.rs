//! Keeps the checks independent: finds what a check has left broken, and restores the application.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use anyhow::{Result, ensure};
use applications::client::Response;
use applications::commands::Key;
use applications::process::instance::Instance;
use applications::process::routes::name;
use history::event::Outcome as Reply;
use nix::sys::signal::Signal;
use redis::Value;
use results::audit::impact::Consequence;
use results::http::balance::balances;
use strategies::clock::Moment;
use text::audit::{Code, Message};
use text::message::text;
use tokio::time::sleep;

use crate::application::check_result::Damage;
use crate::application::context::AuditContext;
use crate::application::lock_state::{
    delete_leftover_locks, expire_leftover_locks, explain_missing_lease,
};
use crate::application::polling::PAUSE;
use crate::application::profile::Profile;
use crate::application::redis_keys::{KeyState, connection_for, display_name, read_key, set_ttl};

/// How long an instance may take to work again after a fault. Lettuce waits up to 30 s before it
/// reconnects.
pub(super) const RECOVERY_TIMEOUT: Duration = Duration::from_secs(40);

/// Starting an instance may take longer than the recovery timeout, so the timeout begins anew after
/// a start, up to this many times.
const TIMEOUT_RESETS_MAX: usize = 3;

/// An instance that has sent this many writes for earlier items is taken to be in a retry loop.
const RETRY_LOOP_WRITES: usize = 5;

/// An instance that has sent this many such writes gets only [`BUSY_LOOP_TIMEOUT`] to recover.
const BUSY_LOOP_WRITES: usize = 50;
const BUSY_LOOP_TIMEOUT: Duration = Duration::from_secs(10);

/// The number of requests within which each instance of a healthy application stores an order, if
/// it ever does.
const BASELINE_REQUESTS: usize = 12;

/// The state of the application while it was healthy.
pub(super) struct Baseline {
    /// Whether each instance stored orders itself. If so, each must do so again after a fault.
    all_store_orders: bool,
    queues: Vec<SavedQueue>,
}

/// A Redis key that consumers or background jobs use.
struct SavedQueue {
    key: Key,
    /// `None` if the key did not exist or had a TTL. Restoring it then only deletes it.
    contents: Option<KeyState>,
}

impl Baseline {
    pub(super) async fn record(context: &AuditContext<'_>, profile: &Profile) -> Result<Self> {
        let writes_orders = profile.first.shapes().any(|shape| shape.topics.orders);
        let all_store_orders = writes_orders && all_instances_store_orders(context).await?;

        let mut queues = Vec::new();
        if context.owns_redis {
            for key in profile.queues() {
                let state = read_key(context, key).await?;
                // A string may be a counter of ids, which must not go back.
                if state.as_ref().is_some_and(|state| state.is_string) {
                    continue;
                }
                let contents = state.filter(|state| state.ttl.is_none());
                queues.push(SavedQueue { key: key.clone(), contents });
            }
        }

        Ok(Self { all_store_orders, queues })
    }

    /// Deletes the locks that a check has left. If the check has asked for a restore, this also
    /// stops the instances, resets the data and the queues, and returns true.
    pub(super) async fn restore(&self, context: &mut AuditContext<'_>) -> Result<bool> {
        delete_leftover_locks(context).await?;
        if !context.needs_restore.take() {
            return Ok(false);
        }

        context.stop_and_reset().await?;
        for queue in &self.queues {
            queue.restore(context).await?;
        }
        Ok(true)
    }

    /// Like [`Self::restore`], and then makes the application ready for the next case.
    pub(super) async fn recover(
        &self,
        context: &mut AuditContext<'_>,
        profile: &Profile,
    ) -> Result<()> {
        let has_stopped_instances = self.restore(context).await?;
        if has_stopped_instances {
            // Looking for damage also starts the instances, and warms them up.
            let damage = self.find_damage(context, profile).await?;
            ensure!(damage.is_none(), text!("app-not-restored"));
        }
        Ok(())
    }

    /// Ends every fault, and waits until each instance works again. If one does not, this asks for
    /// a restore, and returns the damage.
    pub(super) async fn find_damage(
        &self,
        context: &mut AuditContext<'_>,
        profile: &Profile,
    ) -> Result<Option<Damage>> {
        let mut survey = HealthSurvey::new(context, self.all_store_orders);
        let mut timeout_resets = 0;
        let mut began = Moment::now();

        while let Some(instance) = survey.next_unconfirmed() {
            let needs_start = !context.instances().iter().all(Instance::is_running);
            context.heal().await?;
            if needs_start && timeout_resets < TIMEOUT_RESETS_MAX {
                timeout_resets += 1;
                began = Moment::now();
            }
            let remaining_locks = expire_leftover_locks(context, &profile.acquires()).await?;

            // A consumer that is merely slower than the others gets its turn while they are paused.
            let waited = Moment::now().since(began);
            if survey.yet_to_serve.is_empty() && waited > RECOVERY_TIMEOUT / 2 {
                pause_all_except(context, instance)?;
            }
            survey.probe(context, instance).await?;
            context.release_traps();

            let timeout = survey.timeout(context, instance);
            if survey.next_unconfirmed() == Some(instance) && waited > timeout {
                context.needs_restore.set(true);

                let only_promises = survey.only_promises(instance);
                let code = match (only_promises, self.all_store_orders) {
                    (true, _) => Code::PromisedNotStored,
                    (false, true) => Code::StoresNoOrder,
                    (false, false) => Code::InstanceStuck,
                };
                let mut messages = vec![code.with([name(instance), waited.as_secs().to_string()])];
                if only_promises {
                    messages.extend(find_backlog(context, profile).await?);
                }
                let cause = explain_missing_lease(context, &remaining_locks);
                messages.extend(cause.or_else(|| survey.explain_retry_loop(instance)));
                return Ok(Some(Damage { consequence: Consequence::Blocked, messages }));
            }
        }
        Ok(None)
    }
}

impl SavedQueue {
    async fn restore(&self, context: &AuditContext<'_>) -> Result<()> {
        set_ttl(context, &self.key, Duration::ZERO).await?;

        if let Some(contents) = &self.contents {
            let mut redis = connection_for(context, &self.key).await?;
            let no_ttl = 0;
            redis::cmd("RESTORE")
                .arg(&self.key.name)
                .arg(no_ttl)
                .arg(&contents.dump)
                .exec_async(&mut redis)
                .await?;
        }
        Ok(())
    }
}

/// Sends single requests, and tracks which instances have yet to show that they work.
struct HealthSurvey {
    /// The instances that have not served a request.
    yet_to_serve: BTreeSet<usize>,
    /// The instances that have not stored an order. Serving a request does not show that, because
    /// the queue consumer of another instance may have stored its order.
    yet_to_store: BTreeSet<usize>,
    /// The instances that have confirmed an order.
    have_promised: BTreeSet<usize>,
    /// For each instance, the number of its writes for earlier items.
    repeated_writes: Vec<usize>,
}

impl HealthSurvey {
    fn new(context: &AuditContext<'_>, must_store_orders: bool) -> Self {
        let instances: BTreeSet<usize> = (0..context.instance_count()).collect();
        Self {
            yet_to_store: if must_store_orders { instances.clone() } else { BTreeSet::new() },
            yet_to_serve: instances,
            have_promised: BTreeSet::new(),
            repeated_writes: vec![0; context.instance_count()],
        }
    }

    /// The instance to probe next, or `None` once all are known to work.
    fn next_unconfirmed(&self) -> Option<usize> {
        self.yet_to_serve.first().or(self.yet_to_store.first()).copied()
    }

    /// Sends `instance` one request for a new item, and notes what that shows.
    async fn probe(&mut self, context: &AuditContext<'_>, instance: usize) -> Result<()> {
        let mut case = context.new_case(1, 1).await?;
        context.client.expire(case.record.first_item).await?;
        let response = context.send_with_timeout(&case, instance, context.next_user()).await;
        let events = context.finish(&mut case).await?;

        if response.as_ref().is_some_and(Response::succeeded) {
            self.have_promised.insert(instance);
        }
        let has_served = match balances(&case.record, &events.requests).first() {
            Some(sale) => sale.orders > 0,
            // A rejection counts too, because users may share the quota of a rate limiter.
            None => response.is_some_and(|response| {
                response.succeeded() || response.request.outcome == Reply::Refused
            }),
        };
        if has_served {
            self.yet_to_serve.remove(&instance);
        }

        for write in events.recording.sent.iter().filter(|sent| sent.shape.is_critical()) {
            if !write.names_item {
                self.repeated_writes[write.instance] += 1;
            } else if write.shape.topics.orders {
                self.yet_to_store.remove(&write.instance);
            }
        }

        if self.next_unconfirmed() == Some(instance) {
            // At even intervals, the same polling consumer could get every order.
            sleep(PAUSE.mul_f64(rand::random())).await;
        }
        Ok(())
    }

    /// Whether `instance` confirms orders, none of which is stored.
    fn only_promises(&self, instance: usize) -> bool {
        self.have_promised.contains(&instance) && self.yet_to_serve.contains(&instance)
    }

    /// How long `instance` may take to show that it works.
    fn timeout(&self, context: &AuditContext<'_>, instance: usize) -> Duration {
        let is_in_busy_loop = self.repeated_writes[instance] >= BUSY_LOOP_WRITES;
        let timeout = if is_in_busy_loop { BUSY_LOOP_TIMEOUT } else { RECOVERY_TIMEOUT };
        context.client.workload.terms.settle().max(timeout)
    }

    fn explain_retry_loop(&self, instance: usize) -> Option<Message> {
        let is_in_retry_loop = self.repeated_writes[instance] >= RETRY_LOOP_WRITES;
        is_in_retry_loop.then(|| Code::RepeatsWrite.with([name(instance)]))
    }
}

async fn all_instances_store_orders(context: &AuditContext<'_>) -> Result<bool> {
    let mut survey = HealthSurvey::new(context, true);
    for _ in 0..BASELINE_REQUESTS {
        let Some(instance) = survey.next_unconfirmed() else { break };
        survey.probe(context, instance).await?;
    }
    Ok(survey.yet_to_store.is_empty())
}

fn pause_all_except(context: &AuditContext<'_>, exception: usize) -> Result<()> {
    for (index, instance) in context.instances().iter().enumerate() {
        if index != exception {
            instance.signal(Signal::SIGSTOP)?;
        }
    }
    Ok(())
}

/// Names a Redis list of a queue consumer in which entries wait.
async fn find_backlog(context: &AuditContext<'_>, profile: &Profile) -> Result<Option<Message>> {
    for key in profile.queues() {
        let mut redis = connection_for(context, key).await?;

        // LLEN fails for a key that is not a list.
        let length: u64 = redis::Cmd::llen(&key.name).query_async(&mut redis).await.unwrap_or(0);
        if length > 0 {
            return Ok(Some(
                Code::ListBacksUp.with([display_name(context, key), length.to_string()]),
            ));
        }
    }
    Ok(None)
}

/// Names a Redis stream with an entry that a consumer has read and not acknowledged.
pub(super) async fn find_pending_entry(
    context: &AuditContext<'_>,
    profile: &Profile,
) -> Result<Option<Message>> {
    for key in profile.queues() {
        let mut redis = connection_for(context, key).await?;

        // XINFO fails for a key that is not a stream.
        let groups: Vec<HashMap<String, Value>> = redis::cmd("XINFO")
            .arg("GROUPS")
            .arg(&key.name)
            .query_async(&mut redis)
            .await
            .unwrap_or_default();

        if groups.iter().any(|group| matches!(group.get("pending"), Some(Value::Int(1..)))) {
            return Ok(Some(Code::PendingEntry.with([display_name(context, key)])));
        }
    }
    Ok(None)
}
