//! The order of fencing tokens.

use std::time::Duration;

use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need};
use crate::checks::steps::{REQUESTS_MAX, each_request};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Expiry, Hold};
use crate::rig::stop::Checked;

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::TokensIncrease, &[Need::Tokens], |rig| Box::pin(increase(rig))),
    Check::new(PropertyId::TokensIdle, &[Need::Tokens], |rig| Box::pin(idle(rig))),
    Check::new(PropertyId::TokensRace, &[Need::Tokens], |rig| Box::pin(race(rig))).slow(),
];

/// Lets each of `clients` acquire and release in turn, and returns the last hold.
async fn in_turn(clients: &[&Actor], ask: Ask, mut earlier: Option<Hold>) -> Checked<Option<Hold>> {
    for client in clients {
        let hold = client.take(ask).await?;
        if let Some(earlier) = &earlier {
            hold.follows(earlier)?;
        }
        client.give_up().await?;
        earlier = Some(hold);
    }
    Ok(earlier)
}

async fn increase(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::NoFault, Code::TakeTurns).await?;
    in_turn(&[&a, &a, &a, &b, &a.sibling(), &c, &b], Ask::LONG, None).await?;
    if rig.subject.expiry != Expiry::Never {
        let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
        let stale = a.take(Ask::lease(rig.short())).await?;
        rig.succeed(&a, &b, Ask::LONG).await?.follows(&stale)?;
    }
    Ok(())
}

async fn idle(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::Idle).await?;
    let ask = Ask::lease(rig.short());
    let earlier = in_turn(&[&a], ask, None).await?;
    sleep(3 * rig.short()).await;
    rig.journal.note("", Code::Aged);
    a.objects().expire(|_| true).await;
    in_turn(&[&b], ask, earlier).await.map(drop)
}

async fn race(rig: &Rig<'_>) -> Checked {
    let expires = rig.subject.expiry == Expiry::Lease;
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b] = rig.case(Trigger::NoFault, Code::Interleaved.with([nth])).await?;
        // Yields the hold of `B`, if it gets one, and whether `A` had the lock before it.
        let overtaking = async {
            if let Some(hold) = b.hold(Ask::LONG, &b.acquire(Ask::LONG).await?) {
                return b.give_up().await.map(|_| Some((hold, false)));
            }
            // `A` has the lock already, so `B` is the later holder.
            let limit = if expires { rig.outlives(rig.short()) } else { Duration::ZERO };
            Ok(b.poll(Ask::LONG, Moment::now() + limit).await?.ok().map(|hold| (hold, true)))
        };

        let ask = Ask::lease(rig.short());
        let interrupted = a.interrupted((Effect::HoldRequest, nth), a.acquire(ask), overtaking);
        let Some((reply, other)) = interrupted.await? else { return Ok(false) };

        match a.hold(ask, &reply).zip(other) {
            Some((own, (other, true))) => other.follows(&own)?,
            Some((own, (other, false))) if own.returned > other.returned => own.follows(&other)?,
            _ => {}
        }
        Ok(true)
    })
    .await
}
