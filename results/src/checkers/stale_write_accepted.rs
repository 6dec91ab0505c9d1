//! A2: the register took a write of a holder after it had answered a later one.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Named, Tally, ended, granted};
use crate::history::event::{Event, Nanos, flags};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// Counts the holders whose last write the witness applied after it had answered a later holder of the same key.
///
/// A grant is later if its request was sent after the other's acquire had returned; the order at the register is that of
/// the witness's sequence numbers. So no clock but the callers' is asked, and no answer that came late accuses anybody.
/// *Exposures* are grants that the register answered and that another operation wanted meanwhile.
pub(crate) struct StaleWriteAccepted;

impl Checker for StaleWriteAccepted {
    fn kind(&self) -> ViolationKind {
        ViolationKind::StaleWriteAccepted
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let step = history.host.clock_step_back_ns;
        for (holds, _) in by_key(&history.holds, &history.waits) {
            for (place, hold) in holds.iter().enumerate() {
                if hold.has(flags::SHARED | flags::PERMIT) {
                    continue;
                }
                tally.expose(u64::from(hold.contended && hold.entered != 0));
                if let Some(later) = overtaken_by(hold, &holds[place + 1..], step) {
                    tally.breach_at(hold.last_seen(), || tell(hold, later));
                }
            }
        }
        tally.conclude(history, "no contended acquisition accessed the resource")
    }
}

/// The first of the `later` holds, by start, that was granted after `hold` and answered before its write was applied, where
/// clocks may differ by `step`.
fn overtaken_by<'a>(hold: &Hold, later: &'a [Hold], step: Nanos) -> Option<&'a Hold> {
    if hold.wrote == 0 {
        return None;
    }
    let (last, returned) = (hold.last_seen(), hold.start.saturating_add(step));
    later.iter().take_while(|later| later.start < last).find(|later| {
        let granted_later = later.request_sent() >= returned;
        later.op != hold.op && granted_later && later.entered != 0 && later.entered < hold.wrote
    })
}

fn tell(hold: &Hold, later: &Hold) -> (String, Vec<Event>) {
    let what = format!(
        "a write by {} under key {} was accepted as step {}, although the later holder {} had accessed the resource in step {}",
        Named(hold.op),
        hold.key,
        hold.wrote,
        Named(later.op),
        later.entered
    );
    (what, vec![granted(hold), granted(later), ended(hold), ended(later)])
}
