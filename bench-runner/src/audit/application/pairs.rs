//! Finds the states in which named requests can race, and traces each ordered pair in them.
//!
//! A request is tested where it first writes, and where it does so for the last time before its limit.
//! It is also tested after each other request that makes it send different commands.

use std::time::Duration;

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use results::text::message::text;
use traffic::proxy::tap::now_us;
use workloads::internal::Mix;

use crate::application::commands::Shape;
use crate::application::kinds::invariants::{sequences, user_modes};
use crate::application::wire::Recording;
use crate::audit::application::profile::{Pairing, Profile, background, confirmed};
use crate::audit::application::stage::{Case, Stage, wanted};
use crate::audit::application::trace::Trace;

/// The calls that an item has had.
type State = Vec<u8>;

/// A request that ran alone.
struct Traced {
    trace: Trace,
    latency: Duration,
    is_done: bool,
    /// Whether it has changed what an invariant reads.
    has_effect: bool,
}

impl Traced {
    /// One that only writes back what it has read can still undo the change of another.
    fn writes(&self) -> bool {
        self.has_effect || self.is_done && self.trace.shapes().any(Shape::is_critical)
    }

    fn changes(&self) -> Vec<Shape> {
        self.trace.changes().map(|step| step.shape).collect()
    }
}

struct Explorer<'a, 'b> {
    stage: &'a Stage<'b>,
    mix: &'a Mix,
    /// Sends all requests, if one user does.
    user: Option<u32>,
}

impl Explorer<'_, '_> {
    async fn send(&self, case: &mut Case, call: u8, instance: usize) -> Result<Traced> {
        let stage @ Stage { client, .. } = self.stage;
        let item = case.record.first_item;
        let digests = async || client.watch.digests(&mut client.stores.snapshot(), &[item]).await;
        let request = wanted(call, instance, self.user.unwrap_or_else(|| stage.buyer()));
        stage.prepare_ahead(case, &[request]).await;
        let before = digests().await?;
        let request = stage.ask_for(case, request).await.request;
        let replied = now_us();
        stage.end_preparation(case);
        let mut trace = confirmed(stage, stage.close(case).await?.recording, item).await?;
        // A key that stays marks the request as done, so the audit must not let it expire.
        trace.locks.retain(|lock| lock.released.is_some());
        if trace.recording.sent.iter().any(|sent| sent.shape.is_critical() && sent.at_us > replied)
        {
            client.watch.is_queued.set(true);
        }
        Ok(Traced {
            trace,
            latency: Duration::from_nanos(request.ended - request.sent),
            is_done: request.succeeded(),
            has_effect: digests().await? != before,
        })
    }

    async fn send_in(&self, state: &[u8], call: u8, instance: usize) -> Result<Traced> {
        self.send(&mut self.stage.item_after(0, state, self.user).await?, call, instance).await
    }

    /// For each call, the state in which it first writes and the one before its limit, if there are any.
    async fn states(&self) -> Result<Vec<Vec<State>>> {
        let mut all = vec![Vec::new(); self.mix.names.len()];
        for sequence in self.mix.calls().map(|call| vec![call]).chain(sequences(self.mix)) {
            let Some(end) = sequence.iter().rposition(|call| all[usize::from(*call)].is_empty())
            else {
                continue;
            };
            let mut case = self.stage.offer(1, 0).await?;
            let mut state = State::new();
            for &call in &sequence[..=end] {
                let traced = self.send(&mut case, call, 0).await?;
                let own = &mut all[usize::from(call)];
                if own.is_empty() && traced.writes() {
                    *own = [state.clone()]
                        .into_iter()
                        .chain(self.before_limit(&state, call).await?)
                        .collect();
                }
                state.extend(traced.is_done.then_some(call));
            }
        }
        Ok(all)
    }

    /// The state after `first` in which `call` has its last effect, if it has several and then none.
    async fn before_limit(&self, first: &[u8], call: u8) -> Result<Option<State>> {
        let mut case = self.stage.item_after(0, first, self.user).await?;
        for effects in 0..self.mix.per_item as usize {
            if !self.send(&mut case, call, 0).await?.has_effect {
                return Ok((effects > 1).then(|| [first, &vec![call; effects - 1]].concat()));
            }
        }
        Ok(None)
    }

    /// Repeats `call` after the same steps, without a race. If an invariant fails when both count,
    /// the application takes them for one.
    async fn try_repeat(&self, earlier: &[u8], call: u8) -> Result<()> {
        let stage = self.stage;
        let Some(user) = self.user.filter(|_| stage.client.workload.has_steps()) else {
            return Ok(());
        };
        let mut case = stage.item_after(0, earlier, self.user).await?;
        stage.prepare_ahead(&mut case, &[wanted(call, 0, user)]).await;
        for _ in 0..2 {
            stage.ask_for(&case, wanted(call, 0, user)).await;
            stage.settle(&mut case).await?;
        }

        // Only an invariant on counts can show that two requests were taken for one.
        let mut results =
            case.record.invariants().into_iter().flat_map(|log| log.results.iter().flatten());
        if results.any(|result| result.uses_counts && !result.rows.is_empty()) {
            stage.merged_calls.borrow_mut().insert(call);
        }
        Ok(())
    }

    async fn pairs(&self) -> Result<Vec<Profile>> {
        let states = self.states().await?;
        let mut pairs = Vec::new();
        let mut known = Vec::new();
        let own = |call: u8| &states[usize::from(call)];
        for call in self.mix.calls() {
            if let Some(state) = own(call).first() {
                self.try_repeat(state, call).await?;
            }
        }
        let successors =
            self.mix.calls().filter_map(|call| Some([own(call).first()?, &[call][..]].concat()));
        for state in states.iter().flatten().cloned().chain(successors).unique() {
            for call in self.mix.calls() {
                let first = self.send_in(&state, call, 0).await?;
                let is_new = !known.contains(&(call, first.changes()));
                known.push((call, first.changes()));
                let is_due = |rival: &u8| {
                    is_new || own(call).contains(&state) || own(*rival).contains(&state)
                };
                for rival in self.mix.calls().filter(|rival| first.writes() && is_due(rival)) {
                    let mut next = self.send_in(&state, rival, self.stage.other(0)).await?;
                    // The first request may make its write possible.
                    if let Some(other) = own(rival).first().filter(|_| !next.writes()) {
                        next = self.send_in(other, rival, self.stage.other(0)).await?;
                    }
                    pairs.push(Profile {
                        first: first.trace.clone(),
                        again: next.trace.clone(),
                        next: next.trace,
                        idle: Recording::default(),
                        latency: next.latency,
                        pairing: Some(Pairing {
                            calls: [call, rival],
                            names: self.mix.names.clone(),
                            earlier: state.clone(),
                            is_one_user: self.user.is_some(),
                        }),
                        pairs: Vec::new(),
                    });
                }
            }
        }
        Ok(pairs)
    }
}

/// The pairs of requests from one user, or from different ones. Their traces are empty without proxies.
pub(super) async fn find(stage: &Stage<'_>, mix: &Mix, is_one_user: bool) -> Result<Vec<Profile>> {
    let mut pairs =
        Box::pin(Explorer { stage, mix, user: is_one_user.then(|| stage.buyer()) }.pairs()).await?;
    // These show best what two requests do differently.
    pairs.sort_by_key(|pair| !pair.is_mixed());
    Ok(pairs)
}

/// The profile of the whole workload, with its pairs if it names requests. `None` without proxies.
pub(super) async fn profile(stage: &Stage<'_>) -> Result<Option<Profile>> {
    if stage.instances().is_empty() {
        return Ok(None);
    }
    let Some(mix) = stage.client.workload.terms.mix() else {
        return Profile::trace(stage).await.map(Some);
    };
    let idle = background(stage).await;
    let mut pairs = Vec::new();
    for is_one_user in user_modes(stage.client.workload) {
        let found = find(stage, mix, *is_one_user).await?;
        pairs.extend(found.into_iter().map(|pair| Profile { idle: idle.clone(), ..pair }));
    }
    let first = pairs.first().with_context(|| text!("invariant-only-steps-write"))?.clone();
    Ok(Some(Profile { pairs, ..first }))
}
