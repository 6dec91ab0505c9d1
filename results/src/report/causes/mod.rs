//! Puts the cause of a result into words. They state what was measured, and give no advice: only an
//! experiment does that.

mod evidence;
mod waits;

use crate::cause::diagnose;
use crate::metrics::account::Account;
use crate::text::lang::Lang;

/// The evidence for the cause that `account` shows.
pub(super) fn explain(account: &Account, lang: Lang) -> String {
    evidence::sentence(diagnose(account), account, lang)
}

#[cfg(test)]
mod tests;
