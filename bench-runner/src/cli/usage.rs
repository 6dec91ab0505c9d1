//! Mistakes of the user that are not complaints about a scenario: exit 2.

use std::path::Path;

pub use crate::failure::Misuse;
use crate::os::terminal;
use crate::plan::Plan;
use crate::scenario::Scenario;
use crate::scenario::syntax::characters::root_causes;
use crate::scenario::syntax::diagnostic::{Complaint, Source};

/// The plan of the scenario in the file `path`; complaints go to standard error.
///
/// # Errors
///
/// [`Misuse`] when the file cannot be read or is no scenario.
pub fn plan_of(path: &Path) -> anyhow::Result<Plan> {
    read(path).map(|(plan, _)| plan)
}

/// The same with the scenario as it was written, which may come from a pipe and be read only once.
pub fn read(path: &Path) -> anyhow::Result<(Plan, Source)> {
    read_with(path, &|name| std::env::var(name).ok())
}

pub(super) fn read_with(
    path: &Path,
    environment: &dyn Fn(&str) -> Option<String>,
) -> anyhow::Result<(Plan, Source)> {
    let scenario =
        Scenario::open(path, environment).map_err(|error| Misuse(format!("{error:#}")))?;
    let plan = Plan::from_scenario(&scenario).map_err(|complaints: Vec<Complaint>| {
        terminal::note(&scenario.source.render(&root_causes(&scenario.source, complaints)));
        Misuse(format!("{} is not a valid scenario", path.display()))
    })?;
    Ok((plan, scenario.source))
}
