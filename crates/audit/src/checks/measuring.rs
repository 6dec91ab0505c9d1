//! Finds out the traits of a lock in a driver, before its checks. Nothing here is a finding: a step
//! that goes wrong leaves the trait unset, and a check then meets the same trouble.

use std::ops::RangeInclusive;
use std::time::Duration;

use agents::agent::directed::protocol::Answer;
use results::audit::impact::Trigger;
use strategies::clock::Moment;
use text::audit::Code;

use crate::checks::check::Script;
use crate::checks::steps::{LEASE_SLACK, ms};
use crate::rig::Rig;
use crate::rig::actor::{Actor, LEAST_TIMEOUT, SETTLE};
use crate::rig::ask::{Ask, Expiry};
use crate::rig::stop::{Checked, Harm, Stop};
use crate::rig::traits::{ConstantLease, Traits, WAITABLE, ZeroTimeout};

/// The measurements in order. Each relies on those before it. `A` and `B` acquire equally often in
/// them, so that the first check still finds an owner that is only a counter.
pub(crate) const MEASUREMENTS: [Script; 4] = [
    |rig| Box::pin(zero_timeout(rig)),
    |rig| Box::pin(fixed_lease(rig)),
    |rig| Box::pin(renewed_lease(rig)),
    |rig| Box::pin(watchdog(rig)),
];

const SECOND: Duration = Duration::from_secs(1);
/// What may stand for a timeout of 0. Some locks round theirs down to seconds.
const SUBSTITUTES: [Duration; 2] = [LEAST_TIMEOUT, SECOND];
/// How long after its timeout a single attempt has returned.
const ATTEMPT_WITHIN: Duration = Duration::from_secs(2);
/// How often a timeout is tried. One of 0 may race with the first reply, and usually win.
pub(super) const ATTEMPTS: usize = 12;

/// Two leases that no margin, rounding or stall of the machine makes alike.
const LEASES: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(40)];
/// Two such timeouts.
const TIMEOUTS: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(19)];
/// TTLs count as the same within this, which allows for a random part.
const TTL_TOLERANCE: Duration = Duration::from_millis(500);

/// The bounds of the length of a lease.
type Length = RangeInclusive<Duration>;

fn update(rig: &Rig<'_>, change: impl FnOnce(&mut Traits)) {
    let mut traits = rig.subject.traits.get();
    change(&mut traits);
    rig.subject.traits.set(traits);
}

async fn zero_timeout(rig: &Rig<'_>) -> Checked {
    // A stall of the machine cannot deny a free key. A second try rules it out for the rest.
    let mut flaw = single_attempt(rig, Duration::ZERO).await?;
    if flaw.as_ref().is_some_and(|answer| *answer != Answer::Denied) {
        flaw = single_attempt(rig, Duration::ZERO).await?;
    }
    let Some(flaw) = flaw else { return Ok(()) };

    for substitute in SUBSTITUTES {
        if single_attempt(rig, substitute).await?.is_none() {
            let zero = ZeroTimeout { substitute, makes_no_attempt: flaw == Answer::Denied };
            update(rig, |traits| traits.zero_timeout = Some(zero));
            break;
        }
    }
    Ok(())
}

/// The answer by which an acquire with this `timeout` fails to get a free key, or to give up on a
/// held one.
async fn single_attempt(rig: &Rig<'_>, timeout: Duration) -> Checked<Option<Answer>> {
    let ask = Ask::LONG.waiting(timeout).answered_within(ATTEMPT_WITHIN);
    for swapped in [false, true].repeat(ATTEMPTS / 2) {
        let [a, b] = rig.case(Trigger::NoFault, Code::FreeKeyAtOnce).await?;
        let [holder, other] = if swapped { [b, a] } else { [a, b] };

        let free = holder.acquire_once(ask).await?.answer;
        if !matches!(free, Answer::Granted(_)) {
            return Ok(Some(free));
        }
        let held = other.acquire_once(ask).await?.answer;
        holder.release().await?;
        if held == Answer::Silent {
            return Ok(Some(held));
        }
    }
    Ok(None)
}

/// The TTL that the acquire `ask` of `holder` gives its key on Redis.
async fn ttl(holder: &Actor, ask: Ask) -> Checked<Option<Length>> {
    let reply = holder.acquire(ask).await?;
    let began = Moment::now();
    let left = holder.objects().lifetimes().await.and_then(|it| it.shortest);
    let left = left.filter(|_| holder.hold(ask, &reply).is_some());
    Ok(left
        .map(|left| left + began.since(reply.returned)..=left + Moment::now().since(reply.called)))
}

fn are_alike(one: &Length, other: &Length) -> bool {
    *one.start() <= *other.end() + TTL_TOLERANCE && *other.start() <= *one.end() + TTL_TOLERANCE
}

/// The TTL that both `asks` give a key, if it is the same. The journal then has the second.
async fn common_ttl(rig: &Rig<'_>, asks: [Ask; 2]) -> Checked<Option<Length>> {
    let [_, b] = rig.case(Trigger::NoFault, Code::Tried).await?;
    let first = ttl(&b, asks[0]).await?;
    let [a, _] = rig.case(Trigger::NoFault, Code::Tried).await?;
    let second = ttl(&a, asks[1]).await?;
    Ok(first.zip(second).filter(|(first, second)| are_alike(first, second)).map(|(_, it)| it))
}

/// The lease of this `length`, with its unit if `A` has sent it as an argument.
fn on_wire(rig: &Rig<'_>, length: &Length) -> ConstantLease {
    let possible = length.start().saturating_sub(SETTLE)..=*length.end() + SETTLE;
    let numbers = rig.journal.numbers("A");
    let sent = [ms(1), SECOND].into_iter().find_map(|unit| {
        let length =
            numbers.iter().map(|number| unit * *number).find(|it| possible.contains(it))?;
        Some(ConstantLease { length, unit: Some(unit) })
    });
    sent.unwrap_or(ConstantLease { length: in_tenths(*length.start()), unit: None })
}

/// Rounds `length` down to tenths of a second.
fn in_tenths(length: Duration) -> Duration {
    Duration::from_secs(length.as_secs()) + ms((length.subsec_millis() / 100 * 100).into())
}

async fn fixed_lease(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry != Expiry::Lease {
        return Ok(());
    }
    if !rig.subject.is_on_redis() {
        return by_waiting(rig).await;
    }

    let asks = LEASES.map(|lease| Ask::lease(lease).waiting(TIMEOUTS[0]));
    let Some(length) = common_ttl(rig, asks).await? else { return Ok(()) };
    let mut constant = on_wire(rig, &length);
    if common_ttl(rig, TIMEOUTS.map(|timeout| asks[1].waiting(timeout))).await?.is_none() {
        update(rig, |traits| traits.has_timeout_as_lease = true);
        return Ok(());
    }

    // The TTL may only remove a key whose value says when its lease ends.
    let limit = rig.short() + LEASE_SLACK;
    if constant.length > limit + SECOND && lasts(rig, rig.short(), limit).await?.is_some() {
        return Ok(());
    }

    update(rig, |traits| traits.constant_lease = Some(constant));
    if common_ttl(rig, asks).await?.is_some() {
        constant.unit = None;
        update(rig, |traits| traits.constant_lease = Some(constant));
    }
    Ok(())
}

/// How long at least a hold with this `lease` keeps another client out; `None` if that is beyond
/// `limit`. Its holder sends nothing meanwhile.
async fn lasts(rig: &Rig<'_>, lease: Duration, limit: Duration) -> Checked<Option<Duration>> {
    let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
    let hold = a.take(Ask::lease(lease)).await?;
    a.silence();
    if b.poll(Ask::LONG, hold.returned + limit).await?.is_err() {
        return Ok(None);
    }

    let attempts = b.attempts();
    let denied = attempts.iter().rfind(|attempt| attempt.hold.is_none());
    Ok(Some(denied.map_or(Duration::ZERO, |attempt| attempt.called.since(hold.returned))))
}

/// Finds a constant lease on a server whose TTLs the audit cannot read.
async fn by_waiting(rig: &Rig<'_>) -> Checked {
    let Some(short) = lasts(rig, SECOND, WAITABLE).await? else { return Ok(()) };
    if short <= SECOND + LEASE_SLACK {
        return Ok(());
    }

    let longer = lasts(rig, LEASES[1], short + SECOND).await?;
    if let Some(longer) = longer {
        let constant = ConstantLease { length: in_tenths(short.min(longer)), unit: None };
        update(rig, |traits| traits.constant_lease = Some(constant));
    }
    Ok(())
}

async fn renewed_lease(rig: &Rig<'_>) -> Checked {
    // With such an option, the rig sets the renewed lease of each client itself.
    let has_option = rig.subject.cell.strategy.session_option().is_some();
    if !rig.subject.renews_lease() || !rig.subject.is_on_redis() || has_option {
        return Ok(());
    }

    let asks = LEASES.map(|lease| Ask::renewed(lease).waiting(TIMEOUTS[0]));
    if let Some(length) = common_ttl(rig, asks).await? {
        let constant = on_wire(rig, &length).length;
        update(rig, |traits| traits.constant_renewed_lease = Some(constant));
    }
    Ok(())
}

async fn watchdog(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry != Expiry::Lease || rig.subject.traits.get().constant_lease.is_some() {
        return Ok(());
    }

    let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
    let hold = a.take(Ask::lease(rig.short())).await?;
    let limit = rig.short() + LEASE_SLACK;
    let has_ended = b.poll(Ask::LONG, hold.returned + limit).await?.is_ok();
    if has_ended || rig.journal.requests("A", hold.returned + SETTLE).is_empty() {
        return Ok(());
    }

    a.silence();
    if b.poll(Ask::LONG, Moment::now() + WAITABLE).await?.is_ok() {
        update(rig, |traits| traits.always_renews = true);
    }
    Ok(())
}

/// Shows the defect of a lock that was measured to take its timeout for its lease.
pub(super) async fn takes_its_lease(rig: &Rig<'_>) -> Checked {
    if !rig.subject.traits.get().has_timeout_as_lease {
        return Ok(());
    }

    let lease = LEASES[1];
    let requested = Code::LeaseRequested.with([lease.as_millis()]);
    let [a, b] = rig.case(Trigger::NoFault, requested.clone()).await?;
    let Some(length) = ttl(&a, Ask::lease(lease).waiting(TIMEOUTS[0])).await? else {
        return Err(Stop::undecided(Code::FreeKeyDenied.with([a.name()])));
    };
    a.show_state().await;

    let followed = Code::LeaseFollowsTimeout.with([on_wire(rig, &length).length.as_millis()]);
    let hold = a.attempts()[0].hold.clone();
    let polled = b.poll(Ask::LONG, Moment::now() + WAITABLE.min(*length.end())).await?;
    let Some((hold, next)) = hold.zip(polled.ok()) else {
        return Err(Stop::defect(Harm::Contract, followed));
    };
    rig.describe_with(Trigger::NoFault, vec![requested, followed]);
    Err(hold.overlap(&b.name(), next.returned))
}
