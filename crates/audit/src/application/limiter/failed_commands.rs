//! Lets one command of a rate limiter fail. Its user must get their quota again afterwards, and
//! every instance must still limit.

use anyhow::Result;
use applications::wire::Target;
use proxy::tap::Effect;
use results::audit::Outcome;
use text::audit::Code;

use crate::application::check_result::{CheckResult, REJECTIONS};
use crate::application::context::AuditContext;
use crate::application::limiter::lock_outs::expect_readmission;
use crate::application::limiter::measurement::Measurement;
use crate::application::limiter::measuring::LazyMeasurement;
use crate::application::limiter::outage::find_limiter_damage;
use crate::application::limiter::users::Limiter;
use crate::application::lock_state::expire_leftover_locks;
use crate::application::polling::wait_until;
use crate::application::profile::Profile;

/// A command of a user's first request, and how it fails.
struct Fault {
    target: Target,
    effect: Effect,
}

/// `limiter.error`: each command of a user's first request fails without effect, and each change
/// loses its reply.
pub(super) async fn at_each_step(
    context: &mut AuditContext<'_>,
    profile: &Profile,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let measured = measurement.with_limit(context).await?;

    let mut results = Vec::new();
    for fault in faults(measured) {
        let result = fail_command(context, profile, measured, fault).await?;
        results.push(result.with_damage(find_limiter_damage(context, measured).await?));

        // An instance that no longer limits would spoil every further case.
        if context.needs_restore.get() {
            break;
        }
    }

    // A case whose window is too long to wait for may hide a lock-out, so the others cannot pass.
    if results.iter().any(|result| result.outcome() == Outcome::NotApplicable) {
        results.retain(|result| result.outcome() != Outcome::Pass);
    }
    let worst = CheckResult::worst_of(results);
    Ok(worst.unwrap_or_else(|| CheckResult::not_applicable(Code::UsesNoServer)))
}

fn faults(measured: &Measurement) -> Vec<Fault> {
    let mut faults = Vec::new();
    for step in measured.traces[0].steps() {
        let is_change = step.shape.is_change() && Some(step.shape.backend) == measured.server;
        if is_change || measured.is_read_of_limiter(&step.shape) {
            faults.push(Fault { target: step.target.clone(), effect: Effect::Reject });
        }
        if is_change {
            faults.push(Fault { target: step.target, effect: Effect::LoseReply });
        }
    }
    faults
}

async fn fail_command(
    context: &AuditContext<'_>,
    profile: &Profile,
    measured: &Measurement,
    Fault { target, effect }: Fault,
) -> Result<CheckResult> {
    let limiter = Limiter::new(context, measured);
    let user_case = limiter.begin_case().await?;

    context.wire.set_trap(Some(0), target, effect);
    context.send_with_timeout(&user_case.case, 0, user_case.user).await;
    let signs: &[Code] = if effect == Effect::Reject { &REJECTIONS } else { &[Code::ReplyLost] };
    let has_failed = || context.wire.has_event(signs);
    let has_failed = wait_until(context.client.workload.terms.settle(), has_failed).await;
    context.release_traps();
    if !has_failed {
        return Ok(CheckResult::step_not_reached());
    }

    // A lock around the counter keeps the user out only for its lease.
    if profile.next.releases_a_lock() {
        expire_leftover_locks(context, &profile.acquires()).await?;
    }

    let situation =
        if effect == Effect::Reject { Code::CommandFailed } else { Code::CommitReplyLost };
    expect_readmission(&limiter, measured, user_case, situation).await
}
