//! Finds the fault injections that tested the lock. An injection is such an opportunity for a
//! violation if another client sent an acquire while the lock could have been granted twice.

#[cfg(test)]
mod tests;

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::http::request::HttpRequest;
use history::injection::Injection;
use history::injection::property::Property;
use history::paging::array::Paged;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::partition::{Partition, refused};

/// The assumed transit time of a request. An unanswered acquire counts only if it was called at
/// least this long before the release; otherwise it may have reached the server after the release.
const IN_TRANSIT: Nanos = 1_000_000;

/// How a fault can lead to a violation. Each variant describes what the fault does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    /// It can silently drop the locks that are held at that moment. Only a reply from the service
    /// shows whether it did.
    Loss,
    /// It slows or blocks clients or servers while it lasts.
    Disruption,
    /// It changes the conditions of every later operation.
    Persistent,
    /// It drops release notifications, which affects only waiters.
    LostNotifications,
}

impl Effect {
    fn of(injection: &Injection) -> Self {
        let of_client_clock = injection.has(Property::ShiftsClock) && injection.workers.is_some();
        if injection.away {
            Self::Loss
        } else if of_client_clock || injection.has(Property::AffectsLaterOperations) {
            Self::Persistent
        } else if injection.has(Property::DropsLocks) {
            Self::Loss
        } else if injection.has(Property::DropsNotifications) {
            Self::LostNotifications
        } else {
            Self::Disruption
        }
    }
}

/// One call of acquire.
#[derive(Clone, Copy)]
struct Acquire {
    key: u32,
    called: Nanos,
    returned: Nanos,
    /// Whether the lock granted or denied it, as opposed to an error or no reply.
    answered: bool,
    op: OpId,
    shared: bool,
}

/// The acquires of a history, sorted by key, then by call time.
struct Acquires<'a> {
    history: &'a History,
    all: Paged<Acquire>,
    /// The length of a renewed lease or session.
    lease: Option<Nanos>,
}

/// The confirmed injections that were opportunities for a violation. An injection to which one of
/// `violations` (sorted timestamps) is attributed always is one. `lease` is the length of a lease
/// or session whose expiry is not recorded. `sequential` says that they ran one at a time.
pub(super) fn tested<'a>(
    history: &'a History,
    lease: Option<Nanos>,
    violations: &[Nanos],
    sequential: bool,
) -> Vec<&'a Injection> {
    let acquires = Acquires::of(history, lease);
    let confirmed = history.injections.iter().filter(|it| it.is_confirmed());
    let tested = confirmed.filter(|injection| {
        let Some(at) = injection.effective_at() else { return false };
        let next_of_same_fault =
            next_start(history.injections.iter().filter(|it| it.fault == injection.fault), at);

        // In a sequence, a violation belongs to the last injection of any fault before it.
        let attributed_until =
            if sequential { next_start(history.injections.iter(), at) } else { next_of_same_fault };
        let violation = violations.get(violations.partition_point(|instant| *instant < at));

        violation.is_some_and(|instant| *instant < attributed_until)
            || refused(injection, history)
            || history
                .http_trial
                .as_deref()
                .is_some_and(|trial| disturbed(injection, at, &trial.requests))
            || acquires.test(injection, at, next_of_same_fault)
    });
    tested.collect()
}

/// When the first of `injections` after `at` took effect; `Nanos::MAX` if none did.
pub(super) fn next_start<'a>(injections: impl Iterator<Item = &'a Injection>, at: Nanos) -> Nanos {
    let starts = injections.filter_map(Injection::effective_at);
    starts.filter(|start| *start > at).min().unwrap_or(Nanos::MAX)
}

/// Whether an application had a request in flight during `injection`, which took effect at `at`,
/// and then answered a client that it did not affect. The fault of a server affects all, so any
/// later answer counts.
fn disturbed(injection: &Injection, at: Nanos, requests: &[HttpRequest]) -> bool {
    let ended = injection.ended.unwrap_or(at);
    let of_client = injection.workers.is_some();
    let until = if of_client && !injection.has(Property::KillsClient) { ended } else { Nanos::MAX };

    // The end of a request whose agent was killed is not recorded.
    let is_open = |it: &HttpRequest| it.ended >= at || it.ended == it.sent;
    let is_rival = |it: &HttpRequest| !of_client || !injection.concerns(it.op.worker());

    requests.iter().any(|it| it.sent <= ended && is_open(it))
        && requests
            .iter()
            .any(|it| it.was_answered() && is_rival(it) && (at..until).contains(&it.ended))
}

impl<'a> Acquires<'a> {
    fn of(history: &'a History, lease: Option<Nanos>) -> Self {
        let granted = history.holds().iter().map(|hold| Acquire {
            key: hold.key,
            called: hold.wait_start(),
            returned: hold.start,
            answered: true,
            op: hold.op,
            shared: hold.has(flags::SHARED),
        });
        let others = history.waits().iter().map(|wait| Acquire {
            key: wait.key,
            called: wait.from,
            returned: wait.to,
            answered: !wait.perhaps && wait.flags & flags::ACQUIRE_FAILED == 0,
            op: wait.op,
            shared: wait.flags & flags::SHARED != 0,
        });

        let all =
            granted.chain(others).collect::<Paged<_>>().sorted_by_key(|it| (it.key, it.called));
        Self { history, all, lease }
    }

    /// Whether these acquires tested `injection`, which took effect at `at`. The same fault was
    /// next injected at `next`.
    fn test(&self, injection: &Injection, at: Nanos, next: Nanos) -> bool {
        let effect = Effect::of(injection);
        let ended = injection.ended.unwrap_or(at);
        if effect == Effect::LostNotifications {
            let waiting = |it: &Acquire| it.called < at && at < it.returned;
            return self.all.iter().any(|it| waiting(it) && injection.concerns(it.op.worker()));
        }

        let partition = Partition::of(injection);
        if partition.is_some_and(|it| it.is_contested(self.history)) {
            return true;
        }

        // The fault affects the holds that it found, and some of those acquired after it.
        let affects_later = |hold: &Hold| match effect {
            Effect::Disruption if partition.is_some() => false,
            // A delayed reply can arrive after the fault has ended.
            Effect::Disruption if injection.has(Property::DelaysReplies) => {
                hold.request_sent() < ended
            }
            Effect::Disruption => hold.start < ended,
            _ => effect == Effect::Persistent,
        };
        by_key(self.history.holds(), &[]).any(|(holds, _)| {
            let later = &holds[holds.partition_point(|hold| hold.start <= at)..];
            let later = later
                .iter()
                .take_while(|hold| hold.start < next)
                .filter(|hold| injection.concerns(hold.op.worker()) && affects_later(hold));
            let mut affected = injection.holders(holds, at).chain(later);
            affected.any(|hold| self.is_contested(injection, effect, hold, holds))
        })
    }

    /// Whether another client requested the key of `hold` while the fault could have freed it and
    /// its holder was still working.
    fn is_contested(
        &self,
        injection: &Injection,
        effect: Effect,
        hold: &Hold,
        holds: &[Hold],
    ) -> bool {
        let Some(at_risk_from) = injection.rival_can_acquire_from() else { return false };
        let margin = self.history.clocks.widest;
        let at_risk_from = at_risk_from.max(hold.start).saturating_add(margin);

        let killed = injection.has(Property::KillsClient) && hold.release_return().is_none();
        let until = if killed { Nanos::MAX } else { hold.release_call().unwrap_or(hold.end()) };
        let until = until.saturating_sub(margin);

        let rival = |op: OpId, shared: bool| {
            let eligible = match &injection.cut {
                Some(cut) => cut.isolates(hold.op) && !cut.isolates(op),
                None if injection.workers.is_none() || effect == Effect::Persistent => true,
                None => !injection.concerns(op.worker()),
            };
            eligible && op != hold.op && !(shared && hold.has(flags::SHARED))
        };

        // If a competing client acquired the key during the hold, the lock was tested, no matter
        // when that client called acquire.
        let later = holds[holds.partition_point(|other| other.start <= at_risk_from)..].iter();
        let mut meanwhile = later.take_while(|other| other.start < until);
        if meanwhile.any(|other| rival(other.op, other.has(flags::SHARED))) {
            return true;
        }

        // Otherwise, a competing client must have called acquire after the hold may have been lost.
        let since = at_risk_from
            .max(self.last_possible_loss(injection, effect, hold).saturating_add(margin));
        let until = injection.cut.as_ref().map_or(until, |cut| until.min(cut.healed));
        let first = self.all.partition_point(|it| (it.key, it.called) < (hold.key, since));
        let mut calls =
            self.all[first..].iter().take_while(|it| it.key == hold.key && it.called < until);
        calls.any(|acquire| {
            let answered = acquire.answered && acquire.returned <= until;
            let sent = effect != Effect::Loss && acquire.called.saturating_add(IN_TRANSIT) <= until;
            rival(acquire.op, acquire.shared) && (answered || sent)
        })
    }

    /// The last moment at which the server may have dropped `hold`. Only later acquires test the
    /// lock, because an earlier one may have been rejected while the hold still existed.
    fn last_possible_loss(&self, injection: &Injection, effect: Effect, hold: &Hold) -> Nanos {
        let Some((at, ended)) = injection.active_interval() else { return 0 };
        let lost = injection.back.unwrap_or(if effect == Effect::Loss { ended } else { 0 });

        // A lease that expired before the release call is another way to lose the hold.
        let expiry = match hold.valid_until() {
            Nanos::MAX => self
                .lease
                .map(|lease| at.max(hold.start).saturating_add(lease))
                .filter(|expiry| *expiry < ended),
            known => Some(known),
        };
        let overrun = expiry.filter(|expiry| hold.release_call().is_some_and(|it| *expiry < it));
        lost.max(overrun.unwrap_or(0))
    }
}
