//! Keeps the checks independent: finds what one has left broken, and restores the application.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use anyhow::Result;
use nix::sys::signal::Signal;
use redis::Value;
use results::audit::message::{Code, Message};
use results::history::event::Outcome;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::application::commands::Key;
use crate::application::process::instance::Instance;
use crate::application::process::routes::name;
use crate::audit::application::lock_state::{
    Held, age_leftovers, connection, delete_leftovers, expire, look, shown, without_lease,
};
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{PAUSE, Stage};

/// How long an instance may take to work again after a fault. Lettuce waits up to 30 s before it reconnects.
pub(super) const RECOVERS_WITHIN: Duration = Duration::from_secs(40);

/// That time begins anew after a start, which may take longer, up to this many times.
const RESTARTS: usize = 3;

/// An instance is in a loop if it has sent this many writes for earlier items.
const REPETITIONS: usize = 5;

/// It is given up on sooner if it has sent this many, over this time.
const MANY_REPETITIONS: usize = 50;
const REPEATS_FOR: Duration = Duration::from_secs(10);

/// The requests within which each instance of a healthy application stores an order, if it ever does.
const TURNS: usize = 12;

/// Sends single requests, until each instance has shown that it works.
struct Survey {
    unserved: BTreeSet<usize>,
    /// Those that have stored no order. The consumer of another instance may have stored theirs.
    unwritten: BTreeSet<usize>,
    /// The writes of each instance for earlier items.
    repeated: Vec<usize>,
}

impl Survey {
    fn new(stage: &Stage<'_>, needs_writes: bool) -> Self {
        let all = 0..stage.count();
        Self {
            unserved: all.clone().collect(),
            unwritten: all.filter(|_| needs_writes).collect(),
            repeated: vec![0; stage.count()],
        }
    }

    fn suspect(&self) -> Option<usize> {
        self.unserved.first().or(self.unwritten.first()).copied()
    }

    async fn ask(&mut self, stage: &Stage<'_>, instance: usize) -> Result<()> {
        let mut case = stage.offer(1, 1).await?;
        stage.client.expire(case.record.first_item).await?;
        let asked = stage.ask_in_time(&case, instance, stage.buyer()).await;
        let events = stage.close(&mut case).await?;
        let is_stored =
            case.record.balances(&events.requests).first().map(|balance| balance.orders > 0);
        // Users may share the quota of a rate limiter.
        let is_served = asked
            .is_some_and(|asked| asked.succeeded() || asked.request.outcome == Outcome::Refused);
        if is_stored.unwrap_or(is_served) {
            self.unserved.remove(&instance);
        }
        for write in events.recording.sent.iter().filter(|sent| sent.shape.is_critical()) {
            self.repeated[write.instance] += usize::from(!write.names_item);
            if write.names_item && write.shape.topics.orders {
                self.unwritten.remove(&write.instance);
            }
        }
        if self.suspect() == Some(instance) {
            // At even intervals, the same polling consumer could get every order.
            sleep(PAUSE.mul_f64(rand::random())).await;
        }
        Ok(())
    }
}

/// Says which instance no longer works, and why; nothing if all do. Ends every fault first.
pub(super) async fn damage(stage: &mut Stage<'_>, profile: &Profile) -> Result<Vec<Message>> {
    let mut restarts = 0..RESTARTS;
    let mut survey = Survey::new(stage, stage.all_store_orders);
    let mut began = Moment::now();
    while let Some(instance) = survey.suspect() {
        let is_down = !stage.instances().iter().all(Instance::is_running);
        stage.heal().await?;
        if is_down && restarts.next().is_some() {
            began = Moment::now();
        }
        let locks = age_leftovers(stage, &profile.acquires()).await?;
        let waited = Moment::now().since(began);
        // A consumer that is merely slower than the others gets its turn while those are paused.
        let rivals = stage.instances().iter().enumerate().filter(|(other, _)| *other != instance);
        for (_, rival) in
            rivals.filter(|_| survey.unserved.is_empty() && waited > RECOVERS_WITHIN / 2)
        {
            rival.signal(Signal::SIGSTOP)?;
        }
        survey.ask(stage, instance).await?;
        stage.release();
        let [repeats, spins] =
            [REPETITIONS, MANY_REPETITIONS].map(|count| survey.repeated[instance] >= count);
        let limit = stage.client.workload.terms.settle().max(if spins {
            REPEATS_FOR
        } else {
            RECOVERS_WITHIN
        });
        if survey.suspect() == Some(instance) && waited > limit {
            stage.is_spoiled.set(true);
            let code =
                if stage.all_store_orders { Code::StoresNoOrder } else { Code::InstanceStuck };
            let cause = without_lease(stage, &locks)
                .or(repeats.then(|| Code::RepeatsWrite.with([name(instance)])));
            return Ok([code.with([name(instance), waited.as_secs().to_string()])]
                .into_iter()
                .chain(cause)
                .collect());
        }
    }
    Ok(Vec::new())
}

/// Names a stream with an entry that a consumer has read and not acknowledged.
pub(super) async fn pending_entry(stage: &Stage<'_>, profile: &Profile) -> Result<Option<Message>> {
    for key in profile.queues() {
        let mut redis = connection(stage, key).await?;
        // It fails for a key that is no stream.
        let groups: Vec<HashMap<String, Value>> = redis::cmd("XINFO")
            .arg("GROUPS")
            .arg(&key.name)
            .query_async(&mut redis)
            .await
            .unwrap_or_default();
        if groups.iter().any(|group| matches!(group.get("pending"), Some(Value::Int(1..)))) {
            return Ok(Some(Code::PendingEntry.with([shown(stage, key)])));
        }
    }
    Ok(None)
}

/// The queues of a healthy application. Strings are left alone, because they may count ids.
pub(super) struct Baseline(Vec<(Key, Option<Held>)>);

impl Baseline {
    pub(super) async fn take(stage: &mut Stage<'_>, profile: &Profile) -> Result<Self> {
        if profile.first.shapes().any(|shape| shape.topics.orders) {
            let mut survey = Survey::new(stage, true);
            for _ in 0..TURNS {
                let Some(instance) = survey.suspect() else { break };
                survey.ask(stage, instance).await?;
            }
            stage.all_store_orders = survey.unwritten.is_empty();
        }
        let mut queues = Vec::new();
        for key in profile.queues().filter(|_| stage.owns_redis) {
            let contents = look(stage, key).await?;
            if contents.as_ref().is_none_or(|contents| !contents.is_string) {
                queues.push((key.clone(), contents.filter(|contents| contents.ttl.is_none())));
            }
        }
        Ok(Self(queues))
    }

    /// Undoes what a check has left. If that needs it, stops the instances, restores the data and returns true.
    pub(super) async fn restore(&self, stage: &mut Stage<'_>) -> Result<bool> {
        delete_leftovers(stage).await?;
        let is_spoiled = stage.is_spoiled.take();
        if is_spoiled {
            stage.start_over().await?;
            for (key, contents) in &self.0 {
                expire(stage, key, Duration::ZERO).await?;
                if let Some(Held { value, .. }) = contents {
                    redis::cmd("RESTORE")
                        .arg(&key.name)
                        .arg(0)
                        .arg(value)
                        .exec_async(&mut connection(stage, key).await?)
                        .await?;
                }
            }
        }
        Ok(is_spoiled)
    }
}
