//! Explains why no fault injection of a trial tested the lock, and what to change in the scenario.
//! An injection tests the lock if another client sends an acquire while the fault could have freed
//! it.

use history::event::Nanos;
use history::injection::Injection;
use history::injection::property::Property;
use itertools::Itertools as _;
use text::message::{Message, message};

const LONGER_CUT: &str = "lengthen `for`, or use more clients per key";
const LONGER_LOAD: &str = "increase `measure`, or use more clients per key";
const LONGER_WORK: &str = "make the work last longer, or use more clients per key";

/// The scenario changes that may be suggested when a trial with `fault` has the verdict `unknown`.
/// Includes only the suggestions that name a scenario option.
pub fn remedies(fault: &str) -> Vec<&'static str> {
    let mut remedies = vec![LONGER_LOAD, timing_advice(fault)];
    if Property::SplitsClients.holds_for(fault) {
        remedies.push(LONGER_CUT);
    }
    remedies
}

/// Suggests how to inject `fault` while a lock is held.
fn timing_advice(fault: &str) -> &'static str {
    if Property::KillsClient.holds_for(fault) {
        // `every` is not suggested, because each repetition would kill another load process.
        "`point: after-grant` injects right after an acquisition"
    } else if Property::LastsUntilEnd.holds_for(fault) {
        "a short `for` with `every` injects more often"
    } else if Property::AcceptsPoint.holds_for(fault) {
        "`every` injects more often, and `point: after-grant` right after an acquisition"
    } else {
        "`every` injects more often"
    }
}

/// The reason for the verdict `unknown` if none of `injections` tested the lock. `locks` is the
/// number of held locks that they affected. No operation started after `load_end`.
pub(super) fn untested(injections: &[Injection], locks: u64, load_end: Nanos) -> Message {
    if injections.iter().any(|it| it.cut.is_some()) {
        return message!("untested-cut", what = LONGER_CUT);
    }

    let outage = |injection: &Injection| {
        Some(injection.rival_can_acquire_from()?.saturating_sub(injection.effective_at()?))
    };
    if let Some(outage) = injections.iter().filter(|it| it.away).filter_map(outage).min() {
        let outage_ms = outage.div_ceil(1_000_000);
        return message!("untested-outage", count = outage_ms);
    }

    if locks > 0 && injections.iter().any(|it| it.end_after(load_end).is_some()) {
        return message!("untested-outlasted", what = LONGER_LOAD);
    }
    if locks > 0 {
        return message!("untested-no-rival", what = LONGER_WORK);
    }

    let missed = injections.iter().find_map(|injection| injection.missed.as_deref());
    // Only one fault of a trial can use `point`, so a mix of faults gets general advice.
    let remedy = match injections.iter().map(|it| &*it.fault).all_equal_value() {
        Ok(_) if injections.iter().any(|it| it.at_point) => LONGER_LOAD,
        Ok(fault) => timing_advice(fault),
        Err(_) => LONGER_WORK,
    };
    match missed {
        Some(why) => message!("untested-missed", why, what = remedy),
        None => message!("untested-not-held", what = remedy),
    }
}

/// The reason for `unknown` if the fault of `injection` never tested the lock, although another
/// fault of the same trial did.
pub(super) fn untested_in_sequence(injection: &Injection) -> Message {
    let fault = &injection.fault;
    match &injection.missed {
        Some(why) => message!("untested-fault-missed", fault, why, what = LONGER_LOAD),
        None => message!("untested-fault", fault, what = LONGER_WORK),
    }
}

#[cfg(test)]
mod tests {
    use history::injection::sample::pause;

    use super::*;

    #[test]
    fn a_point_is_advised_only_for_a_single_fault_that_accepts_one_and_has_none() {
        let missed = |fault: &str| Injection {
            fault: fault.into(),
            proof: None,
            missed: Some("nobody came".into()),
            ..pause(5, None)
        };
        assert_eq!(
            untested(&[missed("delay")], 0, Nanos::MAX),
            "no fault was injected while a lock was held: nobody came; `every` injects more often, and `point: after-grant` right after an acquisition"
        );
        for injections in [
            vec![missed("slow-client")],
            vec![missed("delay"), missed("kill-client")],
            vec![Injection { at_point: true, ..missed("delay") }],
        ] {
            assert!(!untested(&injections, 0, Nanos::MAX).contains("point"));
        }
    }

    #[test]
    fn a_late_fault_is_named_as_the_reason() {
        let reason = |load_end| untested(&[pause(100, Some(vec![(0, 1)]))], 1, load_end);
        assert!(reason(149).contains("outlasted the load"));
        assert!(reason(150).contains("no other client sent an acquire"));
    }
}
