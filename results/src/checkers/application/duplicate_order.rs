//! `duplicate-order`: a buyer of an application has more orders for an item than `per-user` allows.

use history::verdict::{Finding, ViolationKind};

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::Tally;
use crate::checkers::application::findings;
use crate::http::balance::Anomaly;

pub(crate) struct DuplicateOrder;

impl Checker for DuplicateOrder {
    fn kind(&self) -> ViolationKind {
        ViolationKind::DuplicateOrder
    }

    fn check(&self, history: &History) -> Finding {
        findings::check(Tally::new(self.kind()), history, Anomaly::DuplicateOrder)
    }
}
