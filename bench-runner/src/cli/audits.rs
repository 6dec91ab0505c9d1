//! Plans audits from the text of a scenario: for `lockbench audit`, and for the gate `new-defects`.

use std::path::Path;

use anyhow::Result;
use audit::plan::load_of;
use itertools::Itertools as _;
use plan::resolved::ResolvedCell;
use plan::{Cell, Plan};
use results::audit::policy::{Acceptance, Policy};
use results::gate::versus::Base;
use results::gate::{AUDIT_GATE, Gate};
use results::run::cell::CellHead;
use results::run::cell::workload::audit_label;
use results::run::scenario::audit::{AuditSettings, Gated};
use serde_json::json;
use strategies::strategy::Role;

use crate::cli::usage::{Misuse, planned, variable};
use crate::planning::base::{BASE, is_pending};
use crate::planning::drivers;
use crate::run::audits::{Audit, Audits};
use crate::scenario::Scenario;
use crate::scenario::locks_only::{omitted_versions, variant_names};
use crate::scenario::syntax::diagnostic::Source;

/// The variant that an audit compares with, unless a rule names another.
const DEFAULT_BASE: &str = "base";

/// The locks of a scenario with the load of an audit, and the findings that it accepts.
pub(super) struct Draft {
    pub(super) plan: Plan,
    pub(super) accept: Vec<Acceptance>,
}

/// Plans the locks of `variant` in `source`. Relative paths of drivers start from `directory`, and
/// those that are `pending` need not exist yet. If it has some of the strategies `only`, the others
/// are left out.
pub(super) fn draft(
    source: &Source,
    variant: Option<&str>,
    directory: Option<&Path>,
    pending: fn(&str) -> bool,
    only: &[&str],
) -> Result<Draft> {
    let with_load = |load: &str| {
        let mut scenario = Scenario::of_locks(source, variant, load, directory, &variable);
        if scenario.strategies.iter().any(|strategy| only.contains(&strategy.name)) {
            scenario.strategies.retain(|strategy| only.contains(&strategy.name));
        }
        scenario.errors.extend(drivers::errors(&scenario, &variable, pending));
        planned(&scenario).map(|plan| Draft { plan, accept: scenario.accept.clone() })
    };

    // The load depends on the kinds of the locks, which only a plan shows.
    let first = with_load(&load_of(None))?;
    with_load(&load_of(Some(&first.plan)))
}

fn gates_of(plan: &Plan) -> Vec<Gate> {
    plan.gates.iter().filter_map(|rule| Gate::parse(rule).ok()).collect()
}

fn is_auditable(cell: &ResolvedCell) -> bool {
    cell.entry.role == Role::Lock || cell.application().is_some()
}

/// Adds the gate that audits the change of `--base`, for each strategy that has an audit. Does nothing
/// if the scenario has such a gate, or has `gates: []`.
pub(super) fn add_gate(plan: &mut Plan, source: &Source) -> Result<()> {
    let written: Vec<String> = serde_json::from_value(plan.effective.keys["gates"].clone())?;
    if written.is_empty()
        || written.iter().flat_map(|rule| Gate::parse(rule)).any(|it| it.needs_audit())
    {
        return Ok(());
    }

    let base = base_variant(plan, source);
    let cells = plan.cells.iter().flat_map(Cell::resolve);
    let candidates =
        cells.filter(|cell| cell.head.applicable && (base.is_none() || cell.head.variant != base));
    let (audited, others): (Vec<_>, Vec<_>) = candidates.partition(is_auditable);
    if audited.is_empty() {
        return Ok(());
    }

    let mut exceptions =
        others.iter().map(|it| format!("strategy != {}", it.head.strategy)).unique();
    let rule = match exceptions.join(" and ") {
        none if none.is_empty() => AUDIT_GATE.to_owned(),
        exceptions => format!("{AUDIT_GATE} where {exceptions}"),
    };
    plan.effective.keys["gates"] = written.into_iter().chain([rule.clone()]).collect();
    plan.gates.push(rule);

    // The user has not written this gate, so an error must say where it comes from.
    match of_gates(plan, source) {
        Ok(_) => Ok(()),
        Err(error) => {
            Err(Misuse(format!("{error:#}\n--base audits the change; --no-audit turns that off"))
                .into())
        }
    }
}

/// Rejects `--no-audit` if a gate of `plan` needs an audit.
pub(super) fn check_none_needed(plan: &Plan, source: &Source) -> Result<(), Misuse> {
    let Some(gate) = gates_of(plan).into_iter().find(Gate::needs_audit) else { return Ok(()) };
    Err(Misuse(format!(
        "{}: the gate `{}` needs an audit; remove the gate or --no-audit",
        source.file,
        gate.text()
    )))
}

/// The audits that the gates of `plan` need. Variants with the same locks share one.
pub(super) fn of_gates(plan: &Plan, source: &Source) -> Result<Audits> {
    let gates = gates_of(plan);
    let Some(rule) = gates.iter().find(|gate| gate.needs_audit()) else {
        return Ok(Audits::default());
    };
    let misuse =
        |problem: String| Misuse(format!("{}: gate `{}`: {problem}", source.file, rule.text()));
    if let Some(sweep) = omitted_versions(&source.text).iter().find(|it| it.starts_with("sweep.")) {
        return Err(misuse(format!(
            "{sweep} would not be audited; write a variant for each value"
        ))
        .into());
    }

    let base_name = base_variant(plan, source);
    let is_candidate = |head: &&CellHead| {
        head.applicable
            && (base_name.is_none() || head.variant != base_name)
            && gates.iter().any(|gate| gate.needs_audit() && gate.matches(head))
    };
    let heads = plan.cells.iter().map(|cell| &cell.head).filter(is_candidate).collect_vec();
    if let Some(cell) =
        plan.resolved().find(|cell| heads.contains(&&cell.head) && !is_auditable(cell))
    {
        let name = &cell.head.strategy;
        let problem = format!("{name} has no audit; add `where strategy != {name}`");
        return Err(misuse(problem).into());
    }

    let strategies = heads.iter().map(|head| &*head.strategy).collect_vec();
    let base =
        base_name.as_deref().map(|name| audit_of(source, Some(name), &strategies)).transpose()?;
    let mut audits = Audits::default();
    for variant in heads.iter().map(|head| &head.variant).unique() {
        let own = heads.iter().copied().filter(|head| head.variant == *variant).collect_vec();
        let strategies = own.iter().map(|head| &*head.strategy).collect_vec();
        let audit = audit_of(source, variant.as_deref(), &strategies)?;
        add_candidate(&mut audits, audit, &own, base.as_ref());
    }

    audits.base = base.filter(|base| audits.candidates.iter().any(|it| it.is_compared_with(base)));
    for audit in audits.all() {
        audit.plan().map_err(|error| misuse(format!("{error:#}")))?;
    }
    Ok(audits)
}

/// The variant that a rule compares with, or else the one named `base`, or else the one that runs the
/// checkout of `--base`.
fn base_variant(plan: &Plan, source: &Source) -> Option<String> {
    let named = gates_of(plan).iter().find_map(|gate| match gate.base()? {
        Base::Variant(name) => Some(name.clone()),
        Base::Baseline(_) => None,
    });
    let by_default = || variant_names(&source.text).into_iter().find(|name| name == DEFAULT_BASE);
    named.or_else(by_default).or_else(|| variant_in_checkout(plan))
}

fn variant_in_checkout(plan: &Plan) -> Option<String> {
    plan.effective.invocation.base.as_ref()?;
    let runs_checkout = |head: &&CellHead| {
        let options = head.options.strategy.to_string();
        let mut words = options.split(['"', ' ', '=']);
        words.any(|word| Path::new(word.trim_start_matches("./")).starts_with(BASE))
    };
    let heads = plan.cells.iter().map(|cell| &cell.head).filter(runs_checkout);
    heads.map(|head| head.variant.clone()).all_equal_value().ok()?
}

/// The audit of those locks of `variant` that have one of these `strategies`, or else of all.
fn audit_of(source: &Source, variant: Option<&str>, strategies: &[&str]) -> Result<Audit> {
    let Draft { plan, accept } = draft(source, variant, None, is_pending, strategies)?;
    let settings = AuditSettings {
        target: source.file.clone(),
        variant: variant.map(str::to_owned),
        policy: Policy { accept, ..Policy::default() },
        ..AuditSettings::default()
    };
    Ok(Audit { draft: plan, settings })
}

fn have_same_locks(one: &Audit, other: &Audit) -> bool {
    one.draft.backends == other.draft.backends && json!(one.draft.cells) == json!(other.draft.cells)
}

/// Lets `audit`, or an earlier one of the same locks, decide the cells `heads`.
fn add_candidate(audits: &mut Audits, audit: Audit, heads: &[&CellHead], base: Option<&Audit>) {
    let known = audits.candidates.iter().position(|known| have_same_locks(known, &audit));
    let position = known.unwrap_or(audits.candidates.len());
    audits.candidates.extend(known.is_none().then_some(audit));
    let audit = &mut audits.candidates[position];

    // A candidate with the locks of its base is compared with itself, which lists its defects.
    let base_folder =
        base.map(|base| if have_same_locks(base, audit) { audit.folder() } else { base.folder() });
    let base = base.and_then(|base| base.settings.variant.clone());
    let gated = audit.settings.gated.get_or_insert(Gated { base, base_folder, ..Gated::default() });

    // A label has the options that tell its cell from the others, so it may differ between plans.
    let locks = audit.draft.cells.iter().map(|cell| &cell.head).collect_vec();
    for head in heads {
        let alike = locks.iter().filter(|lock| lock.strategy == head.strategy);
        let labels = alike.map(|lock| audit_label(lock)).unique().collect_vec();
        let exact = audit_label(head);
        for label in if labels.contains(&exact) { vec![exact] } else { labels } {
            gated.cells.entry(label).or_default().push(head.id.clone());
        }
    }
}
