//! A fair per-key lock shared by all threads of this process, with exclusive, shared and semaphore
//! modes.
//!
//! A release hands the lock directly to the longest waiter, so new clients cannot barge in. Only
//! held keys use memory.

use std::collections::hash_map::DefaultHasher;
use std::collections::{HashMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

use crate::lock::Mode;

/// Shards of the key map. There are more than load threads, so they are rarely contended.
const SHARDS: usize = 64;

/// Held keys.
type Shard = HashMap<Arc<str>, KeyState>;

static KEYS: LazyLock<[Mutex<Shard>; SHARDS]> =
    LazyLock::new(|| std::array::from_fn(|_| Mutex::default()));

/// The holders and waiters of one key.
struct KeyState {
    holders: u32,
    /// The mode of the current holders.
    mode: Mode,
    waiters: VecDeque<(Mode, oneshot::Sender<()>)>,
}

impl KeyState {
    const fn empty() -> Self {
        Self { holders: 0, mode: Mode::Exclusive, waiters: VecDeque::new() }
    }

    const fn admits(&self, mode: Mode) -> bool {
        match (self.mode, mode) {
            _ if self.holders == 0 => true,
            (Mode::Shared, Mode::Shared) => true,
            (Mode::Permit { .. }, Mode::Permit { of }) => self.holders < of.get(),
            _ => false,
        }
    }

    const fn enter(&mut self, mode: Mode) {
        self.holders += 1;
        self.mode = mode;
    }

    /// Admits waiters from the front of the queue while their mode allows it, and drops cancelled
    /// ones.
    fn admit_waiters(&mut self) {
        while let Some((mode, turn)) = self.waiters.front() {
            let mode = *mode;
            if !turn.is_closed() && !self.admits(mode) {
                return;
            }
            let notified = self.waiters.pop_front().is_some_and(|(_, turn)| turn.send(()).is_ok());
            if notified {
                self.enter(mode);
            }
        }
    }
}

/// A held key. Dropping it releases the hold and admits waiters.
#[derive(Debug)]
pub(crate) struct Held {
    key: Arc<str>,
    mode: Mode,
}

impl Held {
    /// Whether this is an exclusive hold of `key`.
    pub(crate) fn is_exclusive(&self, key: &str) -> bool {
        &*self.key == key && self.mode == Mode::Exclusive
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        settle(&self.key, 1);
    }
}

/// Removes `released` holders from `key` and admits any waiters that can now enter.
fn settle(key: &Arc<str>, released: u32) {
    let mut shard = shard(key);
    let Some(state) = shard.get_mut(key) else { return };
    state.holders -= released;
    state.admit_waiters();
    if state.holders == 0 {
        shard.remove(key);
    }
}

/// Acquires `key` in `mode`. Returns `None` after the timeout `patience`.
///
/// # Cancellation
///
/// Dropping the future leaves the queue and holds nothing.
pub(crate) async fn lock(key: &str, mode: Mode, patience: Duration) -> Option<Held> {
    let mut waiting = match enter(key, mode, patience) {
        Attempt::Held(held) => return Some(held),
        Attempt::Denied => return None,
        Attempt::Queued(waiting) => waiting,
    };
    let handed_over = tokio::time::timeout(patience, &mut waiting.turn).await;
    match handed_over {
        Ok(Ok(())) => Some(Held { key: Arc::clone(&waiting.key), mode }),
        // If the lock was handed over just now, dropping `waiting` passes it on.
        Ok(Err(_)) | Err(_) => None,
    }
}

/// The immediate result of asking for a key.
enum Attempt {
    Held(Held),
    Denied,
    Queued(Waiting),
}

/// Takes `key` if nobody waits for it and its holders allow `mode`, or else joins its queue.
fn enter(key: &str, mode: Mode, patience: Duration) -> Attempt {
    let key: Arc<str> = key.into();
    let mut shard = shard(&key);
    let state = shard.entry(Arc::clone(&key)).or_insert_with(KeyState::empty);

    if state.waiters.is_empty() && state.admits(mode) {
        state.enter(mode);
        drop(shard);
        return Attempt::Held(Held { key, mode });
    }

    if patience.is_zero() {
        return Attempt::Denied;
    }

    let (sender, turn) = oneshot::channel();
    state.waiters.push_back((mode, sender));
    drop(shard);
    Attempt::Queued(Waiting { key, turn })
}

/// A place in the queue of a key.
struct Waiting {
    key: Arc<str>,
    turn: oneshot::Receiver<()>,
}

impl Drop for Waiting {
    fn drop(&mut self) {
        // No handoff can arrive after `close`, and an unclaimed one is passed on. Call `settle`
        // even without a handoff, because this waiter may have been blocking those behind it.
        self.turn.close();
        let handed_over = self.turn.try_recv().is_ok();
        settle(&self.key, u32::from(handed_over));
    }
}

fn shard(key: &str) -> MutexGuard<'static, Shard> {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    let place = usize::try_from(hasher.finish() % SHARDS as u64).expect("it is below SHARDS");
    KEYS[place].lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU32;
    use std::time::Duration;

    use super::{Held, Mode};

    const LONG: Duration = Duration::from_mins(1);

    fn runtime() -> tokio::runtime::Runtime {
        tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap()
    }

    async fn lock(key: &str, patience: Duration) -> Option<Held> {
        super::lock(key, Mode::Exclusive, patience).await
    }

    #[test]
    fn readers_share_and_a_writer_that_waits_goes_before_newcomers() {
        runtime().block_on(async {
            let read = || super::lock("readers", Mode::Shared, Duration::ZERO);
            let one = read().await.unwrap();
            let two = read().await.unwrap();
            let mut writer = Box::pin(lock("readers", LONG));
            assert!(poll_once(writer.as_mut()).await.is_none());
            assert!(read().await.is_none(), "a reader barged in");
            drop(one);
            assert!(poll_once(writer.as_mut()).await.is_none());
            drop(two);
            drop(writer.await.unwrap());
            assert!(read().await.is_some());
        });
    }

    #[test]
    fn readers_behind_a_cancelled_writer_are_admitted() {
        runtime().block_on(async {
            let reading = super::lock("gone-writer", Mode::Shared, LONG).await.unwrap();
            let mut writer = Box::pin(lock("gone-writer", LONG));
            assert!(poll_once(writer.as_mut()).await.is_none());
            let mut reader = Box::pin(super::lock("gone-writer", Mode::Shared, LONG));
            assert!(poll_once(reader.as_mut()).await.is_none());
            drop(writer);
            assert!(reader.await.is_some());
            drop(reading);
        });
    }

    #[test]
    fn semaphore_admits_as_many_holders_as_permits() {
        runtime().block_on(async {
            let of = NonZeroU32::new(2).unwrap();
            let take = || super::lock("permits", Mode::Permit { of }, Duration::ZERO);
            let one = take().await.unwrap();
            let two = take().await.unwrap();
            assert!(take().await.is_none());
            drop(one);
            assert!(take().await.is_some());
            drop(two);
        });
    }

    #[tokio::test(start_paused = true)]
    async fn a_waiter_times_out_on_time_and_leaves_the_lock_free() {
        let held = lock("gave-up", Duration::ZERO).await.unwrap();
        let start = tokio::time::Instant::now();
        assert!(lock("gave-up", LONG).await.is_none());
        assert_eq!(start.elapsed(), LONG);
        drop(held);
        assert!(lock("gave-up", Duration::ZERO).await.is_some());
    }

    #[test]
    fn unclaimed_handoff_goes_to_the_next_waiter() {
        runtime().block_on(async {
            let held = lock("passed-on", Duration::ZERO).await.unwrap();
            let mut first = Box::pin(lock("passed-on", LONG));
            let mut second = Box::pin(lock("passed-on", LONG));
            assert!(poll_once(first.as_mut()).await.is_none());
            assert!(poll_once(second.as_mut()).await.is_none());
            drop(held);
            drop(first);
            assert!(second.await.is_some());
            assert!(lock("passed-on", Duration::ZERO).await.is_some());
        });
    }

    #[test]
    fn waiters_are_served_in_order_and_newcomers_queue() {
        runtime().block_on(async {
            let held = lock("in-order", Duration::ZERO).await.unwrap();
            let mut first = Box::pin(lock("in-order", LONG));
            assert!(poll_once(first.as_mut()).await.is_none());
            drop(held);
            assert!(lock("in-order", Duration::ZERO).await.is_none(), "a newcomer barged in");
            assert!(first.await.is_some());
        });
    }

    /// Polls once.
    async fn poll_once<F: Future>(mut future: std::pin::Pin<&mut F>) -> Option<F::Output> {
        std::future::poll_fn(move |context| {
            std::task::Poll::Ready(match future.as_mut().poll(context) {
                std::task::Poll::Ready(output) => Some(output),
                std::task::Poll::Pending => None,
            })
        })
        .await
    }
}
