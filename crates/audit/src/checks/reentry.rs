//! A thread that acquires a lock that it holds.

use std::time::Duration;

use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;

use crate::checks::check::Check;
use crate::checks::steps::is_reentrant;
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::ReentryHeld, &[], |rig| Box::pin(held(rig))),
    Check::new(PropertyId::ReentryFree, &[], |rig| Box::pin(free(rig))).of_progress(),
];

/// Starts a case in which `A` has acquired the lock `depth` times. Returns `A`, `B`, and the
/// outermost hold.
async fn entered(rig: &Rig<'_>, ask: Ask, depth: usize) -> Checked<(Actor, Actor, Hold)> {
    if !is_reentrant(rig).await? {
        return Err(Stop::not_applicable(Code::NotReentrant));
    }
    let [a, b] = rig.case(Trigger::NoFault, Code::Entered.with([depth])).await?;
    let hold = a.take(ask).await?;
    for _ in 1..depth {
        a.acquires(ask, Duration::ZERO, Harm::Contract, Code::ReentryDenied).await?;
    }
    Ok((a, b, hold))
}

async fn held(rig: &Rig<'_>) -> Checked {
    let (a, b, hold) = entered(rig, Ask::LONG, 3).await?;
    for _ in 0..2 {
        a.give_up().await?;
        b.is_denied(&hold).await?;
    }
    // A count that stays behind makes the next acquire look like a re-entry.
    a.give_up().await?;
    b.is_denied(&a.take(Ask::LONG).await?).await?;

    let (a, b, hold) = entered(rig, Ask::LONG, 2).await?;
    let resent = a.faulted((Effect::LoseReply, 1), a.release()).await?;
    // After an error, the caller cannot know what it still holds.
    if resent.is_some_and(|it| !matches!(it.answer, Answer::Failed(_))) {
        rig.describe(Trigger::FailedRequest, Code::ReleaseReplyLost);
        b.is_denied(&hold).await?;
    }

    if rig.subject.renews_lease() {
        let lease = rig.session.get();
        let (a, b, hold) = entered(rig, Ask::renewed(lease), 2).await?;
        a.give_up().await?;
        b.stays_denied(&hold, 2 * lease).await?;
    }
    Ok(())
}

async fn free(rig: &Rig<'_>) -> Checked {
    for depth in [2, 3] {
        let (a, b, _) = entered(rig, Ask::LONG, depth).await?;
        for _ in 0..depth {
            a.release().await?;
        }
        b.finds_free(Code::NotFree).await?;
    }
    Ok(())
}
