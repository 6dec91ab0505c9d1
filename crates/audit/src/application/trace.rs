//! The commands of one request that ran alone, and the locks that they show.
//!
//! A Redis key is taken for a lock if `SET NX` sets it, or if a script uses it first and it is gone
//! after another command for it. No script therefore needs to be understood.
//!
//! A *critical* command is the work that a lock must protect: a write of the data that the workload
//! checks, or the rebuild of a cache entry.

use applications::commands::{Key, Shape, Verb};
use applications::wire::{Recording, Sent, Target};
use itertools::Itertools as _;
use strategies::strategy::BackendKind;

/// A lock that a traced request takes.
#[derive(Debug, Clone)]
pub(super) struct Lock {
    pub(super) key: Key,
    /// The key with `{{item}}` in place of the item, to compare the locks of different traces.
    pub(super) identity: String,
    /// The same without secrets, for messages.
    pub(super) name: String,
    /// The position of the command that acquires the lock.
    pub(super) acquired: usize,
    /// The position of the command that releases it.
    pub(super) released: Option<usize>,
}

#[derive(Clone)]
pub(super) struct Trace {
    pub(super) recording: Recording,
    /// The locks in Redis.
    pub(super) locks: Vec<Lock>,
    /// The locks in an SQL database, whose release is not tracked.
    pub(super) sql_locks: Vec<Lock>,
}

/// A command of a trace, as a point at which a check can disturb the request.
#[derive(Clone)]
pub(super) struct Step {
    pub(super) shape: Shape,
    /// What a trap must wait for to catch the same command in another request.
    pub(super) target: Target,
    /// Whether the command belongs to a Redis lock, as its acquire and its release do.
    pub(super) is_lock_command: bool,
    pub(super) is_under_lock: bool,
    /// Whether the command's effect lasts without a later commit.
    pub(super) is_durable: bool,
}

impl Lock {
    /// The lock that the command at position `acquired` takes.
    fn new(
        commands: &[Sent],
        acquired: usize,
        item: u64,
        display_name: impl Fn(&Key) -> String,
    ) -> Self {
        let acquire = &commands[acquired];
        let key = acquire.sql_lock.as_ref().unwrap_or(&acquire.key).clone();

        let may_release =
            |sent: &Sent| sent.key == key && matches!(sent.shape.verb, Verb::Delete | Verb::Script);
        let last = commands.iter().rposition(may_release).filter(|at| *at > acquired);

        // Each acquire takes one release. A further one, as in `finally`, finds the lock gone.
        let alike = |at: usize| {
            let key = &key;
            commands
                .iter()
                .positions(move |sent| sent.key == *key && sent.shape == commands[at].shape)
        };
        let holds = alike(acquired).count().max(1);
        let matching = |last| alike(last).filter(|at| *at > acquired).nth(holds - 1);
        let released = last.and_then(matching).or(last);

        let for_any_item = |name: &str| name.replace(&item.to_string(), "{{item}}");
        let identity = for_any_item(&key.name.escape_ascii().to_string());
        let name = for_any_item(&display_name(&key));
        Self { key, identity, name, acquired, released }
    }

    /// Whether the lock is held when the command at `position` is sent.
    fn is_held_at(&self, position: usize) -> bool {
        self.acquired < position && self.released.is_none_or(|released| position <= released)
    }
}

impl Trace {
    /// Analyses the `recording` of a request for `item`. Every key that may be a lock is taken for
    /// one, provided that it is acquired before the last critical command.
    pub(super) fn new(
        recording: Recording,
        item: u64,
        display_name: impl Fn(&Key) -> String,
    ) -> Self {
        let commands = &recording.sent;
        let last_critical = commands.iter().rposition(|sent| sent.shape.is_critical());
        let candidates = &commands[..last_critical.unwrap_or(commands.len())];
        let lock_at = |position| Lock::new(commands, position, item, &display_name);

        let locks = candidates
            .iter()
            .positions(may_acquire_redis_lock)
            .unique_by(|position| &commands[*position].key)
            .map(lock_at)
            .collect();
        let sql_locks =
            candidates.iter().positions(|sent| sent.sql_lock.is_some()).map(lock_at).collect();

        Self { recording, locks, sql_locks }
    }

    pub(super) fn commands(&self) -> &[Sent] {
        &self.recording.sent
    }

    pub(super) fn shapes(&self) -> impl DoubleEndedIterator<Item = &Shape> {
        self.commands().iter().map(|sent| &sent.shape)
    }

    /// One step for each command.
    pub(super) fn steps(&self) -> impl Iterator<Item = Step> {
        (0..self.commands().len()).map(|position| self.step_at(position))
    }

    fn step_at(&self, position: usize) -> Step {
        let command = &self.commands()[position];
        let shape = &command.shape;
        let earlier_alike = self.shapes().take(position).filter(|other| *other == shape).count();

        // A transaction is open after a command if the next one on its connection is inside it.
        let later = &self.commands()[position + 1..];
        let next_on_connection = later.iter().find(|next| next.connection == command.connection);
        let leaves_transaction_open = next_on_connection.is_some_and(|next| next.in_transaction);

        Step {
            shape: shape.clone(),
            target: Target::Like(shape.clone(), earlier_alike),
            is_lock_command: self.locks.iter().any(|lock| self.belongs_to_lock(command, lock)),
            is_under_lock: self.locks.iter().any(|lock| lock.is_held_at(position)),
            is_durable: shape.verb == Verb::Commit || !leaves_transaction_open,
        }
    }

    fn belongs_to_lock(&self, command: &Sent, lock: &Lock) -> bool {
        if command.key == lock.key {
            return true;
        }

        // After a release, Redisson deletes a latch that is named like a further key of its release
        // script.
        let Some(released) = lock.released else { return false };
        let further_keys = &self.commands()[released].further_keys;
        command.shape.verb == Verb::Delete
            && !command.shape.is_data()
            && further_keys.iter().any(|key| key.stem() == command.key.stem())
    }

    /// The steps whose effect another request can see.
    pub(super) fn changes(&self) -> impl Iterator<Item = Step> {
        self.steps().filter(|step| step.shape.is_change())
    }

    /// The shapes of [`Self::changes`], which tell whether two requests take the same path.
    pub(super) fn change_shapes(&self) -> Vec<Shape> {
        self.changes().map(|step| step.shape).collect()
    }

    /// The changes that the request's lock protects. If no lock is recognised, these are its
    /// critical commands and their commits.
    pub(super) fn guarded_changes(&self) -> Vec<Step> {
        let is_guarded = |step: &Step| {
            if self.locks.is_empty() {
                step.shape.is_critical() || step.shape.verb == Verb::Commit
            } else {
                step.is_under_lock
            }
        };

        // The commands of the lock itself count only if there are no others.
        let mut steps =
            self.changes().filter(is_guarded).min_set_by_key(|step| step.is_lock_command);

        // SQL comes first, because holding it back does not interfere with the timeouts and the
        // lock renewals of the Redis client.
        steps.sort_by_key(|step| !step.shape.is_sql());
        steps
    }

    /// The target for the first critical command under the lock, or else for any critical command.
    pub(super) fn first_guarded_write(&self) -> Target {
        self.changes()
            .find(|step| step.is_under_lock && step.shape.is_critical())
            .map_or(Target::Critical, |step| step.target)
    }

    /// The name of the first lock, if the request does not read the cache again between acquiring
    /// that lock and its critical command.
    pub(super) fn lock_without_second_look(&self) -> Option<&str> {
        let lock = self.locks.first()?;
        let may_read_cache =
            |shape: &Shape| !shape.is_sql() && matches!(shape.verb, Verb::Read | Verb::Script);

        let after_acquire = self.shapes().skip(lock.acquired + 1);
        let looks_again =
            after_acquire.take_while(|shape| !shape.is_critical()).any(may_read_cache);
        if looks_again { None } else { Some(&lock.name) }
    }

    /// The first command that may take a lock in Redis, or that changes the workload's data there.
    pub(super) fn redis_acquire(&self) -> Option<Step> {
        self.steps().find(|Step { shape, .. }| {
            shape.backend == BackendKind::Redis
                && (shape.is_critical() || matches!(shape.verb, Verb::Script | Verb::SetIfAbsent))
        })
    }

    /// Whether this request takes the same Redis lock as the one of another trace.
    pub(super) fn takes_lock(&self, lock: &Lock) -> bool {
        self.locks.iter().any(|own| own.identity == lock.identity)
    }

    /// Whether the request certainly takes no lock.
    pub(super) fn has_no_lock(&self) -> bool {
        self.locks.is_empty() && !self.may_hide_lock()
    }

    /// Whether one of the commands could take a lock other than the recognised Redis locks.
    pub(super) fn may_hide_lock(&self) -> bool {
        self.possible_hidden_locks().next().is_some()
    }

    /// Whether the request may have a lock that ends by itself, unlike the locks of a database
    /// session or of an open transaction.
    pub(super) fn may_have_lease(&self) -> bool {
        let may_be_lease = |position: usize| {
            self.commands()[position].shape.verb != Verb::Guard
                && !self.is_uncommitted_at_first_write(position)
        };
        !self.locks.is_empty() || self.possible_hidden_locks().any(may_be_lease)
    }

    /// Whether the command at `position`, which precedes the first critical command, is in the
    /// transaction that is still open at that command.
    fn is_uncommitted_at_first_write(&self, position: usize) -> bool {
        let commands = self.commands();
        let Some(write) = commands.iter().position(|sent| sent.shape.is_critical()) else {
            return false;
        };

        let connection = commands[position].connection;
        let mut up_to_write =
            commands[position + 1..=write].iter().filter(|later| later.connection == connection);
        connection == commands[write].connection && up_to_write.all(|later| later.in_transaction)
    }

    /// The positions of the commands before the first critical one that could take a lock other
    /// than the recognised Redis locks.
    fn possible_hidden_locks(&self) -> impl Iterator<Item = usize> {
        let is_decoded =
            |backend| self.shapes().any(|shape| shape.backend == backend && shape.is_understood());
        let is_known_lock = |sent: &Sent| self.locks.iter().any(|lock| lock.key == sent.key);

        let before_write = self.commands().iter().take_while(|sent| !sent.shape.is_critical());
        before_write.positions(move |sent| match sent.shape.verb {
            Verb::Script => !is_known_lock(sent),
            Verb::Guard => true,
            Verb::SetIfAbsent => sent.shape.backend != BackendKind::Redis,
            Verb::Write => sent.shape.is_sql(),
            Verb::Foreign | Verb::Unreadable(_) => !is_decoded(sent.shape.backend),
            _ => false,
        })
    }

    /// The position from which other requests see the last relevant critical write: that of its
    /// commit, or else its own.
    pub(super) fn commit_position(&self, is_relevant: impl Fn(&Shape) -> bool) -> Option<usize> {
        let commands = self.commands();
        let write = commands
            .iter()
            .rposition(|sent| sent.shape.is_critical() && is_relevant(&sent.shape))?;

        let is_its_commit = |sent: &Sent| {
            sent.shape.verb == Verb::Commit && sent.connection == commands[write].connection
        };
        Some(write + commands[write..].iter().position(is_its_commit).unwrap_or(0))
    }

    /// Whether the request takes a lock and gives it back. A key that stays may be a counter.
    pub(super) fn releases_a_lock(&self) -> bool {
        self.locks.iter().any(|lock| lock.released.is_some())
    }

    /// Whether the relevant data that the request acts on is older than the command at `position`.
    pub(super) fn reads_before(
        &self,
        position: usize,
        is_relevant: impl Fn(&Shape) -> bool,
    ) -> bool {
        let (before, after) = self.commands().split_at(position);
        let reads_data = |sent: &Sent| {
            matches!(sent.shape.verb, Verb::Read | Verb::Guard) && is_relevant(&sent.shape)
        };
        let Some(later_read) = after.iter().find(|sent| reads_data(sent)) else {
            return before.iter().any(reads_data);
        };

        // A later read can still return old data: the first read of a transaction fixes its
        // snapshot, whatever table it is in.
        let mut same_transaction = before
            .iter()
            .rev()
            .filter(|sent| sent.connection == later_read.connection)
            .take_while(|sent| !matches!(sent.shape.verb, Verb::Commit | Verb::End));
        later_read.in_transaction && same_transaction.any(|sent| sent.shape.verb == Verb::Read)
    }
}

fn may_acquire_redis_lock(sent: &Sent) -> bool {
    matches!(sent.shape.verb, Verb::SetIfAbsent | Verb::Script)
        && !sent.key.name.is_empty()
        && sent.shape.backend == BackendKind::Redis
        && !sent.shape.is_data()
}

#[cfg(test)]
mod tests {
    use applications::sample::{replay, wire};

    use super::*;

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
            trace.steps().map(|step| step.is_lock_command).collect_vec(),
            [true, false, true, true, false]
        );
    }

    #[test]
    fn only_a_committed_row_can_be_a_lease() {
        let may_have_lease = |lines: &[&str]| {
            Trace::new(replay(&wire(), lines), 700, |_| String::new()).may_have_lease()
        };
        let row = "UPDATE baskets SET a = 1";
        let write = "| UPDATE goods SET stock = 0";

        assert!(!may_have_lease(&[row, "| SELECT a FROM vouchers FOR UPDATE", write]));
        assert!(may_have_lease(&[row, "| COMMIT", "BEGIN", write]));
    }
}
