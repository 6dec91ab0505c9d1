//! Compares the measurement of a rate limiter with its declaration, in both directions.

use anyhow::Result;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::{
    Excess, HttpRequest, LOCK_OUT, Limiting, Quota, Refill, Shortfall, readmissions, rounded,
};

use crate::application::commands::Shape;
use crate::audit::application::ending::{Ending, Events, Failure, Need};
use crate::audit::application::limiter::lock_outs::{comes_back, readmission};
use crate::audit::application::limiter::measuring::measured;
use crate::audit::application::limiter::races::crowd;
use crate::audit::application::limiter::users::{Limiter, WINDOW_MAX, too_long};
use crate::audit::application::lock_state::shown;
use crate::audit::application::measurement::{Counter, Measurement};
use crate::audit::application::stage::Stage;

/// `ending` with the measurement, and for a defect with the declaration and the algorithm that fits.
fn compared(ending: Ending, seen: &Measurement) -> Ending {
    let is_defect = ending.outcome() == Outcome::Defect;
    let declared = seen.declared.algorithm.map(|algorithm| match algorithm {
        Limiting::Gcra | Limiting::LeakyBucket => Limiting::TokenBucket,
        other => other,
    });
    // With one request at a time, all algorithms look alike.
    let other = seen
        .algorithm()
        .filter(|found| seen.burst() > 1 && declared.is_some_and(|declared| declared != *found));
    let fit =
        other.map(|found| Code::FitsAlgorithm.with(strategies::options::filled(&found).as_str()));
    let declaration = [Code::Declared.with([seen.declared.describe()])].into_iter().chain(fit);
    ending.and([seen.sentence()]).and(declaration.filter(|_| is_defect))
}

/// The defect of the first eager user in whose requests `find` sees an excess.
fn first_excess(
    limiter: &Limiter<'_, '_>,
    seen: &Measurement,
    situation: Code,
    find: impl Fn(&[HttpRequest]) -> Option<Excess>,
) -> Option<Ending> {
    seen.watched.eager.iter().find_map(|events| {
        Some(limiter.over_admission(situation, events, &find(&events.requests)?))
    })
}

/// The defect of this `shortfall` in a `situation`.
fn lock_out(
    limiter: &Limiter<'_, '_>,
    situation: Code,
    events: &Events,
    shortfall: &Shortfall,
) -> Ending {
    let what = shortfall.describe(&limiter.quota, &limiter.names(events));
    events.fail(Failure::Defect, vec![situation.into(), Code::Violated.with([LOCK_OUT, &what])])
}

/// The defect of a limiter that admits too much even without concurrency.
fn too_lenient(limiter: &Limiter<'_, '_>, seen: &Measurement) -> Option<Ending> {
    let Measurement { declared, sharing, sequence, .. } = seen;
    if sequence.excess.is_some() {
        let is_local = !seen.traces.is_empty()
            && seen.traces[0].changes().next().is_none()
            && seen.traces[0].shapes().all(Shape::is_understood);
        let cause = match (seen.is_per_instance(), is_local) {
            (true, true) => Some(Code::NoLimiterCommand),
            (true, false) => Some(Code::InstancesCountApart),
            _ => None,
        };
        return Some(
            limiter
                .judge(Code::UserAsksInTurn, Need::Reply(Reply::Granted), sequence)
                .and(cause.map(Message::from)),
        );
    }
    if sharing.scope.is_some_and(|scope| scope < declared.per) {
        return Some(sharing.events.fail(Failure::Defect, vec![Code::QuotaNotShared.into()]));
    }
    let any = Quota { algorithm: None, ..*declared };
    let observed = first_excess(limiter, seen, Code::AskedAfterLimit, |requests| {
        limiter.quota.early_refill(requests)
    })
    .or_else(|| {
        first_excess(limiter, seen, Code::UserKeepsAsking, |requests| {
            any.bound().excess(requests, 0)
        })
    });
    // A bucket that is smaller than the limit is whole again before a window has passed.
    let needed = declared.window().mul_f64(
        0.9 * f64::from(limiter.quota.burst.min(declared.limit)) / f64::from(declared.limit),
    );
    // A TTL is not the cause if parts of the quota come back before it ends.
    let is_cause = seen.has_fixed_ttl
        && (seen.burst() == 1 || matches!(seen.algorithm(), None | Some(Limiting::FixedWindow)));
    let counter = seen.counter.as_ref().filter(|_| is_cause);
    let early =
        counter.and_then(|counter| {
            Some(Code::CounterExpiresEarly.with([
                seen.general(&counter.name),
                rounded(counter.ttl.filter(|ttl| *ttl < needed)?),
            ]))
        });
    let inferred = (declared.window() > WINDOW_MAX && early.is_some())
        .then(|| sequence.events.fail(Failure::Defect, vec![Code::UserAsksInTurn.into()]));
    Some(observed.or(inferred)?.and(early))
}

pub(super) async fn quota(stage: &Stage<'_>) -> Result<Ending> {
    let seen = measured(stage).await?;
    let limiter = Limiter::new(stage, &seen);
    Ok(match too_lenient(&limiter, &seen) {
        Some(ending) => compared(ending, &seen),
        None => crowd(&limiter, &seen).await?.and([seen.sentence()]),
    })
}

pub(super) async fn new_user(stage: &Stage<'_>) -> Result<Ending> {
    let seen = measured(stage).await?;
    let limiter = Limiter::new(stage, &seen);
    let mut quota = seen.declared;
    let events = &seen.sequence.events;
    // The smallest token bucket that covers a stepped one is larger by one step.
    if (quota.algorithm, seen.algorithm())
        == (Some(Limiting::TokenBucket), Some(Limiting::SteppedBucket))
        && quota.burst == seen.burst() + quota.limit
    {
        quota.burst = seen.burst();
    }
    let ending = if limiter.quota.per > quota.per {
        // The users of a file may have used their own quotas before.
        let is_proved = stage.has_new_buyers() || events.count(Reply::Granted) > 0;
        let (failure, why) = if is_proved {
            (Failure::Defect, Code::QuotaShared)
        } else {
            (Failure::Inconclusive, Code::QuotaNotWhole)
        };
        seen.sharing.events.fail(failure, vec![why.into()])
    } else if let Some(shortfall) = quota.shortfalls(&events.requests, true, 0).next() {
        let changes = seen
            .traces
            .iter()
            .skip(1)
            .flat_map(|trace| &trace.recording.sent)
            .filter(|sent| sent.shape.is_change() && !sent.key.name.is_empty());
        let twice = changes
            .duplicates_by(|sent| (&sent.shape, &sent.key))
            .next()
            .filter(|_| 2 * seen.burst() <= quota.burst + 1);
        let cause =
            twice.map(|sent| Code::CountsTwice.with([seen.general(&shown(stage, &sent.key))]));
        if limiter.begins_whole() {
            lock_out(&limiter, Code::UserAsksInTurn, events, &shortfall).and(cause)
        } else {
            Ending::inconclusive(Code::QuotaNotWhole)
        }
    } else {
        let counts = [Reply::Granted, Reply::Refused].map(|reply| events.count(reply));
        let proof = events.prove(
            [Code::UserAsksInTurn.into(), Code::AdmittedAndLimited.with(counts)],
            [Need::Reply(Reply::Granted); 2],
        );
        Ending::pass_or(proof.filter(|_| counts[0] >= quota.burst as usize), Code::NeverLimited)
    };
    Ok(compared(ending, &seen))
}

/// A pass, if one of these `users` was admitted after being limited.
fn readmitted<'a>(mut users: impl Iterator<Item = &'a Events>, situation: Code) -> Option<Ending> {
    let events = users.find(|events| readmissions(&events.requests) > 0)?;
    let proof = readmission(events, situation);
    Some(Ending::pass_or(proof, Code::NeverLimited))
}

pub(super) async fn refill(stage: &Stage<'_>) -> Result<Ending> {
    let seen = measured(stage).await?;
    if seen.refill.is_none() {
        return Ok(Ending::not_applicable(seen.sentence()));
    }
    let limiter = Limiter::new(stage, &seen);
    let quota = limiter.quota;
    let users = || seen.watched.eager.iter().chain(&seen.watched.patient);
    let lasting = seen.counter.as_ref().filter(|counter| counter.is_plain).and_then(
        |Counter { name, ttl, .. }| match ttl {
            Some(ttl) => (*ttl > quota.memory())
                .then(|| Code::CounterExpiresLate.with([seen.general(name), rounded(*ttl)])),
            None => Some(Code::CounterWithoutTtl.with([seen.general(name)])),
        },
    );
    let starved = users().find_map(|events| {
        let worst = quota.shortfalls(&events.requests, false, 0).min_by_key(|found| found.used);
        let slow = quota
            .slow_refill(&events.requests)
            .filter(|_| seen.is_gradual() && quota.burst == seen.declared.burst);
        Some(lock_out(&limiter, Code::UserKeepsAsking, events, &worst.or(slow)?))
    });
    let ttl = seen.counter.as_ref().and_then(|counter| counter.ttl);
    let ending = if let Some(defect) = starved {
        let lost =
            ttl.and(seen.watched.endless.as_ref()).map(|name| Code::CounterLostTtl.with([name]));
        let pause_helps =
            seen.watched.patient.as_ref().is_some_and(|events| readmissions(&events.requests) > 0);
        defect.and(lasting.or(lost).or(pause_helps.then(|| Code::LimitedRequestsCount.into())))
    } else if let Some(pass) = readmitted(users(), Code::UserKeepsAsking) {
        pass
    } else if seen.watched.patient.is_some() {
        Ending::inconclusive(Code::NoRival)
    } else if let Some(lasting) = lasting {
        // A job may delete the counters that have no TTL.
        let failure = if seen.can_reset { Failure::Defect } else { Failure::Inconclusive };
        seen.sequence.events.fail(failure, vec![Code::UserAsksInTurn.into(), lasting])
    } else if seen.can_reset && ttl.is_some_and(|ttl| ttl <= quota.memory()) {
        let (case, user) = limiter.begin().await?;
        comes_back(&limiter, &seen, case, user, Code::UserAsksInTurn).await?
    } else {
        too_long()
    };
    Ok(compared(ending, &seen))
}

pub(super) async fn edge(stage: &Stage<'_>) -> Result<Ending> {
    let seen = measured(stage).await?;
    if seen.declared.window() > WINDOW_MAX {
        return Ok(too_long());
    }
    let defect =
        first_excess(&Limiter::new(stage, &seen), &seen, Code::UserKeepsAsking, |requests| {
            seen.declared.bound().excess(requests, 0)
        });
    let cause =
        matches!(seen.refill, Some(Refill::Steps { .. })).then(|| Code::RefillsInSteps.into());
    let ending = defect
        .map(|defect| defect.and(cause))
        .or_else(|| readmitted(seen.watched.eager.iter(), Code::UserKeepsAsking));
    Ok(compared(ending.unwrap_or_else(|| Ending::not_applicable(Code::NoEdgeSeen)), &seen))
}
