//! Watches how the quota of a limited user comes back.
//!
//! An *eager* user keeps sending requests while limited. A limiter that counts rejected requests
//! never admits such a user again, so a *patient* user, who pauses, tells that from a quota that
//! does not come back at all.

use std::time::Duration;

use anyhow::Result;
use applications::process::routes::name;
use applications::wire::Recording;
use futures_util::future::join_all;
use history::timeline::{Kind, Step};
use results::http::limiter::shortfall::readmissions;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::application::case::Case;
use crate::application::check_result::Events;
use crate::application::context::AuditContext;
use crate::application::limiter::measurement::RefillWatch;
use crate::application::limiter::users::{Limiter, UserCase, WAIT_MAX, WINDOW_MAX};
use crate::application::redis_keys::display_name;

/// The length that stands in for a window that is too long to observe.
pub(super) const SUBSTITUTE_WINDOW: Duration = Duration::from_secs(4);

/// When each eager user begins, as a fraction of the window.
const START_PHASES: [f64; 3] = [0.0, 0.37, 0.16];

/// The number of eager users of a shared quota, who must come one after another.
const SHARED_QUOTA_USERS: usize = 2;

/// When an eager user uses up their quota, in windows after their first request.
const DRAINS_AFTER_WINDOWS: f64 = 0.6;

/// When an eager user stops at the earliest, in windows after their first request.
const STOPS_AFTER_WINDOWS: f64 = 2.3;

/// An eager user who was admitted again fewer times than this goes on for longer.
const READMISSIONS_MIN: u64 = 2;

/// How often a limited user tries again in each window.
const RETRIES_PER_WINDOW: u32 = 50;

/// Runs the eager users, and a patient one if none of them is admitted again.
pub(super) async fn watch_refill(limiter: &Limiter<'_, '_>) -> Result<RefillWatch> {
    let quota = limiter.quota;
    let can_wait = quota.window() <= WINDOW_MAX && quota.memory() <= WAIT_MAX;
    let window = if can_wait { quota.window() } else { SUBSTITUTE_WINDOW };

    let mut watch = if quota.is_shared() {
        run_eager_users_in_turn(limiter, window).await?
    } else {
        run_eager_users_together(limiter, window).await?
    };

    let none_readmitted =
        watch.eager_users.iter().all(|events| readmissions(&events.requests) == 0);
    if can_wait && none_readmitted {
        watch.patient_user = Some(run_patient_user(limiter).await?);
    }
    Ok(watch)
}

async fn run_eager_users_in_turn(
    limiter: &Limiter<'_, '_>,
    window: Duration,
) -> Result<RefillWatch> {
    let mut watch = RefillWatch::default();
    let began = Moment::now();
    for start_phase in &START_PHASES[..SHARED_QUOTA_USERS] {
        let user = limiter.begin_case().await?;

        // A later user waits until their phase of the window next comes round.
        let phase = Moment::now().since(began).div_duration_f64(window);
        let is_first = watch.eager_users.is_empty();
        let delay = if is_first { 0.0 } else { (start_phase - phase).rem_euclid(1.0) };
        watch.eager_users.push(run_eager_user(limiter, &user, window, delay).await);

        let key = find_key_without_ttl(limiter, &user).await?;
        watch.key_without_ttl = watch.key_without_ttl.or(key);
    }
    Ok(watch)
}

async fn run_eager_users_together(
    limiter: &Limiter<'_, '_>,
    window: Duration,
) -> Result<RefillWatch> {
    let mut users = Vec::new();
    for _ in START_PHASES {
        users.push(limiter.begin_case().await?);
    }

    let running = users
        .iter()
        .zip(START_PHASES)
        .map(|(user, start_phase)| run_eager_user(limiter, user, window, start_phase));
    let eager_users = join_all(running).await;

    let mut key_without_ttl = None;
    for user in &users {
        let key = find_key_without_ttl(limiter, user).await?;
        key_without_ttl = key_without_ttl.or(key);
    }
    Ok(RefillWatch { eager_users, patient_user: None, key_without_ttl })
}

/// After `delay` windows, sends the requests from which `Refill::of` infers the refill.
async fn run_eager_user(
    limiter: &Limiter<'_, '_>,
    user_case: &UserCase,
    window: Duration,
    delay: f64,
) -> Events {
    let Limiter { context, quota, .. } = limiter;
    let UserCase { case, user } = user_case;
    sleep(window.mul_f64(delay)).await;

    let began = Moment::now();
    context.send(case, 0, *user).await;
    sleep(window.mul_f64(DRAINS_AFTER_WINDOWS)).await;
    limiter.drain(case, *user, 0).await;

    // A user who is not admitted again goes on until that proves a lock-out.
    let lock_out_proved_at = Moment::now() + quota.memory() + Moment::now().since(began);
    let may_prove_lock_out = || {
        window == quota.window()
            && Moment::now() < lock_out_proved_at
            && readmissions(&case.requests.borrow()) < READMISSIONS_MIN
    };
    while Moment::now().since(began) < window.mul_f64(STOPS_AFTER_WINDOWS) || may_prove_lock_out() {
        sleep(window / RETRIES_PER_WINDOW).await;
        limiter.drain(case, *user, 0).await;
    }

    take_events(context, case)
}

/// Uses up a quota, pauses until the limiter must have forgotten that, and uses it up again.
async fn run_patient_user(limiter: &Limiter<'_, '_>) -> Result<Events> {
    let UserCase { case, user } = limiter.begin_case().await?;
    let began = Moment::now();

    limiter.drain(&case, user, 0).await;
    sleep(limiter.quota.memory() + Moment::now().since(began)).await;
    limiter.drain(&case, user, 0).await;

    Ok(take_events(limiter.context, &case))
}

/// The name of a key in the counter of a limited user that does not expire.
async fn find_key_without_ttl(
    limiter: &Limiter<'_, '_>,
    user_case: &UserCase,
) -> Result<Option<String>> {
    limiter.context.wire.start_recording();
    let keys = limiter.counter_keys(&user_case.case, user_case.user).await?;

    let without_ttl = keys.iter().find(|state| state.ttl.is_none());
    Ok(without_ttl.map(|state| display_name(limiter.context, &state.key)))
}

/// Takes the requests of `case`, with a timeline that has each of them and the rule that its reply
/// matched. The recording is not used, because it may also have the requests of other users.
fn take_events(context: &AuditContext<'_>, case: &Case) -> Events {
    let requests = case.requests.take();

    let mut steps = Vec::new();
    for request in &requests {
        let instance = name(request.instance.into());
        let call = context.client.show(&case.record, request);
        let rule = context.client.workload.rule_for(request.outcome).unwrap_or("?");
        steps.push(Step::new(request.sent / 1_000, Kind::Call, &instance, call));
        steps.push(Step::new(request.ended / 1_000, Kind::Return, &instance, rule.to_owned()));
    }

    Events { requests, recording: Recording { sent: Vec::new(), steps } }
}
