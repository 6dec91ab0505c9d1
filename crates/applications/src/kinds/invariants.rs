//! Named requests, after which some queries must return no row.

use std::iter::repeat_n;

use anyhow::Result;
use async_trait::async_trait;
use history::event::Outcome;
use history::http::record::{HttpRecord, Log};
use history::http::request::{HttpRequest, ITEMS_MAX};
use itertools::{Itertools as _, iproduct};
use text::message::text;
use workloads::http::HttpWorkload;
use workloads::http::invariant::Invariant;
use workloads::http::terms::Mix;

use crate::client::{AppClient, Response, issued_items};
use crate::data::{Data, Source};
use crate::kind::Kind;
use crate::kinds::settling::{End, Reading, Settled};
use crate::kinds::{contender, settling};
use crate::never::{Digests, Inspection};
use crate::supply::{Demand, Supply};
use crate::visit::{USERS, Visit};

/// With more calls than this, not every order is tried, but only each ordered pair at the front.
const PERMUTED_MAX: usize = 4;

pub(super) struct Invariants<'a> {
    pub(super) workload: &'a HttpWorkload,
    pub(super) mix: &'a Mix,
}

/// The requests that the probe sends for one item.
struct ItemPlan {
    calls: Vec<u8>,
    /// Whether all of them come from the same user.
    is_one_user: bool,
}

/// Sequences of calls, each for one item: every order of the calls twice over, and every call
/// repeated up to its limit before the others.
pub fn sequences(mix: &Mix) -> impl Iterator<Item = Vec<u8>> {
    let completed = |start: Vec<u8>| {
        start.iter().copied().chain(mix.calls().filter(|call| !start.contains(call))).collect_vec()
    };

    let permuted = if mix.names.len() > PERMUTED_MAX { 2 } else { mix.names.len() };
    let orders = mix.calls().permutations(permuted).map(move |start| completed(start).repeat(2));
    orders.chain(
        mix.calls().map(move |call| completed(repeat_n(call, mix.per_item as usize).collect())),
    )
}

/// The values to try for "all requests for an item come from one user". `true` is among them only
/// if requests differ between users.
pub fn user_modes(workload: &HttpWorkload) -> &'static [bool] {
    if workload.names_user() { &[false, true] } else { &[false] }
}

#[async_trait(?Send)]
impl Kind for Invariants<'_> {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    fn supply(&self, demand: Demand) -> Supply {
        let batch = self.mix.batch();
        let items = batch.len() as u32;
        let requests = batch.iter().sum::<u32>();

        let batches = (demand.most_requests() / f64::from(requests)) as u32;
        let batches = batches.saturating_add(demand.threads + 1).min(ITEMS_MAX / items);
        Supply {
            items: batches * items,
            users: u64::from(batches) * u64::from(requests),
            ..Supply::default()
        }
    }

    fn logged_supply(&self, requests: &[u32]) -> Supply {
        // A user has the index of a request or of an item, and some items may have no request.
        let supply = Supply::for_each(requests);
        Supply { users: supply.users.max(supply.items.into()), ..supply }
    }

    fn data(&self) -> Data {
        let statements = ["never", "each-item"]
            .into_iter()
            .flat_map(|option| self.workload.statements_of(option));
        Data { stock: Source::of(statements), ..Data::default() }
    }

    /// Sends every sequence, one request after another, to an item of its own. All sequences
    /// advance together, so that the data must settle only once in each round.
    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        let client = visit.client;
        let plans = iproduct!(sequences(self.mix), user_modes(self.workload))
            .map(|(calls, &is_one_user)| ItemPlan { calls, is_one_user })
            .collect_vec();
        visit.record = client.create_items(plans.len().try_into()?, 0).await?;

        // Each item starts with a request that was not sent, so that the queries cover it.
        let unsent =
            |item| HttpRequest { outcome: Outcome::Error, ..HttpRequest::new(item, 1, 0, 0) };
        let mut requests = (0..).take(plans.len()).map(unsent).collect_vec();
        let mut digests = vec![self.settle(client, &mut visit.record, &requests).await?];
        if let Some((_, what)) = visit.record.broken_invariant(&requests) {
            return Ok(Some(text!("invariant-probe-new-item", what)));
        }

        let rounds = plans.iter().map(|plan| plan.calls.len()).max().unwrap_or(0);
        for round in 0..rounds {
            if let Some(problem) = self.send_round(visit, &plans, round, &mut requests).await {
                return Ok(Some(problem));
            }

            requests.sort_by_key(|request| request.item);
            digests.push(self.settle(client, &mut visit.record, &requests).await?);
            if let Some((item, what)) = visit.record.broken_invariant(&requests) {
                visit.asked.retain(|asked| asked.request.item == item);
                return Ok(Some(text!("invariant-probe-in-sequence", what)));
            }
            if visit.record.error.is_some() {
                break;
            }
        }

        visit.asked.retain(|asked| asked.request.item == 0);
        Ok(visit.record.error.clone().or_else(|| self.cannot_fail(&requests, &digests)))
    }

    async fn run_beside_load(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        supply: &Supply,
    ) -> Result<()> {
        // Under load, an item with a single user has the user of the same index.
        contender::run(client, record, supply, |item, _| item).await
    }

    async fn observe(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        requests: &[HttpRequest],
    ) -> Result<()> {
        self.settle(client, record, requests).await.map(drop)
    }
}

impl Invariants<'_> {
    /// Sends each item the call that its plan has for this `round`, and adds it to `requests`.
    /// Stops at the first reply that does not fit the rules, and describes it.
    async fn send_round(
        &self,
        visit: &mut Visit<'_>,
        plans: &[ItemPlan],
        round: usize,
        requests: &mut Vec<HttpRequest>,
    ) -> Option<String> {
        let client = visit.client;
        for (item, plan) in (0..).zip(plans) {
            let Some(&call) = plan.calls.get(round) else { continue };
            let user_index = if plan.is_one_user { 0 } else { round as u64 % USERS };
            let user = client.briefing.users.number(visit.first_user + user_index);
            let wanted = HttpRequest { call, ..HttpRequest::new(item, user, visit.instance, 0) };

            let asked = client.ask(&visit.record, wanted).await;
            let problem = self.mismatch(&asked);
            requests.push(asked.request);
            visit.asked.push(asked);

            if problem.is_some() {
                visit.asked.retain(|asked| asked.request.item == item);
                return problem;
            }
        }
        None
    }

    /// Describes the problem if a step failed, or if the reply does not match exactly one option.
    fn mismatch(&self, Response { request, answer, .. }: &Response) -> Option<String> {
        let name = &self.mix.names[usize::from(request.call)];
        let count = answer.matched.len();
        match &answer.failed_step {
            Some(problem) => Some(problem.clone()),
            None if answer.reply.is_err() => Some(text!("app-probe-no-reply")),
            None => (count != 1).then(|| text!("invariant-probe-reply", name, count)),
        }
    }

    /// Says why no trial could find a violation, given the `requests` of a probe and the `digests`
    /// of its rounds.
    fn cannot_fail(&self, requests: &[HttpRequest], digests: &[Digests]) -> Option<String> {
        let Mix { names, never, per_item: count, .. } = self.mix;
        let was_done =
            |call| requests.iter().any(|request| request.call == call && request.succeeded());
        if let Some((_, name)) = self.mix.calls().zip(names).find(|(call, _)| !was_done(*call)) {
            return Some(text!("invariant-probe-never-done", name));
        }

        let is_constant = |index: &usize| digests.iter().map(|round| &round[*index]).all_equal();
        if let Some(index) = (0..never.len()).find(is_constant) {
            return Some(text!("invariant-probe-unwritten", name = never[index].name));
        }

        // The data still changed at the last request that the load sends for an item, so the load
        // would never reach the limit.
        let misses_limit = self.workload.rule_for(Outcome::Refused).is_some()
            && requests.iter().all(|request| request.outcome != Outcome::Refused)
            && digests[*count as usize - 1] != digests[*count as usize];
        (misses_limit && !never.iter().all(Invariant::uses_counts))
            .then(|| text!("invariant-probe-no-limit", count))
    }

    /// Waits for the data to settle after `requests`, saves the results of the queries in `record`,
    /// and returns the digests. If the queries find nothing, and all calls are known to write
    /// before they reply, two equal readings are enough.
    async fn settle(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        requests: &[HttpRequest],
    ) -> Result<Digests> {
        let mix = self.mix;
        let watch = &client.watch;
        let first_item = record.first_item;
        let by_item = requests.chunk_by(|one, next| one.item == next.item);
        let inspection = Inspection {
            mix,
            watch,
            redactor: &client.redactor,
            first_item,
            requests: by_item.map(|group| (first_item + u64::from(group[0].item), group)).collect(),
            issued: issued_items(),
        };

        // The first time that a call takes effect, wait for the whole of `settle` to learn whether
        // it writes after its reply.
        let mut has_new_call = false;
        for request in requests {
            if request.succeeded() || request.is_in_doubt() {
                has_new_call |= watch.watched.borrow_mut().insert(request.call);
            }
        }

        let items = inspection.requests.keys().copied().collect_vec();
        let mut digests = Digests::new();
        let mut results = Vec::new();
        let read = async || {
            let mut snapshot = client.stores.snapshot();
            let latest = watch.digests(&mut snapshot, &items).await?;
            if latest != digests {
                digests = latest;
                results.clear();
                return Ok(Reading { has_changed: true, is_final: false });
            }

            // The queries run once for each state of the data.
            for invariant in &mix.never[results.len()..] {
                results.push(inspection.result(&mut snapshot, invariant).await?);
            }
            let is_prompt = !has_new_call && !watch.is_queued.get();
            Ok(Reading {
                has_changed: false,
                is_final: is_prompt && results.iter().all(|result| result.rows.is_empty()),
            })
        };
        let Settled { lag_us, end } = settling::wait(mix.settle, requests, read).await?;

        if has_new_call && lag_us.is_some() {
            watch.is_queued.set(true);
        }
        let has_settled = end != End::KeptChanging;
        if let Log::Invariants(log) = &mut record.log {
            log.results = has_settled.then_some(results);
            log.lag_us = lag_us;
        }
        if !has_settled {
            record.error = Some(text!("invariant-unsettled"));
        }
        Ok(digests)
    }
}
