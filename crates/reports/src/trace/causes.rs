//! Explains how faults led to a violation: by delaying replies, or through effects that outlasted
//! them.

use history::event::Nanos;
use history::hold::Hold;
use text::escape::plain;
use text::lang::Lang;
use text::message::text;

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
        let Some(effect) = effect(hold, took, term, ruler.lang()) else { continue };

        let took = ruler.length(took);
        let who = letter(moment.lane);
        moment.words = text!(ruler.lang(), "trace-late-reply", took, words = moment.words);
        moment.label = text!(ruler.lang(), "trace-late-reply-label", label = moment.label);
        sentence.get_or_insert_with(|| {
            let fault = plain(&fault.fault);
            text!(ruler.lang(), "trace-delayed-by-fault", fault, who, took, effect)
        });
    }
    sentence
}

/// Says that the lease of `hold` expired, or may have, during an acquire that `took` this long;
/// `None` if neither is known.
fn effect(hold: &Hold, took: Nanos, term: LeaseTerm, lang: Lang) -> Option<String> {
    match hold.valid_until() {
        Nanos::MAX => term
            .can_expire_within(took)
            .then(|| text!(lang, "trace-may-have-expired", term = term.words(lang))),
        until => (until <= hold.start).then(|| text!(lang, "trace-expired-on-the-way")),
    }
}

/// Whether the length of the lease shows that neither of two holds, whose expiry is not recorded,
/// can have expired when they overlapped at `at`.
pub(super) fn is_double_grant(lanes: &[Lane], at: Nanos, term: LeaseTerm) -> bool {
    let (LeaseTerm::Fixed(_) | LeaseTerm::Renewed(_)) = term else { return false };
    let holds = lanes.iter().filter(|it| it.named).flat_map(|it| &it.holds);
    let requested = holds.map(Hold::request_sent).min();
    requested.is_some_and(|it| !term.can_expire_within(at.saturating_sub(it)))
}

/// A sentence about `fault`, which ended before the operations of the trace.
pub(super) fn earlier(fault: &FaultWindow, lang: Lang) -> String {
    text!(lang, "trace-earlier-fault", fault = plain(&fault.fault), what = plain(&fault.target))
}
