//! Groups the defects of one lock, so that one mistake counts once.

use std::cmp::Reverse;

use itertools::Itertools as _;
use text::order::{Order as _, Ordered as _};

use crate::audit::advice::cause::Cause;
use crate::audit::impact::{Consequence, Trigger};
use crate::audit::{EXPLORE, Finding, LOAD, advice};

/// A defect, with its position among the findings.
struct Defect<'f> {
    index: usize,
    finding: &'f Finding,
    cause: Option<Cause>,
}

/// The positions of the defects among `findings`, in a group for each mistake. The worst group is
/// first, and those that need a coincidence are last. The first of a group names its cause.
pub fn mistakes(findings: &[&Finding]) -> Vec<Vec<usize>> {
    let defects = findings
        .iter()
        .enumerate()
        .filter(|(_, finding)| finding.is_failure() && finding.consequence.is_some())
        .map(|(index, finding)| Defect { index, finding, cause: cause(finding) });

    let mut groups: Vec<Vec<Defect<'_>>> = Vec::new();
    for defect in
        defects.ordered_by_key(|defect| (may_follow(defect), defect.cause.is_none(), rank(defect)))
    {
        match groups.iter_mut().find(|group| explains(group, &defect)) {
            Some(group) => group.push(defect),
            None => groups.push(vec![defect]),
        }
    }

    groups.order_by_key(|group| {
        let everyday = group.iter().filter(|defect| !is_remote(defect.finding)).map(rank).min();
        (everyday.is_none(), everyday, rank(&group[0]), group[0].cause.is_none(), group[0].index)
    });
    groups.iter().map(|group| group.iter().map(|defect| defect.index).collect()).collect()
}

pub fn is_remote(finding: &Finding) -> bool {
    finding.trigger == Some(Trigger::Coincidence)
}

/// The load and the exploration only show a symptom, so they have no cause of their own.
fn cause(finding: &Finding) -> Option<Cause> {
    let is_symptom = [LOAD, EXPLORE].contains(&finding.property.as_str());
    advice::of(finding).filter(|_| !is_symptom).map(|advice| advice.id)
}

/// Whether `defect` may belong to the group of another cause, which must then exist first.
fn may_follow(defect: &Defect<'_>) -> bool {
    defect.cause.is_none_or(|cause| advice::may_stand_for(cause).is_some())
}

fn rank(defect: &Defect<'_>) -> (Reverse<Option<Consequence>>, Option<Trigger>, bool) {
    let Finding { consequence, trigger, property, .. } = defect.finding;
    (Reverse(*consequence), *trigger, property == LOAD)
}

/// Whether `defect` has the cause of `group`, or follows from it.
fn explains(group: &[Defect<'_>], defect: &Defect<'_>) -> bool {
    let first = &group[0];
    if defect.finding.property == LOAD {
        return (first.finding.consequence, first.finding.trigger)
            == (Some(Consequence::Unsafe), Some(Trigger::NoFault));
    }
    if defect.finding.property == EXPLORE {
        return first.finding.consequence == defect.finding.consequence
            && !is_remote(first.finding);
    }

    // Every check lets a rival try the lock. If that alone frees it, any second holder may be due to it.
    let is_unsafe = |it: &Defect<'_>| it.finding.consequence == Some(Consequence::Unsafe);
    let is_freed_by_try = first.cause == Some(Cause::DenialWrites)
        && is_unsafe(first)
        && first.finding.trigger == Some(Trigger::NoFault);

    match (first.cause, defect.cause) {
        _ if is_freed_by_try && is_unsafe(defect) => true,
        (known, Some(cause)) => {
            known.is_some_and(|known| known == cause || advice::may_stand_for(cause) == Some(known))
        }
        (Some(known), None) => group.iter().any(|member| follows(defect, member, known)),
        // Without a cause, the same steps with the same ending are one mistake.
        (None, None) => {
            let codes =
                |of: &Defect<'_>| of.finding.messages.iter().map(|it| it.code).collect_vec();
            codes(first) == codes(defect)
        }
    }
}

/// Whether a `defect` of unknown cause is no worse than `member`, and has its property or the
/// commands of its `cause`.
fn follows(defect: &Defect<'_>, member: &Defect<'_>, cause: Cause) -> bool {
    member.finding.consequence >= defect.finding.consequence
        && (member.finding.property == defect.finding.property
            || advice::has_signs_of(cause, defect.finding))
}

#[cfg(test)]
mod tests {
    use history::timeline::{Kind, Step};
    use text::audit::Code;

    use super::*;
    use crate::audit::Outcome;

    #[test]
    fn a_defect_without_a_cause_joins_one_of_its_property_that_is_no_milder() {
        let defect = |property, codes: &[Code]| {
            let messages = codes.iter().map(|code| (*code).into()).collect();
            Finding::new("lock", property, Outcome::Defect, messages)
        };
        let named = defect("renewal.continues", &[Code::LongHold, Code::RenewedLockLost]);
        let mild = defect("renewal.continues", &[Code::LongHold, Code::CallFailed]);
        let unknown = defect("renewal.continues", &[Code::RenewedLockLost]);
        let elsewhere = defect("exclusion.keys", &[Code::SecondKeyLost]);

        assert_eq!(mistakes(&[&unknown, &named, &elsewhere]), [vec![1, 0], vec![2]]);
        assert_eq!(mistakes(&[&mild, &unknown]), [[1], [0]]);

        let long = defect("lease.ends", &[Code::NotReleased, Code::BlockedByCrash]);
        let crash = defect("lease.crash", &[Code::CrashInHold, Code::BlockedByCrash]);
        assert_eq!(mistakes(&[&crash, &long]), [[1, 0]]);
    }

    #[test]
    fn a_named_cause_comes_first_and_a_denial_that_frees_the_lock_explains_the_others() {
        let defect = |property, code: Code| Finding {
            consequence: Some(Consequence::Unsafe),
            trigger: Some(Trigger::NoFault),
            ..Finding::new("lock", property, Outcome::Defect, vec![code.into()])
        };
        let unknown = defect("exclusion.keys", Code::SecondKeyLost);
        let late = Finding {
            messages: vec![Code::LongHold.into(), Code::RenewedLockLost.into()],
            ..defect("renewal.continues", Code::LongHold)
        };
        let denial = Finding {
            timeline: vec![Step::new(0, Kind::Request, "B", "DEL k".to_owned())],
            ..defect("acquire.denied", Code::HeldBy)
        };

        assert_eq!(mistakes(&[&unknown, &late]), [[1], [0]]);
        assert_eq!(mistakes(&[&denial, &late, &unknown]), [[0, 1, 2]]);
    }

    #[test]
    fn an_exploration_adds_a_mistake_only_if_no_check_has_shown_its_consequence() {
        let defect =
            |property, message| Finding::new("lock", property, Outcome::Defect, vec![message]);
        let explored =
            defect(EXPLORE, Code::ExploreReduced.with(["non-owner-release", "pause-client"]));
        let mut release = defect("release.late", Code::LongHold.into());

        release.consequence = Some(Consequence::Unsafe);
        assert_eq!(mistakes(&[&release, &explored]), [[0, 1]]);
        release.consequence = Some(Consequence::Contract);
        assert_eq!(mistakes(&[&release, &explored]), [[1], [0]]);
    }

    #[test]
    fn a_plain_delete_explains_a_second_holder_but_no_lock_that_stays_taken() {
        let with_delete = |property, consequence| {
            let mut finding = Finding::new("lock", property, Outcome::Defect, Vec::new());
            finding.consequence = Some(consequence);
            finding.timeline = vec![Step::new(0, Kind::Request, "A", "DEL k".to_owned())];
            finding
        };
        let release = with_delete("release.late", Consequence::Unsafe);
        let overlap = with_delete("acquire.lost-reply", Consequence::Unsafe);
        let taken = with_delete("acquire.lost-reply", Consequence::Contract);

        assert_eq!(mistakes(&[&release, &overlap]), [[0, 1]]);
        assert_eq!(mistakes(&[&release, &taken]), [[0], [1]]);
    }
}
