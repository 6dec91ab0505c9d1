//! Measures a rate limiter. No user has more than one request in flight.

use std::net::Ipv4Addr;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use results::audit::message::Code;
use results::audit::timeline::{Kind, Step};
use results::history::event::Outcome as Reply;
use results::internal::http::{Refill, Scope, readmissions};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use workloads::internal::USER;

use crate::application::commands::Verb;
use crate::application::process::routes::name;
use crate::application::wire::Recording;
use crate::audit::application::ending::Events;
use crate::audit::application::limiter::users::{Limiter, WAIT_MAX, WINDOW_MAX};
use crate::audit::application::lock_state::shown;
use crate::audit::application::measurement::{Counter, Measurement, Sharing, Watched};
use crate::audit::application::stage::{Case, Stage};
use crate::audit::application::trace::Trace;

/// The users whose burst is measured, because the quota of one may grow meanwhile.
const SAMPLES: usize = 3;

/// What stands for a window that is too long to observe.
const GLIMPSE: Duration = Duration::from_secs(4);

/// In windows: when each user begins, when after that they use up their quota, and when they stop.
const STARTS: [f64; 3] = [0.0, 0.37, 0.16];
const USED_UP_AT: f64 = 0.6;
const ENDS_AT: f64 = 2.3;

/// How often a limited user asks in each window.
const LOOKS: u32 = 50;

/// The measurement of the limiter of `stage`, which is taken once.
pub(super) async fn measured(stage: &Stage<'_>) -> Result<Rc<Measurement>> {
    if let Some(seen) = stage.measurement.get() {
        return Ok(Rc::clone(seen));
    }
    let seen = Box::pin(measure(stage)).await?;
    Ok(Rc::clone(stage.measurement.get_or_init(|| seen.into())))
}

async fn measure(stage: &Stage<'_>) -> Result<Measurement> {
    let declared = stage.client.workload.terms.quota().context("the workload has no quota")?;
    let mut limiter = Limiter { stage, quota: declared, can_reset: false };
    let sharing = sharing(&limiter).await?;
    limiter.quota.per = sharing.scope.unwrap_or(Scope::Address);
    let is_limited = sharing.events.count(Reply::Refused) > 0;
    limiter.can_reset = is_limited && stage.owns_redis && can_reset(&limiter).await?;
    let in_turn = async |case: &Case, user| {
        for instance in 0..stage.count() {
            limiter.drain(case, user, instance).await;
        }
        Ok(())
    };
    let sequence =
        Limiter { quota: limiter.quota.with_edges(), ..limiter }.repeat(SAMPLES, in_turn).await?;
    let Traced { traces, user, counter, server } = trace(&limiter).await?;
    let mut watched = Watched::default();
    let mut has_fixed_ttl = false;
    if sequence.events.count(Reply::Refused) > 0 {
        watched = Box::pin(watch_all(&limiter)).await?;
    }
    if let Some(ttl) =
        counter.as_ref().and_then(|counter| counter.ttl).filter(|_| limiter.can_reset)
    {
        let later = trace(&limiter).await?.counter.and_then(|counter| counter.ttl);
        has_fixed_ttl = later.is_some_and(|later| later.abs_diff(ttl) < GLIMPSE);
    }
    let unix_offset = u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_nanos())?
        .saturating_sub(Moment::now().0);
    let refill = Refill::of(
        watched.eager.iter().map(|events| &events.requests[..]),
        declared.limit,
        declared.window_ns,
        unix_offset,
    );
    Ok(Measurement {
        declared,
        sharing,
        sequence,
        watched,
        refill,
        counter,
        has_fixed_ttl,
        can_reset: limiter.can_reset,
        traces,
        user,
        server,
    })
}

/// Lets other users follow one who was limited, and then other addresses.
async fn sharing(limiter: &Limiter<'_, '_>) -> Result<Sharing> {
    let Limiter { stage, quota, .. } = limiter;
    let follow = async |sources: [Option<Ipv4Addr>; SAMPLES]| {
        let mut case = stage.offer(1, 0).await?;
        let mut admitted = Vec::new();
        let is_limited = limiter.drain(&case, stage.buyer(), 0).await.is_some();
        for source in sources.into_iter().filter(|_| is_limited) {
            stage.client.connect_from(source);
            source.inspect(|source| stage.note(None, Code::FromAddress.with([source])));
            admitted.extend(limiter.drain(&case, stage.buyer(), 0).await);
        }
        stage.client.connect_from(None);
        let events = stage.close(&mut case).await?;
        let is_shared = if admitted.iter().filter(|count| **count == 0).count() > SAMPLES / 2 {
            Some(true)
        } else {
            // A quota that grows as fast as it is used shows neither.
            quota
                .between_edges()
                .excess(&events.requests, 0)
                .filter(|_| admitted.len() == SAMPLES)
                .map(|_| false)
        };
        anyhow::Ok((is_shared, events))
    };
    let (is_shared, events) = follow([None; SAMPLES]).await?;
    if !is_shared.unwrap_or(quota.is_shared()) && stage.client.workload.names_user() {
        return Ok(Sharing { scope: Some(Scope::User), events });
    }
    let (by_all, of_addresses) =
        follow([2, 3, 4].map(|host| Some(Ipv4Addr::new(127, 0, 0, host)))).await?;
    let scope = by_all.map(|by_all| if by_all { Scope::Everyone } else { Scope::Address });
    Ok(Sharing { scope, events: if quota.is_shared() { of_addresses } else { events } })
}

/// Whether a limited user is admitted again each time that their counter expires.
async fn can_reset(limiter: &Limiter<'_, '_>) -> Result<bool> {
    let case = limiter.stage.offer(1, 0).await?;
    let user = limiter.stage.buyer();
    limiter.drain(&case, user, 0).await;
    for _ in 0..SAMPLES {
        let keys = limiter.counted_in(&case, user).await?;
        // A key without a TTL may hold the settings of the limiter.
        if keys.is_empty() || keys.iter().any(|held| held.ttl.is_none()) {
            return Ok(false);
        }
        limiter.expire(&keys).await?;
        if limiter.drain(&case, user, 0).await < Some(limiter.quota.burst.min(2) as usize) {
            return Ok(false);
        }
    }
    Ok(true)
}

#[derive(Default)]
struct Traced {
    traces: Vec<Trace>,
    user: String,
    counter: Option<Counter>,
    server: Option<BackendKind>,
}

/// The commands of a user's first requests, and of a limited one, which does nothing but ask the limiter.
async fn trace(limiter: &Limiter<'_, '_>) -> Result<Traced> {
    let stage = limiter.stage;
    if stage.instances().is_empty() {
        return Ok(Traced::default());
    }
    let (case, user) = limiter.begin().await?;
    let mut traces = Vec::new();
    for _ in 0..2 {
        stage.ask(&case, 0, user).await;
        traces.push(Trace::new(stage.wire.end_recording(), case.record.first_item, |key| {
            shown(stage, key)
        }));
        stage.wire.start_recording();
    }
    limiter.drain(&case, user, stage.other(0)).await;
    let counter = limiter.counter(&limiter.counted_in(&case, user).await?, &case, user);
    let commands = limiter.commands(&case, user).await;
    let last =
        commands.iter().rfind(|sent| sent.shape.verb != Verb::Other).map(|sent| sent.shape.backend);
    // An instance may remember that a user is limited.
    let server = last.or_else(|| Some(traces[0].changes().next()?.shape.backend));
    Ok(Traced {
        traces,
        user: stage.client.briefing.users.value(user, USER).into_owned(),
        counter,
        server,
    })
}

/// Lets eager users ask, side by side if each has a quota. If none is admitted again, a patient one follows.
async fn watch_all(limiter: &Limiter<'_, '_>) -> Result<Watched> {
    let quota = limiter.quota;
    let can_wait = quota.window() <= WINDOW_MAX && quota.memory() <= WAIT_MAX;
    let window = if can_wait { quota.window() } else { GLIMPSE };
    let mut users = Vec::new();
    let mut eager = Vec::new();
    let watch = async |(case, user): &(Case, u32), start: Duration| {
        sleep(start).await;
        keep_asking(limiter, case, *user, window).await;
        replies(limiter.stage, case)
    };
    let pause = async |(case, user): &(Case, u32)| {
        let began = Moment::now();
        limiter.drain(case, *user, 0).await;
        sleep(quota.memory() + Moment::now().since(began)).await;
        limiter.drain(case, *user, 0).await;
        replies(limiter.stage, case)
    };
    let mut endless = None;
    let mut inspect = async |(case, user): &(Case, u32)| {
        limiter.stage.wire.start_recording();
        let bare =
            limiter.counted_in(case, *user).await?.into_iter().find(|held| held.ttl.is_none());
        endless = endless.take().or(bare.map(|held| shown(limiter.stage, &held.key)));
        anyhow::Ok(())
    };
    if quota.is_shared() {
        let began = Moment::now();
        for start in &STARTS[..2] {
            let user = limiter.begin().await?;
            let phase = Moment::now().since(began).div_duration_f64(window);
            let delay = if eager.is_empty() { 0.0 } else { (start - phase).rem_euclid(1.0) };
            eager.push(watch(&user, window.mul_f64(delay)).await);
            inspect(&user).await?;
        }
    } else {
        for _ in STARTS {
            users.push(limiter.begin().await?);
        }
        let watching =
            users.iter().zip(STARTS).map(|(user, start)| watch(user, window.mul_f64(start)));
        eager = join_all(watching).await;
        for user in &users {
            inspect(user).await?;
        }
    }
    let have_starved = eager.iter().all(|events| readmissions(&events.requests) == 0);
    let patient =
        if can_wait && have_starved { Some(pause(&limiter.begin().await?).await) } else { None };
    Ok(Watched { eager, patient, endless })
}

/// Sends the requests that [`Refill`] expects. One who is not admitted again goes on until that proves a lock-out.
async fn keep_asking(limiter: &Limiter<'_, '_>, case: &Case, user: u32, window: Duration) {
    let Limiter { stage, quota, .. } = limiter;
    let began = Moment::now();
    stage.ask(case, 0, user).await;
    sleep(window.mul_f64(USED_UP_AT)).await;
    limiter.drain(case, user, 0).await;
    let proved = Moment::now() + quota.memory() + Moment::now().since(began);
    let is_due = || {
        window == quota.window()
            && Moment::now() < proved
            && readmissions(&case.requests.borrow()) < 2
    };
    while Moment::now().since(began) < window.mul_f64(ENDS_AT) || is_due() {
        sleep(window / LOOKS).await;
        limiter.drain(case, user, 0).await;
    }
}

/// The requests of `case` alone, each with the rule that its reply has matched.
fn replies(stage: &Stage<'_>, case: &Case) -> Events {
    let requests = case.requests.take();
    let steps = requests.iter().flat_map(|request| {
        let step =
            |at: u64, kind, text| Step::new(at / 1_000, kind, &name(request.instance.into()), text);
        let rule = stage.client.workload.rule_for(request.outcome).unwrap_or("?");
        [
            step(request.sent, Kind::Call, stage.client.show(&case.record, request)),
            step(request.ended, Kind::Return, rule.to_owned()),
        ]
    });
    Events { recording: Recording { sent: Vec::new(), steps: steps.collect() }, requests }
}
