//! Puts the cause of a result into words. They state what was measured, and give no advice: only an
//! experiment does that.

mod evidence;
mod waits;

use results::cause::diagnose;
use results::metrics::account::Account;
use results::metrics::account::key::KeyTime;
use results::run::cell::CellHead;
use text::lang::Lang;

/// The evidence for the cause that `account` shows.
fn explain(account: &Account, lang: Lang) -> String {
    evidence::sentence(diagnose(account), account, lang)
}

/// The same for an `account` of the cell `head`. The holds of nested families are sampled together, so their
/// parts are not those of the busiest key.
pub(super) fn explain_cell(head: &CellHead, account: &Account, lang: Lang) -> String {
    if !head.families().iter().any(|family| family.is_inner) {
        return explain(account, lang);
    }
    let mut undivided = account.clone();
    undivided.busiest_key = account.busiest_key.map(KeyTime::undivided);
    evidence::sentence(diagnose(account), &undivided, lang)
}

#[cfg(test)]
mod tests;
