//! Traces single requests, and finds in them what can explain a violation.
//!
//! A lock is a key that `SET NX` takes, or that a script uses first and that is gone after another
//! command for it. So no script needs to be understood. These are explanations and never verdicts:
//! an early release is harmless around an atomic update.

use std::time::Duration;

use anyhow::Result;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::internal::http::Anomaly;
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use workloads::internal::USER;

use crate::application::commands::{Shape, Verb};
use crate::application::wire::{Recording, Sent, Target};
use crate::audit::application::lock_state::{look, may_acquire, shown};
use crate::audit::application::stage::{Ending, Stage};

/// How long the application is watched for the commands of its background jobs.
const IDLE: Duration = Duration::from_millis(1_200);

/// A lock in a trace, with the positions of its commands.
#[derive(Debug)]
struct Lock {
    key: Vec<u8>,
    name: String,
    acquired: usize,
    released: Option<usize>,
}

/// One request that ran alone.
pub(super) struct Trace {
    pub(super) recording: Recording,
    locks: Vec<Lock>,
}

pub(super) struct Anatomy {
    /// The first buyer of an item.
    pub(super) first: Trace,
    /// The next buyer, on another instance. No cache of the item is empty any more.
    pub(super) next: Trace,
    /// The first buyer again, on that instance.
    pub(super) again: Trace,
    /// The value of `user` for the first buyer.
    pub(super) user: String,
    /// How long a request takes.
    pub(super) latency: Duration,
}

impl Trace {
    /// `item` is the number of its item.
    async fn of(stage: &Stage<'_>, recording: Recording, item: &str) -> Result<Self> {
        let (sent, mut locks) = (&recording.sent, Vec::new());
        let last_write = sent.iter().rposition(|it| it.shape.is_write()).unwrap_or(sent.len());
        let firsts = sent.iter().enumerate().take(last_write).filter(|(_, it)| may_acquire(it));
        for (acquired, first) in firsts.unique_by(|(_, it)| &it.key) {
            let is_release = |it: &Sent| {
                it.key == first.key && matches!(it.shape.verb, Verb::Delete | Verb::Script)
            };
            let released = sent.iter().rposition(is_release).filter(|it| *it > acquired);
            if first.shape.verb == Verb::SetIfAbsent
                || released.is_some() && look(stage, &first.key).await?.is_none()
            {
                locks.push(Lock {
                    key: first.key.clone(),
                    name: shown(stage, &first.key).replace(item, "{{item}}"),
                    acquired,
                    released,
                });
            }
        }
        locks.retain(|it| !sent[it.acquired].shape.is_data());
        Ok(Self { recording, locks })
    }

    fn shapes(&self) -> impl DoubleEndedIterator<Item = &Shape> {
        self.recording.sent.iter().map(|it| &it.shape)
    }

    /// Each command, and what a trap for it waits for.
    pub(super) fn steps(&self) -> impl Iterator<Item = (&Shape, Target)> {
        self.shapes().enumerate().map(|(index, shape)| {
            let before = self.shapes().take(index).filter(|it| *it == shape).count();
            (shape, Target::Like(shape.clone(), before))
        })
    }

    /// Its first lock, if it reads nothing from Redis between that and its write.
    pub(super) fn lock_without_second_look(&self) -> Option<&str> {
        let lock = self.locks.first()?;
        let mut between = self.shapes().skip(lock.acquired + 1).take_while(|it| !it.is_write());
        between
            .all(|it| it.is_sql() || !matches!(it.verb, Verb::Read | Verb::Script))
            .then_some(&lock.name)
    }

    /// Whether a command that is not understood could be a lock.
    fn may_hide_lock(&self) -> bool {
        let is_decoded =
            |backend| self.shapes().any(|it| it.backend == backend && it.verb != Verb::Unknown);
        let is_lock = |sent: &Sent| self.locks.iter().any(|it| it.key == sent.key);
        let mut before_write = self.recording.sent.iter().take_while(|it| !it.shape.is_write());
        before_write.any(|sent| match sent.shape.verb {
            Verb::Script => !is_lock(sent),
            Verb::Guard => true,
            Verb::Write => sent.shape.is_sql(),
            Verb::Unknown => !is_decoded(sent.shape.backend),
            _ => false,
        })
    }

    /// The position from which other requests see the last write that is `relevant`.
    fn durable(&self, relevant: impl Fn(&Shape) -> bool) -> Option<usize> {
        let sent = &self.recording.sent;
        let write = sent.iter().rposition(|it| it.shape.is_write() && relevant(&it.shape))?;
        let commits =
            |it: &Sent| it.shape.verb == Verb::Commit && it.connection == sent[write].connection;
        Some(write + sent[write..].iter().position(commits).unwrap_or(0))
    }

    /// Whether the `relevant` data that it acts on is older than the command at `acquired`.
    fn reads_early(&self, acquired: usize, relevant: impl Fn(&Shape) -> bool) -> bool {
        let (before, after) = self.recording.sent.split_at(acquired);
        let reads =
            |it: &&Sent| matches!(it.shape.verb, Verb::Read | Verb::Guard) && relevant(&it.shape);
        let Some(again) = after.iter().find(reads) else {
            return before.iter().any(|it| reads(&it));
        };
        // The first read of a transaction fixes its snapshot, whatever table it is in.
        let own = before.iter().rev().filter(|it| it.connection == again.connection);
        let mut same_transaction =
            own.take_while(|it| !matches!(it.shape.verb, Verb::Commit | Verb::End));
        again.in_transaction && same_transaction.any(|it| it.shape.verb == Verb::Read)
    }
}

impl Anatomy {
    /// `None` for an application without proxies.
    pub(super) async fn trace(stage: &Stage<'_>) -> Result<Option<Self>> {
        if stage.instances().is_empty() {
            return Ok(None);
        }
        stage.wire.start_recording();
        sleep(IDLE).await;
        stage.wire.ignore(stage.wire.end_recording());
        let (sale, buyer) = (stage.offer(1, 3).await?, stage.buyer());
        let (mut traces, mut latency) = (Vec::new(), Duration::MAX);
        for (instance, buyer) in
            [(0, buyer), (stage.other(0), stage.buyer()), (stage.other(0), buyer)]
        {
            stage.front.expire(&sale.books).await?;
            stage.wire.start_recording();
            let asked = stage.ask(&sale, instance, buyer).await.request;
            latency = latency.min(Duration::from_nanos(asked.ended - asked.sent));
            if sale.books.cache.is_some() {
                stage.front.rebuilds(true).await;
            }
            // A queued order is written later.
            let recording = stage.close(sale.clone()).await?.recording;
            traces.push(Trace::of(stage, recording, &sale.books.first_item.to_string()).await?);
        }
        let user = stage.front.briefing.users.value(buyer, USER).into_owned();
        Ok(traces.into_iter().collect_tuple().map(|(first, next, again)| Self {
            first,
            next,
            again,
            user,
            latency,
        }))
    }

    /// The commands of a request whose effect another one can see.
    pub(super) fn steps(&self) -> Vec<(Verb, Target)> {
        self.first
            .steps()
            .filter(|(shape, _)| shape.is_change())
            .map(|(shape, step)| (shape.verb, step))
            .collect()
    }

    pub(super) fn last_write(&self) -> Option<Target> {
        self.first.shapes().rfind(|it| it.is_write()).map(|it| Target::Like(it.clone(), 0))
    }

    /// The result of a check that needs the writes, if none was seen.
    pub(super) fn untraceable(&self) -> Ending {
        Ending::of(Outcome::Inconclusive, Code::NoWriteSeen.into())
            .with_timeline(&self.first.recording)
    }

    /// The commands that acquire its locks.
    pub(super) fn acquires(&self) -> Vec<Shape> {
        self.next
            .locks
            .iter()
            .map(|it| self.next.recording.sent[it.acquired].shape.clone())
            .collect()
    }

    pub(super) fn has_no_lock(&self) -> bool {
        self.next.locks.is_empty() && !self.next.may_hide_lock()
    }

    /// The server besides a database that a request depends on.
    pub(super) fn lock_server(&self) -> Option<BackendKind> {
        self.next.shapes().find(|it| !it.is_sql()).map(|it| it.backend)
    }

    /// What single requests show that explains `anomaly`.
    pub(super) fn explain(&self, anomaly: Anomaly) -> Vec<Message> {
        let (trace, other) = match anomaly {
            Anomaly::LostOrder => return Vec::new(),
            Anomaly::DuplicateOrder => (&self.first, &self.again),
            Anomaly::Oversell | Anomaly::LostUpdate => (&self.next, &self.first),
        };
        if trace.may_hide_lock() {
            return Vec::new();
        }
        let Some(any) = trace.locks.first() else { return vec![Code::NoLockCommand.into()] };
        // A repeated buyer may be rejected before the lock.
        let is_shared =
            |own: &&Lock| other.locks.is_empty() || other.locks.iter().any(|it| it.key == own.key);
        let shared = trace.locks.iter().filter(is_shared).collect_vec();
        let Some(outer) = shared.first() else {
            return vec![Code::KeysDiffer.with([&other.locks[0].name, &any.name])];
        };
        let relevant =
            |it: &Shape| if anomaly == Anomaly::DuplicateOrder { it.orders } else { it.stock };
        let durable = trace.durable(relevant).or_else(|| trace.durable(|_| true));
        let released_early = shared.iter().all(|it| it.released.is_some() && it.released < durable);
        let causes = [
            (released_early, Code::ReleasedBeforeCommit),
            (trace.reads_early(outer.acquired, relevant), Code::ReadBeforeAcquire),
        ];
        causes.into_iter().filter(|it| it.0).map(|(_, code)| code.with([&outer.name])).collect()
    }
}
