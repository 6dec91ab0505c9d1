//! Finds the states in which named requests can race, and traces each ordered pair in them.
//!
//! A request is tested in the state in which it first writes, and in the last state in which it
//! does so before it reaches a limit: a withdrawal both on a full wallet and on its last unit. It
//! is also tested after each other request that makes it send different commands.

use std::time::Duration;

use anyhow::{Context as _, Result};
use applications::commands::Shape;
use applications::kinds::invariants::{sequences, user_modes};
use applications::wire::{Recording, Sent};
use itertools::Itertools as _;
use proxy::tap::now_us;
use text::message::text;
use workloads::http::terms::Mix;

use crate::application::case::{Case, new_request};
use crate::application::context::AuditContext;
use crate::application::profile::{
    Pairing, Profile, record_background_jobs, trace_with_confirmed_locks,
};
use crate::application::races::merged_calls::MergedCalls;
use crate::application::trace::Trace;

/// A state of an item, given as the calls that lead to it.
type State = Vec<u8>;

/// The profile of a workload with named requests, which lists those of all its pairings.
pub(super) async fn profile(
    context: &AuditContext<'_>,
    mix: &Mix,
    merged_calls: &MergedCalls,
) -> Result<Profile> {
    let idle = record_background_jobs(context).await;

    let mut pairs = Vec::new();
    for &is_one_user in user_modes(context.client.workload) {
        for pair in find(context, mix, merged_calls, is_one_user).await? {
            pairs.push(Profile { idle: idle.clone(), ..pair });
        }
    }

    let first = pairs.first().with_context(|| text!("invariant-only-steps-write"))?.clone();
    Ok(Profile { pairs, ..first })
}

/// The profiles of the pairs of requests from one user, or from different users. Without proxies,
/// their traces are empty. This also adds to the `merged_calls`.
pub(super) async fn find(
    context: &AuditContext<'_>,
    mix: &Mix,
    merged_calls: &MergedCalls,
    is_one_user: bool,
) -> Result<Vec<Profile>> {
    let user = is_one_user.then(|| context.next_user());
    let finder = PairFinder { context, mix, merged_calls, user };
    let mut pairs = Box::pin(finder.find_pairs()).await?;

    // Pairs of different requests come first, because they show best what each does differently.
    pairs.sort_by_key(|pair| !pair.has_different_calls());
    Ok(pairs)
}

/// A request that ran alone.
struct TracedRequest {
    trace: Trace,
    latency: Duration,
    /// Whether its reply says that it was carried out.
    is_done: bool,
    /// Whether it changed the data that an invariant reads.
    has_effect: bool,
}

impl TracedRequest {
    /// Whether the request writes. One that only writes back what it has read counts too, because
    /// it can undo the change of another.
    fn writes(&self) -> bool {
        self.has_effect || (self.is_done && self.trace.shapes().any(Shape::is_critical))
    }
}

/// For each call, the states in which it writes: the first, and the last before its limit if it has
/// one.
struct WritingStates(Vec<Vec<State>>);

impl WritingStates {
    fn of(&self, call: u8) -> &[State] {
        &self.0[usize::from(call)]
    }

    fn set(&mut self, call: u8, states: Vec<State>) {
        self.0[usize::from(call)] = states;
    }

    /// All these states, and then the state after the first write of each call.
    fn with_successors(&self, mix: &Mix) -> Vec<State> {
        let successors = mix.calls().filter_map(|call| {
            let mut state = self.of(call).first()?.clone();
            state.push(call);
            Some(state)
        });
        self.0.iter().flatten().cloned().chain(successors).unique().collect()
    }
}

struct PairFinder<'a, 'b> {
    context: &'a AuditContext<'b>,
    mix: &'a Mix,
    merged_calls: &'a MergedCalls,
    /// The user who sends all requests, or `None` if each comes from another.
    user: Option<u32>,
}

impl PairFinder<'_, '_> {
    async fn find_pairs(&self) -> Result<Vec<Profile>> {
        let writing_states = self.find_writing_states().await?;
        for call in self.mix.calls() {
            if let Some(state) = writing_states.of(call).first() {
                self.detect_merging(state, call).await?;
            }
        }

        let mut pairs = Vec::new();
        let mut known_paths = Vec::new();
        for state in writing_states.with_successors(self.mix) {
            let is_writing_state_of = |call| writing_states.of(call).contains(&state);

            for call in self.mix.calls() {
                let first = self.trace_in_state(&state, call, 0).await?;
                let path = (call, first.trace.change_shapes());
                let is_new_path = !known_paths.contains(&path);
                known_paths.push(path);
                if !first.writes() {
                    continue;
                }

                for rival_call in self.mix.calls() {
                    if is_new_path || is_writing_state_of(call) || is_writing_state_of(rival_call) {
                        let rival = self.trace_rival(&state, rival_call, &writing_states).await?;
                        pairs.push(self.pair_profile(&state, [call, rival_call], &first, rival));
                    }
                }
            }
        }
        Ok(pairs)
    }

    /// Sends each call to a new item, and then longer sequences, until every call has written.
    async fn find_writing_states(&self) -> Result<WritingStates> {
        let mut writing_states = WritingStates(vec![Vec::new(); self.mix.names.len()]);

        let single_calls = self.mix.calls().map(|call| vec![call]);
        for sequence in single_calls.chain(sequences(self.mix)) {
            // A sequence is sent only up to its last call that has not yet written.
            let has_not_written = |call: &u8| writing_states.of(*call).is_empty();
            let Some(last) = sequence.iter().rposition(has_not_written) else { continue };

            let mut case = self.context.new_case(1, 0).await?;
            let mut state = State::new();
            for &call in &sequence[..=last] {
                let request = self.trace_request(&mut case, call, 0).await?;
                if writing_states.of(call).is_empty() && request.writes() {
                    let mut states = vec![state.clone()];
                    states.extend(self.state_before_limit(&state, call).await?);
                    writing_states.set(call, states);
                }
                if request.is_done {
                    state.push(call);
                }
            }
        }
        Ok(writing_states)
    }

    /// Repeats `call` from the state `first`. If it has an effect several times and then none,
    /// returns the state in which it had its last.
    async fn state_before_limit(&self, first: &[u8], call: u8) -> Result<Option<State>> {
        let mut case = self.context.new_case_after(0, first, self.user).await?;
        for effects in 0..self.mix.per_item as usize {
            let request = self.trace_request(&mut case, call, 0).await?;
            if !request.has_effect {
                return Ok((effects > 1).then(|| [first, &vec![call; effects - 1]].concat()));
            }
        }
        Ok(None)
    }

    /// Sends `call` twice after the same earlier steps, without a race. If an invariant fails when
    /// both requests count, the application takes them for one.
    async fn detect_merging(&self, state: &[u8], call: u8) -> Result<()> {
        let context = self.context;
        let Some(user) = self.user else { return Ok(()) };
        if !context.client.workload.has_steps() {
            return Ok(());
        }

        let mut case = context.new_case_after(0, state, Some(user)).await?;
        context.prepare_ahead(&mut case, &[new_request(call, 0, user)]).await;
        for _ in 0..2 {
            context.send_request(&case, new_request(call, 0, user)).await;
            context.settle(&mut case).await?;
        }

        // Only an invariant on counts can show that two requests were taken for one.
        let mut results =
            case.record.invariants().into_iter().flat_map(|log| log.results.iter().flatten());
        if results.any(|result| result.uses_counts && !result.rows.is_empty()) {
            self.merged_calls.insert(call);
        }
        Ok(())
    }

    /// Traces `call` on the second instance, in `state` if it writes there. Otherwise it is traced
    /// where it does, because the request that it races with may make its write possible.
    async fn trace_rival(
        &self,
        state: &[u8],
        call: u8,
        writing_states: &WritingStates,
    ) -> Result<TracedRequest> {
        let instance = self.context.next_instance(0);
        let rival = self.trace_in_state(state, call, instance).await?;

        match writing_states.of(call).first() {
            Some(writing_state) if !rival.writes() => {
                self.trace_in_state(writing_state, call, instance).await
            }
            _ => Ok(rival),
        }
    }

    /// Traces `call` on a new item in this `state`.
    async fn trace_in_state(
        &self,
        state: &[u8],
        call: u8,
        instance: usize,
    ) -> Result<TracedRequest> {
        let mut case = self.context.new_case_after(0, state, self.user).await?;
        self.trace_request(&mut case, call, instance).await
    }

    /// Sends `call` for the item of `case`, and traces it without its earlier steps.
    async fn trace_request(
        &self,
        case: &mut Case,
        call: u8,
        instance: usize,
    ) -> Result<TracedRequest> {
        let context = self.context;
        let client = &context.client;
        let item = case.record.first_item;
        let read_digests =
            async || client.watch.digests(&mut client.stores.snapshot(), &[item]).await;

        let user = self.user.unwrap_or_else(|| context.next_user());
        let request = new_request(call, instance, user);
        context.prepare_ahead(case, &[request]).await;
        let digests_before = read_digests().await?;

        let request = context.send_request(case, request).await.request;
        let replied_us = now_us();
        self.merged_calls.end_preparation(context, case);

        let recording = context.finish(case).await?.recording;
        let mut trace = trace_with_confirmed_locks(context, recording, item).await?;
        // A key that is never released marks the request as done, so the audit must not expire it.
        trace.locks.retain(|lock| lock.released.is_some());

        let is_queued_write = |sent: &Sent| sent.shape.is_critical() && sent.at_us > replied_us;
        if trace.commands().iter().any(is_queued_write) {
            client.watch.is_queued.set(true);
        }

        Ok(TracedRequest {
            trace,
            latency: Duration::from_nanos(request.ended - request.sent),
            is_done: request.succeeded(),
            has_effect: read_digests().await? != digests_before,
        })
    }

    fn pair_profile(
        &self,
        state: &[u8],
        calls: [u8; 2],
        first: &TracedRequest,
        rival: TracedRequest,
    ) -> Profile {
        let pairing = Pairing {
            calls,
            names: self.mix.names.clone(),
            earlier_calls: state.to_vec(),
            is_one_user: self.user.is_some(),
        };
        Profile {
            first: first.trace.clone(),
            again: rival.trace.clone(),
            next: rival.trace,
            idle: Recording::default(),
            latency: rival.latency,
            pairing: Some(pairing),
            pairs: Vec::new(),
        }
    }
}
