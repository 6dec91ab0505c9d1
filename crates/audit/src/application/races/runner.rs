//! Runs the generated cases of a check, and reports the worst result and every other defect.

use anyhow::Result;
use applications::process::routes::name;
use history::event::Outcome as Reply;
use proxy::tap::Effect;
use results::audit::Outcome;
use text::audit::Code;
use tokio::time::sleep;

use crate::application::case::{Case, new_request};
use crate::application::check_result::{CheckResult, Events};
use crate::application::context::AuditContext;
use crate::application::health::Baseline;
use crate::application::lock_state::{delete_leftover_locks, expire_leftover_locks};
use crate::application::polling::PAUSE;
use crate::application::profile::Profile;
use crate::application::races::aftermath::Aftermath;
use crate::application::races::cases::{CaseSpec, Disturbance, generate};
use crate::application::races::context::RaceContext;
use crate::application::races::merged_calls::MergedCalls;
use crate::application::races::observation::Observation;
use crate::application::races::server_errors::RacedError;
use crate::application::races::violations::SequentialSales;

pub(super) struct CaseRunner<'a, 'b> {
    pub(super) context: &'a mut AuditContext<'b>,
    pub(super) baseline: &'a Baseline,
    pub(super) merged_calls: &'a MergedCalls,
    pub(super) sequential_sales: &'a SequentialSales,
}

/// What one case has shown.
struct CaseReport {
    result: CheckResult,
    /// Whether further cases with the same rival request would show the same.
    settles_rival: bool,
}

impl CaseRunner<'_, '_> {
    /// The worst result among the cases of `disturbances`. All of them run, because a later one may
    /// show another cause, unless the check `ends_if_inherent`.
    pub(super) async fn run_all(
        &mut self,
        profile: &Profile,
        disturbances: &[Disturbance],
        ends_if_inherent: bool,
    ) -> Result<CheckResult> {
        if let Some(result) = profile.parts().iter().find_map(Profile::result_if_untraceable) {
            return Ok(result);
        }
        let specs = match generate(self.context, profile, disturbances) {
            Ok(specs) => specs,
            Err(reason) => return Ok(CheckResult::not_applicable(reason)),
        };

        let mut results = Vec::new();
        let mut applicable_cases = 0;
        let mut settled_rivals = Vec::new();
        for spec in &specs {
            let [_, rival_call] = spec.profile.calls();
            if settled_rivals.contains(&rival_call) {
                continue;
            }

            if self.context.needs_restore.get() {
                self.baseline.recover(self.context, profile).await?;
            }

            let CaseReport { result, settles_rival } = self.run_with_retry(spec).await?;
            if spec.has_optional_step() && result.mentions(Code::StepNotReached) {
                continue;
            }
            if result.outcome() != Outcome::NotApplicable {
                applicable_cases += 1;
            }
            if settles_rival {
                settled_rivals.push(rival_call);
            }

            let is_last = ends_if_inherent && result.is_inherently_unsafe();
            results.push(result);
            if is_last {
                break;
            }
        }

        let mut worst =
            CheckResult::worst_of(results).unwrap_or_else(CheckResult::step_not_reached);
        worst.cases = applicable_cases;
        Ok(worst)
    }

    /// Runs a case, and once more if its rival failed before it could test anything, or if its only
    /// defect is a server error, which may be chance.
    async fn run_with_retry(&mut self, spec: &CaseSpec<'_>) -> Result<CaseReport> {
        let report = Box::pin(self.run_case(spec)).await?;
        if report.result.mentions(Code::NoRival) || report.result.mentions(Code::ErrorOnlyInRace) {
            return Box::pin(self.run_case(spec)).await;
        }
        Ok(report)
    }

    async fn run_case(&mut self, spec: &CaseSpec<'_>) -> Result<CaseReport> {
        let user = self.context.next_user();
        let mut case = self.set_up(spec, user).await?;
        if let Some(result) = result_if_steps_stopped(&case) {
            return Ok(CaseReport { result, settles_rival: false });
        }

        let observation = Box::pin(self.disturb(spec, &case, user)).await?;
        self.context.release_traps();
        let server_error = self.server_error_in_race(spec, &case);
        distrust_rejections(&mut case, spec.disturbance);
        self.merged_calls.end_preparation(self.context, &mut case);

        let mut aftermath = self.observe_aftermath(spec, &mut case, user).await?;
        aftermath.investigate(self.context, spec, server_error, self.sequential_sales).await?;

        let settles_rival = observation.settles_rival;
        Ok(CaseReport { result: spec.judge(observation, aftermath), settles_rival })
    }

    /// A server error that the requests of `case` have got without a fault. If the held request
    /// failed before its command was delivered, the delay is the reason, and not its rival.
    fn server_error_in_race(&self, spec: &CaseSpec<'_>, case: &Case) -> Option<RacedError> {
        if spec.disturbance.is_fault() {
            return None;
        }
        let delivered_us = self.context.wire.time_of(Code::Delivered, &name(0));
        let is_after_delivery =
            |ended_ns: u64| delivered_us.is_some_and(|at| at * 1_000 < ended_ns);
        RacedError::first(case, |request| request.instance != 0 || is_after_delivery(request.ended))
    }

    /// Brings a new item into the state of the case, and sends the earlier steps of both requests.
    async fn set_up(&self, spec: &CaseSpec<'_>, user: u32) -> Result<Case> {
        let context = &*self.context;
        let setup = &spec.setup;
        let earlier_user = setup.is_one_user.then_some(user);
        let mut case =
            context.new_case_after(setup.stock, &setup.earlier_calls, earlier_user).await?;

        let [call, rival_call] = spec.profile.calls();
        case.call = call;
        let requests = [
            new_request(call, 0, user),
            new_request(rival_call, context.next_instance(0), setup.rival_user(context, user)),
        ];
        context.prepare_ahead(&mut case, &requests).await;
        Ok(case)
    }

    /// Sends the request of `user`, and disturbs it.
    async fn disturb(
        &mut self,
        spec: &CaseSpec<'_>,
        case: &Case,
        user: u32,
    ) -> Result<Observation> {
        let race = RaceContext { audit: self.context, spec, case, user };
        match spec.disturbance {
            Disturbance::LateCommand
            | Disturbance::LateReply
            | Disturbance::LateCommit
            | Disturbance::Resubmission
            | Disturbance::SlowHolder => race.race(async |_| Ok(())).await,
            Disturbance::Overrun => {
                race.race(async |holder| holder.end_lease(race.audit).await).await
            }
            Disturbance::Failover => race.fail_over().await,
            Disturbance::LostReply => Ok(race.fail_step(Effect::LoseReply).await),
            Disturbance::ErrorReply => Ok(race.fail_step(Effect::Reject).await),
            Disturbance::Stall | Disturbance::Outage => race.lose_server().await,
            Disturbance::Crash => self.crash(spec, case, user).await,
        }
    }

    /// Kills the instance that reaches the step, and starts it again.
    async fn crash(&mut self, spec: &CaseSpec<'_>, case: &Case, user: u32) -> Result<Observation> {
        let race = RaceContext { audit: self.context, spec, case, user };
        let expected_event = race.item_usable_event();
        let Some(holder) = race.hold().kill(race.audit, spec.profile).await? else {
            return Ok(Observation::step_not_reached());
        };

        if holder.can_expire_locks(self.context) {
            holder.end_lease(self.context).await?;
        }

        // The restart precedes the verdict, because the instance may resume its queued orders.
        self.context.restart(holder.instance).await?;
        Ok(Observation::occurred(expected_event))
    }

    /// Tests that the instances still work and that the item can still be used, and finishes
    /// `case`.
    async fn observe_aftermath(
        &mut self,
        spec: &CaseSpec<'_>,
        case: &mut Case,
        user: u32,
    ) -> Result<Aftermath> {
        // A queue consumer goes on after the replies.
        sleep(PAUSE / 2).await;
        expire_leftover_locks(self.context, &spec.profile.acquires()).await?;
        let mut recording = self.context.wire.end_recording();

        let damage = if spec.disturbance.is_fault() {
            self.baseline.find_damage(self.context, spec.profile).await?
        } else {
            None
        };

        self.context.wire.start_recording();
        let race = RaceContext { audit: self.context, spec, case, user };
        let blockage = if damage.is_none() { race.follow_up().await? } else { None };

        // The timeline gets the requests of the follow-up, but not their commands.
        let Events { requests, recording: follow_up } = self.context.finish(case).await?;
        recording.steps.extend(follow_up.without_traffic().steps);

        delete_leftover_locks(self.context).await?;
        let aftermath = Aftermath::new(spec, case.record.clone(), Events { requests, recording });
        Ok(Aftermath { damage, blockage, ..aftermath })
    }
}

/// The result of a case that cannot run, because an earlier step of a request failed or was
/// rejected.
fn result_if_steps_stopped(case: &Case) -> Option<CheckResult> {
    let step = case.preparations.iter().find_map(|ahead| ahead.prepared.stopped_at.as_ref())?;
    Some(match &step.answer.failed_step {
        Some(error) => CheckResult::inconclusive(Code::CheckFailed.with([error])),
        None => CheckResult::not_applicable(Code::RejectedInSteps),
    })
}

/// Marks the disturbed requests that did not succeed as unknown, because an application may reject
/// a request whose command timed out and still took effect. A delay disturbs only the first
/// instance, and a fault disturbs all.
fn distrust_rejections(case: &mut Case, disturbance: Disturbance) {
    for request in case.requests.get_mut() {
        let was_disturbed = disturbance.is_fault() || request.instance == 0;
        if was_disturbed && request.outcome != Reply::Granted {
            request.outcome = Reply::Unknown;
        }
    }
}
