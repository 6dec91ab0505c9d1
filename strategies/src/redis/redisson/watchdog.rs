//! The watchdog of one client: one tick for all its locks.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::errands::Errands;
use super::options::RedissonOptions;
use super::renewal::{Due, Renewal};
use super::retry::{has_code, is_retryable};
use crate::clock::Moment;
use crate::lock::{Lease, LockError, LossNotice};
use crate::probe::{Probe, Request};
use crate::redis::client::links::WorkerLink;
use crate::redis::client::script::Script;
use crate::redis::client::slot::slot_of;
use crate::redis::line::millis;

/// Renews what is entered here, all on one tick.
pub(crate) struct Watchdog {
    link: WorkerLink,
    probe: Rc<dyn Probe>,
    options: RedissonOptions,
    renewal: Renewal,
    script: Script,
    /// The length of all renewed leases; none was asked for so far.
    timeout: Cell<Option<Duration>>,
    /// Whether the tick goes.
    running: Cell<bool>,
    /// Whether the server rejected a batch with `CROSSSLOT`, as a sharding proxy does.
    sharded: Cell<bool>,
    held: RefCell<BTreeMap<Rc<str>, VecDeque<Holder>>>,
}

/// One grant that is renewed.
struct Holder {
    owner: Rc<str>,
    loss: LossNotice,
}

impl Watchdog {
    /// A watchdog that sends over `link`.
    pub(crate) fn new(
        renewal: Renewal,
        link: WorkerLink,
        options: &RedissonOptions,
        probe: Rc<dyn Probe>,
    ) -> Self {
        Self {
            renewal,
            script: renewal.script(),
            link,
            probe,
            options: *options,
            timeout: Cell::new(None),
            running: Cell::new(false),
            sharded: Cell::new(false),
            held: RefCell::default(),
        }
    }

    /// Agrees to renew leases of this length.
    ///
    /// # Errors
    ///
    /// [`LockError::Unsupported`] when it renews leases of another length already: it has one timeout for all.
    pub(crate) fn agree(&self, timeout: Duration) -> Result<(), LockError> {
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

    /// Renews `lease` from now on. The first one starts the tick. Its holder hears that it is lost when the server says so,
    /// and when the last renewal that succeeded is a whole lease ago.
    pub(crate) fn enter(self: &Rc<Self>, lease: &Lease, errands: &Errands) {
        let holder = Holder { owner: Rc::clone(&lease.owner), loss: lease.loss_notice() };
        holder.loss.give_at(lease.request_sent + self.agreed());
        self.held.borrow_mut().entry(Rc::clone(&lease.key)).or_default().push_back(holder);
        if !self.running.replace(true) {
            errands.send(Rc::clone(self).tick());
        }
    }

    /// Renews one grant of `owner` less: the last of those that are inside each other.
    pub(crate) fn strike(&self, key: &str, owner: &str) {
        let mut held = self.held.borrow_mut();
        let Some(holders) = held.get_mut(key) else { return };
        if let Some(place) = holders.iter().rposition(|holder| &*holder.owner == owner) {
            holders.remove(place);
        }
        if holders.is_empty() {
            held.remove(key);
        }
    }

    /// The length of renewed leases, once there are some.
    fn agreed(&self) -> Duration {
        self.timeout.get().expect("it was agreed on before the first grant")
    }

    async fn tick(self: Rc<Self>) {
        loop {
            tokio::time::sleep(self.agreed() / 3).await;
            if self.held.borrow().is_empty() {
                self.running.set(false);
                return;
            }
            self.renew_all().await;
        }
    }

    /// One batch after the other, each after the answer to the one before. One that fails stops none of those after it: if
    /// that may have been the network's fault it is sent again when they are through, until the next tick is due; else that
    /// makes it good.
    async fn renew_all(&self) {
        let mut batches = self.batches().await;
        let next = Moment::now() + self.agreed() / 3;
        for left in (0..=self.options.retry_attempts).rev() {
            let mut unanswered = Vec::new();
            for batch in batches {
                let Err(error) = self.renew(&batch).await else { continue };
                self.probe.failed(Request::Renewal, &error);
                if has_code(&error, "CROSSSLOT") && !self.sharded.replace(true) {
                    return Box::pin(self.renew_all()).await;
                }
                if is_retryable(&error)
                    || matches!(error, LockError::Lost { .. } | LockError::Unreachable { .. })
                {
                    unanswered.push(batch);
                }
            }
            let time = next.since(Moment::now());
            if unanswered.is_empty() || left == 0 || time.is_zero() {
                return;
            }
            batches = unanswered;
            tokio::time::sleep(self.options.retry_pause().min(time)).await;
        }
    }

    /// All that is held. Where keys may be apart, a batch has those of one slot.
    async fn batches(&self) -> Vec<Vec<Due>> {
        let apart = self.sharded.get() || self.link.borrow(&*self.probe).await.parts_keys();
        let slot = |due: &Due| apart.then(|| slot_of(&due.key));
        let mut due: Vec<Due> = self
            .held
            .borrow()
            .iter()
            .map(|(key, holders)| Due { key: Rc::clone(key), owners: self.asked_about(holders) })
            .collect();
        due.sort_by_key(slot);
        let together = due.chunk_by(|one, next| slot(one) == slot(next));
        let most = self.options.watchdog_batch_size as usize;
        together.flat_map(|due| due.chunks(most)).map(<[Due]>::to_vec).collect()
    }

    /// The first holder of a lock, or each of those who share it, once.
    fn asked_about(&self, holders: &VecDeque<Holder>) -> Vec<Rc<str>> {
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
        let timeout = self.agreed();
        let (milliseconds, keys) = (millis(timeout).to_string(), self.renewal.keys(batch));
        let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
        let rest = self.renewal.arguments(batch);
        let rest = rest.iter().map(String::as_str);
        let arguments: Vec<&str> = std::iter::once(&*milliseconds).chain(rest).collect();
        let link = self.link.borrow(&*self.probe).await;
        let call = Call::new(&link, &*self.probe, &self.options);
        let sent = Moment::now();
        let answers: Vec<u8> = call.run(&self.script, &keys, &arguments).await?;
        for (due, ours) in batch.iter().zip(answers) {
            self.note(due, (ours != 0).then(|| sent + timeout));
        }
        Ok(())
    }

    /// What the server said of a lock, unless it was given back meanwhile: until when it is good now, if it is still ours.
    fn note(&self, due: &Due, until: Option<Moment>) {
        let mut held = self.held.borrow_mut();
        let Some(holders) = held.get_mut(&due.key) else { return };
        let asked = |holder: &Holder| due.owners.contains(&holder.owner);
        if !holders.iter().any(asked) {
            return;
        }
        self.probe.renewed(until.is_some());
        // Somebody else of this client may hold it by now, who was not asked about.
        for holder in holders.iter().filter(|holder| asked(holder)) {
            match until {
                Some(until) => holder.loss.give_at(until),
                None => holder.loss.give(),
            }
        }
        if until.is_none() {
            holders.retain(|holder| !asked(holder));
            if holders.is_empty() {
                held.remove(&due.key);
            }
        }
    }
}
