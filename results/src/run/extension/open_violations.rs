//! Reads and writes `open_violations`, the findings of kinds that `ViolationKind` lacks.
//!
//! The released `CellResult` has no field for them, so in memory they are inside its `activity`.
//! In `run.json` they are a field of the cell, beside `activity`.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::metrics::open_findings::OpenSummary;
use crate::metrics::trial_series::Activity;

#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct Fields {
    /// A time series of the first trial, in steps that are fine enough for a chart.
    #[serde(default)]
    activity: Option<Activity>,
    /// Findings for kinds of violation that `violations` does not have. They all decide the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    open_violations: Vec<OpenSummary>,
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
pub(crate) fn serialize<S: Serializer>(
    activity: &Option<Activity>,
    out: S,
) -> Result<S::Ok, S::Error> {
    let open_violations = activity.iter().flat_map(|it| it.open_violations.clone()).collect();
    Fields { activity: activity.clone(), open_violations }.serialize(out)
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<Option<Activity>, D::Error> {
    let Fields { mut activity, open_violations } = Fields::deserialize(input)?;
    if !open_violations.is_empty() {
        activity.get_or_insert_default().open_violations = open_violations;
    }
    Ok(activity)
}
