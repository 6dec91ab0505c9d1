//! An entry in the table of a workload's checks.

use anyhow::Result;
use futures_util::future::LocalBoxFuture;
use workloads::internal::Terms;

use crate::audit::application::ending::Ending;
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::Stage;

type Checking<'a> = LocalBoxFuture<'a, Result<Ending>>;
type Traced = for<'a> fn(&'a mut Stage<'_>, &'a Profile) -> Checking<'a>;
type Untraced = for<'a> fn(&'a Stage<'_>) -> Checking<'a>;

pub(super) struct Check {
    pub(super) id: &'static str,
    /// The properties whose defects it would only repeat, and blame on its own fault.
    pub(super) premises: &'static [&'static str],
    pub(super) run: Traced,
    /// Its form for an application at `urls`, if it has one.
    pub(super) by_replies: Option<Untraced>,
    /// The option of the workload that it needs, if the terms lack it.
    pub(super) missing_option: fn(&Terms) -> Option<&'static str>,
}

impl Check {
    pub(super) const fn new(id: &'static str, run: Traced) -> Self {
        Self { id, premises: &[], run, by_replies: None, missing_option: |_| None }
    }

    pub(super) const fn after(self, premises: &'static [&'static str]) -> Self {
        Self { premises, ..self }
    }

    pub(super) const fn unless(self, missing_option: fn(&Terms) -> Option<&'static str>) -> Self {
        Self { missing_option, ..self }
    }

    pub(super) const fn or_by_replies(self, run: Untraced) -> Self {
        Self { by_replies: Some(run), ..self }
    }
}
