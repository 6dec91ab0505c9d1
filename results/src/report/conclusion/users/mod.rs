//! Sentences about users, as opposed to their single requests.

mod crowds;
mod retries;
mod waits;

use crate::report::group::Group;
use crate::run::RunResult;
use crate::text::lang::Lang;

/// The answers that crowds had, the waits of users, and what their retries did.
pub(super) fn sentences(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let mut sentences = crowds::sentences(run, groups, lang);
    sentences.extend(waits::sentence(groups, lang));
    sentences.extend(retries::sentence(groups, lang));
    sentences
}
