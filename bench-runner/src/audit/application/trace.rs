//! The commands of one request that ran alone.
//!
//! A lock is a key that `SET NX` takes, or that a script uses first and that is gone after another
//! command for it. So no script needs to be understood.

use itertools::Itertools as _;
use strategies::strategy::BackendKind;

use crate::application::commands::{Key, Shape, Verb};
use crate::application::wire::{Recording, Sent, Target};

/// A lock in a trace, with the positions of its commands.
#[derive(Debug, Clone)]
pub(super) struct Lock {
    pub(super) key: Key,
    /// Its key with `{{item}}` for the item, and the same without secrets.
    pub(super) identity: String,
    pub(super) name: String,
    pub(super) acquired: usize,
    pub(super) released: Option<usize>,
}

#[derive(Clone)]
pub(super) struct Trace {
    pub(super) recording: Recording,
    pub(super) locks: Vec<Lock>,
    /// Its locks in a database, whose release is not followed.
    pub(super) sql_locks: Vec<Lock>,
}

/// A command that can be disturbed.
#[derive(Clone)]
pub(super) struct Step {
    pub(super) shape: Shape,
    /// What a trap for it waits for.
    pub(super) target: Target,
    /// Whether it acquires or releases a lock.
    pub(super) is_of_lock: bool,
    pub(super) is_under_lock: bool,
    /// Whether it lasts without a later commit.
    pub(super) is_durable: bool,
}

impl Trace {
    /// Takes every key for a lock that may be one. `show` names a key, and `item` is the number of its item.
    pub(super) fn new(recording: Recording, item: u64, show: impl Fn(&Key) -> String) -> Self {
        let all = &recording.sent;
        let last_write = all.iter().rposition(|sent| sent.shape.is_critical()).unwrap_or(all.len());
        let may_acquire = |sent: &Sent| {
            matches!(sent.shape.verb, Verb::SetIfAbsent | Verb::Script)
                && !sent.key.name.is_empty()
                && sent.shape.backend == BackendKind::Redis
                && !sent.shape.is_data()
        };
        let lock = |acquired: usize| {
            let key = all[acquired].sql_lock.as_ref().unwrap_or(&all[acquired].key).clone();
            let is_release = |sent: &Sent| {
                sent.key == key && matches!(sent.shape.verb, Verb::Delete | Verb::Script)
            };
            let released = all.iter().rposition(is_release).filter(|released| *released > acquired);
            let [identity, name] = [key.name.escape_ascii().to_string(), show(&key)]
                .map(|text| text.replace(&item.to_string(), "{{item}}"));
            Lock { key, identity, name, acquired, released }
        };
        let locks = all[..last_write]
            .iter()
            .positions(may_acquire)
            .unique_by(|index| &all[*index].key)
            .map(lock)
            .collect();
        let sql_locks =
            all[..last_write].iter().positions(|sent| sent.sql_lock.is_some()).map(lock).collect();
        Self { recording, locks, sql_locks }
    }

    pub(super) fn shapes(&self) -> impl DoubleEndedIterator<Item = &Shape> {
        self.recording.sent.iter().map(|sent| &sent.shape)
    }

    pub(super) fn steps(&self) -> impl Iterator<Item = Step> {
        self.recording.sent.iter().enumerate().map(|(index, sent)| {
            let before = self.shapes().take(index).filter(|shape| **shape == sent.shape).count();
            let next = self.recording.sent[index + 1..]
                .iter()
                .find(|next| next.connection == sent.connection);
            let holds = |lock: &Lock| {
                lock.acquired < index && lock.released.is_none_or(|released| index <= released)
            };
            // Redisson then deletes a latch, which is named like another key of its release script.
            let cleans_up = |lock: &Lock| {
                sent.shape.verb == Verb::Delete
                    && !sent.shape.is_data()
                    && lock.released.is_some_and(|at| {
                        self.recording.sent[at]
                            .further_keys
                            .iter()
                            .any(|key| key.stem() == sent.key.stem())
                    })
            };
            Step {
                shape: sent.shape.clone(),
                target: Target::Like(sent.shape.clone(), before),
                is_of_lock: self.locks.iter().any(|lock| lock.key == sent.key || cleans_up(lock)),
                is_under_lock: self.locks.iter().any(holds),
                is_durable: sent.shape.verb == Verb::Commit
                    || next.is_none_or(|next| !next.in_transaction),
            }
        })
    }

    /// The steps whose effect another request can see.
    pub(super) fn changes(&self) -> impl Iterator<Item = Step> {
        self.steps().filter(|step| step.shape.is_change())
    }

    /// Those that its lock protects. If none is recognised, these are its critical writes and their commits.
    pub(super) fn guarded(&self) -> Vec<Step> {
        let is_guarded = |step: &Step| {
            if self.locks.is_empty() {
                step.shape.is_critical() || step.shape.verb == Verb::Commit
            } else {
                step.is_under_lock
            }
        };
        let mut steps = self.changes().filter(is_guarded).min_set_by_key(|step| step.is_of_lock);
        // SQL comes first, because it can be held back without the timeouts and the renewals of Redis.
        steps.sort_by_key(|step| !step.shape.is_sql());
        steps
    }

    /// The first write that needs the lock.
    pub(super) fn guarded_write(&self) -> Target {
        self.changes()
            .find(|step| step.is_under_lock && step.shape.is_critical())
            .map_or(Target::Critical, |step| step.target)
    }

    /// Its first lock, if it reads nothing from Redis between that and its write.
    pub(super) fn lock_without_second_look(&self) -> Option<&str> {
        let lock = self.locks.first()?;
        let mut between =
            self.shapes().skip(lock.acquired + 1).take_while(|shape| !shape.is_critical());
        between
            .all(|shape| shape.is_sql() || !matches!(shape.verb, Verb::Read | Verb::Script))
            .then_some(&lock.name)
    }

    /// The command with which a request takes its lock in Redis, or else changes its stock there.
    pub(super) fn redis_acquire(&self) -> Option<Step> {
        self.steps().find(|Step { shape, .. }| {
            shape.backend == BackendKind::Redis
                && (shape.is_critical() || matches!(shape.verb, Verb::Script | Verb::SetIfAbsent))
        })
    }

    pub(super) fn has_no_lock(&self) -> bool {
        self.locks.is_empty() && !self.may_hide_lock()
    }

    /// Whether it has a lock that may end by itself, unlike those of a session or of its open transaction.
    pub(super) fn may_have_lease(&self) -> bool {
        let write = self.recording.sent.iter().position(|sent| sent.shape.is_critical());
        let is_uncommitted = |index: usize, sent: &Sent| {
            write.is_some_and(|write| {
                let mut between = self.recording.sent[index + 1..=write]
                    .iter()
                    .filter(|later| later.connection == sent.connection);
                sent.connection == self.recording.sent[write].connection
                    && between.all(|later| later.in_transaction)
            })
        };
        !self.locks.is_empty()
            || self
                .possible_locks()
                .any(|(index, sent)| sent.shape.verb != Verb::Guard && !is_uncommitted(index, sent))
    }

    /// Whether a command that is not understood could be a lock.
    pub(super) fn may_hide_lock(&self) -> bool {
        self.possible_locks().next().is_some()
    }

    fn possible_locks(&self) -> impl Iterator<Item = (usize, &Sent)> {
        let is_decoded =
            |backend| self.shapes().any(|shape| shape.backend == backend && shape.is_understood());
        let is_lock = |sent: &Sent| self.locks.iter().any(|lock| lock.key == sent.key);
        let before_write = self.recording.sent.iter().take_while(|sent| !sent.shape.is_critical());
        before_write.enumerate().filter(move |(_, sent)| match sent.shape.verb {
            Verb::Script => !is_lock(sent),
            Verb::Guard => true,
            Verb::SetIfAbsent => sent.shape.backend != BackendKind::Redis,
            Verb::Write => sent.shape.is_sql(),
            Verb::Foreign | Verb::Unreadable(_) => !is_decoded(sent.shape.backend),
            _ => false,
        })
    }

    /// The position from which other requests see the last write that is `relevant`.
    pub(super) fn durable(&self, relevant: impl Fn(&Shape) -> bool) -> Option<usize> {
        let all = &self.recording.sent;
        let write =
            all.iter().rposition(|sent| sent.shape.is_critical() && relevant(&sent.shape))?;
        let commits = |sent: &Sent| {
            sent.shape.verb == Verb::Commit && sent.connection == all[write].connection
        };
        Some(write + all[write..].iter().position(commits).unwrap_or(0))
    }

    /// Whether the `relevant` data that it acts on is older than the command at `acquired`.
    pub(super) fn reads_early(&self, acquired: usize, relevant: impl Fn(&Shape) -> bool) -> bool {
        let (before, after) = self.recording.sent.split_at(acquired);
        let reads = |sent: &&Sent| {
            matches!(sent.shape.verb, Verb::Read | Verb::Guard) && relevant(&sent.shape)
        };
        let Some(again) = after.iter().find(reads) else {
            return before.iter().any(|sent| reads(&sent));
        };
        // The first read of a transaction fixes its snapshot, whatever table it is in.
        let own = before.iter().rev().filter(|sent| sent.connection == again.connection);
        let mut same_transaction =
            own.take_while(|sent| !matches!(sent.shape.verb, Verb::Commit | Verb::End));
        again.in_transaction && same_transaction.any(|sent| sent.shape.verb == Verb::Read)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::application::replay::{replay, wire};

    #[test]
    fn the_latch_of_a_release_belongs_to_its_lock() {
        let lines = [
            "> EVAL a 1 lock",
            "UPDATE goods SET a = 0",
            "> EVAL r 2 lock latch:31d4",
            "> DEL latch:626f-35",
            "> DEL entry",
        ];
        let trace = Trace::new(replay(&wire(), &lines), 700, |_| String::new());
        assert_eq!(
            trace.steps().map(|step| step.is_of_lock).collect_vec(),
            [true, false, true, true, false]
        );
    }

    #[test]
    fn only_a_committed_row_can_be_a_lease() {
        let of = |lines: &[&str]| {
            Trace::new(replay(&wire(), lines), 700, |_| String::new()).may_have_lease()
        };
        let row = "UPDATE baskets SET a = 1";
        let write = "| UPDATE goods SET stock = 0";
        assert!(!of(&[row, "| SELECT a FROM vouchers FOR UPDATE", write]));
        assert!(of(&[row, "| COMMIT", "BEGIN", write]));
    }
}
