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

    /// The account of the period in which it missed its SLO, if that was only a part of a window.
    pub(crate) fn account_of_miss(&self) -> Option<&Account> {
        let miss = self.over_time()?.slo_miss.as_ref()?;
        if self.missed_own_slo() { miss.time_account.as_deref() } else { None }
    }

    /// The account from which its limit is concluded.
    pub(crate) fn deciding_account(&self) -> Option<&Account> {
        self.account_of_miss().or_else(|| self.account())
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
