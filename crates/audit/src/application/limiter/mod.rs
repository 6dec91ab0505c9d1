//! The checks of a rate limiter.
//!
//! The first check that runs measures the limiter (`measuring.rs`), with requests that come one
//! after another, and all checks share that `Measurement`. The checks in `declaration.rs` compare it
//! with the quota that the scenario declares (`comparison.rs`). The others look for what only
//! concurrency (`races.rs`) or a fault (`lock_outs.rs`, `failed_commands.rs`, `outage.rs`) can cause.
//! They expect the measured behaviour, so that one mismatch with the declaration does not fail them
//! all.
//!
//! Every check sends its requests through a `Limiter`, which begins each case with a user who has a
//! full quota.

mod comparison;
mod declaration;
mod failed_commands;
mod lock_outs;
mod measurement;
mod measuring;
mod outage;
mod races;
mod refill_watch;
mod users;
mod verdict;

use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;

use crate::application::check::{Check, Suite};
use crate::application::limiter::measuring::LazyMeasurement;

#[derive(Default)]
pub(super) struct LimiterSuite {
    measurement: LazyMeasurement,
}

impl Suite for LimiterSuite {
    const CHECKS: &'static [Check<Self>] = CHECKS;
}

type LimiterCheck = Check<LimiterSuite>;

const CHECKS: &[LimiterCheck] = &[
    LimiterCheck::new(PropertyId::LimiterQuota, Trigger::NoFault, |context, inputs| {
        Box::pin(declaration::quota(context, &inputs.suite.measurement))
    })
    .without_proxies(|context, suite| Box::pin(declaration::quota(context, &suite.measurement))),
    LimiterCheck::new(PropertyId::LimiterNewUser, Trigger::NoFault, |context, inputs| {
        Box::pin(declaration::new_user(context, &inputs.suite.measurement))
    })
    .without_proxies(|context, suite| Box::pin(declaration::new_user(context, &suite.measurement))),
    LimiterCheck::new(PropertyId::LimiterRefill, Trigger::NoFault, |context, inputs| {
        Box::pin(declaration::refill(context, &inputs.suite.measurement))
    })
    .without_proxies(|context, suite| Box::pin(declaration::refill(context, &suite.measurement))),
    LimiterCheck::new(PropertyId::LimiterEdge, Trigger::NoFault, |context, inputs| {
        Box::pin(declaration::edge(context, &inputs.suite.measurement))
    })
    .without_proxies(|context, suite| Box::pin(declaration::edge(context, &suite.measurement)))
    .after(&[PropertyId::LimiterQuota, PropertyId::LimiterRefill]),
    LimiterCheck::new(PropertyId::LimiterInterleaved, Trigger::NoFault, |context, inputs| {
        Box::pin(races::interleaved(context, inputs.profile, &inputs.suite.measurement))
    })
    .after(&[PropertyId::LimiterQuota]),
    LimiterCheck::new(PropertyId::LimiterExpiry, Trigger::NoFault, |context, inputs| {
        Box::pin(lock_outs::expiry(context, inputs.profile, &inputs.suite.measurement))
    })
    .after(&[PropertyId::LimiterRefill]),
    LimiterCheck::new(PropertyId::LimiterError, Trigger::FailedRequest, |context, inputs| {
        Box::pin(failed_commands::at_each_step(context, inputs.profile, &inputs.suite.measurement))
    })
    .after(&[PropertyId::LimiterRefill]),
    LimiterCheck::new(PropertyId::LimiterCrash, Trigger::Crash, |context, inputs| {
        Box::pin(lock_outs::crash(context, inputs.profile, &inputs.suite.measurement))
    })
    .after(&[PropertyId::LimiterRefill]),
    LimiterCheck::new(PropertyId::LimiterServerDown, Trigger::FailedRequest, |context, inputs| {
        Box::pin(outage::server_down(context, &inputs.suite.measurement))
    }),
];
