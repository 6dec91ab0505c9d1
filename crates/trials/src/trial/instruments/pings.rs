//! Pings the nodes of a trial, on a thread that the controller's other work cannot delay.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use servers::backends::catalog;
use servers::network::ping::{PingCost, Pinger};
use strategies::clock::Moment;
use strategies::net::ceiling::Meter;
use strategies::strategy::ServerAddress;
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};

use crate::trial::instruments::thread;

/// The measured time from one ping of a node to the next.
pub(super) const PERIOD: Duration = Duration::from_millis(200);

/// The most pings of a node under load. A long trial spaces them further apart.
const LOADED_MAX: u32 = 3_000;

/// The number of pings before the load. No further one is sent after [`IDLE_BUDGET`].
const IDLE_PINGS: usize = 3;
const IDLE_BUDGET: Duration = Duration::from_millis(50);

/// A node is left out if connecting and the pings before the load take longer than this.
pub(super) const READY_WITHIN: Duration = Duration::from_secs(2);

/// How long the thread outlives the probe, so that its clients can close their sessions.
const CLOSING: Duration = Duration::from_secs(1);

/// One server of a backend.
#[derive(Clone)]
pub(super) struct Node {
    pub(super) name: String,
    /// Its own address.
    pub(super) address: ServerAddress,
    /// The address at which the clients reach it.
    pub(super) route: ServerAddress,
}

/// The pings of one node, each from when it was sent until its reply or the end of the probe.
#[derive(Debug, Default)]
pub(super) struct PingLog {
    pub(super) idle: Vec<Range<Moment>>,
    pub(super) loaded: Vec<Range<Moment>>,
    pub(super) cost: PingCost,
}

/// A running probe. It stops when dropped.
pub(super) struct PingProbe {
    window: watch::Sender<Range<Moment>>,
    stop: oneshot::Sender<()>,
    logs: oneshot::Receiver<BTreeMap<String, PingLog>>,
}

impl PingProbe {
    /// Connects to `nodes` and pings them while they are idle. `measure` is the length of the
    /// window. Returns `None` if there are no nodes or no thread can be started.
    pub(super) async fn start(nodes: Vec<Node>, measure: Duration) -> Option<Self> {
        if nodes.is_empty() {
            return None;
        }

        let (window, windows) = watch::channel(Moment::BEGINNING..Moment::BEGINNING);
        let (stop, stopped) = oneshot::channel::<()>();
        let (report, logs) = oneshot::channel();
        let (announce, ready) = oneshot::channel();
        let schedule = Schedule { windows, period: PERIOD.max(measure / LOADED_MAX) };

        let work = async move || {
            let mut logs: Vec<_> = nodes.iter().map(|_| PingLog::default()).collect();
            tokio::select! {
                _ = stopped => {}
                () = ping_all(&nodes, &mut logs, schedule, announce) => {}
            }

            let now = Moment::now();
            for ping in logs.iter_mut().filter_map(|log| log.loaded.last_mut()) {
                ping.end = ping.end.min(now);
            }
            // A dropped probe has no receiver.
            let _ = report.send(nodes.into_iter().map(|node| node.name).zip(logs).collect());
            sleep(CLOSING).await;
        };

        thread::spawn("pings", work)?;
        ready.await.ok()?;
        Some(Self { window, stop, logs })
    }

    pub(super) fn ping_during(&self, window: Range<Moment>) {
        self.window.send_replace(window);
    }

    /// Stops at once, and returns the pings by the name of their node.
    pub(super) async fn finish(self) -> BTreeMap<String, PingLog> {
        drop(self.stop);
        self.logs.await.unwrap_or_default()
    }
}

/// When to ping under load.
#[derive(Clone)]
struct Schedule {
    windows: watch::Receiver<Range<Moment>>,
    period: Duration,
}

/// Pings all `nodes` at the same time, and tells `ready` when the load may begin.
async fn ping_all(
    nodes: &[Node],
    logs: &mut [PingLog],
    schedule: Schedule,
    ready: oneshot::Sender<()>,
) {
    let opening = nodes.iter().zip(logs).map(async |(node, log)| {
        timeout(READY_WITHIN, Line::open(&node.route, log)).await.ok().flatten()
    });
    let lines = join_all(opening).await;

    let _ = ready.send(());
    join_all(lines.into_iter().flatten().map(|line| line.follow(schedule.clone()))).await;
}

/// The connection to one node.
struct Line<'a> {
    pinger: Pinger,
    meter: Option<Arc<Meter>>,
    log: &'a mut PingLog,
}

impl<'a> Line<'a> {
    /// Connects, and takes the pings before the load.
    async fn open(address: &ServerAddress, log: &'a mut PingLog) -> Option<Self> {
        let meter = Meter::of(address).ok()?;
        let pinger = Pinger::open(catalog::ping, address).await.ok()?;
        log.cost = pinger.cost();
        let mut line = Self { pinger, meter, log };

        let deadline = Moment::now() + IDLE_BUDGET;
        loop {
            line.wait_for_meter().await;
            let sent = Moment::now();
            if !line.pinger.ping().await {
                return None;
            }

            let answered = Moment::now();
            line.log.idle.push(sent..answered);
            if line.log.idle.len() == IDLE_PINGS || answered >= deadline {
                return Some(line);
            }
        }
    }

    /// Waits until the ceiling would not hold a ping back, which would look like a slow server.
    async fn wait_for_meter(&mut self) {
        let backlog = |meter: &Meter| meter.backlog(Moment::now());
        while let Some(wait) = self.meter.as_deref().map(backlog).filter(|it| !it.is_zero()) {
            sleep(wait).await;
        }
    }

    /// Pings during each window, until the connection breaks. The period runs only within windows,
    /// so short slices get no more pings than a whole trial.
    async fn follow(mut self, Schedule { mut windows, period }: Schedule) {
        let mut until_next = Duration::ZERO;
        while windows.changed().await.is_ok() {
            let window = windows.borrow_and_update().clone();
            let mut due = window.start + until_next;

            while due < window.end {
                sleep(due.since(Moment::now())).await;
                self.wait_for_meter().await;
                let sent = Moment::now();
                if sent >= window.end {
                    break;
                }

                // The entry comes first, so that it remains if the probe stops before the reply.
                self.log.loaded.push(sent..Moment::NEVER);
                let is_answered = self.pinger.ping().await;
                self.log.loaded.pop();
                if !is_answered {
                    return;
                }
                self.log.loaded.push(sent..Moment::now());
                due = sent + period;
            }
            until_next = due.since(window.end);
        }
    }
}

#[cfg(test)]
mod tests {
    use nix::sys::signal::Signal;
    use test_servers::{RedisServer, eventually};

    use super::*;

    const HOUR: Duration = Duration::from_hours(1);

    async fn probe(server: &RedisServer) -> PingProbe {
        let address = ServerAddress::new(server.url());
        let node = Node { name: "redis".to_owned(), route: address.clone(), address };
        PingProbe::start(vec![node], Duration::ZERO).await.unwrap()
    }

    #[tokio::test]
    async fn an_unanswered_ping_counts_with_the_time_waited() {
        let server = RedisServer::start(&[]);
        let probe = probe(&server).await;
        server.signal(Signal::SIGSTOP);
        let process = system::process::Process::now(server.pid()).unwrap();
        eventually("the server is paused", || process.stands_still());

        let start = Moment::now();
        probe.ping_during(start..start + HOUR);
        eventually("the ping has arrived", || {
            let sockets = procfs::net::tcp().unwrap();
            sockets.iter().any(|it| it.local_address.port() == server.port() && it.rx_queue > 0)
        });
        let seen = Moment::now();
        let logs = probe.finish().await;
        server.signal(Signal::SIGCONT);

        let [ping] = &logs["redis"].loaded[..] else { panic!("{logs:?}") };
        assert!((start..seen).contains(&ping.start), "{ping:?}");
        assert!((seen..Moment::now()).contains(&ping.end), "{ping:?}");
    }

    #[tokio::test]
    async fn a_node_that_refuses_the_connection_has_no_pings() {
        let mut server = RedisServer::start(&[]);
        server.stop();
        let logs = probe(&server).await.finish().await;
        assert_eq!((logs["redis"].idle.len(), logs["redis"].loaded.len()), (0, 0));
    }
}
