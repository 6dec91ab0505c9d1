//! What a lock promises, given the calls of a case so far. The model claims only what no delay of
//! the machine, and no disturbance of the case, can excuse.

use std::cell::Ref;
use std::ops::Range;

use agents::agent::directed::protocol::Mode;
use itertools::Itertools as _;
use strategies::clock::Moment;

use crate::rig::ask::{Ask, Attempt, Hold, LEASE_MARGIN};

/// What the disturbance of the client `A` excuses.
#[derive(Debug, Clone)]
pub(super) struct Excuses {
    /// The period in which `A` may have lost its session or its renewed lease. From its start, such
    /// a hold is uncertain, unless `A` asked for it after the end of the period.
    pub(super) doubt: Range<Moment>,
    /// The end of a call of `A` whose requests may not all have arrived, and what it asked for.
    pub(super) cut_short: Option<(Moment, Ask)>,
}

impl Default for Excuses {
    fn default() -> Self {
        Self { doubt: Moment::NEVER..Moment::NEVER, cut_short: None }
    }
}

/// A view of the acquires of a case, which tells what must be true of the lock.
pub(super) struct Model<'a> {
    pub(super) attempts: Ref<'a, Vec<Attempt>>,
    pub(super) excuses: Excuses,
}

/// An acquisition that returned while another was certain.
pub(super) struct Overlap<'a> {
    pub(super) holder: &'a Attempt,
    pub(super) intruder: &'a Attempt,
}

impl Model<'_> {
    /// Whether `attempt` certainly held its lock `at` that moment.
    fn is_certain(&self, attempt: &Attempt, at: Moment) -> bool {
        let Some(Hold { returned, certain_until, .. }) = attempt.hold else { return false };
        let Range { start, end } = self.excuses.doubt;
        let lasts = match certain_until {
            Some(until) => at + LEASE_MARGIN < until,
            // A session or a renewed lease lasts unless the disturbance of `A` may have ended it.
            None => !attempt.actor.starts_with('A') || at < start || attempt.called > end,
        };
        lasts && (returned..attempt.released.unwrap_or(Moment::NEVER)).contains(&at)
    }

    /// The first pair of conflicting acquisitions that were both certain when the later one
    /// returned. The later one need not be certain if it lacks a fixed lease and its whole call
    /// lies within the other, because no loss of its session explains its success.
    pub(super) fn overlap(&self) -> Option<Overlap<'_>> {
        let granted = self.attempts.iter().filter_map(|it| Some((it.hold.as_ref()?.returned, it)));
        let granted = granted.sorted_by_key(|(at, _)| *at).collect_vec();
        granted.iter().array_combinations().find_map(|[&(_, holder), &(at, intruder)]| {
            let conflict = holder.suffix == intruder.suffix
                && holder.actor != intruder.actor
                && [holder, intruder].iter().any(|it| it.ask.mode != Mode::Shared);
            let has_no_end = intruder.hold.as_ref().is_some_and(|it| it.certain_until.is_none());
            let is_within = has_no_end && self.is_certain(holder, intruder.called);
            let both_hold =
                self.is_certain(holder, at) && (is_within || self.is_certain(intruder, at));
            (conflict && both_hold).then_some(Overlap { holder, intruder })
        })
    }

    /// The acquisitions that certainly hold their lock now, so that others must be denied.
    pub(super) fn certain(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.iter().filter(|it| self.is_certain(it, Moment::now()))
    }

    /// The acquires of the case's own key.
    pub(super) fn of_key(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.iter().filter(|it| it.suffix.is_empty())
    }

    /// Since when no client holds the key or is releasing it; `None` if one does.
    pub(super) fn released_since(&self) -> Option<Moment> {
        let mut holds = self.of_key().filter(|it| it.hold.is_some());
        holds.try_fold(Moment::BEGINNING, |latest, it| {
            Some(latest.max(it.released.and(it.returned)?))
        })
    }

    /// The calls with an unknown outcome that may have left something on the servers: when each
    /// ended, and what it asked for. A later exclusive acquisition shows that nothing is left.
    pub(super) fn remains(&self) -> Vec<(Moment, Ask)> {
        let exclusive = self.of_key().filter(|it| it.hold.is_some() && it.ask.mode != Mode::Shared);
        let cleared = exclusive.map(|it| it.called).max().unwrap_or(Moment::BEGINNING);
        let failed = self.of_key().filter(|it| it.failed);
        let failed = failed.filter_map(|it| Some((it.returned?, it.ask)));
        failed.chain(self.excuses.cut_short).filter(|(at, _)| *at > cleared).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    const fn at(seconds: u64) -> Moment {
        Moment(seconds * 1_000_000_000)
    }

    /// An acquisition during `held`, whose lease is certain `until` then.
    fn granted(actor: &str, held: Range<u64>, until: Option<u64>) -> Attempt {
        let holder = actor.to_owned();
        let returned = at(held.start);
        Attempt {
            actor: actor.to_owned(),
            suffix: String::new(),
            ask: Ask::LONG,
            called: returned,
            hold: Some(Hold { holder, returned, token: None, certain_until: until.map(at) }),
            released: Some(at(held.end)),
            returned: Some(at(held.end)),
            failed: false,
        }
    }

    fn intruder(attempts: &[Attempt], excuses: Excuses) -> Option<String> {
        let attempts = RefCell::new(attempts.to_vec());
        Model { attempts: attempts.borrow(), excuses }.overlap().map(|it| it.intruder.actor.clone())
    }

    #[test]
    fn holds_overlap_only_while_both_are_certain_and_conflict() {
        let reader = |it| Attempt { ask: Ask::LONG.in_mode(Mode::Shared), ..it };
        let a = granted("A", 1..5, Some(9));
        let b = granted("B", 3..7, Some(9));
        for (attempts, expected) in [
            ([b.clone(), a.clone()], Some("B")),
            ([reader(a.clone()), b.clone()], Some("B")),
            ([reader(a.clone()), reader(b.clone())], None),
            ([a.clone(), Attempt { suffix: ":other".into(), ..b.clone() }], None),
            ([granted("A", 1..2, Some(9)), b.clone()], None),
            ([granted("A", 1..5, Some(2)), b.clone()], None),
            // The reply arrived after its own lease.
            ([granted("A", 4..5, Some(2)), b], None),
            ([a, granted("A", 3..4, Some(9))], None),
        ] {
            assert_eq!(
                intruder(&attempts, Excuses::default()).as_deref(),
                expected,
                "{attempts:?}"
            );
        }
    }

    #[test]
    fn a_disturbance_excuses_only_the_sessions_that_it_can_have_ended() {
        let excuses = || Excuses { doubt: at(3)..at(4), cut_short: None };
        for (holder, from, expected) in [
            (granted("A.2", 1..9, None), 5, None),
            (granted("A.2", 1..9, None), 2, Some("C")),
            (granted("A", 5..9, None), 6, Some("C")),
            (granted("A", 1..9, Some(9)), 5, Some("C")),
            (granted("B", 1..9, None), 5, Some("C")),
        ] {
            let attempts = [holder, granted("C", from..9, None)];
            assert_eq!(intruder(&attempts, excuses()).as_deref(), expected, "{attempts:?}");
        }
    }

    #[test]
    fn a_lost_session_does_not_excuse_a_grant_during_the_hold_of_another() {
        for (called, expected) in [(3, Some("A")), (1, None)] {
            let doubted = Attempt { called: at(called), ..granted("A", 4..9, None) };
            let excuses = Excuses { doubt: at(1)..at(5), cut_short: None };
            assert_eq!(
                intruder(&[granted("B", 2..9, None), doubted], excuses).as_deref(),
                expected
            );
        }
    }

    #[test]
    fn a_failed_call_may_leave_something_until_the_next_exclusive_acquisition() {
        let failed = Attempt { hold: None, failed: true, ..granted("A", 2..3, None) };
        for (from, count) in [(1, 1), (4, 0)] {
            let attempts = RefCell::new(vec![failed.clone(), granted("B", from..9, None)]);
            let model = Model { attempts: attempts.borrow(), excuses: Excuses::default() };
            assert_eq!((model.remains().len(), model.released_since()), (count, Some(at(9))));
        }
    }
}
