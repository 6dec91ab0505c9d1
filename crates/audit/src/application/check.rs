//! The table of checks that each kind of workload has.

use anyhow::Result;
use futures_util::future::LocalBoxFuture;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use workloads::http::terms::Terms;

use crate::application::check_result::CheckResult;
use crate::application::context::AuditContext;
use crate::application::health::Baseline;
use crate::application::profile::Profile;

/// The checks of one kind of workload. The implementing type holds the state that they share
/// during one audit.
pub(super) trait Suite: Default + 'static {
    /// The checks, in the order in which they run.
    const CHECKS: &'static [Check<Self>];

    /// Traces the workload's requests before any fault. This needs the application's proxies.
    async fn profile(&self, context: &AuditContext<'_>) -> Result<Profile> {
        Profile::trace(context).await
    }
}

/// What is known about an application behind proxies when a check begins.
pub(super) struct CheckInputs<'a, S> {
    pub(super) profile: &'a Profile,
    pub(super) baseline: &'a Baseline,
    pub(super) suite: &'a S,
    /// Whether the check can end at a case that is inherent and unsafe.
    pub(super) ends_if_inherent: bool,
}

type CheckFuture<'a> = LocalBoxFuture<'a, Result<CheckResult>>;
type Run<S> = for<'a> fn(&'a mut AuditContext<'_>, &'a CheckInputs<'a, S>) -> CheckFuture<'a>;
type RunWithoutProxies<S> = for<'a> fn(&'a AuditContext<'_>, &'a S) -> CheckFuture<'a>;

/// Returns the name of an option that a check needs, if the workload lacks it.
type MissingOption = fn(&Terms) -> Option<&'static str>;

/// The check of one property, in the suite `S`.
pub(super) struct Check<S> {
    /// The name of the property.
    pub(super) id: PropertyId,
    /// What its cases bring about.
    pub(super) trigger: Trigger,
    /// The properties that are checked first. If one of them has a defect, this check would only
    /// repeat it, and blame it on the fault that it injects.
    pub(super) premises: &'static [PropertyId],
    pub(super) run: Run<S>,
    /// The form of the check for an application at `urls`, whose commands cannot be seen.
    pub(super) run_without_proxies: Option<RunWithoutProxies<S>>,
    pub(super) missing_option: MissingOption,
}

impl<S> Check<S> {
    pub(super) const fn new(id: PropertyId, trigger: Trigger, run: Run<S>) -> Self {
        Self {
            id,
            trigger,
            premises: &[],
            run,
            run_without_proxies: None,
            missing_option: |_| None,
        }
    }

    pub(super) const fn after(self, premises: &'static [PropertyId]) -> Self {
        Self { premises, ..self }
    }

    pub(super) const fn unless(self, missing_option: MissingOption) -> Self {
        Self { missing_option, ..self }
    }

    pub(super) const fn without_proxies(self, run: RunWithoutProxies<S>) -> Self {
        Self { run_without_proxies: Some(run), ..self }
    }
}
