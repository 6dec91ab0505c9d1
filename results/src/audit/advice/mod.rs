//! Chooses the cause and the fix of a defect by its evidence: the failed case, the commands in its
//! timeline, and the backend. If nothing fits the evidence, there is no advice.
//!
//! The tables in `sql` and `specific` are searched first, with predicates that ask an `Evidence`.
//! Otherwise the usual cause of the property applies, if the evidence supports it. Applications
//! have their own rules, in `application`.

mod application;
mod evidence;
mod specific;
mod sql;

use crate::audit::advice::evidence::Evidence;
use crate::audit::advice::specific::SPECIFIC;
use crate::audit::advice::sql::SQL;
use crate::audit::application::APPLICATION_PROPERTIES;
use crate::audit::catalogue::find;
use crate::audit::message::Code;
use crate::audit::property::Text;
use crate::audit::{Finding, Outcome};

pub(crate) struct Advice {
    pub(crate) cause: Text,
    pub(crate) fix: Text,
}

/// The advice for a defect or an inherent limit, if any fits.
pub(crate) fn of(finding: &Finding) -> Option<Advice> {
    let id = &*finding.property;
    if let Some(property) = APPLICATION_PROPERTIES.iter().find(|property| property.id == id) {
        let [cause, fix] = application::of(finding, property)?.map(Text);
        return Some(Advice { cause, fix });
    }
    if finding.result == Outcome::Inherent {
        let (_, property) = find(id)?;
        return Some(Advice { cause: property.cause, fix: property.remedy.or(property.fix)? });
    }

    let evidence = Evidence::of(finding);
    let origin = origin(id, &evidence);
    let concerns = |properties: &[&str]| properties.contains(&id) || properties.contains(&origin);
    let for_sql = if evidence.is_on_sql() { SQL } else { &[] };
    let mut candidates = for_sql.iter().chain(SPECIFIC);
    if let Some(specific) =
        candidates.find(|advice| concerns(advice.properties) && (advice.fits)(&evidence))
    {
        return Some(Advice { cause: Text(specific.cause), fix: Text(specific.fix) });
    }

    let (_, usual) = find(origin)?;
    if !usual_fits(usual.id, &evidence) {
        return None;
    }
    Some(Advice { cause: usual.cause, fix: usual.fix.or(usual.remedy)? })
}

/// The property whose causes can also explain the defect in `id`.
fn origin<'a>(id: &'a str, seen: &Evidence<'_>) -> &'a str {
    match id {
        // A plain delete is the same mistake, whenever it arrives.
        "release.delayed" if !seen.sent(&["GET", "HGET", "HEXISTS"]) => "release.late",
        "acquire.delayed" | "acquire.denied" | "exclusion.processes" | "lease.lasts"
            if seen.checks_then_sets() =>
        {
            "exclusion.race"
        }
        "acquire.lost-reply" if seen.has(&[Code::ReplyLate]) && !seen.resent() => "acquire.no-hold",
        _ => id,
    }
}

/// Whether `seen` shows the usual cause of the property `id`, and a lock that lacks its usual fix.
fn usual_fits(id: &str, seen: &Evidence<'_>) -> bool {
    let deletes = seen.sent(&["DEL", "UNLINK"]);
    let expires = seen.sent(&["EXPIRE", "PEXPIRE"]);
    let reads = seen.sent(&["GET", "GETSET", "EXISTS", "TTL", "PTTL", "HGET", "HEXISTS", "ZCARD"]);

    match id {
        "exclusion.threads" => seen.has(&[Code::OtherThread, Code::OtherInstance]),
        "exclusion.keys" => seen.has(&[Code::SimilarKeys, Code::SeveralKeys]),
        "acquire.timeout" => seen.has(&[Code::WaitsFor, Code::WaitedInVain]),
        "acquire.no-hold" => seen.has(&[Code::HeldAfterTimeout]),
        "acquire.after-error" => !seen.has(&[Code::GrantedHeldKey, Code::Overlap]),
        "renewal.continues" => seen.has(&[Code::LongHold]),
        "quorum.minority" => seen.has(&[Code::FreeKeyDenied, Code::CallFailed, Code::NoAnswer]),
        "quorum.rollback" => !seen.cleaned_up(),
        "exclusion.load"
        | "explore.faults"
        | "acquire.unreachable"
        | "renewal.outage"
        | "renewal.stops"
        | "driver.survives" => true,
        // The usual advice for the remaining properties names commands or clients of Redis.
        _ if !seen.is_on("redis") => false,
        "exclusion.processes" | "lease.ends" => !seen.sets_with("PX") && !seen.runs_scripts(),
        "exclusion.race" | "exclusion.readers" | "exclusion.permits" => reads || seen.counts(),
        "lease.lasts" => seen.sets_with("EX") || seen.sent(&["EXPIRE", "SETEX"]),
        "lease.crash" => expires || seen.shows("(no TTL)"),
        "lease.clock" => seen.has(&[Code::ClockAhead, Code::ClockBehind]),
        "release.late" => deletes && !reads,
        "release.delayed" => deletes,
        "acquire.handoff" => seen.sent(&["SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE", "BLPOP"]),
        "acquire.denied" => deletes || expires || seen.sent(&["GETSET"]),
        "acquire.lost-reply" => seen.resent(),
        "acquire.delayed" | "renewal.lost" => expires || seen.sets_with("XX"),
        "tokens.race" => seen.counts(),
        _ => true,
    }
}

#[cfg(test)]
mod tests;
