//! The time account of a cell, and what limited it.

use crate::metrics::account::Account;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::CellResult;

impl CellResult {
    /// Where the time of its requests went; `None` without a complete trial, and in runs that were
    /// last checked by 0.4.0 or earlier.
    pub(crate) fn account(&self) -> Option<&Account> {
        self.activity.as_ref()?.time_account.as_deref()
    }

    pub(crate) fn set_account(&mut self, account: Account) {
        self.activity.get_or_insert_default().time_account = Some(Box::new(account));
    }

    /// Why it is not faster; `None` under faults, and without an account.
    pub(crate) fn limited_by(&self) -> Option<Bottleneck> {
        self.activity.as_ref()?.extras.limited_by
    }

    pub(crate) fn set_limited_by(&mut self, bottleneck: Bottleneck) {
        self.activity.get_or_insert_default().extras.limited_by = Some(bottleneck);
    }
}
