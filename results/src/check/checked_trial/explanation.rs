//! What explains the metrics of a trial: where its time went, and what happened when.

use history::trial::TrialFacts;

use crate::analysis::assemble::Closed;
use crate::analysis::window::Window;
use crate::check::account::Sampled;
use crate::check::account::measured::Measured;
use crate::check::account::tally::AccountTally;
use crate::check::handoff::BusiestKey;
use crate::check::over_time::families::FamilyTally;
use crate::check::over_time::load_steps::LoadStepTally;
use crate::check::over_time::stalls::FoundStalls;
use crate::check::over_time::steps::StepTally;
use crate::check::over_time::terms::UserTerms;
use crate::check::over_time::user_wait::UserWaitTally;
use crate::check::over_time::{self, Gathered};
use crate::check::trial_result::TrialMetrics;
use crate::metrics::account::Account;
use crate::metrics::over_time::OverTime;
use crate::run::queries::serving::SLICED;
use crate::stats::percentiles::Percentile;

/// Accumulates an [`Explanation`], one operation at a time.
pub(super) struct ExplanationTally<'a> {
    account: AccountTally<'a>,
    steps: StepTally<'a>,
    load_steps: LoadStepTally<'a>,
    families: FamilyTally<'a>,
    user_waits: UserWaitTally<'a>,
    percentile: Percentile,
}

/// The time account of a trial, and what happened during its window.
pub(super) struct Explanation {
    account: Account,
    over_time: OverTime,
}

impl<'a> ExplanationTally<'a> {
    /// `lapse` means that the lock itself is the rate limiter.
    pub(super) fn new(
        facts: &'a TrialFacts,
        window: Window<'a>,
        lapse: bool,
        terms: &'a UserTerms,
    ) -> Self {
        Self {
            account: AccountTally::new(facts, window, lapse),
            steps: StepTally::new(facts, window, lapse),
            load_steps: LoadStepTally::new(facts, window, lapse, terms),
            families: FamilyTally::new(facts, window),
            user_waits: UserWaitTally::new(facts, window, terms),
            percentile: Percentile::of_slo(terms.slo_percentile.as_deref()),
        }
    }

    #[inline]
    pub(super) fn count(&mut self, closed: &Closed) {
        self.account.count(&closed.operation, closed.spent);
        self.steps.count(&closed.operation);
        self.load_steps.count(&closed.operation);
        self.families.count(closed);
        self.user_waits.count(&closed.operation, closed.user);
    }

    pub(super) fn finish(
        self,
        trial: &Measured<'_>,
        busiest_key: Option<BusiestKey>,
        stalls: FoundStalls,
    ) -> Explanation {
        let Self { account, steps, load_steps, families, user_waits, percentile } = self;
        let sampled = &Sampled::of(account, trial);
        let gathered =
            Gathered { steps, load_steps, families, user_waits, stalls, sampled, percentile };
        Explanation {
            account: sampled.account(trial, busiest_key),
            over_time: over_time::of(trial, gathered),
        }
    }
}

impl Explanation {
    pub(super) fn add_to(self, metrics: &mut TrialMetrics, window: Window<'_>) {
        metrics.time_account = Some(Box::new(self.account));
        metrics.over_time = Some(Box::new(self.over_time));
        if window.is_sliced() {
            metrics.counts.insert(SLICED.to_owned(), 1);
        }
    }
}
