//! The closing sentence of a trace, which explains why it shows a violation.
//!
//! A lane holds the events of one operation. Lanes are labelled A, B, and so on.

use crate::history::verdict::{Proof, Violation, ViolationKind};
use crate::trace::breach::Breach;
use crate::trace::lane::{Lane, collision, letter};
use crate::trace::ruler::Ruler;

/// States the property that `violation` breaks, and how. Refers to operations by their lane
/// letters.
pub(crate) fn explain(
    violation: &Violation,
    lanes: &[Lane],
    breach: Option<&Breach>,
    ruler: &Ruler,
) -> String {
    let property = violation.kind.demand();
    match detail(violation, lanes, breach, ruler) {
        Some(detail) => format!("{property}; {detail}."),
        None => format!("{property}."),
    }
}

/// Why it is a violation that more than `limit` clients were inside a resource.
pub(super) fn overcrowded(limit: u32, lanes: &[Lane], breach: Option<&Breach>) -> String {
    let detail = breach.map(|it| {
        format!("; {} entered while it was in use by {}", letter(it.lane), others(lanes, it))
    });
    format!(
        "A resource must not have more concurrent clients than its limit of {limit}{}.",
        detail.unwrap_or_default()
    )
}

/// The letters of all lanes except the offending one.
fn others(lanes: &[Lane], breach: &Breach) -> String {
    let others = (0..lanes.len()).filter(|index| *index != breach.lane);
    match others.map(letter).collect::<Vec<_>>().split_last() {
        None => "others".to_owned(),
        Some((last, [])) => last.clone(),
        Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
    }
}

/// Describes how the operations in `lanes` broke the property.
fn detail(
    violation: &Violation,
    lanes: &[Lane],
    breach: Option<&Breach>,
    ruler: &Ruler,
) -> Option<String> {
    let breach = breach?;
    let length = ruler.length(breach.to - breach.from);
    let offender = letter(breach.lane);
    let other =
        || lanes.iter().enumerate().find(|(index, lane)| *index != breach.lane && lane.named);
    let victim = other().map_or_else(|| "another".to_owned(), |(index, _)| letter(index));
    Some(match violation.kind {
        ViolationKind::PermitOverIssue => {
            format!(
                "{offender} exceeded the holder limit while {} still held a permit",
                others(lanes, breach)
            )
        }
        kind if kind.is_overlap() && violation.proof == Some(Proof::Sequence) => format!(
            "the resource store served {victim} and {offender} alternately while both held the lock; times across hosts are estimates"
        ),
        kind if kind.is_overlap() && breach.to > breach.from => {
            let ran_out = other().is_some_and(|(_, lane)| {
                lane.holds.iter().any(|hold| hold.valid_until() <= breach.from)
            });
            let whose = match violation.within_lease {
                Some(true) => "both leases were valid: the lock admitted two holders".to_owned(),
                None => "lease expiry is not recorded".to_owned(),
                Some(false) if ran_out => {
                    format!("the lease of {victim} had expired, but it kept working")
                }
                Some(false) => {
                    format!("the lease of {offender} had expired before acquire returned")
                }
            };
            format!(
                "for {length} both {victim} and {offender} had acquired the lock and neither had started to release it ({whose})"
            )
        }
        kind if kind.is_overlap() => {
            format!(
                "{offender} wrote after its last lease check, when {victim} had already entered"
            )
        }
        ViolationKind::NonOwnerRelease => format!(
            "{victim} had replaced {offender} as holder before the release was sent, yet the release reported success: it removed the lock \
             of {victim}"
        ),
        ViolationKind::GrantBornDead => {
            format!("the lease of {offender} had expired before acquire returned")
        }
        ViolationKind::LostWakeUp => format!(
            "the lock was free for {length} while {offender} waited, longer than its maximum wake-up delay"
        ),
        ViolationKind::Starvation => {
            format!("{offender} waited for {length} while later requests were served")
        }
        kind if kind.is_damage() => damage(lanes, breach)?,
        _ => return None,
    })
}

/// Describes the lost update behind a data anomaly, if the resource's sequence numbers show one.
fn damage(lanes: &[Lane], breach: &Breach) -> Option<String> {
    let (interval, step, other) = collision(lanes, breach.lane)?;
    let (offender, other) = (letter(breach.lane), letter(other));
    Some(format!(
        "{other} wrote in resource step {step}, between step {} (read by {offender}) and step {} (write by {offender}): the write by \
         {offender} was based on a stale read",
        interval.from, interval.to
    ))
}
