//! Why something is a violation of its kind, in one closing sentence.

use crate::history::verdict::{Violation, ViolationKind};
use crate::trace::breach::Breach;
use crate::trace::lane::{Lane, collision, letter};
use crate::trace::ruler::Ruler;

/// Why `violation` is one. Operations are called by the letters of their lanes.
pub(crate) fn because(
    violation: &Violation,
    lanes: &[Lane],
    breach: Option<&Breach>,
    ruler: &Ruler,
) -> String {
    let promise = violation.kind.demand();
    match here(violation, lanes, breach, ruler) {
        Some(here) => format!("{promise}; {here}."),
        None => format!("{promise}."),
    }
}

/// What was so instead.
fn here(
    violation: &Violation,
    lanes: &[Lane],
    breach: Option<&Breach>,
    ruler: &Ruler,
) -> Option<String> {
    let breach = breach?;
    let length = ruler.length(breach.to - breach.from);
    let accused = letter(breach.lane);
    let other =
        || lanes.iter().enumerate().find(|(place, lane)| *place != breach.lane && lane.named);
    let victim = other().map_or_else(|| "another".to_owned(), |(place, _)| letter(place));
    Some(match violation.kind {
        ViolationKind::PermitOverIssue => {
            format!("with {accused} there was one holder too many, and {victim} was still there")
        }
        kind if kind.is_overlap() && breach.to > breach.from => {
            let ran_out = other().is_some_and(|(_, lane)| {
                lane.holds.iter().any(|hold| hold.valid_until() <= breach.from)
            });
            let whose = match violation.within_lease {
                Some(true) => "both leases were good: the lock gave one key to two".to_owned(),
                None => "nobody knows whether both leases were good".to_owned(),
                Some(false) if ran_out => {
                    format!("the lease of {victim} had run out, and it worked on as if it had not")
                }
                Some(false) => {
                    format!("the lease of {accused} had run out before it was granted")
                }
            };
            format!(
                "for {length} both {victim} and {accused} had been told that it was theirs and had \
                 not begun to give it back ({whose})"
            )
        }
        kind if kind.is_overlap() => format!(
            "{accused} wrote when {victim} was inside already, after its own last look at its lease"
        ),
        ViolationKind::NonOwnerRelease => format!(
            "the grant of {accused} had been replaced by that of {victim} before its release left, \
             and that release reported a removal: it took the lock from {victim}"
        ),
        ViolationKind::GrantBornDead => {
            format!("the lease of {accused} was over before its caller heard of it")
        }
        ViolationKind::LostWakeUp => format!(
            "nobody held it for {length} while {accused} waited, longer than this lock may sleep"
        ),
        ViolationKind::Starvation => {
            format!("{accused} waited for {length} while others that had come later were served")
        }
        kind if kind.is_damage() => damage(lanes, breach)?,
        _ => return None,
    })
}

/// How the harm came about, where the register's steps tell.
fn damage(lanes: &[Lane], breach: &Breach) -> Option<String> {
    let (stretch, step, other) = collision(lanes, breach.lane)?;
    let (accused, other) = (letter(breach.lane), letter(other));
    Some(format!(
        "{other} wrote in step {step} of the register, between step {}, in which {accused} had read, and step {}, in \
         which {accused} wrote: what {accused} wrote was made from what was no longer so",
        stretch.from, stretch.to
    ))
}
