//! The watchdog of a Redisson client, with one timer for all its locks.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::options::RedissonOptions;
use super::renewal::{Due, Renewal};
use super::replicas::Replicas;
use super::retry::{has_code, is_transient};
use super::tasks::Tasks;
use crate::clock::Moment;
use crate::lock::{Lease, LockError, LossNotice};
use crate::probe::{Probe, Request};
use crate::redis::client::links::WorkerLink;
use crate::redis::client::script::Script;
use crate::redis::client::slot::slot_of;
use crate::redis::line::millis;

/// Renews all registered leases on one timer.
pub(crate) struct Watchdog {
    link: WorkerLink,
    replicas: Rc<Replicas>,
    probe: Rc<dyn Probe>,
    options: RedissonOptions,
    renewal: Renewal,
    script: Script,
    /// The length of all renewed leases, or `None` until one is requested.
    timeout: Cell<Option<Duration>>,
    /// Whether the timer task is running.
    running: Cell<bool>,
    /// Whether the server rejected a batch with `CROSSSLOT`, as a sharding proxy does.
    sharded: Cell<bool>,
    held: RefCell<BTreeMap<Rc<str>, VecDeque<Holder>>>,
}

/// One hold that is being renewed.
struct Holder {
    owner: Rc<str>,
    loss: LossNotice,
}

impl Watchdog {
    /// A watchdog that sends over `link`.
    pub(super) fn new(
        renewal: Renewal,
        link: WorkerLink,
        replicas: Rc<Replicas>,
        options: &RedissonOptions,
        probe: Rc<dyn Probe>,
    ) -> Self {
        Self {
            renewal,
            script: renewal.script(),
            link,
            replicas,
            probe,
            options: *options,
            timeout: Cell::new(None),
            running: Cell::new(false),
            sharded: Cell::new(false),
            held: RefCell::default(),
        }
    }

    /// Sets the length of renewed leases. All of them must have the same length, so a different one
    /// fails with [`LockError::Unsupported`].
    pub(crate) fn set_lease_length(&self, timeout: Duration) -> Result<(), LockError> {
        match self.timeout.replace(Some(timeout)) {
            Some(before) if before != timeout => {
                self.timeout.set(Some(before));
                Err(LockError::Unsupported(
                    "all renewed leases of an instance must have the same length",
                ))
            }
            _ => Ok(()),
        }
    }

    /// The length of renewed leases, if there were any.
    pub(crate) fn timeout(&self) -> Option<Duration> {
        self.timeout.get()
    }

    /// Starts renewing `lease`, and starts the timer if needed. The holder is notified of a loss
    /// when the server reports it, or when no renewal has succeeded for a whole lease.
    pub(crate) fn start_renewing(self: &Rc<Self>, lease: &Lease, tasks: &Tasks) {
        let holder = Holder { owner: Rc::clone(&lease.owner), loss: lease.loss_notice() };
        holder.loss.give_at(lease.request_sent + self.lease_length());
        self.held.borrow_mut().entry(Rc::clone(&lease.key)).or_default().push_back(holder);
        if !self.running.replace(true) {
            tasks.spawn(Rc::clone(self).tick());
        }
    }

    /// Stops renewing the innermost hold of `owner`.
    pub(crate) fn stop_renewing(&self, key: &str, owner: &str) {
        let mut held = self.held.borrow_mut();
        let Some(holders) = held.get_mut(key) else { return };
        if let Some(place) = holders.iter().rposition(|holder| &*holder.owner == owner) {
            holders.remove(place);
        }
        if holders.is_empty() {
            held.remove(key);
        }
    }

    /// The length of renewed leases, which `set_lease_length` must have set.
    fn lease_length(&self) -> Duration {
        self.timeout.get().expect("it was agreed on before the first grant")
    }

    /// Renews all leases every third of their length, and ends when none is held.
    async fn tick(self: Rc<Self>) {
        loop {
            tokio::time::sleep(self.lease_length() / 3).await;
            if self.held.borrow().is_empty() {
                self.running.set(false);
                return;
            }
            self.renew_all().await;
        }
    }

    /// Renews the batches in sequence. A failed batch does not stop the rest. After a transient
    /// failure it is retried once the others are done, up to `retry-attempts` times and only until
    /// the next timer tick is due. After any other failure it waits for that tick.
    async fn renew_all(&self) {
        let mut batches = self.batches().await;
        let next_tick = Moment::now() + self.lease_length() / 3;

        for retries_left in (0..=self.options.retry_attempts).rev() {
            let mut unanswered = Vec::new();
            for batch in batches {
                let Err(error) = self.renew(&batch).await else { continue };
                self.probe.failed(Request::Renewal, &error);
                if has_code(&error, "CROSSSLOT") && !self.sharded.replace(true) {
                    return Box::pin(self.renew_all()).await;
                }
                if is_transient(&error) {
                    unanswered.push(batch);
                }
            }

            let until_tick = next_tick.since(Moment::now());
            if unanswered.is_empty() || retries_left == 0 || until_tick.is_zero() {
                return;
            }
            batches = unanswered;
            tokio::time::sleep(self.options.retry_pause().min(until_tick)).await;
        }
    }

    /// Splits the held locks into batches. On a sharded server, each batch has keys of one slot.
    async fn batches(&self) -> Vec<Vec<Due>> {
        let by_slot = self.sharded.get() || self.link.borrow(&*self.probe).await.is_sharded();
        let slot = |due: &Due| by_slot.then(|| slot_of(&due.key));

        let mut due: Vec<Due> = self
            .held
            .borrow()
            .iter()
            .map(|(key, holders)| Due {
                key: Rc::clone(key),
                owners: self.owners_to_renew(holders),
            })
            .collect();

        due.sort_by_key(slot);
        let same_slot = due.chunk_by(|one, next| slot(one) == slot(next));
        let most = self.options.watchdog_batch_size as usize;
        same_slot.flat_map(|due| due.chunks(most)).map(<[Due]>::to_vec).collect()
    }

    /// The owners to renew: the first exclusive holder, or each distinct reader.
    fn owners_to_renew(&self, holders: &VecDeque<Holder>) -> Vec<Rc<str>> {
        let most = match self.renewal {
            Renewal::Owners => 1,
            Renewal::Readers => usize::MAX,
        };
        let mut owners: Vec<Rc<str>> = Vec::new();
        for holder in holders.iter().take(most) {
            if !owners.contains(&holder.owner) {
                owners.push(Rc::clone(&holder.owner));
            }
        }
        owners
    }

    /// Sends the renewal of one batch.
    async fn renew(&self, batch: &[Due]) -> Result<(), LockError> {
        let timeout = self.lease_length();
        let milliseconds = millis(timeout).to_string();
        let keys = self.renewal.keys(batch);
        let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
        let rest = self.renewal.arguments(batch);
        let rest = rest.iter().map(String::as_str);
        let arguments: Vec<&str> = std::iter::once(&*milliseconds).chain(rest).collect();

        let link = self.link.borrow(&*self.probe).await;
        let call = Call::new(&link, &*self.probe, &self.replicas);
        let sent = Moment::now();
        let answers: Vec<u8> = call.run(&self.script, &keys, &arguments).await?;

        for (due, renewed_flag) in batch.iter().zip(answers) {
            self.record_result(due, (renewed_flag != 0).then(|| sent + timeout));
        }
        Ok(())
    }

    /// Records the result of a renewal, unless the lock was released meanwhile. `until` is its new
    /// expiry, or `None` if it was lost.
    fn record_result(&self, due: &Due, until: Option<Moment>) {
        let mut held = self.held.borrow_mut();
        let Some(holders) = held.get_mut(&due.key) else { return };
        let was_named = |holder: &Holder| due.owners.contains(&holder.owner);
        if !holders.iter().any(was_named) {
            return;
        }

        self.probe.renewed(until.is_some());
        // Update only the holders that the renewal named: another worker of this client may have
        // acquired the lock since.
        for holder in holders.iter().filter(|holder| was_named(holder)) {
            match until {
                Some(until) => holder.loss.give_at(until),
                None => holder.loss.give(),
            }
        }

        if until.is_none() {
            holders.retain(|holder| !was_named(holder));
            if holders.is_empty() {
                held.remove(&due.key);
            }
        }
    }
}
