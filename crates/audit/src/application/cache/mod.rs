//! The checks of a cache.
//!
//! The workload has two halves, and either may be left out. With an `update` request,
//! `staleness.rs` tests that readers soon get the new value. With a `rebuild` pattern,
//! `rebuilds.rs` tests that an expired entry is not rebuilt more often than allowed.

mod item;
mod rebuilds;
mod staleness;

use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use workloads::http::terms::Terms;

use crate::application::cache::staleness::UpdateTrace;
use crate::application::check::{Check, Suite};

#[derive(Default)]
pub(super) struct CacheSuite {
    update_trace: UpdateTrace,
}

impl Suite for CacheSuite {
    const CHECKS: &'static [Check<Self>] = CHECKS;
}

type CacheCheck = Check<CacheSuite>;

const CHECKS: &[CacheCheck] = &[
    CacheCheck::new(PropertyId::CacheUpdate, Trigger::NoFault, |context, _| {
        Box::pin(staleness::update_alone(context))
    })
    .unless(lacks_update),
    CacheCheck::new(PropertyId::CacheSlowCommit, Trigger::NoFault, |context, inputs| {
        Box::pin(staleness::slow_commit(context, inputs.profile, &inputs.suite.update_trace))
    })
    .after(&[PropertyId::CacheUpdate])
    .unless(lacks_update),
    CacheCheck::new(PropertyId::CacheLateWrite, Trigger::SlowRequest, |context, inputs| {
        Box::pin(staleness::late_write(context, inputs.profile, &inputs.suite.update_trace))
    })
    .after(&[PropertyId::CacheUpdate])
    .unless(lacks_update),
    CacheCheck::new(PropertyId::CacheSlowRebuild, Trigger::NoFault, |context, inputs| {
        Box::pin(rebuilds::slow_rebuild(context, inputs.profile))
    })
    .unless(lacks_rebuild),
    CacheCheck::new(PropertyId::CacheSecondLook, Trigger::NoFault, |context, inputs| {
        Box::pin(rebuilds::second_look(context, inputs.profile))
    })
    .unless(lacks_rebuild),
    CacheCheck::new(PropertyId::CacheContention, Trigger::NoFault, |context, inputs| {
        Box::pin(rebuilds::contention(context, inputs.profile))
    })
    .unless(lacks_rebuild),
    CacheCheck::new(PropertyId::CacheOverrun, Trigger::SlowRequest, |context, inputs| {
        Box::pin(rebuilds::overrun(context, inputs.profile))
    })
    .after(&[PropertyId::CacheSlowRebuild])
    .unless(lacks_rebuild),
    CacheCheck::new(PropertyId::CacheCrash, Trigger::Crash, |context, inputs| {
        Box::pin(rebuilds::crash(context, inputs.profile))
    })
    .unless(lacks_rebuild),
];

fn lacks_update(terms: &Terms) -> Option<&'static str> {
    matches!(terms, Terms::Cache { versioning: None, .. }).then_some("update")
}

fn lacks_rebuild(terms: &Terms) -> Option<&'static str> {
    matches!(terms, Terms::Cache { rebuild: None, .. }).then_some("rebuild")
}
