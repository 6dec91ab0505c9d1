//! A fair lock per key, shared by all threads of this process: for one alone, for readers, or for so many at once.
//!
//! A release lets in whoever has waited longest without ever showing the lock as free, so nobody barges in. Only keys
//! that are held take memory.

use std::collections::hash_map::DefaultHasher;
use std::collections::{HashMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

use crate::lock::Mode;

/// Shards of the key map: more than threads that load a machine, so that they seldom meet.
const SHARDS: usize = 64;

/// Held keys.
type Shard = HashMap<Arc<str>, Crowd>;

static KEYS: LazyLock<[Mutex<Shard>; SHARDS]> =
    LazyLock::new(|| std::array::from_fn(|_| Mutex::default()));

/// Who holds a key, and who waits for it.
struct Crowd {
    inside: u32,
    /// How those inside have it.
    mode: Mode,
    waiters: VecDeque<(Mode, oneshot::Sender<()>)>,
}

impl Crowd {
    const fn nobody() -> Self {
        Self { inside: 0, mode: Mode::Exclusive, waiters: VecDeque::new() }
    }

    const fn admits(&self, mode: Mode) -> bool {
        match (self.mode, mode) {
            _ if self.inside == 0 => true,
            (Mode::Shared, Mode::Shared) => true,
            (Mode::Permit { .. }, Mode::Permit { of }) => self.inside < of.get(),
            _ => false,
        }
    }

    const fn enter(&mut self, mode: Mode) {
        self.inside += 1;
        self.mode = mode;
    }

    /// Lets in those at the front of the queue, as far as there is room. Waiters that have gone are taken out.
    fn let_in(&mut self) {
        while let Some((mode, turn)) = self.waiters.front() {
            let mode = *mode;
            if !turn.is_closed() && !self.admits(mode) {
                return;
            }
            let told = self.waiters.pop_front().is_some_and(|(_, turn)| turn.send(()).is_ok());
            if told {
                self.enter(mode);
            }
        }
    }
}

/// A key that is held; dropping it lets in whoever waits, or frees it.
#[derive(Debug)]
pub(crate) struct Held {
    key: Arc<str>,
    mode: Mode,
}

impl Held {
    /// Whether this is `key`, held alone.
    pub(crate) fn is_alone(&self, key: &str) -> bool {
        &*self.key == key && self.mode == Mode::Exclusive
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        settle(&self.key, 1);
    }
}

/// Takes note that `left` holders of `key` have gone, and lets in whoever has room now.
fn settle(key: &Arc<str>, left: u32) {
    let mut shard = shard(key);
    let Some(crowd) = shard.get_mut(key) else { return };
    crowd.inside -= left;
    crowd.let_in();
    if crowd.inside == 0 {
        shard.remove(key);
    }
}

/// Takes `key` in this `mode`, waiting at most `patience`; `None` if there was no room all the time.
///
/// # Cancellation
///
/// A dropped future holds nothing and waits for nothing.
pub(crate) async fn lock(key: &str, mode: Mode, patience: Duration) -> Option<Held> {
    let mut waiting = match enter(key, mode, patience) {
        Attempt::Held(held) => return Some(held),
        Attempt::Denied => return None,
        Attempt::Queued(waiting) => waiting,
    };
    let handed_over = tokio::time::timeout(patience, &mut waiting.turn).await;
    match handed_over {
        Ok(Ok(())) => Some(Held { key: Arc::clone(&waiting.key), mode }),
        // Dropping `waiting` passes on a turn that came just now.
        Ok(Err(_)) | Err(_) => None,
    }
}

enum Attempt {
    Held(Held),
    Denied,
    Queued(Waiting),
}

fn enter(key: &str, mode: Mode, patience: Duration) -> Attempt {
    let key: Arc<str> = key.into();
    let mut shard = shard(&key);
    let crowd = shard.entry(Arc::clone(&key)).or_insert_with(Crowd::nobody);
    if crowd.waiters.is_empty() && crowd.admits(mode) {
        crowd.enter(mode);
        drop(shard);
        return Attempt::Held(Held { key, mode });
    }
    if patience.is_zero() {
        return Attempt::Denied;
    }
    let (sender, turn) = oneshot::channel();
    crowd.waiters.push_back((mode, sender));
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
        // After `close` no turn can come; one that came before and was not taken is passed on. Without one, those behind
        // may have been waiting for us alone.
        self.turn.close();
        let came = self.turn.try_recv().is_ok();
        settle(&self.key, u32::from(came));
    }
}

fn shard(key: &str) -> MutexGuard<'static, Shard> {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    let place = usize::try_from(hasher.finish() % 64).expect("below 64");
    KEYS[place].lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU32;

    use super::{Held, Mode};

    use std::time::Duration;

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
            let (one, two) = (read().await.unwrap(), read().await.unwrap());
            let mut writer = Box::pin(lock("readers", LONG));
            assert!(futures_poll(writer.as_mut()).await.is_none());
            assert!(read().await.is_none(), "a reader barged in");
            drop(one);
            assert!(futures_poll(writer.as_mut()).await.is_none());
            drop(two);
            drop(writer.await.unwrap());
            assert!(read().await.is_some());
        });
    }

    #[test]
    fn readers_behind_a_writer_that_gave_up_are_let_in() {
        runtime().block_on(async {
            let reading = super::lock("gone-writer", Mode::Shared, LONG).await.unwrap();
            let mut writer = Box::pin(lock("gone-writer", LONG));
            assert!(futures_poll(writer.as_mut()).await.is_none());
            let mut reader = Box::pin(super::lock("gone-writer", Mode::Shared, LONG));
            assert!(futures_poll(reader.as_mut()).await.is_none());
            drop(writer);
            assert!(reader.await.is_some());
            drop(reading);
        });
    }

    #[test]
    fn there_are_as_many_permits_as_were_asked_for() {
        runtime().block_on(async {
            let of = NonZeroU32::new(2).unwrap();
            let take = || super::lock("permits", Mode::Permit { of }, Duration::ZERO);
            let (one, two) = (take().await.unwrap(), take().await.unwrap());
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
    fn a_turn_that_nobody_took_is_passed_on() {
        runtime().block_on(async {
            let held = lock("passed-on", Duration::ZERO).await.unwrap();
            let mut first = Box::pin(lock("passed-on", LONG));
            let mut second = Box::pin(lock("passed-on", LONG));
            assert!(futures_poll(first.as_mut()).await.is_none());
            assert!(futures_poll(second.as_mut()).await.is_none());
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
            assert!(futures_poll(first.as_mut()).await.is_none());
            drop(held);
            assert!(lock("in-order", Duration::ZERO).await.is_none(), "a newcomer barged in");
            assert!(first.await.is_some());
        });
    }

    /// Polls once.
    async fn futures_poll<F: Future>(mut future: std::pin::Pin<&mut F>) -> Option<F::Output> {
        std::future::poll_fn(move |context| {
            std::task::Poll::Ready(match future.as_mut().poll(context) {
                std::task::Poll::Ready(output) => Some(output),
                std::task::Poll::Pending => None,
            })
        })
        .await
    }
}
