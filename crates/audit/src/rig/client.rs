//! One client of the lock under audit: an application instance, with its own proxy to each server.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use agents::agent::directed::handle::{DirectedAgent, Reply};
use agents::agent::directed::protocol::{Answer, Call, Servers};
use agents::drivers::process::DriverProcess;
use anyhow::{Result, bail};
use itertools::Itertools as _;
use plan::Chosen;
use proxy::adapter::Adapter;
use proxy::address::{host_and_port, with_hosts};
use proxy::condition::{Condition, Door};
use proxy::tap::decoding::Decoding;
use proxy::tap::{Effect, Tap};
use proxy::{Order, Proxy};
use servers::network::links::Links;
use strategies::clock::Moment;
use strategies::net::mask::Mask;
use strategies::strategy::{Endpoints, ServerAddress};
use text::audit::{Code, Message};
use text::message::text;
use tokio::time::sleep;

use crate::rig::journal::Journal;
use crate::rig::traits::Replacements;

const OPENS_WITHIN: Duration = Duration::from_secs(30);
/// How long the proxies stay open for a client that is closing.
const CLOSES_WITHIN: Duration = Duration::from_millis(500);
/// How long a driver that has closed a connection may take to exit.
const EXITS_WITHIN: Duration = Duration::from_secs(2);

/// An application process: an agent, and its driver if the lock has one.
#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) agent: Rc<DirectedAgent>,
    pub(crate) driver: Option<Rc<DriverProcess>>,
    pub(crate) instances: Rc<Cell<u32>>,
}

/// The servers as clients are to see them.
pub(super) struct Route {
    pub(super) endpoints: Endpoints,
    pub(super) nodes: Vec<(String, ServerAddress)>,
    /// Whether the servers announce each other's addresses.
    pub(super) redirects: bool,
}

pub(crate) struct Client {
    pub(super) name: &'static str,
    pub(super) journal: Journal,
    pub(super) process: Process,
    instance: u32,
    links: Vec<Link>,
    /// The session timeout that the servers granted.
    pub(super) session: Option<Duration>,
    /// The worker and the key of each acquisition that is not released.
    pub(super) holds: RefCell<Vec<(u32, String)>>,
    /// Whether a fault, a renewal or an unanswered call may affect what it does next.
    pub(super) disturbed: Cell<bool>,
    pub(super) replacements: Replacements,
    wire: Cell<Wire>,
}

/// What a client is opened with.
pub(super) struct Opening {
    pub(super) name: &'static str,
    pub(super) process: Process,
    pub(super) strategy: Chosen,
    pub(super) threads: u32,
}

/// The condition of the links of a client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wire {
    Clear,
    /// They are silent until its next call or fault, so that its leases end.
    Silenced,
    Disturbed,
}

/// A client's own proxy to one server, with the tap that records and traps its requests.
struct Link {
    proxy: Proxy,
    tap: Arc<Tap>,
}

impl Process {
    /// Makes `call` on an instance. Fails if the agent or the driver does, after giving a failed
    /// driver the time to exit.
    async fn call(&self, instance: u32, call: Call, limit: Duration) -> Result<Reply> {
        let reply = self.agent.call(instance, call, limit).await?;
        let Answer::DriverFailed(error) = reply.answer else { return Ok(reply) };
        let deadline = Moment::now() + EXITS_WITHIN;
        while self.driver.as_ref().is_some_and(|it| it.ended().is_none())
            && Moment::now() < deadline
        {
            sleep(Duration::from_millis(20)).await;
        }
        bail!(error)
    }
}

impl Client {
    /// Starts a tapped proxy for each server of `route`, and opens the lock in `process` through
    /// them.
    pub(super) async fn open(
        Opening { name, process, strategy, threads }: Opening,
        route: &Route,
        journal: Journal,
        mask: &Arc<Mask>,
    ) -> Result<Self> {
        let adapters = if route.redirects {
            Links::default().redirecting(&route.nodes)?
        } else {
            vec![Adapter::default(); route.nodes.len()]
        };
        let replacements = Replacements::default();
        let mut links = Vec::new();
        for ((server, address), adapter) in route.nodes.iter().zip(adapters) {
            let server = if route.nodes.len() > 1 { server } else { "" };
            let tap =
                Tap::new(Decoding::of(address), name, server, journal.sink(), Arc::clone(mask));
            let leases = replacements.clone();
            tap.edit(move |command| leases.apply(command));
            let order =
                Order { server: host_and_port(address)?, seed: 0, condition: Condition::default() };
            let proxy = Proxy::start(order, adapter, Some(Arc::clone(&tap)))?;
            links.push(Link { proxy, tap });
        }

        let through = |address: &ServerAddress| {
            let mut hosts = address.hosts().filter_map(|host| {
                let node = route.nodes.iter().position(|(_, it)| it.hosts().eq([host]))?;
                Some(format!("127.0.0.1:{}", links[node].proxy.port()))
            });
            with_hosts(address, &hosts.join(",")).reveal().to_owned()
        };
        let Endpoints { redis, redis_quorum, services, .. } = &route.endpoints;
        let servers = Servers {
            redis: redis.as_ref().map(through),
            redis_quorum: redis_quorum.iter().map(through).collect(),
            services: services.iter().map(|(kind, it)| (*kind, through(it))).collect(),
            folder: process.driver.as_deref().map(DriverProcess::directory),
        };

        let instance = process.instances.replace(process.instances.get() + 1);
        let open = Call::Open { strategy, servers, workers: threads };
        let session = match process.call(instance, open, OPENS_WITHIN).await?.answer {
            Answer::Opened(session) => session,
            Answer::Failed(error) => bail!(text!("audit-connect-failed", name, why = error)),
            _ => bail!(text!("audit-connect-timeout", name, count = OPENS_WITHIN.as_secs())),
        };

        Ok(Self {
            name,
            journal,
            process,
            instance,
            links,
            session,
            holds: RefCell::default(),
            disturbed: Cell::new(false),
            replacements,
            wire: Cell::new(Wire::Clear),
        })
    }

    pub(super) async fn call(&self, call: Call, limit: Duration) -> Result<Reply> {
        self.process.call(self.instance, call, limit).await
    }

    /// Releases what this client holds, and returns whether it is then as good as a new one.
    pub(super) async fn recycle(&self) -> bool {
        for (worker, key) in self.holds.take().into_iter().rev() {
            if !self.disturbed.get() {
                let reply = self.call(Call::Release { worker, key }, CLOSES_WITHIN).await;
                let failed = |it: Reply| matches!(it.answer, Answer::Failed(_) | Answer::Silent);
                self.disturbed.set(reply.map_or(true, failed));
            }
        }
        !self.disturbed.get()
    }

    /// Ends every disturbance of its connections.
    pub(super) fn heal(&self) {
        self.set(0..self.servers(), &Condition::default());
        for Link { tap, .. } in &self.links {
            tap.disarm();
        }
    }

    pub(crate) async fn close(&self) {
        self.heal();
        // The result is irrelevant: its proxies end with it, and its keys are not used again.
        let _ = self.call(Call::Close, CLOSES_WITHIN).await;
    }

    /// Keeps later cases from using this client.
    pub(crate) fn retire(&self) {
        self.disturbed.set(true);
    }

    /// The number of servers that it is connected to.
    pub(crate) const fn servers(&self) -> usize {
        self.links.len()
    }

    fn set(&self, servers: Range<usize>, condition: &Condition) {
        self.retire();
        self.end_silence();

        let is_clear = *condition == Condition::default() && servers.len() == self.servers();
        self.wire.set(if is_clear { Wire::Clear } else { Wire::Disturbed });
        for Link { proxy, .. } in &self.links[servers] {
            proxy.set(condition.clone());
        }
    }

    /// Holds back all that it sends until its next call, unless a fault is in effect.
    pub(crate) fn silence(&self) {
        if self.wire.get() == Wire::Clear {
            self.disturb(
                0..self.servers(),
                &Condition::default().silenced(),
                Code::Silenced.into(),
            );
            self.wire.set(Wire::Silenced);
        }
    }

    pub(super) fn end_silence(&self) {
        if self.wire.get() == Wire::Silenced {
            self.wire.set(Wire::Clear);
            self.set(0..self.servers(), &Condition::default());
        }
    }

    /// Applies `condition` to its links to `servers`, and records `remark`.
    pub(crate) fn disturb(&self, servers: Range<usize>, condition: &Condition, remark: Message) {
        self.journal.note(self.name, remark);
        self.set(servers, condition);
    }

    /// Resets its connections to `servers`, and any new ones.
    pub(crate) fn cut_from(&self, servers: Range<usize>) {
        let remark = Code::CutOff.with([servers.len(), self.servers()]);
        self.disturb(servers, &Condition { door: Door::Reset, ..Condition::default() }, remark);
    }

    pub(crate) fn cut(&self) {
        self.cut_from(0..self.servers());
    }

    /// Makes `servers` stop responding to it.
    pub(crate) fn stall(&self, servers: Range<usize>) {
        let remark = Code::Stalled.with([servers.len(), self.servers()]);
        self.disturb(servers, &Condition::default().silenced(), remark);
    }

    pub(crate) fn reconnect(&self) {
        self.disturb(0..self.servers(), &Condition::default(), Code::Reconnected.into());
    }

    /// Applies `effect` to its `nth` request to each of `servers`.
    pub(crate) fn arm_for(&self, servers: Range<usize>, effect: Effect, nth: usize) {
        self.retire();
        self.end_silence();
        for Link { tap, .. } in &self.links[servers] {
            tap.arm(effect, nth);
        }
    }

    pub(crate) fn arm(&self, effect: Effect, nth: usize) {
        self.arm_for(0..self.servers(), effect, nth);
    }

    /// Holds back its `nth` request after the one that triggers its trap.
    pub(crate) fn then_hold_back(&self, nth: usize) {
        for link in &self.links {
            link.tap.arm_next(Effect::HoldRequest, nth);
        }
    }

    pub(crate) fn is_held_back(&self) -> bool {
        self.links.iter().any(|link| link.tap.triggered() == Some(Effect::HoldRequest))
    }

    /// Waits until a trap triggers, and returns `false` if `give_up` holds first.
    pub(crate) async fn triggers(&self, give_up: impl Fn() -> bool) -> bool {
        while self.links.iter().all(|link| link.tap.triggered().is_none()) {
            if give_up() {
                return false;
            }
            sleep(Duration::from_millis(5)).await;
        }
        true
    }

    pub(crate) async fn triggers_within(&self, limit: Duration) -> bool {
        let deadline = Moment::now() + limit;
        self.triggers(|| Moment::now() > deadline).await
    }

    /// Removes the traps that have not triggered.
    pub(crate) fn disarm_others(&self) {
        for Link { tap, .. } in self.links.iter().filter(|link| link.tap.triggered().is_none()) {
            tap.disarm();
        }
    }

    /// Removes the traps, delivers what they hold back, and returns whether one had triggered.
    pub(crate) fn disarm(&self) -> bool {
        let held = |link: &Link| {
            matches!(
                link.tap.triggered(),
                Some(Effect::HoldRequest | Effect::HoldReply | Effect::Strand)
            )
        };
        if self.links.iter().any(held) {
            self.journal.note(self.name, Code::Delivered);
        }
        self.links.iter().filter_map(|link| link.tap.disarm()).count() > 0
    }
}
