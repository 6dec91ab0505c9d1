//! Which findings of a candidate count against it.

use text::audit::Code;

use super::*;
use crate::audit::impact::Trigger;

fn finding(result: &str) -> Finding {
    let result = serde_json::from_value(result.into()).unwrap();
    Finding::new("lock", "lease.clock", result, vec![Code::Overlap.into()]).assessed()
}

/// The names of the lists that have the one property.
fn lists(found: &Regression) -> String {
    let all = serde_json::to_value(found).unwrap();
    let filled = all.as_object().unwrap().iter();
    filled.filter(|(_, list)| list.get(0).is_some()).map(|(name, _)| name).join(" ")
}

#[test]
fn each_pair_of_results_is_new_known_or_untested() {
    for (before, after, expected) in [
        (Some("pass"), "defect", "new"),
        (Some("not-applicable"), "defect", "new"),
        (None, "defect", "new"),
        (Some("pass"), "inherent", "new"),
        (Some("defect"), "defect", "known"),
        (Some("inconclusive"), "defect", "untested_on_base"),
        (Some("pass"), "inconclusive", "untested"),
        (Some("defect"), "not-applicable", "untested"),
        (None, "inconclusive", "untested"),
        (Some("inconclusive"), "inconclusive", "untested_on_both"),
        (Some("inherent"), "inherent", ""),
        (None, "inherent", ""),
        (Some("not-applicable"), "not-applicable", ""),
        (Some("defect"), "pass", ""),
    ] {
        let base = before.map(|result| [Finding { strategy: "old".into(), ..finding(result) }]);
        let base = base.as_ref().map(|findings| &findings[..]);
        let found = Regression::of(vec![finding(after)], base, &Policy::default());
        assert_eq!(lists(&found), expected, "{before:?} to {after}");
    }
}

#[test]
fn an_objection_counts_only_if_a_second_audit_has_one_too() {
    let against_pass = |result| {
        Regression::of(vec![finding(result)], Some(&[finding("pass")]), &Policy::default())
    };
    for (first, second, expected) in [
        ("defect", "defect", "new"),
        ("defect", "inconclusive", "untested"),
        ("defect", "pass", "unsettled"),
        ("inconclusive", "defect", "new"),
        ("inconclusive", "pass", ""),
    ] {
        let mut found = against_pass(first);
        found.confirm(against_pass(second));
        assert_eq!(lists(&found), expected, "{first}, then {second}");
    }
}

#[test]
fn a_known_defect_is_new_in_a_check_that_the_base_passes() {
    let failing = |names: &[&str]| {
        let defect = finding("defect");
        let failed = |name: &&str| FailedCheck {
            consequence: defect.consequence,
            ..FailedCheck::undecided((*name).to_owned())
        };
        Finding { failed_checks: names.iter().map(failed).collect(), ..defect }
    };
    let compared = |own| Regression::of(vec![own], Some(&[failing(&["old"])]), &Policy::default());

    assert_eq!(lists(&compared(failing(&["old"]))), "known");
    let remote = Finding { trigger: Some(Trigger::Coincidence), ..failing(&["further"]) };
    assert_eq!(lists(&compared(remote)), "known");

    let mut found = compared(failing(&["old", "further"]));
    assert_eq!(found.new[0].failed_checks, failing(&["further"]).failed_checks);

    found.confirm(compared(failing(&["further"])));
    assert_eq!(lists(&found), "new");
    found.confirm(compared(finding("pass")));
    assert_eq!(lists(&found), "unsettled");
}

#[test]
fn a_milder_defect_that_does_not_recur_is_only_noted() {
    let against_pass =
        |own| Regression::of(vec![own], Some(&[finding("pass")]), &Policy::default());
    let mut found =
        against_pass(Finding { consequence: Some(Consequence::Contract), ..finding("defect") });
    found.confirm(against_pass(finding("pass")));
    assert_eq!(lists(&found), "not_repeated");
}

#[test]
fn two_holders_pass_only_once_the_base_has_shown_them_too() {
    let sighting = ["pass", "defect"];
    for (pairs, expected) in [
        (vec![["pass", "pass"]; 6], "unsettled"),
        (vec![sighting; SIGHTINGS_MIN - 1], "unsettled"),
        (vec![sighting; SIGHTINGS_MIN], "new"),
        (vec![["inconclusive", "defect"]; 6], "unsettled"),
        (vec![sighting, ["defect", "pass"]], "known"),
    ] {
        let mut found = Regression { unsettled: vec![finding("defect")], ..Regression::default() };
        let audits = pairs.iter().map(|pair| pair.map(|result| vec![finding(result)]));
        found.settle(&audits.collect_vec(), &Policy::default());
        assert_eq!(lists(&found), expected, "{pairs:?}");
    }
}

#[test]
fn an_accepted_defect_is_known_without_a_base() {
    let policy = r#"{ "accept": [{ "property": "lease.clock", "reason": "known" }] }"#;
    let found =
        Regression::of(vec![finding("defect")], None, &serde_json::from_str(policy).unwrap());
    assert_eq!(lists(&found), "known");
}

#[test]
fn only_a_trait_that_the_base_lacks_is_new() {
    let with = |traits| Finding { traits, ..finding("pass") };
    let base = [with(vec![Code::ConstantLease.with([10_000])])];
    let candidate = with(vec![Code::ConstantLease.with([30_000]), Code::AlwaysRenews.into()]);
    let found = Regression::of(vec![candidate], Some(&base), &Policy::default());
    assert_eq!(found.new_traits, [Code::AlwaysRenews.into()]);
}
