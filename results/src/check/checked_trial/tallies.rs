//! Everything that is counted while the operations of a trial are assembled. Operations are not
//! stored, so whatever needs all of their fields must see them here.

use history::event::flags;
use history::trial::TrialFacts;

use crate::analysis::assemble::Closed;
use crate::analysis::window::Window;
use crate::check::checked_trial::explanation::ExplanationTally;
use crate::check::collector::{MetricsCollector, MetricsError};
use crate::check::consistency::is_contradiction;
use crate::check::hosts::HostTally;
use crate::check::impact::Loss;
use crate::check::over_time::terms::UserTerms;
use crate::check::periods::PeriodTally;
use crate::check::unserved::WindowTally;
use crate::metrics::service::ServiceTally;

/// The accumulators of one trial.
pub(super) struct Tallies<'a> {
    pub(super) collector: MetricsCollector<'a>,
    pub(super) service: ServiceTally<'a>,
    pub(super) explaining: ExplanationTally<'a>,
    pub(super) window: WindowTally<'a>,
    pub(super) by_host: HostTally<'a>,
    pub(super) period: Option<PeriodTally<'a>>,
    /// The holders that learned of the loss of their lock.
    pub(super) losses: Vec<Loss>,
    /// Operations that are recorded as granted although their acquire did not succeed.
    pub(super) contradictions: u64,
    /// The finished operations of contenders, the extra clients that try a lock during faults.
    pub(super) finished_contenders: u64,
}

impl<'a> Tallies<'a> {
    /// `lapse` means that the lock itself is the rate limiter. Fails if `window` is invalid.
    pub(super) fn new(
        facts: &'a TrialFacts,
        window: Window<'a>,
        lapse: bool,
        terms: &'a UserTerms,
    ) -> Result<Self, MetricsError> {
        let mut collector = MetricsCollector::within(facts, window)?;
        collector.series.lapse = lapse;

        Ok(Self {
            collector,
            service: ServiceTally::new(facts, window, lapse),
            explaining: ExplanationTally::new(facts, window, lapse, terms),
            window: WindowTally::new(facts, window, lapse),
            by_host: HostTally::new(facts),
            period: None,
            losses: Vec::new(),
            contradictions: 0,
            finished_contenders: 0,
        })
    }

    /// Counts an operation that has ended.
    #[inline]
    pub(super) fn count(&mut self, closed: &Closed) {
        let operation = &closed.operation;
        if is_contradiction(operation) {
            self.contradictions += 1;
        }

        // Contenders are not part of the load, so they stay out of the metrics.
        if operation.flags & flags::CONTENDER != 0 {
            if operation.finished != 0 {
                self.finished_contenders += 1;
            }
            return;
        }

        self.by_host.count(operation, closed.host);
        self.collector.count(operation, closed.spent);
        self.losses.extend(Loss::of(operation));
        self.service.count(operation);
        self.explaining.count(closed);
        self.window.count(operation);
        if let Some(period) = &mut self.period {
            period.count(operation);
        }
    }
}
