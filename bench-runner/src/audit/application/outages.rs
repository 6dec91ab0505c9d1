//! The checks in which the lock's server, or an instance, fails during a purchase.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::{join, join_all};
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use traffic::proxy::condition::Condition;
use traffic::proxy::tap::Effect;

use crate::application::instance::name;
use crate::application::wire::Target;
use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::holder::{Hold, Holder};
use crate::audit::application::lock_state::shown;
use crate::audit::application::stage::{AMPLE_STOCK, Ending, Stage, reset, until};

/// How long the sale of an item may take to continue, once the lease of a dead holder has ended.
pub(super) const CONTINUES_WITHIN: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    /// The server does not answer.
    Slow,
    /// It resets every connection.
    Down,
}

/// Two buyers ask for the last unit while no instance reaches the lock's server. If both get as far
/// as their writes, those are delivered together.
pub(super) async fn unreachable(stage: &Stage<'_>, anatomy: &Anatomy, way: Way) -> Result<Ending> {
    let Some(server) = anatomy.lock_server() else {
        return Ok(Ending::not_applicable(Code::UsesNoServer));
    };
    let (condition, situation) = match way {
        Way::Slow => (Condition::default().silenced(), Code::ServerStalls),
        Way::Down => (reset(), Code::ServerResets),
    };
    let (sale, situation) = (stage.offer(1, 1).await?, situation.with([server.backend_name()]));
    stage.note(None, situation.clone());
    stage.set(server, &condition);
    let (both, replies) = ([0, stage.other(0)], Cell::new(0));
    let buying = both.map(async |instance| {
        stage.wire.set_trap(Some(instance), Target::Write, Effect::HoldRequest);
        stage.ask(&sale, instance, stage.buyer()).await;
        replies.set(replies.get() + 1);
    });
    let healing = async {
        let arrived = || stage.wire.caught().len() + replies.get() >= both.len();
        until(stage.front.workload.timeout(), || arrived().then_some(())).await;
        let unlocked = stage.wire.caught().len() == both.len();
        stage.note(None, Code::ServerIsBack.with([server.backend_name()]));
        stage.set(server, &Condition::default());
        stage.release();
        unlocked
    };
    let (_, unlocked) = Box::pin(join(join_all(buying), healing)).await;
    let cause = (unlocked && !anatomy.has_no_lock())
        .then(|| Code::WroteAfterError.with([server.backend_name()]));
    let ending =
        stage.close(sale).await?.ending(Outcome::Defect, situation, |_| Vec::from_iter(cause));
    stage.unless_stuck(ending).await
}

/// Why nothing followed the death of `holder`.
pub(super) fn blockage(stage: &Stage<'_>, holder: &Holder) -> (Outcome, Message) {
    match holder.locks.iter().find(|it| it.ttl.is_none() && !it.has_deadline) {
        Some(lock) => (Outcome::Defect, Code::LockWithoutTtl.with([shown(stage, &lock.key)])),
        None => (Outcome::Inconclusive, Code::LeaseMayBeLonger.into()),
    }
}

/// Kills the instance that is about to send the last write of a purchase, and starts it again.
pub(super) async fn crash(stage: &mut Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let (sale, step) =
        (stage.offer(1, AMPLE_STOCK).await?, anatomy.last_write().unwrap_or(Target::Write));
    let Some(holder) =
        (Hold { case: &sale, user: stage.buyer(), step }).kill(stage, anatomy).await?
    else {
        return Ok(Ending::unreached());
    };
    if !anatomy.has_no_lock() {
        holder.outlast(stage).await?;
    }
    let continued = stage.sells(&sale, stage.other(holder.instance), CONTINUES_WITHIN).await;
    // It may take up its queued orders again.
    stage.restart(holder.instance).await?;
    let (closed, situation) =
        (stage.close(sale).await?, Code::KilledAtWrite.with([name(holder.instance)]));
    if continued || closed.violation.is_some() {
        return Ok(closed.ending(Outcome::Defect, situation, |_| Vec::new()));
    }
    let (outcome, why) = blockage(stage, &holder);
    Ok(closed
        .with(outcome, vec![situation, Code::ItemStuck.with([CONTINUES_WITHIN.as_secs()]), why]))
}
