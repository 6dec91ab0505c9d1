//! The lines of a plan on the time that its parts add to the trials.

use std::time::Duration;

use itertools::Itertools as _;
use plan::Plan;
use plan::blocks::peers;

use crate::planning::overlap::starts_cold;
use crate::planning::{estimates, second_look};
use crate::run::audits::Audits;
use crate::run::drivers::Preparation;
use crate::run::warmup::runs_on_jvm;
use crate::scenario::syntax::values::show;

/// A line that says how much of the run time is clean-up; `None` if that is under a second.
pub(super) fn cleanup(plan: &Plan) -> Option<String> {
    let cleanup = estimates::cleanup(plan);
    if cleanup.as_secs() == 0 {
        return None;
    }

    let time = whole_seconds(cleanup);
    Some(format!("that includes about {time} to check and delete the keys that are used"))
}

/// The estimated duration of `plan`, with the preparation of its servers and drivers, and its `audits`.
fn whole_duration(plan: &Plan, audits: &Audits, jobs: usize) -> Duration {
    let drivers = Preparation::of(plan);
    let certain = server_warmups(plan).into_iter().filter(|it| it.is_certain);
    let warmups =
        certain.map(|_| plan.server_warmup).fold(drivers.warmup_time, Duration::saturating_add);
    (estimates::duration(plan, jobs) + drivers.build_time() + audits.duration(jobs))
        .saturating_add(warmups)
}

/// The warm-up of managed servers on a JVM.
struct ServerWarmup {
    backend: &'static str,
    /// Whether it takes place whatever cold servers show.
    is_certain: bool,
}

fn server_warmups(plan: &Plan) -> Vec<ServerWarmup> {
    let mut warmups = Vec::new();
    for (_, part) in plan.parts().into_iter().filter(|_| !plan.server_warmup.is_zero()) {
        let is_certain =
            part.resolved().any(|cell| !cell.is_on_demand() && !starts_cold(plan, &cell));
        let jvms = part
            .backends
            .specs()
            .filter(|(kind, spec)| runs_on_jvm(*kind) && spec.external().is_empty());
        warmups.extend(jvms.map(|(kind, _)| ServerWarmup { backend: kind.name(), is_certain }));
    }
    warmups
}

/// Lines on the time that comparisons add.
pub(super) fn comparisons(plan: &Plan, audits: &Audits, jobs: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let sliced: usize =
        peers(plan).iter().filter(|set| set.is_sliced).map(|set| set.cells.len()).sum();
    if sliced > 0 {
        lines.push(format!("{sliced} cells take turns in slices"));
    }

    let budget = second_look::budget(plan);
    if !budget.is_zero() {
        let longest = whole_seconds(whole_duration(plan, audits, jobs) + budget);
        lines.push(format!(
            "about {longest} if a rule against a base stays undecided for its whole `budget`"
        ));
    }
    lines
}

/// Lines on the time that warm-ups, drivers and audits add, and then on the sum.
pub(super) fn additions(plan: &Plan, audits: &Audits, jobs: usize) -> Vec<String> {
    let drivers @ Preparation { builds, warmups, warmup_time } = Preparation::of(plan);
    let audit_time = audits.duration(jobs);
    let [building, warming, auditing] =
        [drivers.build_time(), warmup_time, audit_time].map(whole_seconds);

    let limit = whole_seconds(plan.server_warmup);
    let (certain, possible): (Vec<_>, Vec<_>) =
        server_warmups(plan).into_iter().partition(|it| it.is_certain);
    let mut lines = certain
        .iter()
        .map(|it| format!("plus up to {limit} to warm up {}", it.backend))
        .collect_vec();
    if builds > 0 {
        lines.push(format!("plus about {building} for drivers that are not built yet ({builds})"));
    }
    if warmups > 0 {
        lines.push(format!("plus up to {warming} for {warmups} warm-ups, if the drivers are JVMs"));
    }
    if !audit_time.is_zero() {
        lines.push(format!(
            "plus about {auditing} for audits; more with renewal, sessions or a quorum"
        ));
    }

    // A search has a range instead of a duration.
    if !lines.is_empty() && plan.effective.capacity.is_none() {
        let sum = whole_seconds(whole_duration(plan, audits, jobs));
        lines.push(format!("about {sum} with all of that"));
    }
    for backend in possible.iter().map(|it| it.backend).unique() {
        lines.push(format!(
            "plus up to {limit} to warm up {backend}, if its speed may change the answer"
        ));
    }
    lines
}

pub(super) fn whole_seconds(duration: Duration) -> String {
    show(Duration::from_secs(duration.as_secs().max(1)))
}
