//! The checks that only send many requests at once. They hold nothing back, so they also work
//! without proxies.

use anyhow::Result;
use futures_util::future::join_all;
use history::event::Outcome as Reply;
use history::http::invariants::races;
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use results::http::balance::{Anomaly, balances};
use text::audit::Code;

use crate::application::case::{Case, new_request};
use crate::application::check_result::{CheckResult, Events, Evidence, Failure};
use crate::application::context::AuditContext;
use crate::application::profile::{Pairing, Profile};
use crate::application::races::cases::Setup;
use crate::application::races::causes::{existing_guard, explain};
use crate::application::races::merged_calls::MergedCalls;
use crate::application::races::pairs;
use crate::application::races::server_errors::RacedError;
use crate::application::races::violations::{
    Violation, find_imbalance, find_violation, reproduce_without_race,
};

/// The number of items that a check uses. Pairs of named requests share them.
const ITEMS: u32 = 20;

/// The fewest items for each pair of named requests.
const ITEMS_PER_PAIR_MIN: usize = 5;

/// The stock of each item of a sale.
const STOCK: u32 = 2;

/// The number of requests that are sent at once.
const CONCURRENCY: usize = 8;

/// The most rounds of buyers for one item. A lock that does not wait sells only one unit in each.
const ROUNDS_MAX: u32 = 5;

/// `race.contention`: different users send requests for one item at once.
pub(super) async fn many_users(
    context: &AuditContext<'_>,
    profile: Option<&Profile>,
    merged_calls: &MergedCalls,
) -> Result<CheckResult> {
    let Some(mix) = context.client.workload.terms.mix() else {
        return many_buyers(context, profile).await;
    };

    if let Some(profile) = profile {
        return contend_in_pairs(context, &profile.pairs, merged_calls, false).await;
    }
    let pairs = pairs::find(context, mix, merged_calls, false).await?;
    contend_in_pairs(context, &pairs, merged_calls, false).await
}

/// `race.same-buyer` without proxies: one user sends several requests for one item at once.
pub(super) async fn one_user(
    context: &AuditContext<'_>,
    merged_calls: &MergedCalls,
) -> Result<CheckResult> {
    let Some(mix) = context.client.workload.terms.mix() else {
        return one_buyer(context).await;
    };

    if !context.client.workload.names_user() {
        return Ok(CheckResult::not_applicable(Code::NamesNoUser));
    }
    let pairs = pairs::find(context, mix, merged_calls, true).await?;
    contend_in_pairs(context, &pairs, merged_calls, true).await
}

/// Sells out each item with rounds of concurrent buyers.
async fn many_buyers(context: &AuditContext<'_>, profile: Option<&Profile>) -> Result<CheckResult> {
    let stock = Setup::two_buyers(&context.client.workload.terms, STOCK).stock;
    let case = context.new_case(ITEMS, stock).await?;

    for item in 0..ITEMS {
        let mut sold = 0;
        for _ in 0..ROUNDS_MAX {
            sold += buy_at_once(context, &case, item, CONCURRENCY, || context.next_user()).await;
            if sold >= stock as usize {
                break;
            }
        }
    }

    judge(context, profile, case, items_exposed_to(Anomaly::Oversell), Code::BuyersAtOnce).await
}

/// For each item, lets one buyer send one purchase more than their limit, all at once.
async fn one_buyer(context: &AuditContext<'_>) -> Result<CheckResult> {
    let terms = &context.client.workload.terms;
    let Some(limit) = terms.per_user() else {
        return Ok(CheckResult::not_applicable(Code::NoLimitPerUser));
    };

    let case = context.new_case(ITEMS, Setup::one_buyer(terms).stock).await?;
    for item in 0..ITEMS {
        let buyer = context.next_user();
        buy_at_once(context, &case, item, limit as usize + 1, || buyer).await;
    }

    let count_tested = items_exposed_to(Anomaly::DuplicateOrder);
    judge(context, None, case, count_tested, Code::SameBuyerAtOnce).await
}

/// Sends `count` purchases of `item` at once, spread over the instances. Returns how many succeed.
async fn buy_at_once(
    context: &AuditContext<'_>,
    case: &Case,
    item: u32,
    count: usize,
    next_buyer: impl Fn() -> u32,
) -> usize {
    let purchases = (0..count).map(|index| {
        let request = new_request(0, index % context.instance_count(), next_buyer());
        context.send_request(case, HttpRequest { item, ..request })
    });
    join_all(purchases).await.iter().filter(|response| response.succeeded()).count()
}

/// Returns a function that counts the items of a sale that could have shown `anomaly`.
fn items_exposed_to(anomaly: Anomaly) -> impl FnOnce(&Case, &[HttpRequest]) -> usize {
    move |case, requests| {
        let balances = balances(&case.record, requests);
        balances.iter().filter(|balance| balance.opportunities(anomaly) > 0).count()
    }
}

/// Tests those of the `pairs` that come from one user, or those that do not, each on several items.
/// For a pass, every two calls must really have raced on some item.
async fn contend_in_pairs(
    context: &AuditContext<'_>,
    pairs: &[Profile],
    merged_calls: &MergedCalls,
    is_one_user: bool,
) -> Result<CheckResult> {
    let situation = if is_one_user { Code::SameBuyerAtOnce } else { Code::BuyersAtOnce };
    let selected = pairs
        .iter()
        .filter_map(|profile| Some((profile, profile.pairing.as_ref()?)))
        .filter(|(_, pairing)| pairing.is_one_user == is_one_user)
        .collect_vec();

    // The calls of each item that has passed.
    let mut raced_calls = Vec::new();
    let mut last_pass = None;
    let mut failures = Vec::new();
    for &(profile, pairing) in &selected {
        let items = (ITEMS as usize / selected.len()).max(ITEMS_PER_PAIR_MIN);
        for _ in 0..items {
            let case = send_pair_at_once(context, pairing, merged_calls).await?;

            // Only the last pass is reported, so each counts the earlier items too.
            let count_tested = |_: &Case, requests: &[HttpRequest]| {
                let has_raced = races(requests).next().is_some();
                if has_raced { raced_calls.len() + 1 } else { 0 }
            };
            let result = judge(context, Some(profile), case, count_tested, situation).await?;

            if result.outcome() == Outcome::Pass {
                raced_calls.push(pairing.calls);
                last_pass = Some(result);
            } else if result.is_mild_defect() {
                failures.push(result);
            } else if !result.mentions(Code::NeverContended) {
                // Another pair may have another cause.
                failures.push(result);
                break;
            }
        }
    }
    if let Some(worst) = CheckResult::worst_of(failures) {
        return Ok(worst);
    }

    let have_all_raced = selected.iter().all(|(_, pairing)| raced_calls.contains(&pairing.calls));
    Ok(match last_pass {
        Some(pass) if have_all_raced => pass,
        _ => CheckResult::inconclusive(Code::NeverContended),
    })
}

/// Brings a new item into the state of `pairing`, and sends both its calls several times at once.
async fn send_pair_at_once(
    context: &AuditContext<'_>,
    pairing: &Pairing,
    merged_calls: &MergedCalls,
) -> Result<Case> {
    let only_user = pairing.is_one_user.then(|| context.next_user());
    let mut case = context.new_case_after(0, &pairing.earlier_calls, only_user).await?;

    let mut requests = Vec::new();
    for index in 0..CONCURRENCY {
        let user = only_user.unwrap_or_else(|| context.next_user());
        requests.push(new_request(
            pairing.calls[index % 2],
            index % context.instance_count(),
            user,
        ));
    }

    context.prepare_ahead(&mut case, &requests).await;
    join_all(requests.iter().map(|request| context.send_request(&case, *request))).await;
    merged_calls.end_preparation(context, &mut case);
    Ok(case)
}

/// Finishes `case` and judges it. `count_tested` gives the number of items that could have shown a
/// violation, and a pass needs at least one.
async fn judge(
    context: &AuditContext<'_>,
    profile: Option<&Profile>,
    mut case: Case,
    count_tested: impl FnOnce(&Case, &[HttpRequest]) -> usize,
    situation: Code,
) -> Result<CheckResult> {
    let mut events = context.finish(&mut case).await?;
    events.recording = events.recording.without_traffic();

    if let Some(violation) = find_violation(&case.record, &events, None) {
        let sequential = reproduce_without_race(context, violation.anomaly, &events).await?;
        return Ok(
            sequential.unwrap_or_else(|| race_defect(profile, &events, violation, situation))
        );
    }
    if let Some(imbalance) = find_imbalance(&case.record, &events) {
        return Ok(events.fail(Failure::Inconclusive, vec![situation.into(), imbalance]));
    }

    // With proxies, the checks that hold a command back find the same without relying on chance.
    if context.instances().is_empty()
        && let Some(error) = RacedError::first(&case, |_| true)
        && let Some(description) = error.unless_sequential(context).await?
    {
        let messages = vec![situation.into(), description];
        return Ok(events.fail(Failure::Defect(Consequence::Contract), messages));
    }

    let tested_items = count_tested(&case, &events.requests);
    if tested_items == 0 {
        return Ok(CheckResult::inconclusive(Code::NeverContended));
    }
    let proof = events.prove(
        [situation.into(), Code::ItemsContended.with([tested_items])],
        [Evidence::Overlap, Evidence::Reply(Reply::Granted)],
    );
    Ok(CheckResult::pass_or(proof, Code::NeverContended))
}

/// The defect of a `violation` that needs concurrency. Its timeline is that of a single request,
/// because the commands of many cannot be told apart.
fn race_defect(
    profile: Option<&Profile>,
    events: &Events,
    violation: Violation,
    situation: Code,
) -> CheckResult {
    let Violation { anomaly, description } = violation;

    let mut messages = vec![situation.into()];
    if let Some(pairing) = profile.and_then(|profile| profile.pairing.as_ref()) {
        messages.push(pairing.description());
    }
    messages.push(description);

    let defect = events.fail(Failure::Defect(Consequence::Unsafe), messages);
    let single_request = profile.map_or_default(|profile| profile.next.recording.clone());
    let defect = defect.with_timeline(&single_request);

    match profile.filter(|profile| profile.result_if_untraceable().is_none()) {
        Some(profile) => {
            defect.explained_by(explain(profile, anomaly), existing_guard(profile, anomaly))
        }
        None => defect,
    }
}
