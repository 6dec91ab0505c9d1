//! Measures a rate limiter. No user has more than one request in flight, so no race can distort the
//! result.

use std::cell::OnceCell;
use std::net::Ipv4Addr;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, ensure};
use applications::commands::Verb;
use history::event::Outcome as Reply;
use history::http::quota::{Quota, Scope};
use itertools::Itertools as _;
use results::http::limiter::excess::Bound;
use results::http::limiter::refill::Refill;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::Code;

use crate::application::case::Case;
use crate::application::check_result::{Events, NotApplicable};
use crate::application::context::AuditContext;
use crate::application::limiter::measurement::{
    Counter, Measurement, RefillWatch, RepeatedCase, Sharing,
};
use crate::application::limiter::refill_watch::{SUBSTITUTE_WINDOW, watch_refill};
use crate::application::limiter::users::{Limiter, UserCase};
use crate::application::limiter::verdict::Judge;
use crate::application::redis_keys::display_name;
use crate::application::trace::Trace;

/// How often an observation is repeated, because a quota may refill during any one of them.
const SAMPLES: usize = 3;

/// The loopback addresses from which requests come to test whether each address has its own quota.
const OTHER_ADDRESSES: [Ipv4Addr; SAMPLES] =
    [Ipv4Addr::new(127, 0, 0, 2), Ipv4Addr::new(127, 0, 0, 3), Ipv4Addr::new(127, 0, 0, 4)];

/// The number of a user's first requests that are traced.
const TRACED_REQUESTS: usize = 2;

/// The measurement of a limiter, which is taken when a check first needs it.
#[derive(Default)]
pub(super) struct LazyMeasurement(OnceCell<Measurement>);

impl LazyMeasurement {
    pub(super) async fn get(&self, context: &AuditContext<'_>) -> Result<&Measurement> {
        if let Some(measured) = self.0.get() {
            return Ok(measured);
        }
        let measured = Box::pin(measure(context)).await?;
        Ok(self.0.get_or_init(|| measured))
    }

    /// The measurement, for a check that does not apply unless a request was limited.
    pub(super) async fn with_limit(&self, context: &AuditContext<'_>) -> Result<&Measurement> {
        let measured = self.get(context).await?;
        ensure!(measured.has_limited(), NotApplicable(measured.summary()));
        Ok(measured)
    }

    /// A judge who expects the measured behaviour.
    pub(super) async fn judge<'a>(&'a self, context: &'a AuditContext<'_>) -> Result<Judge<'a>> {
        Ok(Judge::new(self.get(context).await?))
    }
}

async fn measure(context: &AuditContext<'_>) -> Result<Measurement> {
    let declared = context.client.workload.terms.quota().context("the workload has no quota")?;
    let mut limiter = Limiter { context, quota: declared, can_reset: false };

    // These two come first, because they decide how each later case gets a full quota.
    let sharing = measure_sharing(&limiter).await?;
    limiter.quota.per = sharing.effective_scope();
    if sharing.events.count(Reply::Refused) > 0 && context.owns_redis {
        limiter.can_reset = expiry_restores_quota(&limiter).await?;
    }

    let had_full_quota = limiter.can_provide_full_quota();
    let sequence = drain_instances_in_turn(&limiter).await?;
    let TracedUser { traces, user, counter, server } = trace_user(&limiter).await?;

    let refill_watch = if sequence.events.count(Reply::Refused) > 0 {
        Box::pin(watch_refill(&limiter)).await?
    } else {
        RefillWatch::default()
    };
    let has_fixed_ttl = match counter.as_ref().and_then(|counter| counter.ttl) {
        Some(ttl) if limiter.can_reset => later_counter_has_ttl(&limiter, ttl).await?,
        _ => false,
    };
    let refill = infer_refill(&refill_watch, &declared)?;

    Ok(Measurement {
        declared,
        sharing,
        had_full_quota,
        sequence,
        refill_watch,
        refill,
        counter,
        has_fixed_ttl,
        can_reset: limiter.can_reset,
        twice_changed_key: twice_changed_key(context, &traces),
        traces,
        traced_user: user,
        server,
    })
}

/// Finds out who shares a quota, by trying other users and then other addresses.
async fn measure_sharing(limiter: &Limiter<'_, '_>) -> Result<Sharing> {
    let is_declared_shared = limiter.quota.is_shared();

    let users = follow_limited_user(limiter, [None; SAMPLES]).await?;
    let users_share = users.share_quota.unwrap_or(is_declared_shared);
    let had_new_users = limiter.context.has_new_users();
    if !users_share && limiter.context.client.workload.names_user() {
        return Ok(Sharing { scope: Some(Scope::User), events: users.events, had_new_users });
    }

    let addresses = follow_limited_user(limiter, OTHER_ADDRESSES.map(Some)).await?;
    let scope = match addresses.share_quota {
        Some(true) => Some(Scope::Everyone),
        Some(false) => Some(Scope::Address),
        None => None,
    };
    let events = if is_declared_shared { addresses.events } else { users.events };
    Ok(Sharing { scope, events, had_new_users })
}

/// What other clients got right after one had used up its quota.
struct Followers {
    /// Whether they share that quota, or `None` if the case shows neither.
    share_quota: Option<bool>,
    events: Events,
}

/// Uses up the quota of one user, and then lets another follow from each of the `sources`. `None`
/// is the usual source address.
async fn follow_limited_user(
    limiter: &Limiter<'_, '_>,
    sources: [Option<Ipv4Addr>; SAMPLES],
) -> Result<Followers> {
    let context = limiter.context;
    let mut case = context.new_case(1, 0).await?;

    // For each follower who was limited, the number of their admissions.
    let mut admissions = Vec::new();
    if limiter.drain(&case, context.next_user(), 0).await.is_some() {
        for source in sources {
            context.client.connect_from(source);
            if let Some(address) = source {
                context.record_event(None, Code::FromAddress.with([address]));
            }
            admissions.extend(limiter.drain(&case, context.next_user(), 0).await);
        }
    }
    context.client.connect_from(None);
    let events = context.finish(&mut case).await?;

    let never_admitted = admissions.iter().filter(|count| **count == 0).count();
    let exceed_one_quota =
        || Bound::between_edges(&limiter.quota).excess(&events.requests, 0).is_some();
    let share_quota = if never_admitted > SAMPLES / 2 {
        Some(true)
    } else if admissions.len() == SAMPLES && exceed_one_quota() {
        Some(false)
    } else {
        // A quota that refills as fast as it is used admits everyone, shared or not.
        None
    };
    Ok(Followers { share_quota, events })
}

/// Whether a limited user is admitted again each time that their counter expires.
async fn expiry_restores_quota(limiter: &Limiter<'_, '_>) -> Result<bool> {
    let case = limiter.context.new_case(1, 0).await?;
    let user = limiter.context.next_user();
    limiter.drain(&case, user, 0).await;

    let admissions_min = limiter.quota.burst.min(2) as usize;
    for _ in 0..SAMPLES {
        // A key without a TTL may hold the settings of the limiter, so it must stay.
        let keys = limiter.counter_keys(&case, user).await?;
        if keys.is_empty() || keys.iter().any(|state| state.ttl.is_none()) {
            return Ok(false);
        }

        limiter.expire(&keys).await?;
        let admissions = limiter.drain(&case, user, 0).await;
        if admissions.is_none_or(|admissions| admissions < admissions_min) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Measures the burst: a user sends requests to each instance in turn, until it limits them.
async fn drain_instances_in_turn(limiter: &Limiter<'_, '_>) -> Result<RepeatedCase> {
    let drain_each = async |case: &Case, user| {
        for instance in 0..limiter.context.instance_count() {
            limiter.drain(case, user, instance).await;
        }
        Ok(())
    };

    // The real algorithm may have window edges, even if the declared one has none.
    let with_edges = Limiter { quota: limiter.quota.with_edges(), ..*limiter };
    with_edges.repeat(SAMPLES, drain_each).await
}

/// What the commands of one user's requests show.
#[derive(Default)]
struct TracedUser {
    traces: Vec<Trace>,
    /// The value of the variable `user`.
    user: String,
    counter: Option<Counter>,
    server: Option<BackendKind>,
}

/// Traces a user's first requests, and then a limited one, whose commands are all the limiter's.
async fn trace_user(limiter: &Limiter<'_, '_>) -> Result<TracedUser> {
    let context = limiter.context;
    if context.instances().is_empty() {
        return Ok(TracedUser::default());
    }

    let UserCase { case, user } = limiter.begin_case().await?;
    let item = case.record.first_item;
    let mut traces = Vec::new();
    for _ in 0..TRACED_REQUESTS {
        context.send(&case, 0, user).await;
        let recording = context.wire.end_recording();
        traces.push(Trace::new(recording, item, |key| display_name(context, key)));
        context.wire.start_recording();
    }

    limiter.drain(&case, user, context.next_instance(0)).await;
    let keys = limiter.counter_keys(&case, user).await?;
    let counter = limiter.counter(&keys, &case, user);

    let commands = limiter.commands_of_next_request(&case, user).await;
    let server = match commands.iter().rfind(|sent| sent.shape.verb != Verb::Other) {
        Some(last_command) => Some(last_command.shape.backend),
        // An instance may remember that a user is limited, and send no command.
        None => traces[0].changes().next().map(|change| change.shape.backend),
    };

    let user = context.client.briefing.users.shown(user);
    Ok(TracedUser { traces, user, counter, server })
}

/// Names a key that a request after the first of `traces` changes twice with the same command.
fn twice_changed_key(context: &AuditContext<'_>, traces: &[Trace]) -> Option<String> {
    let after_first_request = traces.iter().skip(1);
    let repeated_change = after_first_request
        .flat_map(|trace| &trace.recording.sent)
        .filter(|sent| sent.shape.is_change() && !sent.key.name.is_empty())
        .duplicates_by(|sent| (&sent.shape, &sent.key))
        .next()?;
    Some(display_name(context, &repeated_change.key))
}

/// Whether the counter of a later user gets about the same `ttl`.
async fn later_counter_has_ttl(limiter: &Limiter<'_, '_>, ttl: Duration) -> Result<bool> {
    let later_ttl = trace_user(limiter).await?.counter.and_then(|counter| counter.ttl);
    Ok(later_ttl.is_some_and(|later_ttl| later_ttl.abs_diff(ttl) < SUBSTITUTE_WINDOW))
}

fn infer_refill(watch: &RefillWatch, declared: &Quota) -> Result<Option<Refill>> {
    let unix_now_ns = u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_nanos())?;
    let unix_offset = unix_now_ns.saturating_sub(Moment::now().0);

    let requests_by_user = watch.eager_users.iter().map(|events| &events.requests[..]);
    Ok(Refill::of(requests_by_user, declared.limit, declared.window_ns, unix_offset))
}
