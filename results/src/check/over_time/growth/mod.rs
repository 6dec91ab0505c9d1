//! Finds what kept growing during a trial.
//!
//! `totals` sums the samples of each resource over its processes or nodes. `trend` tells steady
//! growth from noise, steps and levels, and measures it against the `progress` of the load.
//! `finding` adds what remained afterwards, and the reasons for which growth may be no leak.
//! `latency` needs only the chart.

mod finding;
mod latency;
mod progress;
#[cfg(test)]
mod tests;
mod totals;
mod trend;

use history::instruments::samples::Owner;
use history::trial::WITNESS;

use self::finding::Examination;
use self::progress::Progress;
use self::totals::Resource;
use crate::check::account::measured::Measured;
use crate::metrics::over_time::chart::Chart;
use crate::metrics::over_time::growth::{Bounds, Growth, GrowthGate};

/// What grew during `trial`. Adds its resources to `chart`.
pub(super) fn of(trial: &Measured<'_>, chart: &mut Chart) -> Growth {
    let resources = Resource::all(trial.samples, trial.window);
    chart.resources = resources.iter().filter_map(|resource| resource.line(chart)).collect();

    let has_faults = !trial.facts.injections.is_empty();
    let latency = if has_faults { None } else { latency::rise(chart, trial.facts.open_load) };
    if resources.is_empty() {
        return Growth { latency, ..Growth::default() };
    }

    let is_application = trial.history.http_trial.is_some();
    let examination = Examination {
        samples: trial.samples,
        instruments: trial.instruments,
        progress: Progress::of(trial),
        is_application,
        has_rising_load: trial.facts.open_load && latency::has_rising_load(chart, is_application),
        ended_cleanly: !has_faults && trial.facts.partial.is_none(),
    };

    // The resource store holds nothing but the data of the workload.
    let examined = resources.iter().filter(|it| it.owner != Owner::Server || it.name != WITNESS);
    let findings: Vec<_> = examined.map(|it| (it.gate(), examination.finding(it))).collect();
    let bounds = |gate| {
        let limited = findings.iter().filter(|(of, _)| *of == Some(gate));
        Bounds::highest(limited.map(|(_, finding)| finding.bounds))
    };
    Growth {
        latency,
        client_memory: bounds(GrowthGate::ClientMemory),
        connections: bounds(GrowthGate::Connections),
        server_objects: bounds(GrowthGate::ServerObjects),
        resources: findings.into_iter().flat_map(|(_, finding)| finding.grown).collect(),
    }
}
