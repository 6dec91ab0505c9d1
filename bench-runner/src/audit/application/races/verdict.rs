//! Finds the violation of a case, and whether it needs concurrency at all.

use anyhow::Result;
use results::audit::message::{Code, Message};
use results::internal::http::{Anomaly, BROKEN_INVARIANT, Balance, HttpRequest};
use results::text::message::text;

use crate::audit::application::ending::{Ending, Events, Failure};
use crate::audit::application::races::cases::Buyers;
use crate::audit::application::stage::{Case, Stage, wanted};

/// The first violation in a `case` that has settled, with its description. A broken invariant is no
/// [`Anomaly`].
pub(super) fn violation(case: &Case, events: &Events) -> Option<(Option<Anomaly>, Message)> {
    if let Some((_, what)) = case.record.broken_invariant(&events.requests) {
        return Some((None, Code::Violated.with([BROKEN_INVARIANT, &what])));
    }
    let balances = case.record.balances(&events.requests);
    Anomaly::ALL.into_iter().find_map(|anomaly| {
        let balance = balances.iter().find(|balance| balance.proves(anomaly))?;
        Some((
            Some(anomaly),
            Code::Violated.with([anomaly.name(), &balance.describe(anomaly, &case.record)]),
        ))
    })
}

/// What prevents a pass of `case`, although it is no violation.
pub(super) fn imbalance(case: &Case, events: &Events) -> Option<Message> {
    if let Some(error) = &case.record.error {
        return Some(Code::CheckFailed.with([error]));
    }
    let balances = case.record.balances(&events.requests);
    let is_unsettled =
        case.record.sale()?.unchanged_ms.is_none() && balances.iter().any(Balance::is_incomplete);
    let what = if is_unsettled {
        text!("sale-unsettled")
    } else {
        balances.iter().find_map(Balance::unexplained)?
    };
    Some(Code::Unbalanced.with([what]))
}

/// The defect, if requests that come one after another cause `anomaly` too. For an invariant, they are
/// those that have `raced`.
pub(super) async fn without_race(
    stage: &Stage<'_>,
    anomaly: Option<Anomaly>,
    raced: &Events,
) -> Result<Option<Ending>> {
    let terms = &stage.client.workload.terms;
    let buyers = if anomaly == Some(Anomaly::DuplicateOrder) {
        Buyers::same(terms)
    } else {
        Buyers::two(terms, 2)
    };
    let mut case = stage.offer(1, buyers.stock).await?;
    let same = stage.buyer();
    let count = if buyers.are_same { buyers.earlier.len() + 2 } else { buyers.stock as usize + 1 };
    let purchase =
        |instance| wanted(0, instance, if buyers.are_same { same } else { stage.buyer() });
    let again =
        |request: &HttpRequest| wanted(request.call, request.instance.into(), request.buyer);
    let requests: Vec<_> = match anomaly {
        Some(_) => (0..stage.count()).cycle().take(count).map(purchase).collect(),
        None => raced.requests.iter().map(again).collect(),
    };
    for request in requests {
        stage.settle(&mut case.clone()).await?;
        stage.ask_for(&case, request).await;
    }
    let events = stage.close(&mut case).await?;
    let same_anomaly = violation(&case, &events).filter(|(found, _)| *found == anomaly);
    Ok(same_anomaly
        .map(|(_, what)| events.fail(Failure::Defect, vec![Code::OneAfterAnother.into(), what])))
}
