//! `run.json` lists the kinds of violation of applications in `open_violations`, and leaves them out
//! of `violations` and `counted`. `migrate` puts them back when it is read.

use std::collections::BTreeMap;

use history::verdict::ViolationKind;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::metrics::finding_summary::FindingSummary;

/// Findings for a kind of violation that is not a key of `violations`, over all trials.
#[derive(Serialize, JsonSchema)]
pub(crate) struct OpenSummary<'c> {
    /// The name used in gates and reports.
    kind: &'static str,
    /// The requirement that it violates.
    requirement: &'static str,
    /// The kind of `violations` that it resembles.
    like: ViolationKind,
    #[serde(flatten)]
    summary: &'c FindingSummary,
}

impl<'c> OpenSummary<'c> {
    pub(crate) fn of((kind, summary): (ViolationKind, &'c FindingSummary)) -> Option<Self> {
        let like = match kind {
            ViolationKind::LostOrder => ViolationKind::LostUpdate,
            ViolationKind::LockOut => ViolationKind::OverAdmission,
            ViolationKind::StaleRead => ViolationKind::DuplicateRebuild,
            _ if kind.is_of_application() => ViolationKind::Oversell,
            _ => return None,
        };
        Some(Self { kind: kind.name(), requirement: kind.requirement(), like, summary })
    }
}

pub(crate) fn counted<S: Serializer>(kinds: &[ViolationKind], out: S) -> Result<S::Ok, S::Error> {
    out.collect_seq(kinds.iter().filter(|kind| !kind.is_of_application()))
}

pub(crate) fn violations<S: Serializer>(
    findings: &BTreeMap<ViolationKind, Option<FindingSummary>>,
    out: S,
) -> Result<S::Ok, S::Error> {
    out.collect_map(findings.iter().filter(|(kind, _)| !kind.is_of_application()))
}
