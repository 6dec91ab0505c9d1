//! Traces single requests before any fault, so that the checks know which commands to disturb.

use std::time::Duration;

use anyhow::{Context as _, Result};
use applications::commands::{Key, Shape, Verb};
use applications::wire::Recording;
use itertools::Itertools as _;
use proxy::tap::observer::Obstacle;
use strategies::strategy::BackendKind;
use text::audit::{Code, Message};
use tokio::time::sleep;

use crate::application::check_result::CheckResult;
use crate::application::context::AuditContext;
use crate::application::redis_keys::{display_name, read_key};
use crate::application::trace::Trace;

/// How long the idle application is watched for the commands of its background jobs.
const IDLE_PERIOD: Duration = Duration::from_millis(2_200);

/// The number of requests that [`Profile::trace`] sends.
const TRACED_REQUESTS: u32 = 3;

/// Two named requests that are raced against each other, and the state of their item.
#[derive(Clone)]
pub(super) struct Pairing {
    /// The call that is disturbed, and the call of its rival.
    pub(super) calls: [u8; 2],
    /// The names of all calls of the workload.
    pub(super) names: Vec<String>,
    /// The calls that bring a new item into the state in which the two race.
    pub(super) earlier_calls: Vec<u8>,
    /// Whether all these calls come from one user.
    pub(super) is_one_user: bool,
}

impl Pairing {
    pub(super) fn name(&self, call: u8) -> &String {
        &self.names[usize::from(call)]
    }

    pub(super) fn description(&self) -> Message {
        let [name, rival_name] = self.calls.map(|call| self.name(call));
        if self.earlier_calls.is_empty() {
            return Code::PairOnNewItem.with([name, rival_name]);
        }

        let runs = self.earlier_calls.iter().dedup_with_count();
        let history =
            runs.map(|(count, call)| format!("{count} × {}", self.name(*call))).join(", ");
        Code::PairAfter.with([name, rival_name, &history])
    }
}

/// The commands that the application sends for requests that run alone.
///
/// A workload with named requests has a profile for each [`Pairing`]. The profile of the whole
/// workload is a copy of the first of those, and lists them all in `pairs`.
#[derive(Clone)]
pub(super) struct Profile {
    /// The first request for an item. In a pairing, the request that is disturbed.
    pub(super) first: Trace,
    /// The request of the next user, on another instance, when no cache of the item is empty any
    /// more. In a pairing, the rival.
    pub(super) next: Trace,
    /// A repeated request of the first user, on that other instance. In a pairing, a copy of
    /// `next`.
    pub(super) again: Trace,
    /// The commands of background jobs.
    pub(super) idle: Recording,
    /// How long an undisturbed request takes.
    pub(super) latency: Duration,
    pub(super) pairing: Option<Pairing>,
    pub(super) pairs: Vec<Self>,
}

impl Profile {
    /// Traces a workload that has only one kind of request.
    pub(super) async fn trace(context: &AuditContext<'_>) -> Result<Self> {
        let stock = context.client.workload.terms.stock().unwrap_or(TRACED_REQUESTS);
        let stock = stock.min(TRACED_REQUESTS);
        let mut case = context.new_case(1, stock).await?;
        let first_user = context.next_user();
        let idle = record_background_jobs(context).await;

        let other_instance = context.next_instance(0);
        let next_user = context.next_user();
        let senders = [(0, first_user), (other_instance, next_user), (other_instance, first_user)];
        let mut traces = Vec::new();
        let mut latency = Duration::MAX;
        for (instance, user) in senders {
            // No traced request may find its item sold out.
            if stock < TRACED_REQUESTS {
                case = context.new_case(1, stock).await?;
            }
            let item = case.record.first_item;
            context.client.expire(item).await?;

            context.wire.start_recording();
            let request = context.send(&case, instance, user).await.request;
            latency = latency.min(Duration::from_nanos(request.ended - request.sent));

            let recording = context.finish(&mut case).await?.recording;
            traces.push(trace_with_confirmed_locks(context, recording, item).await?);
        }

        let (first, next, again) =
            traces.into_iter().collect_tuple().context("a trace is missing")?;
        Ok(Self { first, next, again, idle, latency, pairing: None, pairs: Vec::new() })
    }

    /// The profiles to generate cases from: those of the pairings, or else this one.
    pub(super) fn parts(&self) -> &[Self] {
        if self.pairs.is_empty() { std::slice::from_ref(self) } else { &self.pairs }
    }

    /// The call that is disturbed, and the call of its rival.
    pub(super) fn calls(&self) -> [u8; 2] {
        self.pairing.as_ref().map_or([0, 0], |pairing| pairing.calls)
    }

    /// Whether the rival is a different named request.
    pub(super) fn has_different_calls(&self) -> bool {
        let [call, rival_call] = self.calls();
        call != rival_call
    }

    /// The usual commands of the request that is disturbed, and those of its rival.
    pub(super) const fn racing_traces(&self) -> [&Trace; 2] {
        let disturbed = if self.pairing.is_some() { &self.first } else { &self.next };
        [disturbed, &self.next]
    }

    /// If no critical command was seen, the result of any check that needs one.
    pub(super) fn result_if_untraceable(&self) -> Option<CheckResult> {
        if self.first.shapes().any(Shape::is_critical) {
            return None;
        }

        let unreadable = self.first.shapes().find_map(|shape| self.explain_unreadable(shape));
        let reason = unreadable.unwrap_or(Code::NoWriteSeen.into());
        Some(CheckResult::inconclusive(reason).with_timeline(&self.first.recording))
    }

    /// Says why the traffic to a server cannot be read, if this command of `first` shows that.
    fn explain_unreadable(&self, shape: &Shape) -> Option<Message> {
        let Verb::Unreadable(obstacle) = shape.verb else { return None };

        let mut to_same_server = self.first.shapes().filter(|other| other.backend == shape.backend);
        let code = match obstacle {
            Obstacle::Tls => Code::TrafficEncrypted,
            Obstacle::Compression => Code::TrafficCompressed,
            Obstacle::Unknown if to_same_server.all(|other| other == shape) => Code::TrafficUnknown,
            Obstacle::Unknown => return None,
        };
        Some(code.with([shape.backend.name()]))
    }

    /// The commands with which any of the requests acquires a Redis lock.
    pub(super) fn acquires(&self) -> Vec<Shape> {
        let mut acquires = Vec::new();
        for trace in self.parts().iter().flat_map(Self::racing_traces) {
            acquires.extend(trace.locks.iter().map(|lock| &trace.commands()[lock.acquired].shape));
        }
        acquires.into_iter().unique().cloned().collect()
    }

    /// Whether the request that is disturbed certainly takes no lock.
    pub(super) fn has_no_lock(&self) -> bool {
        let [disturbed, _] = self.racing_traces();
        disturbed.has_no_lock()
    }

    /// Whether two users of one item take different locks.
    pub(super) fn locks_each_user(&self) -> bool {
        self.next.locks.iter().any(|lock| !self.first.takes_lock(lock))
    }

    /// The first server other than an SQL database that a request depends on.
    pub(super) fn lock_server(&self) -> Option<BackendKind> {
        let command =
            self.next.shapes().find(|shape| !shape.is_sql() && shape.verb != Verb::Poll)?;
        Some(command.backend)
    }

    /// The Redis keys that queue consumers and background jobs use.
    pub(super) fn queues(&self) -> impl Iterator<Item = &Key> {
        let polls = self.first.commands().iter().filter(|sent| sent.shape.verb == Verb::Poll);
        polls
            .chain(&self.idle.sent)
            .filter(|sent| sent.shape.backend == BackendKind::Redis)
            .map(|sent| &sent.key)
            .filter(|key| !key.name.is_empty())
            .unique()
    }
}

/// The trace of a request that has ended, without the keys that Redis shows not to be locks.
pub(super) async fn trace_with_confirmed_locks(
    context: &AuditContext<'_>,
    recording: Recording,
    item: u64,
) -> Result<Trace> {
    let mut trace = Trace::new(recording, item, |key| display_name(context, key));

    for candidate in std::mem::take(&mut trace.locks) {
        let leftover = read_key(context, &candidate.key).await?;
        let is_released = candidate.released.is_some();
        let is_lock = match trace.commands()[candidate.acquired].shape.verb {
            // A key that is never released and never expires is data.
            Verb::SetIfAbsent => is_released || leftover.is_none_or(|key| key.has_lease()),
            // A script can do anything, so its key must be gone after a release.
            _ => is_released && leftover.is_none(),
        };
        if is_lock {
            trace.locks.push(candidate);
        }
    }
    Ok(trace)
}

/// Records the commands of the idle application, and leaves such commands out of later recordings.
pub(super) async fn record_background_jobs(context: &AuditContext<'_>) -> Recording {
    context.wire.start_recording();
    sleep(IDLE_PERIOD).await;
    let idle = context.wire.end_recording();

    context.wire.ignore(&idle);
    idle
}

#[cfg(test)]
impl Profile {
    /// The profile of a sale whose requests send these `lines`, in the form of `replay`. `USER`
    /// stands for their user.
    pub(super) fn replayed(lines: &[&str]) -> Self {
        use applications::sample::{replay, wire};

        let [first, next, again] = ["1", "2", "1"].map(|user| {
            let lines = lines.iter().map(|line| line.replace("USER", user)).collect_vec();
            let recording = replay(&wire(), &lines.iter().map(String::as_str).collect_vec());
            Trace::new(recording, 700, |_| "***".to_owned())
        });
        let idle = Recording::default();
        Self { first, next, again, idle, latency: Duration::ZERO, pairing: None, pairs: Vec::new() }
    }
}
