//! Explains an `unknown` verdict when every acquire failed, so that there was nothing to check.

use history::verdict::{Finding, Verdict};
use text::message::{message, text};

use crate::analysis::checker::History;
use crate::check::trial_result::TrialMetrics;

/// Replaces reasons such as "too little contention" if no acquire of the trial succeeded.
pub(super) fn explain(history: &History, metrics: &TrialMetrics, findings: &mut [Finding]) {
    if metrics.locks != Some(0) || history.truncated.is_some() {
        return;
    }

    let outcomes = metrics.outcomes;
    let failed = outcomes.error.saturating_add(outcomes.unknown);
    let cause = match (failed, outcomes.denied) {
        (0, 0) => return,
        (0, count) => text!("acquires-denied", count),
        _ => {
            let errors = metrics.request_errors.by_request();
            let worst = errors.iter().max_by_key(|it| (it.request == "acquire", it.count));
            match worst {
                Some(worst) => text!("requests-failed-mostly", count = failed, why = worst.reason),
                None => text!("requests-failed", count = failed),
            }
        }
    };

    for finding in findings.iter_mut().filter(|it| it.verdict == Verdict::Unknown && !it.untried) {
        let vacuous = history.holds().is_empty() && finding.exposures == 0;
        if vacuous || finding.lacks_contention() {
            finding.reason = Some(message!("unknown-nothing-acquired", why = cause));
        }
    }
}
