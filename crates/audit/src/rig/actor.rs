//! One thread of a client, working on one key. Checks are written as its calls.

use std::cell::{Ref, RefCell};
use std::collections::HashMap;
use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use agents::agent::directed::handle::Reply;
use agents::agent::directed::protocol::{Answer, Call, Mode};
use history::timeline::meaning::{Answered, Meaning};
use history::timeline::{Kind, Step};
use proxy::tap::{now_us, shortened};
use strategies::clock::Moment;
use strategies::net::mask::Mask;
use strategies::units::Period;
use text::audit::Code;
use text::message::text;

use crate::rig::ask::{Ask, Attempt, Expiry, Hold};
use crate::rig::client::Client;
use crate::rig::state::Objects;
use crate::rig::stop::Checked;
use crate::rig::traits::Traits;

/// The timeout for a lock that makes no attempt without one.
pub(crate) const LEAST_TIMEOUT: Duration = Duration::from_millis(50);
/// The time for a request that is already on its way to take effect.
pub(crate) const SETTLE: Duration = Duration::from_millis(150);
/// How long a release may take, including the retries of its library.
const RELEASES_WITHIN: Duration = Duration::from_secs(20);
/// How long a lock that should be free is tried.
pub(crate) const FREE_WITHIN: Duration = Duration::from_secs(1);

/// What the actors of one case share.
pub(super) struct Case {
    pub(super) key: String,
    pub(super) objects: Objects,
    pub(super) expiry: Expiry,
    pub(super) traits: Traits,
    pub(super) mask: Arc<Mask>,
    pub(super) attempts: RefCell<Vec<Attempt>>,
    /// The lease of each key by its suffix, if the lock has one for all clients.
    pub(super) leases: Option<RefCell<HashMap<String, Duration>>>,
}

/// One thread of a client, working on one key. It dereferences to its client, which is the target
/// of faults.
#[derive(Clone)]
pub(crate) struct Actor {
    pub(super) client: Rc<Client>,
    pub(super) case: Rc<Case>,
    pub(super) worker: u32,
    /// What follows the case's key in the name of its lock.
    pub(super) suffix: String,
}

impl Deref for Actor {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Actor {
    /// The other thread of the same client.
    pub(crate) fn sibling(&self) -> Self {
        self.thread(1)
    }

    /// The thread of the same client with this `index`, which its rig must have opened.
    pub(crate) fn thread(&self, index: u32) -> Self {
        Self { worker: index, ..self.clone() }
    }

    /// The same thread, working on the key with this `suffix`, which its case must have declared.
    pub(crate) fn on(&self, suffix: &str) -> Self {
        Self { suffix: suffix.to_owned(), ..self.clone() }
    }

    pub(crate) fn name(&self) -> String {
        match self.worker {
            0 => self.client.name.to_owned(),
            index => format!("{}.{}", self.client.name, index + 1),
        }
    }

    pub(crate) fn objects(&self) -> &Objects {
        &self.case.objects
    }

    /// The acquires of all actors of its case.
    pub(crate) fn attempts(&self) -> Ref<'_, Vec<Attempt>> {
        self.case.attempts.borrow()
    }

    pub(crate) fn key(&self) -> String {
        [&*self.case.key, &self.suffix].concat()
    }

    /// `ask` with the lease that its key has for all clients, if the lock needs that. The first
    /// call sets it.
    pub(crate) fn with_common_lease(&self, mut ask: Ask) -> Ask {
        if let Some(constant) = self.case.traits.kept_lease().filter(|_| !ask.lock.renewed) {
            ask.lock.lease = constant;
        } else if let Some(leases) = &self.case.leases {
            ask.lock.lease =
                *leases.borrow_mut().entry(self.suffix.clone()).or_insert(ask.lock.lease);
        }
        ask
    }

    /// Deletes those keys of this actor's lock from the servers whose name is `chosen`.
    pub(crate) async fn loses_key(&self, chosen: impl Fn(&str) -> bool) {
        for attempt in self.case.attempts.borrow_mut().iter_mut() {
            if attempt.suffix == self.suffix
                && let Some(hold) = &mut attempt.hold
            {
                hold.certain_until = Some(Moment::now());
            }
        }
        self.journal.note(self.client.name, Code::KeyDeleted);
        self.case.objects.expire(chosen).await;
    }

    /// Asks for the lock. A lock that makes no single attempt with a timeout of 0, always or this
    /// time, gets a short one instead, because only `acquire.timeout` is about that.
    pub(crate) async fn acquire(&self, mut ask: Ask) -> Checked<Reply> {
        if let Some(zero) = self.case.traits.zero_timeout {
            ask = ask.waiting(ask.lock.patience.max(zero.substitute));
        }
        let reply = self.acquire_once(ask).await?;
        if ask.lock.patience.is_zero() && self.made_no_attempt(&reply) {
            return self.acquire_once(ask.waiting(LEAST_TIMEOUT)).await;
        }
        Ok(reply)
    }

    fn made_no_attempt(&self, reply: &Reply) -> bool {
        reply.answer == Answer::Denied
            && self.journal.requests(self.client.name, reply.called).is_empty()
    }

    /// Makes one acquire call, and records it as an `Attempt` of the case.
    pub(crate) async fn acquire_once(&self, ask: Ask) -> Checked<Reply> {
        let worker = self.worker;
        let key = self.key();
        let ask = self.with_common_lease(ask);
        let call = Call::Acquire { worker, key: key.clone(), mode: ask.mode, lock: ask.lock };
        let text = describe_acquire(ask);
        if let Some(constant) = self.case.traits.constant_lease {
            let lease = if ask.lock.renewed { constant.length } else { ask.lock.lease };
            self.replacements.set(&key, constant, lease);
        }

        let index = self.attempts().len();
        self.case.attempts.borrow_mut().push(Attempt {
            actor: self.name(),
            suffix: self.suffix.clone(),
            ask,
            called: Moment::now(),
            hold: None,
            released: None,
            returned: None,
            failed: false,
        });

        let reply = self.record(text, call, ask.lock.patience + ask.grace).await?;
        self.case.attempts.borrow_mut()[index].hold = self.hold(ask, &reply);
        self.settle(index, &reply);
        if let Answer::Granted(_) = reply.answer {
            self.holds.borrow_mut().push((worker, key));
            if ask.lock.renewed {
                self.retire();
            }
        }
        self.let_short_lease_end();
        Ok(reply)
    }

    /// Silences its client if that holds a short lease which it would renew, and has nothing else to
    /// send.
    fn let_short_lease_end(&self) {
        let attempts = self.attempts();
        let own = || attempts.iter().filter(|it| it.actor.starts_with(self.client.name));
        let held = || own().filter(|it| it.is_held()).map(|it| it.ask.lock);

        let has_short_lease = held().any(|lock| lock.lease < Ask::LONG.lock.lease);
        let is_idle = own().all(|it| it.returned.is_some()) && held().all(|lock| !lock.renewed);
        if self.case.traits.needs_silence() && has_short_lease && is_idle {
            self.silence();
        }
    }

    /// Releases the latest hold of this actor, and records the state of the lock afterwards.
    pub(crate) async fn release(&self) -> Checked<Reply> {
        let worker = self.worker;
        let key = self.key();
        let latest = self
            .holds
            .borrow()
            .iter()
            .rposition(|(holder, held)| *holder == worker && *held == key);
        if let Some(index) = latest {
            self.holds.borrow_mut().remove(index);
        }
        let call = Call::Release { worker, key };

        let is_own = |it: &Attempt| it.actor == self.name() && it.suffix == self.suffix;
        let index = self.attempts().iter().rposition(|it| is_own(it) && it.is_held());
        if let Some(index) = index {
            let attempt = &mut self.case.attempts.borrow_mut()[index];
            attempt.released = Some(Moment::now());
            attempt.returned = None;
        }

        let reply = self.record("release()".to_owned(), call, RELEASES_WITHIN).await?;
        if let Some(index) = index {
            self.settle(index, &reply);
        }
        self.show_state().await;
        Ok(reply)
    }

    /// Ends its hold, and returns when it was told that it had lost the lock, if it was.
    pub(crate) async fn told_of_loss(&self) -> Option<Moment> {
        self.heal();
        let call = Call::Abandon { worker: self.worker, key: self.key() };
        match self.call(call, RELEASES_WITHIN).await.ok()?.answer {
            Answer::Told(at) => at.map(Moment),
            _ => None,
        }
    }

    /// Records that the latest call of the attempt at `index` has returned with `reply`.
    fn settle(&self, index: usize, reply: &Reply) {
        let attempt = &mut self.case.attempts.borrow_mut()[index];
        attempt.returned = Some(reply.returned);
        attempt.failed = matches!(reply.answer, Answer::Failed(_) | Answer::Silent);
    }

    /// Makes `call`, and enters it into the timeline as `text`, followed by its reply.
    async fn record(&self, mut text: String, call: Call, limit: Duration) -> Checked<Reply> {
        if !self.suffix.is_empty() {
            text = text!("audit-call-on-key", what = text, suffix = shortened(&self.suffix, 30));
        }
        let name = if matches!(call, Call::Acquire { .. }) { "acquire" } else { "release" };
        let meaning = Meaning { command: Some(name.to_owned()), ..Meaning::default() };
        self.journal
            .push(Step::new(now_us(), Kind::Call, &self.name(), text).with_meaning(meaning));

        self.end_silence();
        let reply = self.call(call, limit).await?;
        if reply.answer == Answer::Silent {
            self.retire();
        }

        let text = match &reply.answer {
            Answer::Granted(Some(token)) => text!("audit-granted-token", token),
            Answer::Granted(None) => "granted".to_owned(),
            Answer::NotHeld => "not-held".to_owned(),
            Answer::Failed(error) => format!("error: {}", self.case.mask.apply(error)),
            Answer::Silent => text!("audit-no-answer"),
            other => format!("{other:?}").to_lowercase(),
        };
        let outcome = match reply.answer {
            Answer::Granted(_) => Answered::Success,
            Answer::Denied | Answer::NotHeld => Answered::NoEffect,
            Answer::Failed(_) | Answer::Silent => Answered::Error,
            _ => Answered::Value,
        };
        let step = Step::new(reply.returned.0 / 1_000, Kind::Return, &self.name(), text);
        self.journal.push(step.with_meaning(Meaning::of_answer(outcome)));
        Ok(reply)
    }

    pub(crate) async fn show_state(&self) {
        self.case.objects.record(&self.journal, &self.case.mask).await;
    }

    /// The hold that `reply` to `ask` began, if it is a grant.
    pub(crate) fn hold(&self, ask: Ask, reply: &Reply) -> Option<Hold> {
        let Answer::Granted(token) = reply.answer else { return None };
        let ask = self.with_common_lease(ask);
        let certain_until = match self.case.expiry {
            Expiry::Never => Some(Moment::NEVER),
            Expiry::Lease if !ask.lock.renewed => Some(reply.called + ask.lock.lease),
            Expiry::Lease | Expiry::Session => None,
        };
        Some(Hold { holder: self.name(), returned: reply.returned, token, certain_until })
    }
}

/// The text of an acquire call in the timeline.
fn describe_acquire(ask: Ask) -> String {
    let lease = Period(ask.lock.lease);
    let timeout = Period(ask.lock.patience);
    let what = if ask.lock.renewed {
        text!("audit-renewed-lease", lease, timeout)
    } else {
        text!("audit-fixed-lease", lease, timeout)
    };
    match ask.mode {
        Mode::Exclusive => text!("audit-acquire", what),
        Mode::Shared => text!("audit-acquire-shared", what),
        Mode::Permit(count) => text!("audit-acquire-permit", count, what),
    }
}
