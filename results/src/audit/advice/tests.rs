use history::timeline::{Kind, Step};
use text::escape::plain;
use text::lang::Lang;

use super::*;
use crate::audit::Outcome;
use crate::audit::property::PROPERTIES;

fn fix(property: &str, product: &str, codes: &[Code], requests: &[&str]) -> Option<&'static str> {
    let messages = codes.iter().map(|it| (*it).into()).collect();
    let mut finding = Finding::new("lock", property, Outcome::Defect, messages);
    let request = |text: &&str| Step::new(0, Kind::Request, "A", (*text).to_owned());
    (finding.product, finding.timeline) =
        (Some(product.into()), requests.iter().map(request).collect());
    of(&finding).map(|it| it.fix.of(Lang::En))
}

#[test]
fn a_lock_is_not_told_to_do_what_it_does() {
    for (property, mistaken, right) in [
        ("lease.ends", &["SET k o NX EX 200"][..], &["SET k o NX PX 200"][..]),
        ("release.late", &["DEL k"], &["EVALSHA 1f 1 k o"]),
        ("release.delayed", &["GET k", "DEL k"], &["EVALSHA 1f 1 k o"]),
        ("exclusion.race", &["EXISTS k", "SET k o"], &["set k o nx px 9"]),
        ("quorum.rollback", &["SET k o NX"], &["SET k o NX", "EVAL script 1 k o"]),
        ("acquire.lost-reply", &["SET k o NX", "SET k o NX"], &["SET k o NX"]),
    ] {
        let codes = if property == "acquire.lost-reply" { &[Code::ReplyReset][..] } else { &[] };
        assert!(fix(property, "redis", codes, mistaken).is_some(), "{property}");
        assert_eq!(fix(property, "redis", codes, right), None, "{property}");
    }

    // A client that polls also repeats its request, although nothing was lost.
    assert_eq!(fix("acquire.lost-reply", "redis", &[], &["SET k o NX", "SET k o NX"]), None);
}

#[test]
fn a_script_that_is_not_given_the_stored_owner_cannot_check_it() {
    let cause = |release: &str| {
        let mut finding = Finding::new("lock", "release.late", Outcome::Defect, Vec::new());
        let steps = [
            (Kind::Request, "EVALSHA 1f 1 k 1000 21d6af31:46"),
            (Kind::State, "k = [21d6af31:46, 1] (TTL 1000 ms)"),
            (Kind::Call, "release"),
            (Kind::Request, release),
        ];
        finding.timeline = steps.map(|(kind, text)| Step::new(0, kind, "A", text.into())).into();
        cause_of(&finding)
    };
    assert_eq!(cause("EVALSHA 2e 1 k 0 PUBLISH"), Some(Cause::NoOwnerCheck));
    assert_eq!(cause("EVALSHA 2e 1 k 0 21d6af31:46"), Some(Cause::Unknown));
    assert_eq!(cause("EVALSHA 2e 1 k 0 …"), Some(Cause::Unknown));
}

#[test]
fn a_uuid_in_the_name_is_advised_only_for_the_reply_to_a_create() {
    for (command, is_advised) in [("create", true), ("getChildren", false)] {
        let messages = vec![Code::ReplyLate.with([1])];
        let mut finding = Finding::new("lock", "acquire.lost-reply", Outcome::Defect, messages);
        let mut request = Step::new(0, Kind::Request, "A", format!("{command} /k"));
        request.meaning.command = Some(command.to_owned());
        finding.timeline = vec![request, Step::event(1, "A", Code::RequestHeld.into())];
        finding.product = Some("zookeeper".to_owned());
        assert_eq!(of(&finding).unwrap().fix.of(Lang::En).contains("UUID"), is_advised);
    }
}

#[test]
fn only_a_lock_on_redis_gets_redis_advice() {
    let requests = ["SET x = 1", "SELECT 1", "UPDATE t", "delete /k"];
    for product in ["postgres", "mysql", "zookeeper", "etcd"] {
        for property in PROPERTIES.iter().filter(|it| !it.id.starts_with("quorum.")) {
            let fix = fix(property.id, product, &[], &requests).unwrap_or_default();
            let words = ["Redis", "redis", "Lua", "script", "EVAL", "PX", "TTL", "INCR", "Jedis"];
            assert!(words.iter().all(|it| !fix.contains(it)), "{product}: {fix}");
        }
    }
}

#[test]
fn the_failed_case_chooses_among_the_causes_of_a_property() {
    let of = |code| fix("acquire.timeout", "zookeeper", &[code], &[]).unwrap();
    assert!(of(Code::NoAttempt).starts_with("Try once"));
    assert!(of(Code::GaveUpAhead).contains("the time that is left"));
    assert!(of(Code::ReplyReset).starts_with("Give each request a timeout"));
}

#[test]
fn an_acquire_is_resent_even_if_its_value_has_changed() {
    let of = |requests| fix("acquire.lost-reply", "redis", &[Code::ReplyReset], requests);
    let same = of(&["SET k 1000 PX 900 NX", "SET k 1000 PX 900 NX"]);

    assert!(same.is_some());
    assert_eq!(of(&["SET k 1000 PX 900 NX", "SET k 1050 PX 900 NX"]), same);
    assert_ne!(of(&["SET k 1000 PX 900 NX", "SET j 1050 PX 900 NX"]), same);
}

#[test]
fn the_ttl_on_the_wire_tells_a_margin_from_a_wrong_unit() {
    let cause = |property, message, request: &str| {
        let mut finding = Finding::new("lock", property, Outcome::Defect, vec![message]);
        finding.timeline = vec![Step::new(0, Kind::Request, "A", request.to_owned())];
        cause_of(&finding).unwrap()
    };
    let long = |request| cause("lease.ends", Code::LeaseOutlasted.with(["A", "200"]), request);
    let short = |request| cause("lease.lasts", Code::TriedBeforeEnd.with([450]), request);

    assert_eq!(long("SET k o NX PX 1700"), Cause::LeaseMargin);
    assert_eq!(long("SET k o NX PX 200000"), Cause::LongLease);
    assert_eq!(long("EVALSHA 1f 1 k 200000 o"), Cause::Unknown);
    assert_eq!(short("SET k o NX PX 50"), Cause::ShortLease);
    assert_eq!(short("SET k o NX PX 450"), Cause::Unknown);
}

#[test]
fn specific_advice_is_sentences() {
    for advice in BY_CASE.iter().chain(SQL).chain(SPECIFIC) {
        for [en, zh] in [advice.cause, advice.fix] {
            assert!(en.ends_with('.') && zh.ends_with('。'), "{en}");
            assert_eq!([plain(en), plain(zh)], [en, zh]);
        }
    }
}

#[test]
fn the_common_defects_of_a_lock_in_a_table_have_advice() {
    let requests = ["INSERT INTO locks", "UPDATE locks", "COMMIT"];
    for (property, codes, expected) in [
        ("exclusion.keys", &[Code::SimilarKeys][..], "collation"),
        ("exclusion.processes", &[Code::Overlap], "primary key"),
        ("lease.ends", &[Code::LeaseOutlasted], "one-lease"),
        ("lease.crash", &[Code::BlockedBySilence], "autocommit"),
        ("acquire.lost-reply", &[Code::ReplyReset], "duplicate key"),
        ("release.late", &[Code::Overlap], "WHERE clause"),
        ("release.truthful", &[Code::FalselyRemoved], "your own lock"),
        ("servers.restart", &[Code::CallFailed], "pool"),
        ("servers.reconnect", &[Code::ResetDuringHold], "Give the release a timeout"),
    ] {
        for product in ["mysql", "postgres"] {
            let fix = fix(property, product, codes, &requests).unwrap_or_default();
            assert!(fix.contains(expected), "{property}: {fix}");
        }
    }
}

#[test]
fn a_key_on_item_and_user_is_advised_only_against_a_duplicate_order() {
    let fix = |message| {
        let finding = Finding::new("shop", "holder.lost-commit", Outcome::Defect, vec![message]);
        of(&finding).unwrap().fix.of(Lang::En)
    };
    let violated = |name| fix(Code::Violated.with([name, ""]));

    assert!(violated("duplicate-order").contains("item and user"));
    assert!(violated("oversell").contains("WHERE stock > 0"));
    for advice in [violated("oversell"), violated("lost-update"), fix(Code::Unbalanced.into())] {
        assert!(!advice.contains("item and user"), "{advice}");
    }
}
