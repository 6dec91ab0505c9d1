//! What a rate limiter does without its server, and whether it recovers.

use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use results::audit::message::{Code, Message};
use results::internal::http::{HttpRequest, rounded};
use strategies::clock::Moment;
use tokio::time::{sleep, timeout};
use traffic::proxy::condition::Condition;

use crate::application::commands::Verb;
use crate::application::process::routes::name;
use crate::application::wire::Sent;
use crate::audit::application::ending::{Ending, Failure};
use crate::audit::application::health::RECOVERS_WITHIN;
use crate::audit::application::holder::WAITING;
use crate::audit::application::limiter::measuring::measured;
use crate::audit::application::limiter::users::Limiter;
use crate::audit::application::measurement::Measurement;
use crate::audit::application::stage::{PAUSE, Stage, reset};

/// The requests at once that meet the broken connections of a pool.
const CONNECTIONS: usize = 8;

pub(super) async fn server_down(stage: &mut Stage<'_>) -> Result<Ending> {
    let seen = measured(stage).await?;
    let Some(server) = seen.server.filter(|_| seen.counter.is_some() || !seen.is_per_instance())
    else {
        return Ok(Ending::not_applicable(Code::UsesNoServer));
    };
    let limiter = Limiter::new(stage, &seen);
    let limit = stage.client.workload.timeout();
    let (mut case, user) = limiter.begin().await?;
    let situation = Code::ServerResets.with([server.backend_name()]);
    stage.note(None, situation.clone());
    stage.set(server, &reset());
    let asked = stage.ask_in_time(&case, 0, user).await;
    let waited =
        asked.as_ref().map(|asked| Duration::from_nanos(asked.request.ended - asked.request.sent));
    let way = match asked.map(|asked| asked.succeeded()) {
        None => Code::LimiterHangs.with([rounded(limit)]),
        Some(false) => Code::FailsClosed.into(),
        Some(true) => match timeout(limit, limiter.drain(&case, user, 0)).await {
            Ok(Some(further)) => Code::FallsBack.with([further + 1]),
            _ => Code::FailsOpen.into(),
        },
    };
    stage.set(server, &Condition::default());
    let wait = waited
        .filter(|time| *time > WAITING.0)
        .map(|time| Code::RequestWaited.with([rounded(time)]));
    let ending =
        stage.close(&mut case).await?.fail(Failure::Inherent, vec![situation]).and(wait).and([way]);
    Ok(ending.with_damage(unlimited(stage, &seen).await?))
}

/// Waits until every instance limits with its server again, or says which one does not.
pub(super) async fn unlimited(stage: &mut Stage<'_>, seen: &Measurement) -> Result<Vec<Message>> {
    for instance in 0..stage.count() {
        stage.heal().await?;
        let deadline = Moment::now() + RECOVERS_WITHIN;
        loop {
            let limiter = Limiter::new(stage, seen);
            let case = stage.offer(1, 0).await?;
            let user = stage.buyer();
            let asking = async {
                join_all((0..CONNECTIONS).map(|_| stage.ask(&case, instance, user)))
                    .await
                    .iter()
                    .all(|asked| asked.request.was_answered())
                    && (seen.refill.is_none()
                        || limiter.drain(&case, user, instance).await.is_some())
            };
            let limits = timeout(RECOVERS_WITHIN, asking).await.unwrap_or(false);
            // A fallback limits too, but sends no command. Nor may a limiter that only rejects.
            let is_own = |sent: &Sent| {
                sent.instance == instance
                    && Some(sent.shape.backend) == seen.server
                    && sent.shape.verb != Verb::Other
            };
            let needs_server =
                seen.counter.is_some() || case.requests.borrow().iter().any(HttpRequest::succeeded);
            if limits && (!needs_server || stage.wire.sent().iter().any(is_own)) {
                break;
            }
            if Moment::now() > deadline {
                stage.is_spoiled.set(true);
                return Ok(vec![
                    Code::LimitsNoMore
                        .with([name(instance), RECOVERS_WITHIN.as_secs().to_string()]),
                ]);
            }
            sleep(PAUSE).await;
            stage.heal().await?;
        }
    }
    Ok(Vec::new())
}
