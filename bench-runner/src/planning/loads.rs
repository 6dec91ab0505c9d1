//! Resolves the load of each cell, validates it against the measured window, and serialises it.

use std::time::Duration;

use history::arrivals::traffic::Traffic;
use plan::load::Load;
use plan::pattern::outline;
use serde_json::{Value, json};

use crate::planning::matrix::pairs::Pair;
use crate::scenario::Scenario;
use crate::scenario::loads::{LoadAt, WantedLoad};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::values::show;

/// Resolves `load` for one strategy and workload: a relative think time, such as `2x work`, becomes
/// a duration.
pub(crate) fn resolve(
    load: &LoadAt,
    pair: &Pair,
    errors: &mut Vec<ValidationError>,
) -> Option<Load> {
    match &load.value {
        WantedLoad::Scheduled(load) => Some(load.clone()),
        WantedLoad::Listed(listed) => Some(outline(&listed.traffic)),
        WantedLoad::Closed { think, spread } => match pair.yardsticks().resolve(*think) {
            Ok(think) => Some(Load::Closed { think, spread: *spread }),
            Err(why) => {
                errors.push(ValidationError::at(load.place, format!("think: {why}")));
                None
            }
        },
    }
}

/// Validation errors for schedules that extend beyond the measured window.
pub(crate) fn misfits(scenario: &Scenario) -> Vec<ValidationError> {
    scenario
        .loads
        .iter()
        .filter_map(|load| exceeds_window(load, scenario.measure_for(load)))
        .collect()
}

fn exceeds_window(load: &LoadAt, measure: Duration) -> Option<ValidationError> {
    let (needed, words) = match (load.value.traffic(), &load.value) {
        // A shorter window replays the start of the log, with a warning.
        (Some(Traffic::Replay(_)), _) => return None,
        (Some(crowd), _) => {
            (crowd.span(), format!("the crowd arrives until {} after", show(crowd.span())))
        }
        (None, WantedLoad::Scheduled(Load::Spike { at, lasts, .. })) => {
            (*at + *lasts, format!("the spike ends {} after", show(*at + *lasts)))
        }
        (None, WantedLoad::Scheduled(Load::Steps { rates, each, .. })) => {
            let needed = each.saturating_mul(u32::try_from(rates.len()).unwrap_or(u32::MAX));
            (needed, format!("{} steps of {} end {} after", rates.len(), show(*each), show(needed)))
        }
        _ => return None,
    };

    (needed > measure).then(|| {
        let measure = show(measure);
        ValidationError::at(
            load.place,
            format!("{words} the window starts, but measure is {measure}"),
        )
        .remedy(format!("set measure: {}, or shorten the load", show(needed).replace(' ', "")))
    })
}

/// The load as JSON for saved results, in scenario syntax and with all defaults filled in.
pub(crate) fn load_value(load: &Load) -> Value {
    let rate = |rate: &f64| format!("{rate}/s");
    let mut block = match load {
        Load::Closed { think, spread } => json!({ "think": show(*think), "spread": spread.name() }),
        Load::Constant { rate: each, .. } => json!({ "rate": rate(each) }),
        Load::Ramp { from, to, .. } => json!({ "from": rate(from), "to": rate(to) }),
        Load::Spike { base, peak, at, lasts, .. } => {
            json!({ "base": rate(base), "peak": rate(peak), "at": show(*at), "for": show(*lasts) })
        }
        Load::Steps { rates, each, .. } => {
            json!({ "rates": rates.iter().map(rate).collect::<Vec<_>>(), "each": show(*each) })
        }
    };

    if let (Some(arrivals), Some(block)) = (load.arrivals(), block.as_object_mut()) {
        block.insert("arrivals".into(), arrivals.name().into());
    }
    json!({ load.name(): block })
}
