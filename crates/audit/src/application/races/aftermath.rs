//! Collects all that the verdict of a finished case depends on.

use anyhow::Result;
use history::http::record::HttpRecord;
use results::http::balance::Anomaly;
use text::audit::Message;

use crate::application::check_result::{CheckResult, Damage, Events};
use crate::application::context::AuditContext;
use crate::application::health::find_pending_entry;
use crate::application::races::cases::{CaseSpec, Disturbance};
use crate::application::races::follow_up::Blockage;
use crate::application::races::server_errors::RacedError;
use crate::application::races::violations::{
    SequentialSales, Violation, find_imbalance, find_violation,
};

/// What a case has left behind.
pub(super) struct Aftermath {
    /// The stored data.
    pub(super) record: HttpRecord,
    pub(super) events: Events,
    pub(super) violation: Option<Violation>,
    pub(super) damage: Option<Damage>,
    pub(super) blockage: Option<Blockage>,
    /// Names a queue with an entry that was read and not acknowledged.
    pub(super) pending_entry: Option<Message>,
    /// The defect, if requests that come one after another cause the violation too.
    pub(super) sequential_defect: Option<CheckResult>,
    /// Describes a server error that only the race causes.
    pub(super) raced_error: Option<Message>,
}

impl Aftermath {
    /// What the `record` and the `events` of a case show by themselves.
    pub(super) fn new(spec: &CaseSpec<'_>, record: HttpRecord, events: Events) -> Self {
        // If a failed write is confirmed, its unit is sold again. That oversell is only the result.
        let preferred = (spec.disturbance == Disturbance::ErrorReply).then_some(Anomaly::LostOrder);

        Self {
            violation: find_violation(&record, &events, preferred),
            record,
            events,
            damage: None,
            blockage: None,
            pending_entry: None,
            sequential_defect: None,
            raced_error: None,
        }
    }

    /// Looks at the queues, and tests whether the violation or the `server_error` needs the race. A
    /// broken instance could tell neither, and a server error counts only if nothing else is wrong.
    pub(super) async fn investigate(
        &mut self,
        context: &AuditContext<'_>,
        spec: &CaseSpec<'_>,
        server_error: Option<RacedError>,
        sequential_sales: &SequentialSales,
    ) -> Result<()> {
        if self.damage.is_some() {
            return Ok(());
        }

        self.pending_entry = find_pending_entry(context, spec.profile).await?;
        if self.pending_entry.is_some() {
            context.needs_restore.set(true);
        }

        if let Some(violation) = &self.violation {
            self.sequential_defect =
                sequential_sales.reproduce(context, violation.anomaly, &self.events).await?;
        } else if let Some(error) = server_error
            && self.blockage.is_none()
            && find_imbalance(&self.record, &self.events).is_none()
        {
            self.raced_error = error.unless_sequential(context).await?;
        }
        Ok(())
    }
}
