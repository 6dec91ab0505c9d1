//! Runs the checks of a suite: each only once, after its premises, and on a healthy application.

use std::collections::HashMap;

use anyhow::Result;
use results::audit::Outcome;
use results::audit::property_id::PropertyId;
use results::audit::repetition::Repetition;
use text::audit::Code;

use crate::application::check::{Check, CheckInputs, Suite};
use crate::application::check_result::{CheckResult, NotApplicable};
use crate::application::context::AuditContext;
use crate::application::health::Baseline;
use crate::application::profile::Profile;

/// The defects of a premise that do not keep the checks which depend on it from running: those that
/// have a check of their own, and a server error, which those checks do not look for.
const SEPARATE_DEFECTS: [Code; 4] = [
    Code::CounterLostTtl,
    Code::MoreThanInSequence,
    Code::WroteAfterTimeout,
    Code::ErrorOnlyInRace,
];

pub(super) struct Auditor<'a, S> {
    context: AuditContext<'a>,
    suite: S,
    /// What it repeats of an earlier audit, if anything.
    repetition: Option<Repetition>,
    /// `None` for an application at `urls`, which has no proxies.
    traced: Option<Traced>,
    /// The results so far, by property.
    results: HashMap<PropertyId, CheckResult>,
}

/// What the proxies showed of the application before any fault.
struct Traced {
    profile: Profile,
    baseline: Baseline,
}

impl<'a, S: Suite> Auditor<'a, S> {
    /// Records the profile and the baseline of the application, if it has proxies.
    pub(super) async fn new(
        context: AuditContext<'a>,
        repetition: Option<Repetition>,
    ) -> Result<Self> {
        let suite = S::default();

        let mut traced = None;
        if !context.instances().is_empty() {
            let profile = suite.profile(&context).await?;
            let baseline = Baseline::record(&context, &profile).await?;
            traced = Some(Traced { profile, baseline });
        }

        Ok(Self { context, suite, repetition, traced, results: HashMap::new() })
    }

    /// The result of `check`. Its premises run first, even if the user has not selected them.
    pub(super) async fn result_of(&mut self, check: &Check<S>) -> Result<CheckResult> {
        if let Some(option) = (check.missing_option)(&self.context.client.workload.terms) {
            return Ok(CheckResult::not_applicable(Code::OptionMissing.with([option])));
        }

        let can_run = self.traced.is_some() || check.run_without_proxies.is_some();
        if can_run && let Some(premise) = self.failed_premise(check).await? {
            return Ok(CheckResult::inconclusive(Code::DependsOn.with([premise])));
        }

        self.run_once(check).await
    }

    /// Undoes what the last check has left, and hands the application back to the testbed.
    pub(super) async fn finish(mut self) -> Result<()> {
        if let Some(Traced { baseline, .. }) = &self.traced {
            baseline.restore(&mut self.context).await?;
        }
        self.context.return_to_testbed();
        Ok(())
    }

    /// Runs the premises of `check`, and returns the first with a defect that `check` would repeat.
    async fn failed_premise(&mut self, check: &Check<S>) -> Result<Option<PropertyId>> {
        for premise in S::CHECKS.iter().filter(|other| check.premises.contains(&other.id)) {
            if self.run_once(premise).await?.has_defect_besides(&SEPARATE_DEFECTS) {
                return Ok(Some(premise.id));
            }
        }
        Ok(None)
    }

    /// Runs `check` unless its result is known. A check that misses its step gets a second attempt.
    async fn run_once(&mut self, check: &Check<S>) -> Result<CheckResult> {
        if let Some(result) = self.results.get(&check.id) {
            return Ok(result.clone());
        }

        let mut result = self.attempt(check).await?;
        if result.outcome() == Outcome::Inconclusive && result.mentions(Code::StepNotReached) {
            result = self.attempt(check).await?;
        }

        tracing::info!(property = check.id.name(), result = ?result.outcome(), "property tested");
        self.results.insert(check.id, result.clone());
        Ok(result)
    }

    /// Restores the application, runs `check`, and adds the damage that it has left to its result.
    async fn attempt(&mut self, check: &Check<S>) -> Result<CheckResult> {
        let Self { context, suite, repetition, traced, .. } = self;
        let Some(Traced { profile, baseline }) = traced else {
            let Some(run) = check.run_without_proxies else {
                return Ok(CheckResult::not_applicable(Code::NeedsCommand));
            };
            let result = error_as_result(run(context, suite).await);
            if result.outcome() == Outcome::Pass && context.client.may_be_one_instance {
                return Ok(CheckResult::inconclusive(Code::MayBeOneInstance));
            }
            return Ok(result);
        };

        baseline.recover(context, profile).await?;

        let ends_if_inherent = repetition.as_ref().is_some_and(|it| it.ends_if_inherent(check.id));
        let inputs = CheckInputs { profile, baseline, suite: &*suite, ends_if_inherent };
        let result = error_as_result((check.run)(context, &inputs).await);

        // A check that asks for a restore has found the damage itself.
        if context.needs_restore.get() {
            return Ok(result);
        }
        Ok(result.with_damage(baseline.find_damage(context, profile).await?))
    }
}

/// Turns an error within a check into its result, so that the audit continues with the next.
fn error_as_result(result: Result<CheckResult>) -> CheckResult {
    result.unwrap_or_else(|error| {
        if let Some(NotApplicable(reason)) = error.downcast_ref() {
            return CheckResult::not_applicable(reason.clone());
        }
        let reason = format!("{error:#}").replace("\n ", ":");
        CheckResult::inconclusive(Code::CheckFailed.with([reason]))
    })
}

#[cfg(test)]
mod tests {
    use results::audit::impact::Consequence;

    use super::*;
    use crate::application::check_result::{Events, Failure};

    #[test]
    fn a_separate_defect_does_not_excuse_another_of_the_same_premise() {
        let events = Events::recorded(Vec::new(), &[]);
        let defect =
            |code: &Code| events.fail(Failure::Defect(Consequence::Unsafe), vec![(*code).into()]);
        let fails = |causes: &[Code]| {
            let premise = CheckResult::worst_of(causes.iter().map(defect)).unwrap();
            premise.has_defect_besides(&SEPARATE_DEFECTS)
        };

        assert!(!fails(&SEPARATE_DEFECTS));
        assert!(fails(&[Code::WroteAfterTimeout, Code::OneAfterAnother]));
        assert!(fails(&[Code::OneAfterAnother, Code::WroteAfterTimeout]));
    }
}
