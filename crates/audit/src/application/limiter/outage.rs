//! What a rate limiter does without its server, and whether it recovers.

use std::time::Duration;

use anyhow::Result;
use applications::commands::Verb;
use applications::process::routes::name;
use applications::wire::Sent;
use futures_util::future::join_all;
use history::http::request::HttpRequest;
use proxy::condition::Condition;
use results::audit::impact::Consequence;
use strategies::clock::Moment;
use text::audit::{Code, Message};
use text::duration::rounded;
use tokio::time::{sleep, timeout};

use crate::application::case::Case;
use crate::application::check_result::{CheckResult, Damage, Failure};
use crate::application::context::{AuditContext, resetting_connections};
use crate::application::health::RECOVERY_TIMEOUT;
use crate::application::holder::BLOCKED_AFTER_MIN;
use crate::application::limiter::measurement::Measurement;
use crate::application::limiter::measuring::LazyMeasurement;
use crate::application::limiter::users::{Limiter, UserCase};
use crate::application::polling::PAUSE;

/// The number of concurrent requests after an outage, so that they meet the broken connections of a
/// pool.
const POOL_PROBES: usize = 8;

/// `limiter.server-down`: the limiter's server resets every connection. Any behaviour during the
/// outage is reported as inherent, and only a failure to recover is a defect.
pub(super) async fn server_down(
    context: &mut AuditContext<'_>,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let measured = measurement.get(context).await?;
    let counts_in_process = measured.counter.is_none() && measured.is_per_instance();
    let server = match measured.server {
        Some(server) if !counts_in_process => server,
        _ => return Ok(CheckResult::not_applicable(Code::UsesNoServer)),
    };

    let limiter = Limiter::new(context, measured);
    let UserCase { mut case, user } = limiter.begin_case().await?;

    let situation = Code::ServerResets.with([server.name()]);
    context.record_event(None, situation.clone());
    context.set_proxies(server, &resetting_connections());
    let behaviour = observe_outage(&limiter, &case, user).await;
    context.set_proxies(server, &Condition::default());

    let events = context.finish(&mut case).await?;
    let result = events
        .fail(Failure::Inherent(Consequence::Contract), vec![situation])
        .with_messages(behaviour);
    Ok(result.with_damage(find_limiter_damage(context, measured).await?))
}

/// Sends requests of `user` during an outage. Says whether the limiter hangs, fails closed, fails
/// open or limits locally, and how long the first request took if it was slow.
async fn observe_outage(limiter: &Limiter<'_, '_>, case: &Case, user: u32) -> Vec<Message> {
    let context = limiter.context;
    let request_timeout = context.client.workload.timeout();
    let Some(response) = context.send_with_timeout(case, 0, user).await else {
        return vec![Code::LimiterHangs.with([rounded(request_timeout)])];
    };

    let mut messages = Vec::new();
    let latency = Duration::from_nanos(response.request.ended - response.request.sent);
    if latency > BLOCKED_AFTER_MIN {
        messages.push(Code::RequestWaited.with([rounded(latency)]));
    }

    if response.succeeded() {
        messages.push(match timeout(request_timeout, limiter.drain(case, user, 0)).await {
            Ok(Some(further_admissions)) => Code::FallsBack.with([further_admissions + 1]),
            _ => Code::FailsOpen.into(),
        });
    } else {
        messages.push(Code::FailsClosed.into());
    }
    messages
}

/// Ends every fault, and waits until each instance limits with its server again. If one does not,
/// this asks for a restore, and returns the damage.
pub(super) async fn find_limiter_damage(
    context: &mut AuditContext<'_>,
    measured: &Measurement,
) -> Result<Option<Damage>> {
    for instance in 0..context.instance_count() {
        context.heal().await?;
        let deadline = Moment::now() + RECOVERY_TIMEOUT;

        while !has_recovered(context, measured, instance).await? {
            if Moment::now() > deadline {
                context.needs_restore.set(true);
                let seconds = RECOVERY_TIMEOUT.as_secs().to_string();
                let messages = vec![Code::LimitsNoMore.with([name(instance), seconds])];
                return Ok(Some(Damage { consequence: Consequence::Unsafe, messages }));
            }
            sleep(PAUSE).await;
            context.heal().await?;
        }
    }
    Ok(None)
}

/// Whether `instance` answers requests, limits a user, and uses its server to do so.
async fn has_recovered(
    context: &AuditContext<'_>,
    measured: &Measurement,
    instance: usize,
) -> Result<bool> {
    let limiter = Limiter::new(context, measured);
    let case = context.new_case(1, 0).await?;
    let user = context.next_user();

    let answers_and_limits = async {
        let probes = join_all((0..POOL_PROBES).map(|_| context.send(&case, instance, user))).await;
        if !probes.iter().all(|response| response.request.was_answered()) {
            return false;
        }
        !measured.has_limited() || limiter.drain(&case, user, instance).await.is_some()
    };
    if !timeout(RECOVERY_TIMEOUT, answers_and_limits).await.unwrap_or(false) {
        return Ok(false);
    }

    // A local fallback limits too, so a command to the server is needed as proof. The exception is
    // a limiter that has only rejected, and is not known to send a command for that.
    let needs_command =
        measured.counter.is_some() || case.requests.borrow().iter().any(HttpRequest::succeeded);
    let is_command_to_server = |sent: &Sent| {
        sent.instance == instance
            && Some(sent.shape.backend) == measured.server
            && sent.shape.verb != Verb::Other
    };
    Ok(!needs_command || context.wire.sent().iter().any(is_command_to_server))
}
