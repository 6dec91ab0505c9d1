//! Violation A10 (see `docs/correctness.md`): a rate limiter admitted more requests than its rule
//! allows.

use history::books::{Admissions, Admitted};
use history::event::Event;
use history::hold::Hold;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::op_set::OpSet;
use crate::analysis::tally::{Millis, Tally, ended, granted, named};
use crate::checkers::application::findings;
use crate::workload::allowance::{Decision, replay};
use crate::workload::lapse::{Pair, contended_holds, too_close};

/// Checks each user's admissions exactly against the rule: at most the limit in each aligned window
/// (fixed) or in every half-open interval of one window (sliding log), or at most burst + rate x
/// time in every interval (token bucket).
///
/// A violation is an admission for which the earlier admissions left no capacity. If the lock
/// itself is the limiter, it is an acquisition certainly less than a window away from another.
///
/// The opportunities for a violation are decisions with at most one slot left, because a decision
/// with more slots left cannot exceed the limit. If the lock is the limiter, they are acquisitions
/// that another client contended for within their window.
pub(crate) struct OverAdmission;

impl Checker for OverAdmission {
    fn kind(&self) -> ViolationKind {
        ViolationKind::OverAdmission
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        if let Some(trial) = history.http_trial.as_deref()
            && let Some(quota) = trial.record.quota()
        {
            return findings::over_admission(tally, history, trial, quota);
        }
        let Some(sets) = &history.aftermath.admissions else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        let mut set_back = false;
        for set in sets {
            if set.lapse {
                check_lock_as_limiter(history, set, &mut tally);
            } else if set.clock_set_back {
                set_back = true;
            } else {
                check_counter(history, set, &mut tally);
            }
        }

        if set_back {
            return tally.undecided(history, &message!("unknown-clock-set-back"));
        }
        tally.conclude(history, &message!("unknown-quota-not-reached"))
    }
}

/// Replays the decisions of a limiter that counts admissions in the resource.
fn check_counter(history: &History, set: &Admissions, tally: &mut Tally) {
    // Ignore the admissions of clients that died, were cancelled or got no reply. Their writes may
    // have arrived only after other clients had made their decisions.
    let certain = || set.admitted.iter().filter(|admission| !history.interrupted(admission.op));
    replay(set, certain(), |decision, left| {
        if left <= 1 {
            tally.add_opportunities(1);
        }
        if let Decision::Admitted(admission) = decision
            && left < 1
        {
            tally.violation(1, || {
                let before = certain()
                    .filter(|it| it.op != admission.op && it.stamp_us <= admission.stamp_us);
                describe(history, set, admission, &before.map(|it| it.op).collect())
            });
        }
    });
}

/// Describes an excess admission. That operation may have behaved correctly, so the message also
/// names the one whose write hid an earlier admission: one of those `before` it.
fn describe(
    history: &History,
    set: &Admissions,
    admission: &Admitted,
    before: &OpSet,
) -> (Message, Vec<Event>) {
    let mut what = message!(
        "admitted-over-limit",
        what_name = set.name,
        what = named(admission.op),
        count = admission.stamp_us,
        what2 = set.rule
    );
    let Some(hold) = history.holds().iter().find(|hold| hold.op == admission.op) else {
        return (what, Vec::new());
    };

    let mut evidence = vec![granted(hold), ended(hold)];
    if let Some((culprit, why)) = culprit(history, hold, before) {
        what = message!("joined", what, what2 = why);
        evidence.extend([granted(culprit), ended(culprit)]);
    }
    (what, evidence)
}

/// Finds the operation that made the resource show spare capacity to `hold`, and says how. It was
/// admitted earlier, and either wrote only after `hold` had read, or overwrote other clients'
/// updates.
fn culprit<'a>(history: &'a History, hold: &Hold, before: &OpSet) -> Option<(&'a Hold, Message)> {
    let written = evidence::writers(history, |op| before.contains(op));
    if let Some(late) = written.last().filter(|last| last.wrote > hold.entered) {
        return Some((late, message!("admitted-wrote-late", what = named(late.op))));
    }

    let undid = |pair: &&[&Hold]| pair[1].entered < pair[0].wrote;
    let undone = written.windows(2).rev().find(undid)?;
    Some((undone[1], message!("admitted-overwrote", what = named(undone[1].op))))
}

/// Checks a limiter that admits whoever acquires the lock, and lets the lock expire.
fn check_lock_as_limiter(history: &History, set: &Admissions, tally: &mut Tally) {
    tally.add_opportunities(contended_holds(history, set));
    for Pair { earlier, later, apart } in too_close(history, set) {
        tally.by(Proof::ClockBounds).violation(1, || {
            let what = message!(
                "admitted-too-close",
                what_name = set.name,
                what = named(earlier.op),
                what2 = named(later.op),
                time = Millis(apart),
                count = set.rule.window_us as f64 / 1e3
            );
            (what, vec![granted(earlier), granted(later)])
        });
    }
}
