//! Compares the measurement of a rate limiter with its declared quota. The limiter may admit
//! neither more nor less.

use applications::commands::Shape;
use history::event::Outcome as Reply;
use history::http::quota::{Limiting, Quota};
use history::http::request::HttpRequest;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use results::http::limiter::excess::{Bound, Excess, early_refill};
use results::http::limiter::refill::Refill;
use results::http::limiter::shortfall::{readmissions, shortfalls, slow_refill};
use text::audit::{Code, Message};
use text::duration::rounded;

use crate::application::check_result::{CheckResult, Events, Evidence, Failure};
use crate::application::limiter::measurement::Measurement;
use crate::application::limiter::users::WINDOW_MAX;
use crate::application::limiter::verdict::{Judge, prove_readmission};

/// A counter expires early if its TTL is below this fraction of the time that its quota needs to
/// refill.
const EARLY_TTL_FRACTION: f64 = 0.9;

/// The result for a limiter that admitted too much while it was measured.
pub(super) fn excess_without_concurrency(judge: &Judge<'_>) -> Option<CheckResult> {
    let Measurement { declared, sharing, sequence, .. } = judge.measured;

    if sequence.excess.is_some() {
        let result =
            judge.repeated_case(Code::UserAsksInTurn, Evidence::Reply(Reply::Granted), sequence);
        return Some(result.with_messages(explain_quota_per_instance(judge.measured)));
    }

    if sharing.scope.is_some_and(|scope| scope < declared.per) {
        return Some(
            sharing
                .events
                .fail(Failure::Defect(Consequence::Unsafe), vec![Code::QuotaNotShared.into()]),
        );
    }

    let early_expiry = explain_early_expiry(judge);
    if let Some(defect) = excess_during_refill(judge) {
        return Some(defect.with_messages(early_expiry));
    }

    // The refill of a long window is not observed, so the TTL of its counter is the only evidence.
    if declared.window() > WINDOW_MAX {
        let messages = vec![Code::UserAsksInTurn.into(), early_expiry?];
        return Some(sequence.events.fail(Failure::Defect(Consequence::Unsafe), messages));
    }
    None
}

/// The defect of a quota that comes back too early, or faster than any algorithm allows.
fn excess_during_refill(judge: &Judge<'_>) -> Option<CheckResult> {
    let early_refill =
        |requests: &[HttpRequest]| early_refill(&judge.measured.effective_quota(), requests);
    let any_algorithm = Quota { algorithm: None, ..judge.measured.declared };
    let fast_refill = |requests: &[HttpRequest]| Bound::of(&any_algorithm).excess(requests, 0);

    first_excess(judge, Code::AskedAfterLimit, early_refill)
        .or_else(|| first_excess(judge, Code::UserKeepsAsking, fast_refill))
}

/// The defect of the first eager user in whose requests `find_excess` finds one.
fn first_excess(
    judge: &Judge<'_>,
    situation: Code,
    find_excess: impl Fn(&[HttpRequest]) -> Option<Excess>,
) -> Option<CheckResult> {
    judge.measured.refill_watch.eager_users.iter().find_map(|events| {
        let excess = find_excess(&events.requests)?;
        Some(judge.over_admission(situation, events, &excess))
    })
}

/// Explains an excess if each instance has a quota of its own.
fn explain_quota_per_instance(measured: &Measurement) -> Option<Message> {
    if !measured.is_per_instance() {
        return None;
    }

    let counts_in_process = measured.traces.first().is_some_and(|trace| {
        trace.changes().next().is_none() && trace.shapes().all(Shape::is_understood)
    });
    Some(if counts_in_process { Code::NoLimiterCommand } else { Code::InstancesCountApart }.into())
}

/// Names the counter if it expires before its quota should be full again.
fn explain_early_expiry(judge: &Judge<'_>) -> Option<Message> {
    let measured = judge.measured;

    // A TTL is not the cause if parts of the quota come back before it ends.
    let refills_at_once =
        measured.burst() == 1 || matches!(measured.algorithm(), None | Some(Limiting::FixedWindow));
    if !(measured.has_fixed_ttl && refills_at_once) {
        return None;
    }

    // A bucket that is smaller than the limit is full again before a window has passed.
    let declared = measured.declared;
    let bucket_size = judge.measured.effective_quota().burst.min(declared.limit);
    let windows = EARLY_TTL_FRACTION * f64::from(bucket_size) / f64::from(declared.limit);
    let ttl_min = declared.window().mul_f64(windows);

    let counter = measured.counter.as_ref()?;
    let ttl = counter.ttl.filter(|ttl| *ttl < ttl_min)?;
    Some(Code::CounterExpiresEarly.with([measured.key_pattern(&counter.name), rounded(ttl)]))
}

/// Whether a new user got the whole quota.
pub(super) fn judge_new_user(judge: &Judge<'_>) -> CheckResult {
    let measured = judge.measured;
    let promised = quota_promised_to_new_user(measured);
    let events = &measured.sequence.events;
    let admitted = events.count(Reply::Granted);

    let is_shared_too_widely = judge.measured.effective_quota().per > promised.per;
    if is_shared_too_widely {
        // The users of a file may have used their own quotas before the audit.
        let is_proved = measured.sharing.had_new_users || admitted > 0;
        let sharing = &measured.sharing.events;
        return if is_proved {
            sharing.fail(Failure::Defect(Consequence::Blocked), vec![Code::QuotaShared.into()])
        } else {
            sharing.fail(Failure::Inconclusive, vec![Code::QuotaNotWhole.into()])
        };
    }

    if let Some(shortfall) = shortfalls(&promised, &events.requests, true, 0).next() {
        if !measured.had_full_quota {
            return CheckResult::inconclusive(Code::QuotaNotWhole);
        }
        let cause = explain_double_count(measured, promised.burst);
        return judge.lock_out(Code::UserAsksInTurn, events, &shortfall).with_messages(cause);
    }

    if admitted < promised.burst as usize {
        return CheckResult::inconclusive(Code::NeverLimited);
    }
    let counts = Code::AdmittedAndLimited.with([admitted, events.count(Reply::Refused)]);
    let evidence = [Evidence::Reply(Reply::Granted); 2];
    let proof = events.prove([Code::UserAsksInTurn.into(), counts], evidence);
    CheckResult::pass_or(proof, Code::NeverLimited)
}

/// The declared quota, unless that is the token bucket which just covers a measured stepped bucket.
/// Such a declaration is larger by one step, which a new user does not get at once.
fn quota_promised_to_new_user(measured: &Measurement) -> Quota {
    let declared = measured.declared;
    let covers_stepped_bucket = declared.algorithm == Some(Limiting::TokenBucket)
        && measured.algorithm() == Some(Limiting::SteppedBucket)
        && declared.burst == measured.burst() + declared.limit;

    if covers_stepped_bucket { Quota { burst: measured.burst(), ..declared } } else { declared }
}

/// Names a key that one request changes twice, if a user gets no more than about half of the
/// `promised_burst`.
fn explain_double_count(measured: &Measurement, promised_burst: u32) -> Option<Message> {
    let key = measured.twice_changed_key.as_ref()?;
    let gets_half = 2 * measured.burst() <= promised_burst + 1;
    gets_half.then(|| Code::CountsTwice.with([measured.key_pattern(key)]))
}

/// Judges the refill by the users who were watched. Returns `None` if its window is too long for
/// them to show anything.
pub(super) fn judge_observed_refill(judge: &Judge<'_>) -> Option<CheckResult> {
    let measured = judge.measured;
    let quota = judge.measured.effective_quota();
    let watch = &measured.refill_watch;
    let users = || watch.eager_users.iter().chain(&watch.patient_user);
    let can_judge_rate = measured.is_gradual() && quota.burst == measured.declared.burst;

    for events in users() {
        let shortfalls = shortfalls(&quota, &events.requests, false, 0);
        let mut worst = shortfalls.min_by_key(|shortfall| shortfall.used);
        if worst.is_none() && can_judge_rate {
            worst = slow_refill(&quota, &events.requests);
        }

        if let Some(shortfall) = worst {
            let defect = judge.lock_out(Code::UserKeepsAsking, events, &shortfall);
            return Some(defect.with_messages(explain_missing_refill(judge)));
        }
    }

    if let Some(pass) = pass_if_readmitted(users()) {
        return Some(pass);
    }
    watch.patient_user.is_some().then(|| CheckResult::inconclusive(Code::NoRival))
}

/// Explains why a watched user did not get their quota back.
fn explain_missing_refill(judge: &Judge<'_>) -> Option<Message> {
    let measured = judge.measured;
    if let Some(cause) = explain_late_expiry(judge) {
        return Some(cause);
    }

    let watch = &measured.refill_watch;
    if measured.counter_ttl().is_some()
        && let Some(key) = &watch.key_without_ttl
    {
        return Some(Code::CounterLostTtl.with([key]));
    }

    let pause_helps = readmissions(&watch.patient_user.as_ref()?.requests) > 0;
    pause_helps.then(|| Code::LimitedRequestsCount.into())
}

/// Names the counter if only its expiry can reset it, and it expires too late or never.
pub(super) fn explain_late_expiry(judge: &Judge<'_>) -> Option<Message> {
    let measured = judge.measured;
    let counter = measured.counter.as_ref().filter(|counter| counter.is_plain)?;
    let key = measured.key_pattern(&counter.name);
    match counter.ttl {
        None => Some(Code::CounterWithoutTtl.with([key])),
        Some(ttl) if ttl > judge.measured.effective_quota().memory() => {
            Some(Code::CounterExpiresLate.with([key, rounded(ttl)]))
        }
        Some(_) => None,
    }
}

/// Whether the admissions around the edge of a window fit the declared algorithm.
pub(super) fn judge_edge(judge: &Judge<'_>) -> CheckResult {
    let measured = judge.measured;
    let find_excess = |requests: &[HttpRequest]| Bound::of(&measured.declared).excess(requests, 0);

    match first_excess(judge, Code::UserKeepsAsking, find_excess) {
        Some(defect) if matches!(measured.refill, Some(Refill::Steps { .. })) => {
            defect.with_messages([Code::RefillsInSteps.into()])
        }
        Some(defect) => defect,
        None => pass_if_readmitted(measured.refill_watch.eager_users.iter())
            .unwrap_or_else(|| CheckResult::not_applicable(Code::NoEdgeSeen)),
    }
}

/// A pass, if one of these watched `users` was admitted after being limited.
fn pass_if_readmitted<'a>(mut users: impl Iterator<Item = &'a Events>) -> Option<CheckResult> {
    let events = users.find(|events| readmissions(&events.requests) > 0)?;
    let proof = prove_readmission(events, Code::UserKeepsAsking);
    Some(CheckResult::pass_or(proof, Code::NeverLimited))
}

/// Adds the measurement to `result`. A defect also gets the declaration, and the algorithm that
/// would fit instead.
pub(super) fn with_comparison(result: CheckResult, measured: &Measurement) -> CheckResult {
    let mut messages = vec![measured.summary()];
    if result.outcome() == Outcome::Defect {
        messages.push(Code::Declared.with([measured.declared.describe()]));
        messages.extend(suggest_algorithm(measured));
    }
    result.with_messages(messages)
}

/// Names the algorithm that fits the measurement, if another was declared.
fn suggest_algorithm(measured: &Measurement) -> Option<Message> {
    // The measurement cannot tell these three apart.
    let declared = match measured.declared.algorithm? {
        Limiting::Gcra | Limiting::LeakyBucket => Limiting::TokenBucket,
        other => other,
    };
    let fitting = measured.algorithm()?;

    // With one request at a time, all algorithms look alike.
    if fitting == declared || measured.burst() <= 1 {
        return None;
    }
    Some(Code::FitsAlgorithm.with(strategies::options::filled(&fitting).as_str()))
}

#[cfg(test)]
mod tests;
