//! The checks of a rate limiter's declared quota. They send further requests only where its
//! measurement does not decide.

use anyhow::Result;
use results::audit::impact::Consequence;
use text::audit::Code;

use crate::application::check_result::{CheckResult, Failure};
use crate::application::context::AuditContext;
use crate::application::limiter::comparison::{
    excess_without_concurrency, explain_late_expiry, judge_edge, judge_new_user,
    judge_observed_refill, with_comparison,
};
use crate::application::limiter::lock_outs::expect_readmission;
use crate::application::limiter::measuring::LazyMeasurement;
use crate::application::limiter::races::drain_all_instances_at_once;
use crate::application::limiter::users::{Limiter, WINDOW_MAX};
use crate::application::limiter::verdict::{Judge, window_too_long};

/// `limiter.quota`: all instances together admit no more than the declared quota.
pub(super) async fn quota(
    context: &AuditContext<'_>,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let judge = measurement.judge(context).await?;
    let measured = judge.measured;

    if let Some(result) = excess_without_concurrency(&judge) {
        return Ok(with_comparison(result, measured));
    }

    let result = drain_all_instances_at_once(context, &judge).await?;
    Ok(result.with_messages([measured.summary()]))
}

/// `limiter.new-user`: a new user gets the whole quota.
pub(super) async fn new_user(
    context: &AuditContext<'_>,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let judge = measurement.judge(context).await?;
    Ok(with_comparison(judge_new_user(&judge), judge.measured))
}

/// `limiter.refill`: a limited user gets the quota again after the window.
pub(super) async fn refill(
    context: &AuditContext<'_>,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let measured = measurement.with_limit(context).await?;
    let judge = measurement.judge(context).await?;

    let result = match judge_observed_refill(&judge) {
        Some(result) => result,
        None => judge_refill_by_counter(context, &judge).await?,
    };
    Ok(with_comparison(result, measured))
}

/// Judges the refill of a long window by the TTL of its counter.
async fn judge_refill_by_counter(
    context: &AuditContext<'_>,
    judge: &Judge<'_>,
) -> Result<CheckResult> {
    let measured = judge.measured;
    if let Some(cause) = explain_late_expiry(judge) {
        // Unless an expiry is known to restore the quota, a job may delete the counters instead.
        let failure = if measured.can_reset {
            Failure::Defect(Consequence::Blocked)
        } else {
            Failure::Inconclusive
        };
        return Ok(measured
            .sequence
            .events
            .fail(failure, vec![Code::UserAsksInTurn.into(), cause]));
    }

    let expires_in_time =
        measured.counter_ttl().is_some_and(|ttl| ttl <= measured.effective_quota().memory());
    if measured.can_reset && expires_in_time {
        let limiter = Limiter::new(context, measured);
        let user_case = limiter.begin_case().await?;
        return expect_readmission(&limiter, measured, user_case, Code::UserAsksInTurn).await;
    }

    Ok(window_too_long())
}

/// `limiter.edge`: the admissions around the edge of a window fit the declared algorithm.
pub(super) async fn edge(
    context: &AuditContext<'_>,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let judge = measurement.judge(context).await?;
    let measured = judge.measured;
    if measured.declared.window() > WINDOW_MAX {
        return Ok(window_too_long());
    }
    Ok(with_comparison(judge_edge(&judge), measured))
}
