//! What a check works with: clients that it directs, the proxies in front of them, and the servers.
//!
//! The `Subject` is the lock under audit, with the three processes that all its checks share. A
//! `Rig` opens a `Client` in those processes for each role of a case, and gives it a tapped proxy
//! to each server. A check receives an `Actor` for each client, and calls its steps, such as `take`
//! and `is_denied`. A step that fails returns a `Stop`, which ends the check. The actors and the
//! taps write to one `Journal`, which becomes the timeline in the `Evidence` of a finding.

pub(super) mod actor;
pub(super) mod ask;
mod client;
pub(super) mod evidence;
mod expectations;
pub(super) mod faults;
mod journal;
mod state;
pub(super) mod stop;
pub(super) mod subject;
pub(super) mod traits;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use agents::agent::directed::protocol::{Answer, Mode};
use agents::drivers::process::{DriverExit, DriverProcess};
use anyhow::{Context as _, Result};
use futures_util::future::{join_all, try_join_all};
use itertools::Itertools as _;
use results::audit::impact::Trigger;
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use servers::network::links::Reach;
use strategies::clock::Moment;
use strategies::program::Package;
use strategies::strategy::{BackendKind, Endpoints};
use strategies::units::Period;
use text::audit::{Code, Message};
use text::message::text;

use crate::rig::actor::{Actor, Case};
use crate::rig::ask::{Ask, Expiry, Hold};
use crate::rig::client::{Client, Opening, Route};
use crate::rig::journal::Journal;
use crate::rig::state::Objects;
use crate::rig::stop::{Checked, Stop};
use crate::rig::subject::Subject;

/// The clients of a case, with the number of their process. `D` shares the process of `A`.
const CLIENTS: [(&str, usize); 4] = [("A", 0), ("B", 1), ("C", 2), ("D", 0)];
const D: usize = 3;

/// The threads of a client, unless a check asks for more.
const THREADS: u32 = 2;

/// How long after the end of a lease the next client keeps trying.
const ENDS_WITHIN: Duration = Duration::from_millis(1_500);

/// How much longer than its lease a crashed client may block others, as with its place in a queue.
pub(super) const CRASH_SLACK: Duration = Duration::from_secs(6);

/// The exit of a driver.
pub(super) struct DriverDeath {
    pub(super) messages: Vec<Message>,
    /// Whether the driver served other checks too, so that any of them may have caused it.
    pub(super) shared: bool,
}

/// The clients and the timeline for a series of cases, each with a new key.
pub(super) struct Rig<'t> {
    pub(super) subject: Rc<Subject<'t>>,
    /// The factor for leases and sessions. It grows when an attempt was undecided.
    pub(super) scale: u32,
    /// The session or watchdog timeout of new clients, which is also the length of a renewed lease.
    pub(super) session: Cell<Duration>,
    /// The backend of new clients.
    pub(super) backend: Cell<BackendKind>,
    /// The number of threads of new clients.
    pub(super) threads: Cell<u32>,
    pub(super) journal: Journal,
    clients: RefCell<[Option<Rc<Client>>; 4]>,
    /// The driver that each client was last opened in, even if that failed.
    drivers: RefCell<[Option<Rc<DriverProcess>>; 4]>,
    /// The description of the current case.
    description: RefCell<Vec<Message>>,
    /// What the current case brings about.
    trigger: Cell<Trigger>,
    /// The first actor of the current case.
    first: RefCell<Option<Actor>>,
}

impl<'t> Rig<'t> {
    pub(super) fn new(subject: Rc<Subject<'t>>, scale: u32) -> Self {
        let seconds = if subject.expiry == Expiry::Session { 3 } else { 2 };
        let constant = subject.traits.get().constant_renewed_lease.filter(|_| subject.renews());
        Self {
            session: Cell::new(constant.unwrap_or(Duration::from_secs(seconds) * scale)),
            threads: Cell::new(THREADS),
            backend: Cell::new(subject.home),
            subject,
            scale,
            journal: Journal::default(),
            clients: RefCell::default(),
            drivers: RefCell::default(),
            description: RefCell::default(),
            trigger: Cell::new(Trigger::NoFault),
            first: RefCell::default(),
        }
    }

    /// A lease that a case can wait out.
    pub(super) fn short(&self) -> Duration {
        Duration::from_secs(self.scale.into())
    }

    /// `wanted`, rounded up to a lease that the lock accepts.
    pub(super) fn whole(&self, wanted: Duration) -> Duration {
        if self.subject.traits.get().has_whole_seconds() {
            return Duration::from_secs(wanted.as_secs() + u64::from(wanted.subsec_nanos() > 0));
        }
        self.subject.cell.strategy.driver().map_or(wanted, |it| it.whole_lease(wanted))
    }

    /// The longest that a client which is gone may keep a lock with this `lease`.
    pub(super) fn outlives(&self, lease: Duration) -> Duration {
        // Servers check sessions only now and then.
        let sessions = self.subject.expiry == Expiry::Session;
        (if sessions { 3 * self.session.get() } else { self.measured(lease) }) + ENDS_WITHIN
    }

    /// How long a hold lasts that asks for this `lease`.
    pub(super) fn measured(&self, lease: Duration) -> Duration {
        lease + self.subject.lease_excess.get()
    }

    /// How long a hold with a [short](Rig::short) lease lasts.
    pub(super) fn short_hold(&self) -> Duration {
        self.measured(self.short())
    }

    /// The modes in which the lock keeps an exclusive acquire out.
    pub(super) fn modes(&self) -> impl Iterator<Item = Mode> {
        let shared = self.subject.cell.strategy.modes().shared;
        [Mode::Exclusive].into_iter().chain(shared.then_some(Mode::Shared))
    }

    /// Starts a case with the clients `A`, `B` and so on, which brings about `trigger`. `what`
    /// describes it to the user.
    pub(super) async fn case<const N: usize>(
        &self,
        trigger: Trigger,
        what: impl Into<Message>,
    ) -> Checked<[Actor; N]> {
        self.case_with(trigger, vec![what.into()], &[]).await
    }

    /// Like [`Rig::case`], with further keys that end in `suffixes`.
    pub(super) async fn case_with<const N: usize>(
        &self,
        trigger: Trigger,
        what: Vec<Message>,
        suffixes: &[String],
    ) -> Checked<[Actor; N]> {
        if self.exited().is_some() {
            // The evidence of the previous case explains it.
            return Err(Stop::undecided(Code::CheckFailed.with([text!("driver-failed")])));
        }

        self.describe_with(trigger, what);
        self.first.take();
        let route = self.route().await?;
        let mut clients = try_join_all((0..N.min(D)).map(|slot| self.client(slot, &route))).await?;
        if N > D {
            // `D` is opened last, because it needs the process of `A`.
            clients.push(self.client(D, &route).await?);
        }

        let case = self.new_case(&route, suffixes)?;
        let actors: [Actor; N] = std::array::from_fn(|slot| actor_of(&clients[slot], &case));
        self.journal.take();
        self.first.replace(actors.first().cloned());
        Ok(actors)
    }

    /// Replaces the trigger and the description of the current case.
    pub(super) fn describe(&self, trigger: Trigger, what: Code) {
        self.describe_with(trigger, vec![what.into()]);
    }

    pub(super) fn describe_with(&self, trigger: Trigger, what: Vec<Message>) {
        self.trigger.set(trigger);
        self.description.replace(what);
    }

    /// Replaces the client of `old` with one that connects now, in the same case.
    pub(super) async fn reopen(&self, old: &Actor) -> Checked<Actor> {
        self.reopen_on(old, &self.route().await?).await
    }

    /// Like [`Rig::reopen`], with a quorum that lacks its first `count` nodes.
    pub(super) async fn reopen_without(&self, old: &Actor, count: usize) -> Checked<Actor> {
        let mut route = self.route().await?;
        route.nodes.drain(..count);
        route.endpoints.redis_quorum.drain(..count);
        self.reopen_on(old, &route).await.inspect(|it| it.retire())
    }

    async fn reopen_on(&self, old: &Actor, route: &Route) -> Checked<Actor> {
        let slot = CLIENTS
            .iter()
            .position(|(name, _)| *name == old.client.name)
            .context("no such client")?;
        old.retire();
        Ok(actor_of(&self.client(slot, route).await?, &old.case))
    }

    /// The same thread as `actor`, working on a new key.
    pub(super) async fn elsewhere(&self, actor: &Actor) -> Checked<Actor> {
        Ok(Actor { case: self.new_case(&self.route().await?, &[])?, ..actor.clone() })
    }

    fn new_case(&self, route: &Route, suffixes: &[String]) -> Result<Rc<Case>> {
        let subject = &self.subject;
        let key = subject.keys.next(suffixes)?;
        let objects = Objects {
            servers: if subject.is_on_redis() { route.nodes.clone() } else { Vec::new() },
            declared: subject.cell.strategy.objects(&key),
            pattern: subject.is_managed().then(|| format!("*{key}*")),
        };
        let expiry = subject.expiry;
        let mask = Arc::clone(&subject.mask);
        let leases = subject.has_one_lease().then(RefCell::default);
        let traits = subject.traits.get();
        let attempts = RefCell::default();
        Ok(Rc::new(Case { key, objects, expiry, traits, mask, attempts, leases }))
    }

    /// The client in `slot`: that of the previous case if nothing has disturbed it, or a new one.
    async fn client(&self, slot: usize, route: &Route) -> Checked<Rc<Client>> {
        let previous = self.clients.borrow()[slot].clone();
        if let Some(client) = previous {
            // `D` is never reused, because the process of `A` may be a new one.
            if slot != D && client.recycle().await {
                return Ok(client);
            }
            client.close().await;
        }

        let subject = &self.subject;
        let mut strategy = subject.cell.saved.strategy.clone();
        if let Some(option) = subject.cell.strategy.session_option() {
            strategy.options[option] = Period(self.session.get()).to_string().into();
        }

        let (name, process_number) = CLIENTS[slot];
        let process_of_a = if slot == D {
            self.clients.borrow()[0].as_ref().map(|it| it.process.clone())
        } else {
            None
        };
        let process = match process_of_a {
            Some(process) => process,
            None => subject.process(process_number).await?,
        };
        self.drivers.borrow_mut()[slot].clone_from(&process.driver);
        let opening = Opening { name, process, strategy, threads: self.threads.get() };
        let client = Client::open(opening, route, self.journal.clone(), &subject.mask);
        let client = Rc::new(client.await?);
        self.session.set(self.session.get().max(client.session.unwrap_or_default()));
        self.clients.borrow_mut()[slot] = Some(Rc::clone(&client));

        // Acquire and release once now. The first calls also connect and load scripts, so their
        // requests differ from those of later calls.
        let first = actor_of(&client, &self.new_case(route, &[])?);
        if let Answer::Granted(_) = first.acquire(Ask::LONG).await?.answer {
            self.note_lasting_objects(&first).await;
            first.release().await?;
        }
        Ok(client)
    }

    /// Whether clients find the current master themselves. Others are given its address, as they
    /// would be by DNS.
    pub(super) fn finds_master(&self) -> bool {
        let driver = self.subject.cell.strategy.driver();
        self.backend.get() == self.subject.home
            || driver.is_none_or(|it| it.runs(Package::Redisson) && it.config.is_none())
    }

    async fn route(&self) -> Result<Route> {
        let nodes = self.nodes().await;
        let kind = self.backend.get();
        let mut testbed = self.subject.testbed.lock().await;
        if !self.finds_master() {
            let master = &testbed.replicated()?.0.master().server;
            let endpoints =
                Endpoints { redis: Some(master.address.clone()), ..Endpoints::default() };
            let nodes = vec![(master.name.clone(), master.address.clone())];
            return Ok(Route { endpoints, nodes, redirects: false });
        }
        Ok(Route {
            endpoints: testbed.endpoints(&[kind], Reach::Direct),
            nodes,
            redirects: supports(kind, Capability::Redirects),
        })
    }

    /// Lets `next` acquire once the hold of `holder`, with a [short](Rig::short) lease, has ended.
    /// A session is ended by cutting its client off for that time.
    pub(super) async fn succeed(&self, holder: &Actor, next: &Actor, ask: Ask) -> Checked<Hold> {
        let sessions = self.subject.expiry == Expiry::Session;
        if sessions {
            holder.cut();
        }
        let polled = next.poll(ask, Moment::now() + self.outlives(self.short())).await?;
        if sessions {
            holder.reconnect();
        }
        polled.map_err(|reply| Stop {
            timed: reply.answer != Answer::Denied,
            ..Stop::inconclusive(next.trouble(&reply, Code::NeverEnded))
        })
    }

    /// The first client whose driver has exited, with that driver and its exit.
    fn exited(&self) -> Option<(&'static str, Rc<DriverProcess>, DriverExit)> {
        CLIENTS.iter().zip(self.drivers.borrow().iter()).find_map(|((name, _), driver)| {
            let driver = driver.as_ref()?;
            Some((*name, Rc::clone(driver), driver.ended()?))
        })
    }

    /// Describes the exit of a driver that a client of this rig ran in, if there was one.
    pub(super) async fn death(&self) -> Option<DriverDeath> {
        let (client, driver, exit) = self.exited()?;
        let lines = driver.logged_errors().await.lines().skip(1).map(str::trim).join(" | ");
        let mut messages = vec![Code::DriverExited.with([client.to_owned(), exit.to_string()])];
        let log = driver.log.display().to_string();
        if !lines.is_empty() {
            messages.push(Code::DriverLog.with([log, lines]));
        }
        Some(DriverDeath { messages, shared: self.subject.shares(&driver) })
    }

    pub(super) async fn close(self) {
        join_all(self.clients.take().iter().flatten().map(|it| it.close())).await;
    }
}

fn actor_of(client: &Rc<Client>, case: &Rc<Case>) -> Actor {
    Actor { client: Rc::clone(client), case: Rc::clone(case), worker: 0, suffix: String::new() }
}
