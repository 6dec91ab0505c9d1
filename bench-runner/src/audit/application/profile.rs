//! Traces single requests before any fault. The traces give the checks their steps.

use std::time::Duration;

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use results::audit::message::{Code, Message};
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use traffic::internal::tap::Obstacle;

use crate::application::commands::{Key, Shape, Verb};
use crate::application::wire::Recording;
use crate::audit::application::ending::Ending;
use crate::audit::application::lock_state::{look, shown};
use crate::audit::application::stage::Stage;
use crate::audit::application::trace::Trace;

/// How long the application is watched for the commands of its background jobs.
const IDLE: Duration = Duration::from_millis(2_200);

const TRACES: u32 = 3;

/// Two named requests, and the state of their item.
#[derive(Clone)]
pub(super) struct Pairing {
    /// The one that is disturbed, and its rival.
    pub(super) calls: [u8; 2],
    /// The name of every call.
    pub(super) names: Vec<String>,
    /// The calls that the item has had before.
    pub(super) earlier: Vec<u8>,
    pub(super) is_one_user: bool,
}

impl Pairing {
    pub(super) fn name(&self, call: u8) -> &String {
        &self.names[usize::from(call)]
    }

    pub(super) fn description(&self) -> Message {
        let names = self.calls.map(|call| self.name(call));
        if self.earlier.is_empty() {
            return Code::PairOnNewItem.with(names);
        }
        let runs = self.earlier.iter().dedup_with_count();
        let history =
            runs.map(|(count, call)| format!("{count} × {}", self.name(*call))).join(", ");
        Code::PairAfter.with(names.into_iter().chain([&history]))
    }
}

#[derive(Clone)]
pub(super) struct Profile {
    /// The first buyer of an item.
    pub(super) first: Trace,
    /// The next buyer, on another instance. No cache of the item is empty any more.
    pub(super) next: Trace,
    /// The first buyer again, on that instance.
    pub(super) again: Trace,
    pub(super) idle: Recording,
    /// How long a request takes.
    pub(super) latency: Duration,
    /// The named requests that `first` and `next` are.
    pub(super) pairing: Option<Pairing>,
    /// In the profile of a whole workload with named requests: that of each pairing.
    pub(super) pairs: Vec<Self>,
}

/// The trace of `recording`, without the keys that Redis shows to be no locks.
pub(super) async fn confirmed(stage: &Stage<'_>, recording: Recording, item: u64) -> Result<Trace> {
    let mut trace = Trace::new(recording, item, |key| shown(stage, key));
    for lock in std::mem::take(&mut trace.locks) {
        let left = look(stage, &lock.key).await?;
        let is_released = lock.released.is_some();
        let is_lock = match trace.recording.sent[lock.acquired].shape.verb {
            Verb::SetIfAbsent => is_released || left.is_none_or(|left| left.has_lease()),
            _ => is_released && left.is_none(),
        };
        trace.locks.extend(is_lock.then_some(lock));
    }
    Ok(trace)
}

/// Records the background jobs, and leaves them out of later recordings.
pub(super) async fn background(stage: &Stage<'_>) -> Recording {
    stage.wire.start_recording();
    sleep(IDLE).await;
    let idle = stage.wire.end_recording();
    stage.wire.ignore(&idle);
    idle
}

impl Profile {
    pub(super) async fn trace(stage: &Stage<'_>) -> Result<Self> {
        let stock = stage.client.workload.terms.stock().unwrap_or(TRACES).min(TRACES);
        let mut case = stage.offer(1, stock).await?;
        let buyer = stage.buyer();
        let idle = background(stage).await;
        let mut traces = Vec::new();
        let mut latency = Duration::MAX;
        for (instance, buyer) in
            [(0, buyer), (stage.other(0), stage.buyer()), (stage.other(0), buyer)]
        {
            if stock < TRACES {
                case = stage.offer(1, stock).await?;
            }
            let item = case.record.first_item;
            stage.client.expire(item).await?;
            stage.wire.start_recording();
            let asked = stage.ask(&case, instance, buyer).await.request;
            latency = latency.min(Duration::from_nanos(asked.ended - asked.sent));
            traces.push(confirmed(stage, stage.close(&mut case).await?.recording, item).await?);
        }
        let (first, next, again) =
            traces.into_iter().collect_tuple().context("a trace is missing")?;
        Ok(Self { first, next, again, idle, latency, pairing: None, pairs: Vec::new() })
    }

    /// Those of its pairs, or else itself.
    pub(super) fn parts(&self) -> &[Self] {
        if self.pairs.is_empty() { std::slice::from_ref(self) } else { &self.pairs }
    }

    /// The request that is disturbed, and its rival.
    pub(super) fn calls(&self) -> [u8; 2] {
        self.pairing.as_ref().map_or([0, 0], |pairing| pairing.calls)
    }

    pub(super) fn is_mixed(&self) -> bool {
        self.calls()[0] != self.calls()[1]
    }

    /// The usual commands of those two.
    pub(super) const fn parties(&self) -> [&Trace; 2] {
        [if self.pairing.is_some() { &self.first } else { &self.next }, &self.next]
    }

    /// The result of a check that needs the critical commands, if none was seen.
    pub(super) fn untraceable(&self) -> Option<Ending> {
        if self.first.shapes().any(Shape::is_critical) {
            return None;
        }
        let reason = self.first.shapes().find_map(|shape| {
            let code = match shape.verb {
                Verb::Unreadable(Obstacle::Tls) => Code::TrafficEncrypted,
                Verb::Unreadable(Obstacle::Compression) => Code::TrafficCompressed,
                Verb::Unreadable(_)
                    if self
                        .first
                        .shapes()
                        .all(|other| other.backend != shape.backend || other == shape) =>
                {
                    Code::TrafficUnknown
                }
                _ => return None,
            };
            Some(code.with([shape.backend.backend_name()]))
        });
        Some(
            Ending::inconclusive(reason.unwrap_or(Code::NoWriteSeen.into()))
                .with_timeline(&self.first.recording),
        )
    }

    /// The commands that acquire its locks.
    pub(super) fn acquires(&self) -> Vec<Shape> {
        let traces = self.parts().iter().flat_map(Self::parties);
        traces
            .flat_map(|trace| {
                trace.locks.iter().map(|lock| trace.recording.sent[lock.acquired].shape.clone())
            })
            .unique()
            .collect()
    }

    pub(super) fn has_no_lock(&self) -> bool {
        self.parties()[0].has_no_lock()
    }

    /// Whether two buyers of one item take different locks.
    pub(super) fn locks_each_user(&self) -> bool {
        self.next
            .locks
            .iter()
            .any(|own| self.first.locks.iter().all(|other| other.identity != own.identity))
    }

    /// The server besides a database that a request depends on.
    pub(super) fn lock_server(&self) -> Option<BackendKind> {
        self.next
            .shapes()
            .find(|shape| !shape.is_sql() && shape.verb != Verb::Poll)
            .map(|shape| shape.backend)
    }

    /// The keys that consumers and background jobs use.
    pub(super) fn queues(&self) -> impl Iterator<Item = &Key> {
        let polls = self.first.recording.sent.iter().filter(|sent| sent.shape.verb == Verb::Poll);
        polls
            .chain(&self.idle.sent)
            .filter(|sent| sent.shape.backend == BackendKind::Redis)
            .map(|sent| &sent.key)
            .filter(|key| !key.name.is_empty())
            .unique()
    }
}
