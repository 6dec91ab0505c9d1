//! The pacer: dispatches open-loop operations at their scheduled start. No operation is dispatched
//! early, and none is skipped, however late it is.

use std::io;

use strategies::clock::Moment;
use workloads::op::Attempt;
use workloads::timer::Alarm;

use crate::queue::{Due, Queue};
use crate::schedule::Arrival;

/// Yield to the workers after this many consecutive overdue operations.
const BURST: u32 = 64;

/// Pushes each arrival of `schedule` onto `queue` at its offset from `start`, or passes it to
/// `rejected` if the queue is full.
///
/// Keeps the queue open until `end`, because retries may still arrive. Fails if the kernel timer
/// fails.
pub async fn pace(
    schedule: impl Iterator<Item = Arrival>,
    (start, end): (Moment, Moment),
    alarm: &Alarm,
    queue: &Queue,
    mut rejected: impl FnMut(Due),
) -> io::Result<()> {
    let mut burst = 0;
    for arrival in schedule {
        let intended = Moment(start.0 + arrival.due);

        let mut now = Moment::now();
        if now < intended {
            burst = 0;
            now = alarm.until(intended).await?;
        } else if burst == BURST {
            burst = 0;
            tokio::task::yield_now().await;
            now = Moment::now();
        }
        burst += 1;

        // The operation keeps its scheduled start, however late it is dispatched.
        let due = Due {
            arrival: arrival.number,
            attempt: Attempt::First,
            intended: intended.0,
            released: now.0,
        };
        if let Err(due) = queue.push(due) {
            rejected(due);
        }
    }

    alarm.until(end).await?;
    queue.close();
    Ok(())
}

#[cfg(test)]
mod tests;
