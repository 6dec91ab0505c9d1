//! What a check works with: clients that it directs, the proxies in front of them, and the servers.

pub(super) mod actor;
pub(super) mod ask;
mod client;
mod journal;
pub(super) mod servers;
mod state;
pub(super) mod stop;
pub(super) mod subject;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::{join_all, try_join_all};
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::audit::timeline::{Step, condensed};
use strategies::clock::Moment;
use strategies::program::Package;
use strategies::strategy::{BackendKind, Endpoints};
use strategies::units::Period;

use crate::agent::directed::protocol::{Answer, Mode};
use crate::audit::rig::actor::{Actor, Case};
use crate::audit::rig::ask::{Ask, Expiry, Hold};
use crate::audit::rig::client::{Client, Route};
use crate::audit::rig::journal::Journal;
use crate::audit::rig::state::Objects;
use crate::audit::rig::stop::{Checked, Stop};
use crate::audit::rig::subject::Subject;
use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::network::links::Reach;

/// The clients of a case, with the number of their process. `D` shares the process of `A`.
const CLIENTS: [(&str, usize); 4] = [("A", 0), ("B", 1), ("C", 2), ("D", 0)];

/// How long after the end of a lease the next client keeps trying.
const ENDS_WITHIN: Duration = Duration::from_millis(1_500);

/// One attempt at a check. A check is a series of cases, each with a new key.
pub(super) struct Rig<'t> {
    pub(super) subject: Rc<Subject<'t>>,
    /// The factor for leases and sessions. It grows when an attempt was undecided.
    scale: u32,
    /// The session or watchdog timeout of new clients, which is also the length of a renewed lease.
    pub(super) session: Cell<Duration>,
    /// The backend of new clients.
    pub(super) backend: Cell<BackendKind>,
    pub(super) journal: Journal,
    clients: RefCell<[Option<Rc<Client>>; 4]>,
    /// The description of the current case, and its first actor.
    current: RefCell<Option<(Message, Option<Actor>)>>,
}

impl<'t> Rig<'t> {
    pub(super) fn new(subject: Rc<Subject<'t>>, scale: u32) -> Self {
        let seconds = if subject.expiry == Expiry::Session { 3 } else { 2 };
        Self {
            session: Cell::new(Duration::from_secs(seconds) * scale),
            backend: Cell::new(subject.home),
            subject,
            scale,
            journal: Journal::default(),
            clients: RefCell::default(),
            current: RefCell::default(),
        }
    }

    /// A lease that a case can wait out.
    pub(super) fn short(&self) -> Duration {
        Duration::from_secs(self.scale.into())
    }

    /// The longest that a client which is gone may keep a lock with this `lease`.
    pub(super) fn outlives(&self, lease: Duration) -> Duration {
        // Servers check sessions only now and then.
        let sessions = self.subject.expiry == Expiry::Session;
        (if sessions { 3 * self.session.get() } else { lease }) + ENDS_WITHIN
    }

    /// The modes in which the lock keeps an exclusive acquire out.
    pub(super) fn modes(&self) -> impl Iterator<Item = Mode> {
        let shared = self.subject.cell.strategy.modes().shared;
        [Mode::Exclusive].into_iter().chain(shared.then_some(Mode::Shared))
    }

    /// Starts a case with the clients `A`, `B` and so on. `what` describes it to the user.
    pub(super) async fn case<const N: usize>(
        &self,
        what: impl Into<Message>,
    ) -> Checked<[Actor; N]> {
        self.case_with(what, &[]).await
    }

    /// Like [`Rig::case`], with further keys that end in `suffixes`.
    pub(super) async fn case_with<const N: usize>(
        &self,
        what: impl Into<Message>,
        suffixes: &[String],
    ) -> Checked<[Actor; N]> {
        self.current.replace(Some((what.into(), None)));
        let route = self.route().await?;
        let clients = try_join_all((0..N).map(|slot| self.client(slot, &route))).await?;
        let case = self.new_case(&route, suffixes)?;
        let actors: [Actor; N] = std::array::from_fn(|slot| actor(&clients[slot], &case));
        self.journal.take();
        if let Some((_, first)) = &mut *self.current.borrow_mut() {
            *first = actors.first().cloned();
        }
        Ok(actors)
    }

    /// Replaces the description of the current case.
    pub(super) fn describe(&self, what: Code) {
        if let Some((described, _)) = &mut *self.current.borrow_mut() {
            *described = what.into();
        }
    }

    /// Replaces the client of `old` with one that connects now, in the same case.
    pub(super) async fn reopen(&self, old: &Actor) -> Checked<Actor> {
        let slot =
            CLIENTS.iter().position(|it| it.0 == old.client.name).context("no such client")?;
        old.retire();
        Ok(actor(&self.client(slot, &self.route().await?).await?, &old.case))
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
        Ok(Rc::new(Case { key, objects, expiry: subject.expiry, mask: Arc::clone(&subject.mask) }))
    }

    /// The client in `slot`: that of the previous case if nothing has disturbed it, or a new one.
    async fn client(&self, slot: usize, route: &Route) -> Checked<Rc<Client>> {
        let previous = self.clients.borrow()[slot].clone();
        if let Some(client) = previous {
            if client.recycle().await {
                return Ok(client);
            }
            client.close().await;
        }
        let subject = &self.subject;
        let mut strategy = subject.cell.saved.strategy.clone();
        if let Some(option) = subject.cell.strategy.session_option() {
            strategy.options[option] = Period(self.session.get()).to_string().into();
        }
        let (name, process) = CLIENTS[slot];
        let whose = (name, Rc::clone(&subject.processes[process]));
        let client = Client::open(whose, strategy, route, (self.journal.clone(), &subject.mask));
        let client = Rc::new(client.await?);
        self.session.set(self.session.get().max(client.session.unwrap_or_default()));
        self.clients.borrow_mut()[slot] = Some(Rc::clone(&client));
        // The first acquire and release also connect and load scripts, and so send other requests.
        let first = actor(&client, &self.new_case(route, &[])?);
        if let Answer::Granted(_) = first.acquire(Ask::LONG).await?.answer {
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
        let (nodes, kind) = (self.nodes().await, self.backend.get());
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
            ..Stop::certain(Outcome::Inconclusive, next.trouble(&reply, Code::NeverEnded))
        })
    }

    /// Closes the clients. Unless the check `passed`, returns the description and the timeline of
    /// its last case.
    pub(super) async fn end(self, passed: bool) -> Option<(Message, Vec<Step>)> {
        let (what, first) = self.current.take().filter(|_| !passed).unzip();
        if let Some(actor) = first.flatten() {
            actor.show_state().await;
        }
        let steps = self.journal.take();
        join_all(self.clients.take().iter().flatten().map(|it| it.close())).await;
        Some((what?, condensed(steps)))
    }
}

fn actor(client: &Rc<Client>, case: &Rc<Case>) -> Actor {
    Actor { client: Rc::clone(client), case: Rc::clone(case), worker: 0, suffix: String::new() }
}
