//! Explains how faults led to a violation: by delaying replies, or through effects that outlasted
//! them.

use crate::history::event::Nanos;
use crate::history::hold::Hold;
use crate::text::escape::plain;
use crate::trace::fault_window::FaultWindow;
use crate::trace::lane::{Lane, letter};
use crate::trace::lease_term::LeaseTerm;
use crate::trace::moment::{Moment, Sign};
use crate::trace::ruler::Ruler;

/// Labels each acquisition whose reply a fault delayed so long that its lease may have expired.
/// Returns a sentence that explains the first one.
pub(super) fn late_replies(
    moments: &mut [Moment],
    lanes: &[Lane],
    faults: &[FaultWindow],
    ruler: &Ruler,
    term: LeaseTerm,
) -> Option<String> {
    let mut sentence = None;
    for moment in moments.iter_mut().filter(|it| it.sign == Sign::Granted) {
        let lane = &lanes[moment.lane];
        let hold = lane.holds.iter().find(|it| it.key == moment.key && it.start == moment.at);
        let Some((hold, asked)) = hold.zip(lane.asked(moment.key)) else { continue };
        let during = |it: &&FaultWindow| it.affected(moment.lane, asked, hold.start);
        let Some(fault) = faults.iter().rfind(during) else { continue };
        let took = hold.start.saturating_sub(asked);
        let Some(effect) = effect(hold, took, term) else { continue };
        let (took, who) = (ruler.length(took), letter(moment.lane));
        moment.words = format!("late reply after {took}: {}", moment.words);
        moment.label = format!("late reply: {}", moment.label);
        sentence.get_or_insert_with(|| {
            let fault = plain(&fault.fault);
            format!(
                " The fault {fault} hit {who} while it waited, and the reply came {took} after \
                 the request: {effect}."
            )
        });
    }
    sentence
}

fn effect(hold: &Hold, took: Nanos, term: LeaseTerm) -> Option<String> {
    match hold.valid_until() {
        Nanos::MAX => term
            .can_expire_within(took)
            .then(|| format!("with {}, the lock may have expired on the way", term.words())),
        until => (until <= hold.start).then(|| "its lease expired on the way".to_owned()),
    }
}

/// A sentence for an overlap at `at` of two holds whose expiry is not recorded, if the length of
/// the lease shows that neither can have expired.
pub(super) fn double_grant(lanes: &[Lane], at: Nanos, term: LeaseTerm) -> Option<&'static str> {
    let (LeaseTerm::Fixed(_) | LeaseTerm::Renewed(_)) = term else { return None };
    let holds = lanes.iter().filter(|it| it.named).flat_map(|it| &it.holds);
    let requested = holds.map(Hold::request_sent).min()?;
    (!term.can_expire_within(at.saturating_sub(requested)))
        .then_some(" This is a double grant: both requested the lock less than one lease earlier.")
}

/// A sentence about `fault`, which ended before the operations of the trace.
pub(super) fn earlier(fault: &FaultWindow) -> String {
    format!(" The last fault before it was {} on {}.", plain(&fault.fault), plain(&fault.target))
}
