//! What the runner needs for an audit.

pub use crate::audit::advice::cause::Cause;
pub use crate::audit::advice::cause_of;
pub use crate::audit::application::APPLICATION_PROPERTIES;
pub use crate::audit::baseline::Baseline;
pub use crate::audit::catalogue::all_properties;
pub use crate::audit::failed_check::{FailedCheck, disturbed_command};
pub use crate::audit::impact::{Consequence, Rating, Trigger};
pub use crate::audit::lanes::HoldSpan;
pub use crate::audit::policy::{Acceptance, Policy};
pub use crate::audit::property_id::PropertyId;
pub use crate::audit::repetition::{FailsIn, Repetition};
pub use crate::audit::timeline::meaning::{Access, Answered, Meaning, SignOfNoEffect};
pub use crate::audit::timeline::step::is_remark;
pub use crate::report::audit::changes::AuditComparison;
pub use crate::report::audit::text::verdict;
pub use crate::run::extension::audits::{
    AGAIN, AuditPair, PAIRS_MAX, attach_audits, objections, pair_suffixes, unsettled,
    wanted_of_base,
};
pub use crate::run::extension::workload::audit_label;

use crate::audit::message::Message;
use crate::audit::timeline::Step;
use crate::audit::{Finding, Outcome};
use crate::run::RunResult;
use crate::run::extension::scenario::RunSettings;

/// Whether a finding of `run` fails it.
pub fn fails(run: &RunResult) -> bool {
    run.audit().iter().any(Finding::fails)
}

/// The results of `run`, for a later audit to compare with; `None` if it is not an audit.
pub fn baseline(run: &RunResult) -> Option<Baseline> {
    run.is_audit().then(|| run.as_baseline())
}

/// Judges the findings of `run` again, against `baseline`.
pub fn set_baseline(run: &mut RunResult, baseline: Baseline) {
    let Some(mut audit) = RunSettings::of(&run.scenario).audit else { return };
    audit.policy.baseline = Some(baseline);
    RunSettings::update(&mut run.scenario, |settings| settings.audit = Some(audit));
    run.attach_audit(run.assessed_audit());
}

/// The finding of a check. `rating` is that of a defect or an inherent limit.
pub fn rated_finding(
    strategy: &str,
    property: &str,
    result: Outcome,
    messages: Vec<Message>,
    rating: Option<Rating>,
) -> Finding {
    Finding::rated(strategy, property, result, messages, rating)
}

/// Returns `step` with this `meaning`.
pub fn with_meaning(step: Step, meaning: Meaning) -> Step {
    Step { meaning, ..step }
}

/// Sets the `cause` that a check has found for `finding`.
pub fn set_cause(finding: &mut Finding, cause: Option<Cause>) {
    finding.set_cause(cause);
}

/// Adds the `holds` that go with the timeline of `finding`.
pub fn set_holds(finding: &mut Finding, holds: Vec<HoldSpan>) {
    finding.holds = holds;
}

/// Adds a script or a case that has led to `finding`.
pub fn add_failed_check(finding: &mut Finding, check: FailedCheck) {
    if !finding.failed_checks.contains(&check) {
        finding.failed_checks.push(check);
    }
}
