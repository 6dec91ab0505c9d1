//! Puts the cause of a result into words. They state what was measured, and give no advice: only an
//! experiment does that.

mod evidence;
mod waits;

use results::cause::diagnose;
use results::metrics::account::Account;
use text::lang::Lang;

/// The evidence for the cause that `account` shows.
pub(super) fn explain(account: &Account, lang: Lang) -> String {
    evidence::sentence(diagnose(account), account, lang)
}

#[cfg(test)]
mod tests;
