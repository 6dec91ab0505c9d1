//! The checks that hold nothing back.

use anyhow::Result;
use futures_util::future::join_all;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::Code;
use results::history::event::Outcome as Reply;
use results::internal::http::{Anomaly, HttpRequest, races};

use crate::audit::application::ending::{Ending, Failure, Need};
use crate::audit::application::pairs;
use crate::audit::application::profile::Profile;
use crate::audit::application::races::cases::Buyers;
use crate::audit::application::races::causes::{existing_guard, explain};
use crate::audit::application::races::verdict::{imbalance, violation, without_race};
use crate::audit::application::stage::{Case, Stage, wanted};

const ITEMS: u32 = 20;
const STOCK: u32 = 2;
const AT_ONCE: usize = 8;

/// The most rounds of buyers for one item. A lock that does not wait sells one unit in each.
const ROUNDS: u32 = 5;

/// The result of a `case` in which buyers simply came at once.
/// `contended` gives the items that could have shown a violation.
async fn judge(
    stage: &Stage<'_>,
    profile: Option<&Profile>,
    mut case: Case,
    contended: impl FnOnce(&Case, &[HttpRequest]) -> usize,
    situation: Code,
) -> Result<Ending> {
    let mut events = stage.close(&mut case).await?;
    events.recording = events.recording.without_traffic();
    if let Some((anomaly, what)) = violation(&case, &events) {
        let causes = profile
            .into_iter()
            .filter(|profile| profile.untraceable().is_none())
            .flat_map(|profile| {
                explain(profile, anomaly).into_iter().chain(existing_guard(profile, anomaly))
            });
        let single = profile.map(|profile| profile.next.recording.clone()).unwrap_or_default();
        let pairing = profile.and_then(|profile| Some(profile.pairing.as_ref()?.description()));
        let raced = events
            .fail(Failure::Defect, vec![situation.into()])
            .and(pairing)
            .and([what])
            .and(causes);
        return Ok(without_race(stage, anomaly, &events)
            .await?
            .unwrap_or(raced.with_timeline(&single)));
    }
    if let Some(what) = imbalance(&case, &events) {
        return Ok(events.fail(Failure::Inconclusive, vec![situation.into(), what]));
    }
    let tested = contended(&case, &events.requests);
    let proof = events.prove(
        [situation.into(), Code::ItemsContended.with([tested])],
        [Need::Overlap, Need::Reply(Reply::Granted)],
    );
    Ok(Ending::pass_or(proof.filter(|_| tested > 0), Code::NeverContended))
}

/// Counts the items of a sale that could have shown the `sought` anomaly.
fn exposed_to(sought: Anomaly) -> impl FnOnce(&Case, &[HttpRequest]) -> usize {
    move |case, requests| {
        let balances = case.record.balances(requests);
        balances.iter().filter(|balance| balance.opportunities(sought) > 0).count()
    }
}

/// Sends both requests of each of `pairs` several times at once. Each pair must race on some item.
async fn in_pairs(stage: &Stage<'_>, pairs: &[Profile], is_one_user: bool) -> Result<Ending> {
    let own = pairs.iter().filter_map(|pair| Some((pair, pair.pairing.as_ref()?)));
    let own = own.filter(|(_, pairing)| pairing.is_one_user == is_one_user).collect_vec();
    let situation = if is_one_user { Code::SameBuyerAtOnce } else { Code::BuyersAtOnce };
    let mut passes = Vec::new();
    for (pair, pairing) in &own {
        for _ in 0..(ITEMS as usize / own.len()).max(ROUNDS as usize) {
            let user = is_one_user.then(|| stage.buyer());
            let mut case = stage.item_after(0, &pairing.earlier, user).await?;
            let request = |number: usize| {
                wanted(
                    pairing.calls[number % 2],
                    number % stage.count(),
                    user.unwrap_or_else(|| stage.buyer()),
                )
            };
            let requests = (0..AT_ONCE).map(request).collect_vec();
            stage.prepare_ahead(&mut case, &requests).await;
            join_all(requests.iter().map(|request| stage.ask_for(&case, *request))).await;
            stage.end_preparation(&mut case);
            let so_far = |_: &Case, requests: &[HttpRequest]| {
                races(requests).next().map_or(0, |_| passes.len() + 1)
            };
            let ending = judge(stage, Some(pair), case, so_far, situation).await?;
            match ending.outcome() {
                Outcome::Pass => passes.push((pairing.calls, ending)),
                _ if ending.says(&[Code::NeverContended]) => {}
                _ => return Ok(ending),
            }
        }
    }
    let have_all =
        own.iter().all(|(_, pairing)| passes.iter().any(|(calls, _)| *calls == pairing.calls));
    Ok(passes
        .pop()
        .filter(|_| have_all)
        .map_or_else(|| Ending::inconclusive(Code::NeverContended), |(_, pass)| pass))
}

pub(super) async fn contention(stage: &Stage<'_>, profile: Option<&Profile>) -> Result<Ending> {
    match (stage.client.workload.terms.mix(), profile) {
        (Some(_), Some(profile)) => return in_pairs(stage, &profile.pairs, false).await,
        (Some(mix), None) => {
            return in_pairs(stage, &pairs::find(stage, mix, false).await?, false).await;
        }
        (None, _) => {}
    }
    let Buyers { stock, .. } = Buyers::two(&stage.client.workload.terms, STOCK);
    let case = stage.offer(ITEMS, stock).await?;
    for item in 0..ITEMS {
        let mut sold = 0;
        for _ in 0..ROUNDS {
            let buy = |number| {
                stage.ask_for(
                    &case,
                    HttpRequest { item, ..wanted(0, number % stage.count(), stage.buyer()) },
                )
            };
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
    judge(stage, profile, case, exposed_to(Anomaly::Oversell), Code::BuyersAtOnce).await
}

/// For an application whose commands cannot be held back.
pub(super) async fn repeated_buyers(stage: &Stage<'_>) -> Result<Ending> {
    let terms = &stage.client.workload.terms;
    match terms.mix() {
        Some(_) if !stage.client.workload.names_user() => {
            return Ok(Ending::not_applicable(Code::NamesNoUser));
        }
        Some(mix) => return in_pairs(stage, &pairs::find(stage, mix, true).await?, true).await,
        None => {}
    }
    let Some(limit) = terms.per_user() else {
        return Ok(Ending::not_applicable(Code::NoLimitPerUser));
    };
    let case = stage.offer(ITEMS, Buyers::same(terms).stock).await?;
    for item in 0..ITEMS {
        let buyer = stage.buyer();
        let buy = |number| {
            stage.ask_for(&case, HttpRequest { item, ..wanted(0, number % stage.count(), buyer) })
        };
        join_all((0..=limit as usize).map(buy)).await;
    }
    judge(stage, None, case, exposed_to(Anomaly::DuplicateOrder), Code::SameBuyerAtOnce).await
}
