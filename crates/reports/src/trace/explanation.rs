//! The closing sentence of a trace, which explains why it shows a violation.
//!
//! A lane holds the events of one operation. Lanes are labelled A, B, and so on.

use history::verdict::{Proof, Violation, ViolationKind};
use text::escape::plain;
use text::lang::{Lang, tr};
use text::message::text;

use crate::trace::breach::Breach;
use crate::trace::lane::{Collision, Lane, collision, letter};
use crate::trace::ruler::Ruler;

/// States the property that `violation` breaks, and how. Refers to operations by their lane
/// letters.
pub(crate) fn explain(
    violation: &Violation,
    lanes: &[Lane],
    breach: Option<&Breach>,
    ruler: &Ruler,
) -> String {
    let lang = ruler.lang();
    sentence(
        &plain(&lang.show(violation.kind.requirement())),
        detail(violation, lanes, breach, ruler),
        lang,
    )
}

/// Why it is a violation that more than `limit` clients were inside a resource.
pub(super) fn overcrowded(
    limit: u32,
    lanes: &[Lane],
    breach: Option<&Breach>,
    lang: Lang,
) -> String {
    let detail = breach.map(|it| {
        text!(
            lang,
            "trace-entered-in-use",
            offender = letter(it.lane),
            others = others(lanes, it, lang)
        )
    });
    sentence(&text!(lang, "trace-resource-limit", count = limit), detail, lang)
}

fn sentence(property: &str, detail: Option<String>, lang: Lang) -> String {
    match detail {
        Some(detail) => tr!(lang, "{property}; {detail}.", "{property}；{detail}。"),
        None => tr!(lang, "{property}.", "{property}。"),
    }
}

/// The letters of all lanes except the offending one.
fn others(lanes: &[Lane], breach: &Breach, lang: Lang) -> String {
    let others = (0..lanes.len()).filter(|index| *index != breach.lane);
    match others.map(letter).collect::<Vec<_>>().split_last() {
        None => lang.pick("others", "其他客户端").to_owned(),
        Some((last, [])) => last.clone(),
        Some((last, rest)) => {
            let rest = rest.join(lang.pick(", ", "、"));
            tr!(lang, "{rest} and {last}", "{rest} 和 {last}")
        }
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
    let lang = ruler.lang();
    let length = ruler.length(breach.to - breach.from);
    let offender = letter(breach.lane);
    let other = lanes.iter().enumerate().find(|(index, lane)| *index != breach.lane && lane.named);
    let victim = match other {
        Some((index, _)) => letter(index),
        None => lang.pick("another", "另一客户端").to_owned(),
    };

    Some(match violation.kind {
        ViolationKind::PermitOverIssue => {
            text!(lang, "trace-over-issue", offender, others = others(lanes, breach, lang))
        }
        kind if kind.is_overlap() && violation.proof == Some(Proof::Sequence) => {
            text!(lang, "trace-alternated", victim, offender)
        }
        kind if kind.is_overlap() && breach.to > breach.from => {
            let victim_expired = other.is_some_and(|(_, lane)| {
                lane.holds.iter().any(|hold| hold.valid_until() <= breach.from)
            });
            let leases = match violation.within_lease {
                Some(true) => text!(lang, "trace-leases-valid"),
                None => text!(lang, "overlap-expiry-unrecorded"),
                Some(false) if victim_expired => text!(lang, "trace-kept-working", victim),
                Some(false) => text!(lang, "trace-born-dead", offender),
            };
            text!(lang, "trace-overlap", length, victim, offender, leases)
        }
        kind if kind.is_overlap() => text!(lang, "trace-late-write", offender, victim),
        ViolationKind::NonOwnerRelease => text!(lang, "trace-non-owner-release", victim, offender),
        ViolationKind::GrantBornDead => text!(lang, "trace-born-dead", offender),
        ViolationKind::LostWakeUp => text!(lang, "trace-lost-wake-up", length, offender),
        ViolationKind::Starvation => text!(lang, "trace-starved", offender, length),
        kind if kind.is_damage() => damage(lanes, breach, lang)?,
        _ => return None,
    })
}

/// Describes the lost update behind a data anomaly, if the resource's sequence numbers show one.
fn damage(lanes: &[Lane], breach: &Breach, lang: Lang) -> Option<String> {
    let Collision { interval, step, lane } = collision(lanes, breach.lane)?;
    let offender = letter(breach.lane);
    let other = letter(lane);
    Some(text!(
        lang,
        "trace-stale-read",
        other,
        step,
        read = interval.from,
        offender,
        write = interval.to
    ))
}
