//! Infers the meaning of a step from its text, for the runs that saved none.

use crate::timeline::meaning::{Access, Answered, SignOfNoEffect};

/// The requests of SQL and ZooKeeper that change nothing.
#[rustfmt::skip]
const READS: &[&str] = &[
    "SELECT", "SHOW", "BEGIN", "START", "PREPARE", "GETDATA", "GETCHILDREN", "SYNC", "ADDWATCH",
    "CHECKWATCHES", "REMOVEWATCHES",
];

/// The first word of `text`.
pub(super) fn command(text: &str) -> &str {
    text.split([' ', ';', '(']).next().unwrap_or_default()
}

pub(super) fn is_undecoded(text: &str) -> bool {
    text.ends_with(" bytes)")
}

pub(super) fn effect(request: &str) -> Access {
    let text = request.to_ascii_uppercase();
    let name = command(&text);
    let may_lock_or_write =
        ["_LOCK(", "_UNLOCK(", " FOR UPDATE", "; "].iter().any(|part| text.contains(part));
    let settings = ["SET AUTOCOMMIT", "SET SESSION ", "SET TRANSACTION ", "SET NAMES "];

    match name {
        _ if is_undecoded(request) => Access::Undecoded,
        _ if settings.iter().any(|start| text.starts_with(start)) => Access::Neutral,
        "COMMIT" | "ROLLBACK" => Access::EndsTransaction,
        _ if READS.contains(&name) && may_lock_or_write => Access::Opaque,
        _ if READS.contains(&name) => Access::Read,
        _ => Access::of_redis(name),
    }
}

/// The outcome of the reply or the return `answer` to `request`.
pub(super) fn outcome(request: &str, answer: &str) -> Answered {
    let request = request.to_ascii_uppercase();
    let has_get_option = request.split(' ').any(|word| word == "GET");
    let sign = SignOfNoEffect::of_redis(command(&request), has_get_option);

    match (answer, sign) {
        ("OK, affected rows: 0" | "UPDATE 0" | "DELETE 0" | "INSERT 0 0", _)
        | ("(nil)", Some(SignOfNoEffect::Nil))
        | ("0", Some(SignOfNoEffect::Zero)) => Answered::NoEffect,
        ("1" | "OK", _) => Answered::Success,
        _ if answer.starts_with("granted") => Answered::Success,
        _ if answer.starts_with("(error)") => Answered::Error,
        _ => Answered::Value,
    }
}

/// Whether the key in `state` expires; `None` if it does not say.
pub(super) fn has_ttl(state: &str) -> Option<bool> {
    if state.contains("(no TTL)") { Some(false) } else { state.contains("(TTL ").then_some(true) }
}
