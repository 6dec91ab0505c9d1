//! The checks of a sale, and of named requests with invariants.
//!
//! A sale has one `Profile`. For named requests, `pairs.rs` makes one for each ordered pair of
//! requests and each state of the item in which they can race.
//!
//! `contention.rs` only sends many requests at once. Every other check has a `Disturbance`, for
//! which `cases.rs` generates a `CaseSpec` for each step of a profile and each kind of rival.
//! `runner.rs` takes each case through four phases, the first two with a `RaceContext`:
//!
//! 1. `race.rs` or `faults.rs` disturbs the request, and returns an `Observation` of whether the
//!    intended situation occurred.
//! 2. `follow_up.rs` sends further requests, to show that the item can still be used.
//! 3. `aftermath.rs` collects the rest: violations in the stored data (`violations.rs`), and errors
//!    that only a race causes (`server_errors.rs`).
//! 4. `verdict.rs` judges these values without the application. The traces only explain a violation
//!    (`causes.rs`).

mod aftermath;
mod cases;
mod causes;
mod contention;
mod context;
mod faults;
mod follow_up;
mod merged_calls;
mod observation;
mod pairs;
mod race;
mod rival;
mod runner;
mod server_errors;
mod verdict;
mod violations;

use anyhow::Result;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;

use crate::application::check::{Check, CheckInputs, Suite};
use crate::application::check_result::CheckResult;
use crate::application::context::AuditContext;
use crate::application::profile::Profile;
use crate::application::races::cases::Disturbance;
use crate::application::races::merged_calls::MergedCalls;
use crate::application::races::runner::CaseRunner;
use crate::application::races::violations::SequentialSales;

#[derive(Default)]
pub(super) struct RaceSuite {
    merged_calls: MergedCalls,
    sequential_sales: SequentialSales,
}

impl Suite for RaceSuite {
    const CHECKS: &'static [Check<Self>] = CHECKS;

    async fn profile(&self, context: &AuditContext<'_>) -> Result<Profile> {
        match context.client.workload.terms.mix() {
            Some(mix) => pairs::profile(context, mix, &self.merged_calls).await,
            None => Profile::trace(context).await,
        }
    }
}

type RaceCheck = Check<RaceSuite>;

/// The checks that only delay a command. Most faults are tested only if these find no defect.
const RACES: &[PropertyId] =
    &[PropertyId::RaceInterleaved, PropertyId::RaceCommit, PropertyId::RaceSameBuyer];

const CHECKS: &[RaceCheck] = &[
    RaceCheck::new(PropertyId::RaceContention, Trigger::NoFault, |context, inputs| {
        Box::pin(contention::many_users(context, Some(inputs.profile), &inputs.suite.merged_calls))
    })
    .without_proxies(|context, suite| {
        Box::pin(contention::many_users(context, None, &suite.merged_calls))
    }),
    RaceCheck::new(PropertyId::RaceInterleaved, Trigger::NoFault, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::LateCommand, Disturbance::LateReply]))
    }),
    RaceCheck::new(PropertyId::RaceCommit, Trigger::NoFault, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::LateCommit]))
    }),
    RaceCheck::new(PropertyId::RaceSameBuyer, Trigger::NoFault, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Resubmission]))
    })
    .without_proxies(|context, suite| Box::pin(contention::one_user(context, &suite.merged_calls))),
    RaceCheck::new(PropertyId::HolderSlow, Trigger::SlowRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::SlowHolder]))
    })
    .after(RACES),
    RaceCheck::new(PropertyId::HolderOverrun, Trigger::SlowRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Overrun]))
    })
    .after(RACES),
    RaceCheck::new(PropertyId::HolderLostCommit, Trigger::FailedRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::LostReply]))
    }),
    RaceCheck::new(PropertyId::HolderError, Trigger::FailedRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::ErrorReply]))
    }),
    RaceCheck::new(PropertyId::LockServerSlow, Trigger::SlowRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Stall]))
    })
    .after(RACES),
    RaceCheck::new(PropertyId::LockServerDown, Trigger::FailedRequest, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Outage]))
    })
    .after(RACES),
    RaceCheck::new(PropertyId::LockServerFailover, Trigger::Failover, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Failover]))
    })
    .after(RACES),
    RaceCheck::new(PropertyId::HolderCrash, Trigger::Crash, |context, inputs| {
        Box::pin(run_cases(context, inputs, &[Disturbance::Crash]))
    }),
];

async fn run_cases(
    context: &mut AuditContext<'_>,
    inputs: &CheckInputs<'_, RaceSuite>,
    disturbances: &[Disturbance],
) -> Result<CheckResult> {
    let merged_calls = &inputs.suite.merged_calls;
    let sequential_sales = &inputs.suite.sequential_sales;
    let mut runner =
        CaseRunner { context, baseline: inputs.baseline, merged_calls, sequential_sales };
    runner.run_all(inputs.profile, disturbances, inputs.ends_if_inherent).await
}
