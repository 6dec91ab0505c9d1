//! Callers who did not get what they wanted, went away, and will come back.

use std::cell::RefCell;
use std::collections::BTreeMap;

use strategies::clock::Moment;
use tokio::sync::Notify;
use workloads::timer::Timer;

use crate::agent::driver::queue::Due;

/// Those of one instance, on its thread.
#[derive(Debug, Default)]
pub struct Comebacks {
    /// By the moment and the arrival, which no two share.
    away: RefCell<BTreeMap<(u64, u64), Due>>,
    left: Notify,
}

impl Comebacks {
    /// Lets a caller go until `due` is due.
    pub fn add(&self, due: Due) {
        self.away.borrow_mut().insert((due.intended, due.arrival), due);
        self.left.notify_one();
    }

    /// Waits for whoever comes back first.
    pub async fn next(&self, timer: &Timer) -> Due {
        loop {
            let first = self.away.borrow().first_key_value().map(|(_, due)| *due);
            match first {
                None => self.left.notified().await,
                Some(due) if Moment::now() < Moment(due.intended) => tokio::select! {
                    () = timer.sleep_until(Moment(due.intended)) => {}
                    () = self.left.notified() => {}
                },
                Some(due) => {
                    self.away.borrow_mut().pop_first();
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
    async fn they_come_back_when_they_said_and_not_in_the_order_of_leaving() {
        let (comebacks, timer) = (Comebacks::default(), Timer::new().expect("a timer"));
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
