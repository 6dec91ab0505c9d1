//! The checks that hold nothing back.

use anyhow::Result;
use futures_util::future::join_all;
use results::audit::Outcome;
use results::audit::message::Code;
use results::internal::http::Anomaly;
use traffic::proxy::tap::Effect;

use crate::application::commands::Verb;
use crate::application::wire::Recording;
use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::stage::{Closed, Ending, PAUSE, Stage, until};

const ITEMS: u32 = 20;
const STOCK: u32 = 2;
const AT_ONCE: usize = 8;

/// The most rounds of buyers for one item. A lock that does not wait sells one unit in each.
const ROUNDS: u32 = 5;

/// The result of a sale in which buyers simply came at once, and could have caused `anomaly`.
fn undirected(
    closed: &Closed,
    anomaly: Anomaly,
    situation: Code,
    anatomy: Option<&Anatomy>,
) -> Ending {
    let explain = |anomaly| anatomy.map(|it| it.explain(anomaly)).unwrap_or_default();
    let was_tested = closed.balances.iter().any(|it| it.opportunities(anomaly) > 0);
    let ending = if closed.violation.is_some() || was_tested {
        closed.ending(Outcome::Defect, situation.into(), explain)
    } else {
        Ending::of(Outcome::Inconclusive, Code::NeverContended.into())
    };
    // The commands of many requests cannot be told apart.
    ending.with_timeline(anatomy.map_or(&Recording::default(), |it| &it.next.recording))
}

pub(super) async fn contention(stage: &Stage<'_>, anatomy: Option<&Anatomy>) -> Result<Ending> {
    let sale = stage.offer(ITEMS, STOCK).await?;
    stage.wire.end_recording();
    for item in 0..ITEMS {
        let mut sold = 0;
        for _ in 0..ROUNDS {
            let buy = |number| stage.ask_for(&sale, item, number % stage.count(), stage.buyer());
            sold +=
                join_all((0..AT_ONCE).map(buy)).await.iter().filter(|it| it.succeeded()).count();
            if sold >= STOCK as usize {
                break;
            }
        }
    }
    Ok(undirected(&stage.close(sale).await?, Anomaly::Oversell, Code::BuyersAtOnce, anatomy))
}

/// For an application whose commands cannot be held back.
pub(super) async fn repeated_buyers(stage: &Stage<'_>) -> Result<Ending> {
    let Some(limit) = stage.front.workload.terms.per_user() else {
        return Ok(Ending::not_applicable(Code::NoLimitPerUser));
    };
    let sale = stage.offer(ITEMS, limit + STOCK).await?;
    for item in 0..ITEMS {
        let buyer = stage.buyer();
        let buy = |number| stage.ask_for(&sale, item, number % stage.count(), buyer);
        join_all((0..=limit as usize).map(buy)).await;
    }
    Ok(undirected(&stage.close(sale).await?, Anomaly::DuplicateOrder, Code::SameBuyerAtOnce, None))
}

/// Loses the reply to each command that makes a write visible. The buyer tries again, and another
/// one asks for what is left.
pub(super) async fn lost_commit(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let commits = anatomy.steps().into_iter().filter(|(verb, _)| *verb == Verb::Commit);
    let mut steps: Vec<_> = commits.map(|(_, step)| step).collect();
    steps.extend(anatomy.last_write().filter(|_| steps.is_empty()));
    let mut reached = false;
    for step in steps {
        let (sale, buyer) = (stage.offer(1, STOCK).await?, stage.buyer());
        stage.wire.set_trap(None, step, Effect::LoseReply);
        let is_sold = stage.ask(&sale, 0, buyer).await.succeeded();
        reached |= until(stage.front.workload.terms.settle(), || stage.wire.caught().pop())
            .await
            .is_some();
        tokio::time::sleep(PAUSE).await;
        stage.release();
        let again = Some(buyer).filter(|_| !is_sold);
        for buyer in again.into_iter().chain([stage.buyer(), stage.buyer()]) {
            stage.ask(&sale, stage.other(0), buyer).await;
        }
        let ending =
            stage
                .close(sale)
                .await?
                .ending(Outcome::Defect, Code::CommitReplyLost.into(), |_| Vec::new());
        if ending.outcome != Outcome::Pass {
            return stage.unless_stuck(ending).await;
        }
    }
    let unreached = Ending::unreached();
    stage.unless_stuck(if reached { Ending::PASS } else { unreached }).await
}
