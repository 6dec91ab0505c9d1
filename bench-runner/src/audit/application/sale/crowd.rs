//! The checks that hold nothing back.

use anyhow::Result;
use futures_util::future::join_all;
use results::audit::message::Code;
use results::history::event::Outcome as Reply;
use results::internal::http::Anomaly;

use crate::audit::application::ending::{Ending, Failure, Need};
use crate::audit::application::profile::Profile;
use crate::audit::application::sale::cases::Buyers;
use crate::audit::application::sale::causes::{existing_guard, explain};
use crate::audit::application::sale::verdict::{imbalance, violation, without_race};
use crate::audit::application::stage::{Case, Stage};

const ITEMS: u32 = 20;
const STOCK: u32 = 2;
const AT_ONCE: usize = 8;

/// The most rounds of buyers for one item. A lock that does not wait sells one unit in each.
const ROUNDS: u32 = 5;

/// The result of a `case` in which buyers simply came at once, and could have caused the `sought` anomaly.
async fn judge(
    stage: &Stage<'_>,
    profile: Option<&Profile>,
    mut case: Case,
    sought: Anomaly,
    situation: Code,
) -> Result<Ending> {
    let mut events = stage.close(&mut case).await?;
    events.recording = events.recording.without_traffic();
    if let Some((anomaly, what)) = violation(&case, &events) {
        let causes = profile.into_iter().flat_map(|profile| {
            explain(profile, anomaly).into_iter().chain(existing_guard(profile, anomaly))
        });
        let single = profile.map(|profile| profile.next.recording.clone()).unwrap_or_default();
        let raced = events
            .fail(Failure::Defect, [situation.into(), what].into_iter().chain(causes).collect());
        return Ok(without_race(stage, anomaly).await?.unwrap_or(raced.with_timeline(&single)));
    }
    if let Some(what) = imbalance(&case, &events) {
        return Ok(events.fail(Failure::Inconclusive, vec![situation.into(), what]));
    }
    let tested = case
        .record
        .balances(&events.requests)
        .iter()
        .filter(|balance| balance.opportunities(sought) > 0)
        .count();
    let proof = events.prove(
        [situation.into(), Code::ItemsContended.with([tested])],
        [Need::Overlap, Need::Reply(Reply::Granted)],
    );
    Ok(Ending::pass_or(proof.filter(|_| tested > 0), Code::NeverContended))
}

pub(super) async fn contention(stage: &Stage<'_>, profile: Option<&Profile>) -> Result<Ending> {
    let Buyers { stock, .. } = Buyers::two(&stage.client.workload.terms, STOCK);
    let case = stage.offer(ITEMS, stock).await?;
    for item in 0..ITEMS {
        let mut sold = 0;
        for _ in 0..ROUNDS {
            let buy = |number| stage.ask_for(&case, item, number % stage.count(), stage.buyer());
            sold += join_all((0..AT_ONCE).map(buy))
                .await
                .iter()
                .filter(|asked| asked.succeeded())
                .count();
            if sold >= stock as usize {
                break;
            }
        }
    }
    judge(stage, profile, case, Anomaly::Oversell, Code::BuyersAtOnce).await
}

/// For an application whose commands cannot be held back.
pub(super) async fn repeated_buyers(stage: &Stage<'_>) -> Result<Ending> {
    let terms = &stage.client.workload.terms;
    let Some(limit) = terms.per_user() else {
        return Ok(Ending::not_applicable(Code::NoLimitPerUser));
    };
    let case = stage.offer(ITEMS, Buyers::same(terms).stock).await?;
    for item in 0..ITEMS {
        let buyer = stage.buyer();
        let buy = |number| stage.ask_for(&case, item, number % stage.count(), buyer);
        join_all((0..=limit as usize).map(buy)).await;
    }
    judge(stage, None, case, Anomaly::DuplicateOrder, Code::SameBuyerAtOnce).await
}
