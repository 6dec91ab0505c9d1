//! `lost-order`: an application confirmed a sale, and stored no order.

use history::verdict::{Finding, ViolationKind};

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::Tally;
use crate::checkers::application::findings;
use crate::http::balance::Anomaly;

pub(crate) struct LostOrder;

impl Checker for LostOrder {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostOrder
    }

    fn check(&self, history: &History) -> Finding {
        findings::check(Tally::new(self.kind()), history, Anomaly::LostOrder)
    }
}
