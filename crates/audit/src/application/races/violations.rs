//! Finds the violation in the stored data of a case, and tests whether it needs concurrency at all.

use std::cell::RefCell;

use anyhow::Result;
use history::http::invariants::BROKEN_INVARIANT;
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use results::audit::impact::Consequence;
use results::http::balance::{Anomaly, Balance, balances};
use text::audit::{Code, Message};
use text::message::text;

use crate::application::case::new_request;
use crate::application::check_result::{CheckResult, Events, Failure};
use crate::application::context::AuditContext;
use crate::application::races::cases::Setup;

pub(super) struct Violation {
    /// The anomaly of a sale, or `None` for a broken invariant.
    pub(super) anomaly: Option<Anomaly>,
    pub(super) description: Message,
}

/// The first violation in the `record` of a case that has settled. Among several, it is the `preferred` one.
pub(super) fn find_violation(
    record: &HttpRecord,
    events: &Events,
    preferred: Option<Anomaly>,
) -> Option<Violation> {
    if let Some((_, details)) = record.broken_invariant(&events.requests) {
        let description = Code::Violated.with([BROKEN_INVARIANT, &details]);
        return Some(Violation { anomaly: None, description });
    }

    let balances = balances(record, &events.requests);
    preferred.into_iter().chain(Anomaly::ALL).find_map(|anomaly| {
        let balance = balances.iter().find(|balance| balance.proves(anomaly))?;
        let details = balance.describe(anomaly);
        let description = Code::Violated.with([anomaly.name(), &details]);
        Some(Violation { anomaly: Some(anomaly), description })
    })
}

/// What keeps a case from passing although it is no violation: data that could not be read, that
/// has not settled, or that no reply accounts for.
pub(super) fn find_imbalance(record: &HttpRecord, events: &Events) -> Option<Message> {
    if let Some(error) = &record.error {
        return Some(Code::CheckFailed.with([error]));
    }

    let balances = balances(record, &events.requests);
    let is_still_changing = record.sale()?.unchanged_ms.is_none();
    let details = if is_still_changing && balances.iter().any(Balance::is_incomplete) {
        text!("sale-unsettled")
    } else {
        balances.iter().find_map(Balance::unexplained)?.into()
    };
    Some(Code::Unbalanced.with([details]))
}

/// What [`reproduce_without_race`] has shown for each anomaly of a sale. Its requests are the same
/// after every race.
#[derive(Default)]
pub(super) struct SequentialSales(RefCell<Vec<(Anomaly, Option<CheckResult>)>>);

impl SequentialSales {
    /// Calls [`reproduce_without_race`], unless its result is known.
    pub(super) async fn reproduce(
        &self,
        context: &AuditContext<'_>,
        anomaly: Option<Anomaly>,
        race: &Events,
    ) -> Result<Option<CheckResult>> {
        if let Some((_, known)) = self.0.borrow().iter().find(|(it, _)| Some(*it) == anomaly) {
            return Ok(known.clone());
        }

        let defect = reproduce_without_race(context, anomaly, race).await?;
        if let Some(anomaly) = anomaly {
            self.0.borrow_mut().push((anomaly, defect.clone()));
        }
        Ok(defect)
    }
}

/// Returns the defect if requests that come one after another cause `anomaly` too. The application
/// then lacks a check, and no lock would help. For a broken invariant, the requests of the `race`
/// are sent again.
pub(super) async fn reproduce_without_race(
    context: &AuditContext<'_>,
    anomaly: Option<Anomaly>,
    race: &Events,
) -> Result<Option<CheckResult>> {
    let terms = &context.client.workload.terms;
    let setup = match anomaly {
        Some(Anomaly::DuplicateOrder) => Setup::one_buyer(terms),
        _ => Setup::two_buyers(terms, 2),
    };
    let mut case = context.new_case(1, setup.stock).await?;
    let user = context.next_user();

    let requests = match anomaly {
        Some(_) => one_purchase_too_many(context, &setup, user),
        None => race.requests.clone(),
    };

    let events = context.send_one_by_one(&mut case, &requests).await?;
    match find_violation(&case.record, &events, anomaly) {
        Some(violation) if violation.anomaly == anomaly => {
            let messages = vec![Code::OneAfterAnother.into(), violation.description];
            Ok(Some(events.fail(Failure::Defect(Consequence::Unsafe), messages).without_fault()))
        }
        _ => Ok(None),
    }
}

/// One purchase more than the limit of `buyer` allows if `setup` has one user, or else one more
/// than its stock allows. They go to the instances in turn.
fn one_purchase_too_many(
    context: &AuditContext<'_>,
    setup: &Setup,
    buyer: u32,
) -> Vec<HttpRequest> {
    let allowed =
        if setup.is_one_user { setup.earlier_calls.len() + 1 } else { setup.stock as usize };

    let instances = (0..context.instance_count()).cycle().take(allowed + 1);
    instances.map(|instance| new_request(0, instance, setup.rival_user(context, buyer))).collect()
}
