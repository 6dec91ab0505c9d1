//! The time account of a cell, and what limited it.

use crate::metrics::account::Account;
use crate::run::CellResult;

impl CellResult {
    /// The account of the period in which it missed its SLO, if that was only a part of a window.
    pub fn account_of_miss(&self) -> Option<&Account> {
        let miss = self.over_time.as_deref()?.slo_miss.as_ref()?;
        if self.missed_own_slo() { miss.time_account.as_deref() } else { None }
    }

    /// The account from which its limit is concluded.
    pub fn deciding_account(&self) -> Option<&Account> {
        self.account_of_miss().or(self.time_account.as_deref())
    }
}
