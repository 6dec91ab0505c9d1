//! Who stands still or is dead records nothing: what is said to have been done to callers is held against their histories.

use crate::history::event::{Event, Nanos};
use crate::history::injection::Injection;

/// The fault whose victims do nothing at all while it lasts.
const PAUSE: &str = "pause-client";

/// What may still come from a process that was seen to stand still: its threads stop one after the other.
const SLACK: Nanos = 1_000_000;

/// Whether one of `injections` says that callers stood still.
pub(crate) fn any_pause(injections: &[Injection]) -> bool {
    injections.iter().any(|injection| injection.fault == PAUSE)
}

/// Casts doubt on each pause during which somebody whom it had stopped recorded one of `events`: it hit somebody else, nobody
/// knows whom, so that any caller may have stood still.
pub(crate) fn hear(events: &[Event], injections: &mut [Injection]) {
    let times = || events.iter().map(|event| event.at);
    let (Some(first), Some(last)) = (times().min(), times().max()) else { return };
    for injection in injections.iter_mut().filter(|injection| injection.fault == PAUSE) {
        let Some((begun, ended)) = injection.at_work() else { continue };
        let begun = begun.saturating_add(SLACK);
        let speaks = |event: &Event| {
            begun < event.at && event.at < ended && injection.concerns(event.op.worker())
        };
        if begun < last && first < ended && events.iter().any(speaks) {
            injection.unproved =
                Some(format!("{} recorded events while reported as paused", injection.target));
            injection.workers = Some(vec![(0, u32::MAX)]);
        }
    }
}

/// Ends each of `standstills` of the host at the first of `events` in it: whoever recorded one was not kept from anything.
pub(crate) fn wake(events: &[Event], standstills: &mut [(Nanos, Nanos)]) {
    for (begun, ended) in standstills {
        let inside = begun.saturating_add(SLACK)..*ended;
        let heard = events.iter().map(|event| event.at).filter(|at| inside.contains(at)).min();
        *ended = heard.unwrap_or(*ended);
    }
}

/// Whether a process of these `workers`, which is said to be dead, recorded something after it had been seen dead.
///
/// The last fault that struck it is the one that killed it. Nobody can tell if one of them is not proved.
pub(crate) fn outlived(injections: &[Injection], workers: &[u32], last: Nanos) -> bool {
    let hit = |injection: &&Injection| {
        injection.workers.is_some() && workers.iter().any(|worker| injection.concerns(*worker))
    };
    let struck: Option<Vec<Nanos>> = injections.iter().filter(hit).map(Injection::struck).collect();
    let died = struck.and_then(|struck| struck.into_iter().max());
    died.is_some_and(|died| last > died.saturating_add(SLACK))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::event::{EventKind, OpId, StepOutcome};
    use crate::history::injection::tests::pause;

    const MS: Nanos = 1_000_000;

    fn event(worker: u32, at: Nanos) -> Event {
        let (op, kind, outcome) = (OpId::new(worker, 0), EventKind::Start, StepOutcome::Ok);
        Event { at, op, key: 0, kind, outcome, flags: 0, arg: 0, seq: 0 }
    }

    /// Workers 0 and 1 stand still from 100 to 200 ms.
    fn stopped() -> Injection {
        Injection { ended: Some(200 * MS), ..pause(100 * MS, Some(vec![(0, 1)])) }
    }

    #[test]
    fn who_goes_on_did_not_stand_still() {
        let believed = |events: &[Event]| {
            let mut injections = [stopped()];
            hear(events, &mut injections);
            assert_eq!(injections[0].unproved.is_some(), injections[0].concerns(7));
            injections[0].unproved.is_none()
        };
        assert!(believed(&[event(0, 99 * MS), event(1, 201 * MS)]), "before and after");
        assert!(believed(&[event(0, 99 * MS), event(2, 150 * MS)]), "somebody else");
        assert!(believed(&[event(1, 100 * MS + 900)]), "its last thread was about to stop");
        assert!(!believed(&[event(2, 90 * MS), event(1, 150 * MS), event(1, 300 * MS)]));
    }

    #[test]
    fn a_host_on_which_somebody_works_does_not_stand_still() {
        let mut standstills = [(100 * MS, 200 * MS), (300 * MS, 400 * MS)];
        wake(&[event(0, 100 * MS + 900), event(2, 350 * MS), event(1, 320 * MS)], &mut standstills);
        assert_eq!(standstills, [(100 * MS, 200 * MS), (300 * MS, 320 * MS)]);
    }

    #[test]
    fn the_dead_are_silent() {
        let killed =
            Injection { fault: "kill-client".into(), ..pause(300 * MS, Some(vec![(0, 1)])) };
        let injections = [stopped(), killed];
        assert!(!outlived(&injections, &[1], 299 * MS));
        assert!(outlived(&injections, &[1], 400 * MS));
        assert!(!outlived(&injections, &[2], 400 * MS), "nothing is known of that one");
        let doubtful = Injection { proof: None, ..stopped() };
        assert!(!outlived(&[doubtful, injections[0].clone()], &[1], 400 * MS));
    }
}
