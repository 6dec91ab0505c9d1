//! Puts the cause of a result into words: one sentence with its `evidence`, and one with its
//! `remedy`.

mod evidence;
mod remedy;

use crate::cause::diagnose;
use crate::metrics::account::Account;
use crate::text::lang::Lang;

/// The evidence and the remedy for the cause that `account` shows.
pub(super) fn explain(account: &Account, lang: Lang) -> String {
    let diagnosis = diagnose(account);
    let evidence = evidence::sentence(diagnosis, account, lang);
    match remedy::sentence(diagnosis, account, lang) {
        Some(remedy) => [&evidence, remedy].join(lang.pick(" ", "")),
        None => evidence,
    }
}

#[cfg(test)]
pub(super) mod tests;
