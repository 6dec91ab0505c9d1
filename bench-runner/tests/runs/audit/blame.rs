//! A defect is reported once, under its own property.

use serde_json::json;

use super::{audit, bench, finding, with_result};

#[test]
fn a_lock_without_an_attempt_at_a_timeout_of_zero_is_not_blamed_for_its_release() {
    let bench = bench("no-attempt-at-zero", &json!({}));
    let ended = audit(&bench, "release.frees");
    assert_eq!((ended.code, with_result(&bench, "pass").len()), (Some(0), 1), "{ended:?}");
    let ended = audit(&bench, "acquire.timeout");
    assert_eq!(with_result(&bench, "defect"), ["acquire.timeout"]);
    for shown in ["no-attempt-at-zero 1: 1 defect", "It made no attempt", "Try once, and then"] {
        assert!(ended.stdout.contains(shown), "{shown}: {}", ended.stdout);
    }
}

#[test]
fn a_request_before_the_deadline_is_not_taken_for_an_attempt() {
    let bench = bench("asks-before-deadline", &json!({}));
    let ended = audit(&bench, "release.frees,acquire.timeout");
    assert_eq!(with_result(&bench, "defect"), ["acquire.timeout"], "{ended:?}");
    assert_eq!(with_result(&bench, "pass"), ["release.frees"], "{ended:?}");
}

#[test]
fn a_timeout_that_is_taken_for_the_lease_is_one_defect() {
    let bench = bench("timeout-as-lease", &json!({}));
    let ended = audit(&bench, "*");
    assert_eq!(with_result(&bench, "defect"), ["lease.lasts"], "{ended:?}");
    assert!(ended.stdout.contains("(wrong-lease)"), "{ended:?}");
}

#[test]
fn an_attempt_that_goes_on_is_not_blamed_on_the_lease_or_the_release() {
    let bench = bench("tries-on-after-timeout", &json!({}));
    let ended = audit(&bench, "acquire.no-hold,acquire.handoff,lease.ends,release.frees");
    assert_eq!(with_result(&bench, "defect"), ["acquire.no-hold"], "{ended:?}");
}

#[test]
fn a_renewal_that_never_lasts_is_not_blamed_on_a_flush() {
    let bench = bench("renews-once", &json!({}));
    let ended = audit(&bench, "servers.script-flush");
    let detail = finding(&bench, "servers.script-flush")["detail"].to_string();
    assert!(detail.contains("because renewal.continues has a defect"), "{ended:?}");
}

#[test]
fn a_failed_precondition_is_named_and_nothing_is_blamed_for_it() {
    let bench = bench("fails-on-any-error", &json!({}));
    let ended = audit(&bench, "quorum.r*");
    let untested = with_result(&bench, "inconclusive");
    assert_eq!(untested, ["quorum.release", "quorum.rollback"], "{ended:?}");
    let detail = finding(&bench, "quorum.rollback")["detail"].to_string();
    assert!(detail.contains("quorum.minority") && detail.contains("bare majority"), "{detail}");
}

#[test]
fn a_slow_handoff_is_not_blamed_on_a_reset_or_a_restart() {
    let bench = bench("sleeps-until-timeout", &json!({}));
    let ended = audit(&bench, "servers.re*");
    assert!(with_result(&bench, "defect").is_empty(), "{ended:?}");
    for property in ["servers.reconnect", "servers.restart"] {
        let detail = finding(&bench, property)["detail"].to_string();
        assert!(detail.contains("because acquire.handoff has a defect"), "{detail}");
    }
}

#[test]
fn a_driver_that_exits_is_one_finding_and_the_other_checks_go_on() {
    let bench = bench("exits-on-error", &json!({}));
    let ended = audit(&bench, "acquire.unreachable");
    assert_eq!(with_result(&bench, "defect"), ["driver.survives"], "{ended:?}");
    assert_eq!(with_result(&bench, "pass"), ["acquire.unreachable"], "{ended:?}");
    let detail = finding(&bench, "driver.survives")["detail"].to_string();
    for shown in ["Its request 1 failed", "of A exited with code 7", "fatal: BUSY"] {
        assert!(detail.contains(shown), "{shown}: {detail}");
    }
}

#[test]
fn a_mild_case_does_not_hide_two_holders() {
    let bench = bench("deletes-by-clock", &json!({}));
    let ended = audit(&bench, "lease.clock");
    let found = finding(&bench, "lease.clock");
    assert_eq!([&found["consequence"], &found["trigger"]], ["unsafe", "clock-step"], "{ended:?}");
}

#[test]
fn a_lock_that_excludes_nobody_has_one_cause() {
    let bench = bench("ignores-reply", &json!({}));
    let ended = audit(&bench, "*");
    assert_eq!(with_result(&bench, "defect"), ["exclusion.load", "exclusion.processes"]);
    let printed = &ended.stdout;
    assert!(
        printed.contains("1 defect found: unsafe") && printed.lines().count() <= 60,
        "{printed}"
    );
    assert_eq!(printed.matches("── ").count(), 2, "{printed}");
}

#[test]
fn a_race_is_not_blamed_on_a_lost_reply() {
    let bench = bench("getset-client-clock", &json!({}));
    let ended = audit(&bench, "acquire.lost-reply");
    let found = finding(&bench, "acquire.lost-reply");
    assert!(!found["detail"].to_string().contains("still on its way"), "{ended:?}");
}

#[test]
fn replies_too_slow_for_a_first_renewal_are_reported_as_not_covered() {
    let bench = bench("renews-in-many-round-trips", &json!({}));
    let ended = audit(&bench, "renewal.continues");
    assert_eq!(with_result(&bench, "pass"), ["renewal.continues"], "{ended:?}");
    let found = finding(&bench, "renewal.continues").to_string();
    assert!(found.contains("replies are not covered"), "{found}");
}

#[test]
fn error_replies_on_etcd_are_reported_as_not_tested() {
    let ended = audit(&bench("etcd-mutex", &json!({})), "acquire.unreachable");
    assert!(ended.stdout.contains("Error replies were not tested"), "{ended:?}");
}
