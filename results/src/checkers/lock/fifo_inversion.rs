//! Violation A11 (see `docs/correctness.md`): a queued waiter was served after a later arrival.

use history::event::Event;
use history::hold::{Hold, UNIT};
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History, Queued};
use crate::analysis::lockouts::lockout::SLACK;
use crate::analysis::tally::{Tally, epsilon, granted, named};

/// Counts waiters that were overtaken by an acquire which was called after their queue position had
/// been acknowledged. Readers do not overtake each other. The opportunities for a violation are
/// queued acquisitions that no fault affected.
pub(crate) struct FifoInversion;

impl Checker for FifoInversion {
    fn kind(&self) -> ViolationKind {
        ViolationKind::FifoInversion
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        for queue in history.queued().chunk_by(|one, next| one.key == next.key) {
            check_queue(history, queue, &mut tally);
        }
        tally.conclude_if_tried(history, &message!("unknown-no-queue-position"))
    }
}

/// Checks the `queue` of one key, which is sorted by the time of each successful request.
fn check_queue(history: &History, queue: &[Queued], tally: &mut Tally) {
    let tolerance = epsilon(history).saturating_add(UNIT + history.clocks.widest);
    let holds = history.holds_of(queue[0].key);
    let mut served = holds.iter().peekable();

    // Of the holds served so far, the one that called acquire last, and the same among exclusive
    // holds only.
    let mut latest: Option<&Hold> = None;
    let mut latest_writer: Option<&Hold> = None;

    for waiter in queue.iter().filter(|waiter| !is_faulted(history, waiter)) {
        while let Some(hold) =
            served.next_if(|hold| hold.start.saturating_add(tolerance) < waiter.request_sent)
        {
            let called_last = |known: &Hold| hold.wait_start() >= known.wait_start();
            if latest.is_none_or(called_last) {
                latest = Some(hold);
            }
            if hold.is_exclusive() && latest_writer.is_none_or(called_last) {
                latest_writer = Some(hold);
            }
        }

        tally.add_opportunities(1);
        let rival = if waiter.shared { latest_writer } else { latest };
        if let Some(rival) = rival
            && rival.wait_start() > waiter.acknowledged.saturating_add(tolerance)
        {
            tally.violation_at(rival.start, || describe(holds, waiter, rival));
        }
    }
}

/// Whether a fault may have cost `waiter` its position.
fn is_faulted(history: &History, waiter: &Queued) -> bool {
    history.injections.iter().any(|fault| {
        fault.missed.is_none()
            && fault.concerns(waiter.op.worker())
            && fault.planned < waiter.request_sent
            && fault
                .ended
                .or(fault.begun)
                .is_none_or(|end| end.saturating_add(SLACK) > waiter.acknowledged)
    })
}

fn describe(holds: &[Hold], waiter: &Queued, rival: &Hold) -> (Message, Vec<Event>) {
    let what = message!(
        "fifo-inversion",
        what = named(waiter.op),
        count_key = waiter.key,
        what2 = named(rival.op)
    );
    let waiter_hold = holds.iter().find(|hold| hold.op == waiter.op);
    (what, waiter_hold.into_iter().chain([rival]).map(granted).collect())
}
