//! The retries of operations that did not get the lock, while they wait for their back-off to end.

use std::cell::RefCell;
use std::collections::BTreeMap;

use strategies::clock::Moment;
use tokio::sync::Notify;
use workloads::timer::Timer;

use crate::queue::Due;

/// The pending retries of one instance. Used only on its thread.
#[derive(Debug, Default)]
pub struct Comebacks {
    /// Keyed by scheduled start and arrival number, which together are unique.
    pending: RefCell<BTreeMap<(u64, u64), Due>>,
    /// Wakes `next` when a retry is added, because it may be due before the others.
    added: Notify,
}

impl Comebacks {
    /// Schedules a retry at `due.intended`.
    pub fn add(&self, due: Due) {
        self.pending.borrow_mut().insert((due.intended, due.arrival), due);
        self.added.notify_one();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.borrow().is_empty()
    }

    /// Waits until the earliest retry is due, and returns it.
    pub async fn next(&self, timer: &Timer) -> Due {
        loop {
            let first = self.pending.borrow().first_key_value().map(|(_, due)| *due);
            match first {
                None => self.added.notified().await,
                Some(due) if Moment::now() < Moment(due.intended) => tokio::select! {
                    () = timer.sleep_until(Moment(due.intended)) => {}
                    () = self.added.notified() => {}
                },
                Some(due) => {
                    self.pending.borrow_mut().pop_first();
                    return due;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;
    use std::time::Duration;

    use workloads::op::Attempt;

    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn retries_are_ordered_by_scheduled_start() {
        let comebacks = Comebacks::default();
        let timer = Timer::new().expect("a timer");
        let now = Moment::now();
        let leave = |arrival, millis| {
            let Moment(intended) = now + Duration::from_millis(millis);
            let attempt = Attempt::Retry(1);
            comebacks.add(Due { arrival, attempt, intended, released: intended });
        };

        // Never due, however long the test stalls: the others must interrupt the wait for it.
        leave(0, 3_600_000);

        let seen = async {
            let mut seen = Vec::new();
            while seen.len() < 2 {
                let due = comebacks.next(&timer).await;
                assert!(Moment::now().0 >= due.intended, "{due:?} came too early");
                seen.push(due.arrival);
            }
            seen
        };
        let meanwhile = async {
            leave(1, 30);
            leave(2, 20);
            Rc::clone(&timer).drive().await
        };
        tokio::select! {
            biased;
            seen = seen => assert_eq!(seen, [2, 1]),
            ended = meanwhile => panic!("the timer ended: {ended:?}"),
        }
    }
}
