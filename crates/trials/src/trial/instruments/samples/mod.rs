//! Samples what the clients and servers of a trial use, for `samples.json`.
//!
//! The `subjects` are process trees, the host and the nodes of the backends. During the window, a
//! thread samples each of them at the `ticks`, so that a paused server delays only its own samples.
//! The controller takes one more sample before the clients connect, and one after they have closed.
//! All go into the `log`.

mod log;
mod subjects;
mod ticks;

use std::cell::RefCell;
use std::ops::Range;
use std::time::Duration;

use futures_util::future::{join, join_all};
use history::instruments::samples::Samples;
use strategies::clock::Moment;
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};
use workloads::http::terms::nanos;

use self::log::{SampleLog, When};
pub(super) use self::subjects::{SampledNode, SampledTree, Subjects};
use self::ticks::Ticks;
use crate::trial::instruments::pings::{PingLog, READY_WITHIN};
use crate::trial::instruments::thread;

/// The measured time from one sample to the next.
const PERIOD: Duration = Duration::from_secs(1);

/// The most samples of a series. A long trial spaces them further apart.
const SAMPLES_MAX: u32 = 600;

/// The longest wait for a server before or after the load.
const EDGE_TIMEOUT: Duration = Duration::from_millis(500);

/// The longest wait for servers to close the connections of the clients, and how often they are asked.
const CLOSING: Duration = Duration::from_secs(2);
const CLOSING_POLL: Duration = Duration::from_millis(50);

/// The samples of one trial. The default takes none.
#[derive(Default)]
pub(super) struct Sampling {
    pub(super) subjects: Subjects,
    period: Duration,
    running: Option<Running>,
    log: SampleLog,
}

/// The thread that samples during the window. It stops when this is dropped.
struct Running {
    window: watch::Sender<Range<Moment>>,
    stop: oneshot::Sender<()>,
    log: oneshot::Receiver<SampleLog>,
}

impl Sampling {
    /// Prepares to sample `subjects` during a window of the length `measure`.
    pub(super) fn of(subjects: Subjects, measure: Duration) -> Self {
        Self { subjects, period: PERIOD.max(measure / SAMPLES_MAX), ..Self::default() }
    }

    /// Whether the trial takes samples at all.
    pub(super) const fn is_planned(&self) -> bool {
        !self.period.is_zero()
    }

    pub(super) async fn take_before(&mut self) {
        self.take_once(When::Before).await;
    }

    /// Takes the last samples. If all clients have closed, the servers get time to notice that.
    pub(super) async fn take_after(&mut self, have_closed: bool) {
        let deadline = Moment::now() + CLOSING;
        self.take_once(When::After).await;
        while have_closed && self.log.has_open_connections() && Moment::now() < deadline {
            sleep(CLOSING_POLL).await;
            self.take_once(When::After).await;
        }
    }

    /// Samples the processes and the managed servers. Other users change an external one meanwhile.
    async fn take_once(&mut self, when: When) {
        self.subjects.sample_trees(&mut self.subjects.trees(), when, &mut self.log);

        let managed = self.subjects.nodes.iter().filter(|node| !node.is_external);
        let samples = managed.map(async |node| {
            let taking = async { node.open().await?.sample().await.ok() };
            Some((node, timeout(EDGE_TIMEOUT, taking).await.ok()??))
        });
        for (node, sample) in join_all(samples).await.into_iter().flatten() {
            self.log.add(&node.source, when, sample);
        }
    }

    /// Starts the thread, and waits until it has connected, so that no login counts as load.
    pub(super) async fn start(&mut self) {
        if self.subjects.is_empty() {
            return;
        }

        let (window, windows) = watch::channel(Moment::BEGINNING..Moment::BEGINNING);
        let (stop, stopped) = oneshot::channel::<()>();
        let (report, log) = oneshot::channel();
        let (announce, ready) = oneshot::channel();
        let ticks = Ticks::new(windows, self.period);
        let subjects = self.subjects.clone();

        let work = async move || {
            let log = RefCell::default();
            tokio::select! {
                _ = stopped => {}
                () = sample_all(&subjects, &ticks, &log, announce) => {}
            }
            // A trial that failed has no receiver.
            let _ = report.send(log.into_inner());
        };
        if thread::spawn("samples", work).is_some() && ready.await.is_ok() {
            self.running = Some(Running { window, stop, log });
        }
    }

    /// Samples during `window`, which is the measured window or its next slice.
    pub(super) fn sample_during(&self, window: Range<Moment>) {
        if let Some(running) = &self.running {
            running.window.send_replace(window);
        }
    }

    /// Stops the thread, without waiting for a server's reply.
    pub(super) async fn stop(&mut self) {
        if let Some(Running { stop, log, .. }) = self.running.take() {
            drop(stop);
            self.log.extend(log.await.unwrap_or_default());
        }
    }

    /// The requests that the samples of the window sent to `node`, with their mean cost.
    pub(super) fn requests_to(&self, node: &str) -> Option<PingLog> {
        self.log.requests_to(node)
    }

    /// What is saved; `None` if nothing was sampled.
    pub(super) fn samples(&self) -> Option<Samples> {
        let samples = Samples { period_ns: nanos(self.period), ..self.log.samples() };
        (!samples.series.is_empty()).then_some(samples)
    }
}

/// Samples all `subjects` at the same time, and tells `ready` when the load may begin.
async fn sample_all(
    subjects: &Subjects,
    ticks: &Ticks,
    log: &RefCell<SampleLog>,
    ready: oneshot::Sender<()>,
) {
    let opening = subjects.nodes.iter().map(|node| timeout(READY_WITHIN, node.open()));
    let samplers = join_all(opening).await.into_iter().map(|opened| opened.ok().flatten());
    let _ = ready.send(());

    let nodes = subjects.nodes.iter().zip(samplers);
    let nodes = nodes.map(|(node, sampler)| node.follow(sampler, ticks.clone(), log));
    join(join_all(nodes), subjects.follow_host(ticks.clone(), log)).await;
}
