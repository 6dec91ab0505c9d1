//! Whether concurrent requests are admitted more often than those that came one after another.

use anyhow::Result;
use futures_util::FutureExt as _;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::Code;
use results::history::event::Outcome as Reply;
use strategies::clock::Moment;

use crate::application::commands::Verb;
use crate::application::wire::Sent;
use crate::audit::application::ending::{Ending, Need};
use crate::audit::application::holder::{Hold, Holder, patience};
use crate::audit::application::limiter::measuring::measured;
use crate::audit::application::limiter::users::Limiter;
use crate::audit::application::lock_state::shown;
use crate::audit::application::measurement::Measurement;
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{Case, Stage};

/// The most requests in flight.
const AT_ONCE_MAX: usize = 128;

/// `ending`, with the cause of an excess.
fn explained(ending: Ending, stage: &Stage<'_>, seen: &Measurement) -> Ending {
    if ending.outcome() != Outcome::Defect {
        return ending;
    }
    if seen.refill.is_none() {
        return ending.and([Code::Declared.with([seen.declared.describe()])]);
    }
    let mut pairs =
        seen.traces.iter().flat_map(|trace| trace.recording.sent.iter().tuple_combinations());
    let split = pairs.find(|(read, change): &(&Sent, &Sent)| {
        read.shape.verb == Verb::Read
            && change.shape.is_change()
            && read.key == change.key
            && !read.key.name.is_empty()
    });
    let cause =
        split.map(|(read, _)| Code::ReadsThenCounts.with([seen.general(&shown(stage, &read.key))]));
    ending.and([Code::MoreThanInSequence.with([seen.burst()])]).and(cause)
}

/// One user asks all instances at once.
pub(super) async fn crowd(limiter: &Limiter<'_, '_>, seen: &Measurement) -> Result<Ending> {
    let stage = limiter.stage;
    let burst = limiter.quota.burst as usize;
    // A limiter that delays requests rejects them only when its queue is full.
    let width = if seen.refill.is_some() {
        stage.count() * (burst / 20).clamp(2, 8)
    } else {
        3 * burst + 4
    };
    let instances = (0..stage.count()).cycle().take(width.min(AT_ONCE_MAX)).collect_vec();
    let play = async |case: &Case, user| {
        limiter.rounds(case, user, &instances).await;
        Ok(())
    };
    Ok(explained(
        limiter.judge(
            Code::UserAsksAll,
            Need::Reply(Reply::Granted),
            &limiter.repeat(1, play).await?,
        ),
        stage,
        seen,
    ))
}

/// Holds back each change of a user's first and second request, while they use up their quota.
pub(super) async fn interleaved(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let seen = measured(stage).await?;
    let mut best = None;
    let limiter = Limiter::new(stage, &seen);
    let others = vec![stage.other(0); (limiter.quota.burst as usize / 20).clamp(1, 8)];
    for (earlier, trace) in (0..limiter.quota.burst).zip(&seen.traces) {
        for step in trace.changes() {
            let play = async |case: &Case, user| {
                for _ in 0..earlier {
                    stage.ask(case, 0, user).await;
                }
                let use_up = || limiter.rounds(case, user, &others).map(drop);
                let meanwhile = async |holder: Holder| {
                    holder.deliver_after(stage, patience(profile), Moment::NEVER, use_up()).await;
                    Ok(())
                };
                Hold { case, user, step: step.target.clone() }
                    .run(stage, profile, meanwhile)
                    .await?;
                use_up().await;
                Ok(())
            };
            let ending = limiter.judge(
                Code::LimiterHeld,
                Need::Event(Code::RivalCame),
                &limiter.repeat(1, play).await?,
            );
            match ending.outcome() {
                Outcome::Pass => best = Some(ending),
                _ if ending.says(&[Code::StepNotReached]) => best = best.or(Some(ending)),
                _ => return Ok(explained(ending, stage, &seen)),
            }
        }
    }
    Ok(best.unwrap_or_else(|| Ending::not_applicable(Code::UsesNoServer)))
}
