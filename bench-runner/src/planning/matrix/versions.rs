//! The plans of all versions of a scenario as one, whose cells say which version they are of.

use std::collections::HashSet;

use serde_json::{Map, Value};

use crate::plan::{Cell, Plan};
use crate::planning::matrix::names::{cell_id, word};
use crate::scenario::Version;
use crate::scenario::syntax::diagnostic::Complaint;
use crate::scenario::versions::Swept;

/// One plan of those of several versions. Cells that a sweep does not concern are kept once.
pub fn merged(plans: Vec<(&Version, Plan)>) -> Option<Plan> {
    let mut whole: Option<Plan> = None;
    let mut ids = HashSet::new();
    for (version, mut plan) in plans {
        for cell in &mut plan.cells {
            mark(cell, version);
            cell.measure =
                whole.as_ref().filter(|whole| whole.measure != plan.measure).map(|_| plan.measure);
        }
        plan.cells.retain(|cell| ids.insert(cell.head.id.clone()));
        match &mut whole {
            None => whole = Some(plan),
            Some(whole) => add(whole, plan),
        }
    }
    let mut whole = whole?;
    whole.warnings.sort();
    whole.warnings.dedup();
    Some(whole)
}

fn add(whole: &mut Plan, mut plan: Plan) {
    if whole.backends.agrees_with(&plan.backends) {
        whole.backends.merge(plan.backends);
    } else {
        for cell in &mut plan.cells {
            cell.backends = Some(plan.backends.clone());
        }
    }
    whole.cells.extend(plan.cells);
    for control in plan.controls {
        if whole.controls.iter().all(|known| known.cell.head.id != control.cell.head.id) {
            whole.controls.push(control);
        }
    }
    whole.warnings.extend(plan.warnings);
}

/// Says in a cell which version it is of.
fn mark(cell: &mut Cell, version: &Version) {
    let swept: Vec<&Swept> = version.swept.iter().filter(|swept| concerns(swept, cell)).collect();
    let label = label(&swept);
    let mut parts = vec![cell.head.id.as_str()];
    parts.extend(version.variant.as_deref());
    parts.extend(label.as_deref());
    let id = cell_id(&parts);
    if let Some(options) = cell.head.options.as_object_mut().filter(|_| !swept.is_empty()) {
        options.insert("sweep".into(), values(&swept));
    }
    cell.head.id = id;
    cell.head.variant.clone_from(&version.variant);
    cell.head.swept = label;
}

/// Whether the value makes a difference to `cell`: one in the block of an entry does so only where it is used.
fn concerns(swept: &Swept, cell: &Cell) -> bool {
    match swept.entry() {
        Some(("strategies", name)) => cell.head.strategy == name,
        Some(("workloads", name)) => cell.head.workload == name,
        Some(("load", name)) => cell.head.load == name,
        _ => true,
    }
}

/// The swept values in short: `workers-16+lease-1s`; the whole path where its last word says it not clearly.
fn label(swept: &[&Swept]) -> Option<String> {
    let last = |path: &str| path.rsplit('.').next().unwrap_or_default().to_owned();
    let parts: Vec<String> = swept
        .iter()
        .map(|one| {
            let short = last(&one.path);
            let unclear = swept.iter().filter(|other| last(&other.path) == short).count() > 1;
            let name = if unclear { one.path.as_str() } else { short.as_str() };
            word(&format!("{name} {}", one.value))
        })
        .collect();
    (!parts.is_empty()).then(|| parts.join("+"))
}

fn values(swept: &[&Swept]) -> Value {
    let map: Map<String, Value> =
        swept.iter().map(|one| (one.path.clone(), one.value.clone().into())).collect();
    map.into()
}

/// The complaint that all versions together have too many cells, if they do.
pub fn too_many(cells: usize, most: usize) -> Option<Complaint> {
    (cells > most).then(|| {
        Complaint::of_file(format!("variants and sweep expand to {cells} cells"))
            .remedy(format!("at most {most}; split the scenario"))
    })
}
