//! Chooses the cause and the fix of a defect by its evidence: the failed case, the commands in its
//! timeline, and the backend. If nothing fits the evidence, there is no advice.
//!
//! The tables in `sql` and `specific` are searched first, with predicates that ask an `Evidence`.
//! Otherwise the usual cause of the property applies, if the evidence supports it. Applications
//! have their own rules, in `application` and `named`. Each piece of advice has the id of its
//! `Cause`, by which findings are told apart.

mod application;
pub mod cause;
mod evidence;
mod named;
mod specific;
mod sql;

use text::audit::Code;

use crate::audit::advice::cause::{Advice, Cause};
use crate::audit::advice::evidence::Evidence;
use crate::audit::advice::specific::{BY_CASE, SPECIFIC};
use crate::audit::advice::sql::SQL;
use crate::audit::application::APPLICATION_PROPERTIES;
use crate::audit::catalogue::find;
use crate::audit::impact::Consequence;
use crate::audit::property_id::PropertyId;
use crate::audit::{Finding, Outcome};

/// The cause of `finding`, if it is a defect.
pub fn cause_of(finding: &Finding) -> Option<Cause> {
    if finding.result != Outcome::Defect {
        return None;
    }
    Some(of(finding).map_or(Cause::Unknown, |advice| advice.id))
}

/// The advice for a defect or an inherent limit, if any fits.
pub fn of(finding: &Finding) -> Option<Advice> {
    let id = PropertyId::named(&finding.property)?;
    if let Some(property) = APPLICATION_PROPERTIES.iter().find(|property| property.id == id.name())
    {
        return application::of(finding, id, property);
    }
    if finding.result == Outcome::Inherent {
        let (_, property) = find(id.name())?;
        let fix = property.remedy.or(property.fix)?;
        return Some(Advice { id: Cause::usual(id), cause: property.cause, fix });
    }

    let evidence = Evidence::of(finding);
    let origin = origin(id, &evidence);
    let concerns =
        |properties: &[PropertyId]| properties.contains(&id) || properties.contains(&origin);
    let for_sql = if evidence.is_on_sql() { SQL } else { &[] };
    let mut candidates = BY_CASE.iter().chain(for_sql).chain(SPECIFIC);
    if let Some(specific) =
        candidates.find(|advice| concerns(advice.properties) && (advice.fits)(&evidence))
    {
        return Some(Advice::new(specific.id, specific.cause, specific.fix));
    }

    let (_, usual) = find(origin.name())?;
    if !usual_fits(origin, &evidence) {
        return None;
    }
    Some(Advice { id: Cause::usual(origin), cause: usual.cause, fix: usual.fix.or(usual.remedy)? })
}

/// Whether the timeline of `finding` has the commands by which `cause` is recognised.
pub(super) fn has_signs_of(cause: Cause, finding: &Finding) -> bool {
    let seen = Evidence::of(finding);
    match cause {
        Cause::SetnxThenExpire | Cause::NoTtl => seen.has_key_without_ttl(),
        Cause::NoOwnerCheck => {
            let releases_late = seen.has(&[Code::Released]) && seen.has(&[Code::EndedMeanwhile]);
            // A plain delete can admit a second holder, but cannot keep a lock taken.
            let deletes_hold =
                seen.sent(&["DEL", "UNLINK"]) && finding.consequence == Some(Consequence::Unsafe);
            (deletes_hold || releases_late) && !seen.sent(&["GET"])
        }
        Cause::LongLease => seen.has(&[Code::BlockedByCrash, Code::BlockedBySilence]),
        Cause::LeaseMargin => has_signs_of(Cause::LongLease, finding) && seen.has_key_with_ttl(),
        Cause::GetThenDel => seen.checks_then_deletes_late(),
        Cause::IgnoresDenial => seen.ignores_denial(),
        _ => false,
    }
}

/// The cause whose defects one timeline cannot tell from those of `cause`.
pub(super) const fn may_stand_for(cause: Cause) -> Option<Cause> {
    match cause {
        // A timeline that ends before the EXPIRE cannot show that none would follow.
        Cause::SetnxThenExpire => Some(Cause::NoTtl),
        _ => None,
    }
}

/// The property whose causes can also explain the defect in `id`.
fn origin(id: PropertyId, seen: &Evidence<'_>) -> PropertyId {
    match id {
        // A plain delete is the same mistake, whenever it arrives.
        PropertyId::ReleaseDelayed if !seen.sent(&["GET", "HGET", "HEXISTS"]) => {
            PropertyId::ReleaseLate
        }
        // The clean-up of a failed acquire is a release.
        PropertyId::AcquireDelayed if seen.checks_then_deletes_late() => PropertyId::ReleaseDelayed,
        PropertyId::AcquireDelayed
        | PropertyId::AcquireDenied
        | PropertyId::ExclusionProcesses
        | PropertyId::LeaseLasts
            if seen.checks_then_sets() =>
        {
            PropertyId::ExclusionRace
        }
        PropertyId::AcquireLostReply if seen.has(&[Code::ReplyLate]) && !seen.resent() => {
            PropertyId::AcquireNoHold
        }
        _ => id,
    }
}

/// Whether `seen` shows the usual cause of the property `id`, and a lock that lacks its usual fix.
fn usual_fits(id: PropertyId, seen: &Evidence<'_>) -> bool {
    let deletes = seen.sent(&["DEL", "GETDEL", "UNLINK"]);
    let expires = seen.sent(&["EXPIRE", "PEXPIRE"]);
    let reads = seen.sent(&["GET", "GETSET", "EXISTS", "TTL", "PTTL", "HGET", "HEXISTS", "ZCARD"]);

    match id {
        PropertyId::ExclusionThreads => seen.has(&[Code::OtherThread, Code::OtherInstance]),
        PropertyId::ExclusionKeys => seen.has(&[Code::SimilarKeys, Code::SeveralKeys]),
        PropertyId::AcquireTimeout => seen.has(&[Code::WaitsFor, Code::WaitedInVain]),
        PropertyId::AcquireNoHold => seen.has(&[Code::HeldAfterTimeout]),
        PropertyId::AcquireAfterError => !seen.has(&[Code::GrantedHeldKey, Code::Overlap]),
        PropertyId::RenewalContinues => seen.has(&[Code::LongHold]),
        PropertyId::QuorumMinority => {
            seen.has(&[Code::FreeKeyDenied, Code::CallFailed, Code::NoAnswer])
        }
        PropertyId::QuorumRollback => !seen.cleaned_up(),
        PropertyId::ExclusionLoad
        | PropertyId::AcquireCrowd
        | PropertyId::ExploreFaults
        | PropertyId::AcquireUnreachable
        | PropertyId::RenewalOutage
        | PropertyId::RenewalStops
        | PropertyId::DriverSurvives => true,
        // The usual advice for the remaining properties names commands or clients of Redis.
        _ if !seen.is_on("redis") => false,
        PropertyId::ExclusionProcesses | PropertyId::LeaseEnds => {
            !seen.sets_with("PX") && !seen.runs_scripts()
        }
        PropertyId::ExclusionPermits if seen.has(&[Code::InterleavedForPermit]) => {
            seen.requests_of_a().count() > 1
        }
        PropertyId::ExclusionRace | PropertyId::ExclusionReaders | PropertyId::ExclusionPermits => {
            reads || seen.counts()
        }
        PropertyId::LeaseLasts => {
            seen.shortens_lease() || seen.sets_with("EX") || seen.sent(&["EXPIRE", "SETEX"])
        }
        PropertyId::LeaseCrash => expires || seen.has_key_without_ttl(),
        PropertyId::LeaseClock => seen.has(&[Code::ClockAhead, Code::ClockBehind]),
        PropertyId::ReleaseLate => deletes && !reads,
        PropertyId::ReleaseDelayed => deletes,
        PropertyId::AcquireHandoff => {
            seen.sent(&["SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE", "BLPOP"])
        }
        PropertyId::AcquireDenied => deletes || expires || seen.sent(&["GETSET"]),
        PropertyId::AcquireLostReply => {
            (seen.has_error() || seen.has(&[Code::ReplyLate])) && seen.resent()
        }
        PropertyId::AcquireDelayed => expires || seen.sets_with("XX"),
        PropertyId::RenewalLost => {
            expires || seen.overwrites() || seen.has(&[Code::EvictedBeforeRenewal])
        }
        PropertyId::TokensRace => seen.counts(),
        _ => true,
    }
}

#[cfg(test)]
mod tests;
