//! Plays the generated cases of a property, and judges each.

use std::cmp::Reverse;
use std::iter::repeat;

use anyhow::Result;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::Anomaly;
use tokio::time::sleep;

use crate::audit::application::ending::{Ending, Events, Failure, Need};
use crate::audit::application::health::{damage, pending_entry};
use crate::audit::application::lock_state::{age_leftovers, delete_leftovers};
use crate::audit::application::profile::{Pairing, Profile};
use crate::audit::application::races::cases::{
    Disturbance, Occurrence, Played, RaceCase, generate, parts,
};
use crate::audit::application::races::causes::{existing_guard, explain};
use crate::audit::application::races::race::Scene;
use crate::audit::application::races::sell_out::Blockage;
use crate::audit::application::races::verdict::{imbalance, violation, without_race};
use crate::audit::application::stage::{Case, PAUSE, Stage, wanted};

/// The worst finding among the cases of `disturbance`. A pass needs the proof of every case that can occur.
pub(super) async fn check(
    stage: &mut Stage<'_>,
    profile: &Profile,
    disturbance: Disturbance,
) -> Result<Ending> {
    if let Some(ending) = profile.parts().iter().find_map(Profile::untraceable) {
        return Ok(ending);
    }
    let generated = parts(disturbance, profile).into_iter().map(|part| {
        Ok::<_, Code>(repeat(part).zip(generate(
            disturbance,
            &stage.client.workload.terms,
            part,
            stage.owns_redis,
        )?))
    });
    let (specs, reasons): (Vec<_>, Vec<_>) = generated.flatten_ok().partition_result();
    if let ([], [reason, ..]) = (&specs[..], &reasons[..]) {
        return Ok(Ending::not_applicable(*reason));
    }
    let mut endings = Vec::new();
    let mut cases = 0;
    let mut known_rivals = Vec::new();
    for (profile, spec) in &specs {
        let [_, rival] = profile.calls();
        if known_rivals.contains(&rival) {
            continue;
        }
        let (mut ending, mut is_enough) = Box::pin(play(stage, profile, spec)).await?;
        if ending.says(&[Code::NoRival]) {
            (ending, is_enough) = Box::pin(play(stage, profile, spec)).await?;
        }
        if spec.is_optional(profile) && ending.says(&[Code::StepNotReached]) {
            continue;
        }
        cases += u32::from(ending.outcome() != Outcome::NotApplicable);
        known_rivals.extend(is_enough.then_some(rival));
        let is_decided = !matches!(ending.outcome(), Outcome::Pass | Outcome::NotApplicable)
            && !ending.says(&[Code::StepNotReached])
            && (!ending.is_mild_defect() || stage.is_spoiled.get());
        endings.push(ending);
        if is_decided {
            break;
        }
    }
    // Among passes, one in which the rival was held off shows the most.
    let order = [
        Outcome::Defect,
        Outcome::Inherent,
        Outcome::Inconclusive,
        Outcome::Pass,
        Outcome::NotApplicable,
    ];
    let rank = |ending: &Ending| {
        (
            order.iter().position(|outcome| *outcome == ending.outcome()),
            Reverse(ending.consequence()),
            ending.says(&[Code::RivalWrote, Code::LockNotWanted]),
        )
    };
    let mut ending = endings.into_iter().min_by_key(rank).unwrap_or_else(Ending::unreached);
    ending.cases = cases;
    Ok(ending)
}

async fn disturb(
    stage: &mut Stage<'_>,
    profile: &Profile,
    spec: &RaceCase,
    case: &Case,
    buyer: u32,
) -> Result<Played> {
    let scene = Scene { stage, profile, spec, case, buyer };
    match spec.disturbance {
        Disturbance::Overrun => scene.race(async |holder| holder.outlast(scene.stage).await).await,
        Disturbance::Failover => scene.failover().await,
        Disturbance::LostReply => Ok(scene.lose_reply().await),
        Disturbance::Stall | Disturbance::Outage => scene.lose_server().await,
        Disturbance::Crash => {
            let finale = scene.finale();
            let Some(holder) = scene.hold().kill(scene.stage, profile).await? else {
                return Ok(Occurrence::Missed(Code::StepNotReached).into());
            };
            if holder.has_adjustable_lease(stage) {
                holder.outlast(stage).await?;
            }
            // It may take up its queued orders again.
            stage.restart(holder.instance).await?;
            Ok(Occurrence::Shown(finale.into()).into())
        }
        _ => scene.race(async |_| Ok(())).await,
    }
}

/// The result of one case, and whether others with the same rival would add nothing.
async fn play(stage: &mut Stage<'_>, profile: &Profile, spec: &RaceCase) -> Result<(Ending, bool)> {
    let buyer = stage.buyer();
    let is_fault = spec.disturbance.is_fault();
    let mut case = stage
        .item_after(spec.buyers.stock, &spec.buyers.earlier, spec.buyers.are_same.then_some(buyer))
        .await?;
    let [call, rival] = profile.calls();
    case.call = call;
    let both =
        [wanted(call, 0, buyer), wanted(rival, stage.other(0), spec.buyers.rival(stage, buyer))];
    stage.prepare_ahead(&mut case, &both).await;
    if let Some((_, answer)) = case.prepared.iter().find_map(|(_, prepared)| prepared.stop.as_ref())
    {
        let failed = answer
            .failed_step
            .as_ref()
            .map(|why| Ending::inconclusive(Code::CheckFailed.with([why])));
        return Ok((
            failed.unwrap_or_else(|| Ending::not_applicable(Code::RejectedInSteps)),
            false,
        ));
    }
    let played = Box::pin(disturb(stage, profile, spec, &case, buyer)).await?;
    stage.release();
    // An application may reject a request whose command timed out, and took effect.
    for request in
        case.requests.get_mut().iter_mut().filter(|request| {
            request.outcome != Reply::Granted && (is_fault || request.instance == 0)
        })
    {
        request.outcome = Reply::Unknown;
    }
    stage.end_preparation(&mut case);
    // A consumer goes on after the replies.
    sleep(PAUSE / 2).await;
    age_leftovers(stage, &profile.acquires()).await?;
    let mut recording = stage.wire.end_recording();
    let damage = if is_fault { damage(stage, profile).await? } else { Vec::new() };
    stage.wire.start_recording();
    let scene = Scene { stage, profile, spec, case: &case, buyer };
    let blockage = if damage.is_empty() { scene.use_up().await? } else { None };
    let Events { requests, recording: selling } = stage.close(&mut case).await?;
    recording.steps.extend(selling.without_traffic().steps);
    delete_leftovers(stage).await?;
    let scene = Scene { stage, profile, spec, case: &case, buyer };
    let is_enough = played.is_enough;
    Ok((scene.judge(&Events { requests, recording }, played, blockage, damage).await?, is_enough))
}

impl Scene<'_, '_> {
    async fn judge(
        &self,
        events: &Events,
        played: Played,
        blockage: Option<Blockage>,
        damage: Vec<Message>,
    ) -> Result<Ending> {
        let disturbance = self.spec.disturbance;
        let situation = self.spec.situation(self.profile);
        let pairing = self.profile.pairing.as_ref().map(Pairing::description);
        let fail = |failure, messages: Vec<Message>| {
            let is_inherent = failure == Failure::Defect && disturbance.takes_lock();
            let failure = if is_inherent { Failure::Inherent } else { failure };
            events.fail(failure, vec![situation.clone()]).and(pairing.clone()).and(messages)
        };
        let violation = violation(self.case, events);
        if !damage.is_empty() {
            return Ok(fail(Failure::Defect, Vec::from_iter(violation.map(|(_, what)| what)))
                .with_damage(damage));
        }
        let pending = pending_entry(self.stage, self.profile).await?;
        self.stage.is_spoiled.set(self.stage.is_spoiled.get() || pending.is_some());
        if let Some((anomaly, what)) = violation {
            if let Some(plain) = without_race(self.stage, anomaly, events).await? {
                let premise = if anomaly == Some(Anomaly::DuplicateOrder) {
                    "race.same-buyer"
                } else {
                    "race.interleaved"
                };
                return Ok(if disturbance.is_fault() {
                    Ending::inconclusive(Code::DependsOn.with([premise]))
                } else {
                    plain
                });
            }
            let mut causes = Vec::from_iter(if anomaly == Some(Anomaly::LostOrder) {
                pending
            } else {
                played.cause
            });
            if causes.is_empty() && !disturbance.is_fault() {
                causes = explain(self.profile, anomaly);
            }
            if causes.is_empty() && played.may_have_overrun {
                return Ok(fail(Failure::Inconclusive, vec![what, Code::LeaseMayHaveEnded.into()]));
            }
            return Ok(fail(
                Failure::Defect,
                [what]
                    .into_iter()
                    .chain(causes)
                    .chain(existing_guard(self.profile, anomaly))
                    .collect(),
            ));
        }
        Ok(match (blockage, imbalance(self.case, events), played.occurrence) {
            (Some(Blockage { failure, messages }), ..) => {
                fail(failure, messages.into_iter().chain(pending).collect())
            }
            // Every request may have its order there, so one has several.
            (_, Some(what), _) if disturbance == Disturbance::LostReply && pairing.is_none() => {
                fail(Failure::Defect, vec![what])
            }
            (_, Some(what), _) => fail(Failure::Inconclusive, vec![what]),
            (.., Occurrence::Missed(remedy)) => {
                Ending::inconclusive(remedy).with_timeline(&events.recording)
            }
            (.., Occurrence::Impossible(reason)) => Ending::not_applicable(reason),
            (.., Occurrence::Shown(deed)) => {
                let needs = [disturbance.event(), deed.code].map(Need::Event);
                Ending::pass_or(events.prove([situation, deed], needs), Code::StepNotReached)
                    .and(pairing)
            }
        })
    }
}
