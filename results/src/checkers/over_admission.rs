//! A10: admitted more than the rule allows.

use std::collections::HashMap;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Millis, Named, Tally, ended, granted};
use crate::history::books::{Admissions, Admitted};
use crate::history::event::{Event, OpId};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, Proof, ViolationKind};
use crate::workload::allowance::{Decision, replay};
use crate::workload::lapse::{Pair, too_close, wanted};

/// Holds the admissions of each user against the rule, exactly: at most the limit in each aligned window (fixed), in
/// every half-open stretch of a window (sliding log), or at most burst + rate x time in every stretch (token bucket).
/// A breach is an admission that found no room, everybody before it counted. Where the lock itself is the limit, it is
/// an admission whose grant was certainly less than a window away from another one's.
///
/// *Exposures* are the decisions that found at most one place left: before that nobody can come in that should not.
/// Where the lock is the limit, they are the grants that somebody else asked for within their window.
pub(crate) struct OverAdmission;

impl Checker for OverAdmission {
    fn kind(&self) -> ViolationKind {
        ViolationKind::OverAdmission
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(sets) = &history.aftermath.admissions else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        let mut set_back = false;
        for set in sets {
            if set.lapse {
                lapsing(history, set, &mut tally);
            } else if set.clock_set_back {
                set_back = true;
            } else {
                counting(history, set, &mut tally);
            }
        }
        if set_back {
            return tally
                .undecided(history, "the resource store's clock was set back during the trial");
        }
        tally.conclude(history, "the limit was never reached: measure longer, or with fewer users")
    }
}

fn counting(history: &History, set: &Admissions, tally: &mut Tally) {
    // The admission of a caller that was cut short may have arrived when others had decided without it.
    let mut certain = set.clone();
    certain.admitted.retain(|one| !history.interrupted(one.op));
    replay(&certain, |decision, left| {
        tally.expose(u64::from(left <= 1));
        if let Decision::Admitted(one) = decision
            && left < 1
        {
            tally.breach(1, || tell(history, &certain, one));
        }
    });
}

/// The admission itself may be innocent: it names as well whose write made the register forget somebody.
fn tell(history: &History, set: &Admissions, one: &Admitted) -> (String, Vec<Event>) {
    let mut what = format!(
        "{}: {} was admitted at {} µs on the resource store's clock, exceeding the limit of {}",
        set.name,
        Named(one.op),
        one.stamp_us,
        set.rule
    );
    let Some(hold) = history.holds.iter().find(|hold| hold.op == one.op) else {
        return (what, Vec::new());
    };
    let mut evidence = vec![granted(hold), ended(hold)];
    if let Some((culprit, how)) = culprit(history, set, (one, hold)) {
        what = format!("{what}; {} {how}", Named(culprit.op));
        evidence.extend([granted(culprit), ended(culprit)]);
    }
    (what, evidence)
}

/// Why the register had room for `one` although the rule had none: somebody who had decided before it wrote after it had
/// looked, or had undone before what others had written; and how.
fn culprit<'a>(
    history: &'a History,
    set: &Admissions,
    (one, hold): (&Admitted, &Hold),
) -> Option<(&'a Hold, &'static str)> {
    let stamps: HashMap<OpId, u64> = set.admitted.iter().map(|it| (it.op, it.stamp_us)).collect();
    let before = |other: &&Hold| {
        other.wrote != 0
            && other.op != one.op
            && stamps.get(&other.op).is_some_and(|stamp| *stamp <= one.stamp_us)
    };
    let mut written: Vec<&Hold> = history.holds.iter().filter(before).collect();
    written.sort_unstable_by_key(|other| other.wrote);
    if let Some(late) = written.last().filter(|last| last.wrote > hold.entered) {
        return Some((late, "was admitted earlier, but wrote only after the former had read"));
    }
    let undid = |pair: &&[&Hold]| pair[1].entered < pair[0].wrote;
    let undone = written.windows(2).rev().find(undid)?;
    Some((undone[1], "had overwritten updates made since its read"))
}

fn lapsing(history: &History, set: &Admissions, tally: &mut Tally) {
    tally.expose(wanted(history, set));
    for Pair { earlier, later, apart } in too_close(history, set) {
        tally.by(Proof::ClockBounds).breach(1, || {
            let what = format!(
                "{}: {} and {} were admitted at most {} apart, but the limit is one per {} ms",
                set.name,
                Named(earlier.op),
                Named(later.op),
                Millis(apart),
                set.rule.window_us as f64 / 1e3
            );
            (what, vec![granted(earlier), granted(later)])
        });
    }
}
