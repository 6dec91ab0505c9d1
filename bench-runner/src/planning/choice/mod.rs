//! The plan of `lockbench choose`: the same tests for each candidate, on servers of its own.
//!
//! The user's scenario is planned first, with the `defaults` of a choice. That validates it, and
//! gives one cell for each candidate. `variants` then describes every test of a candidate as a
//! variant of the scenario, and the usual planner turns those into cells. `input` rejects what a
//! choice cannot use, `lock_free` adds the candidate without a lock, `present` the alternatives to the
//! user's lock, and `tuning` has the settings
//! that are tried if no lock qualifies.

mod defaults;
mod input;
mod lighter;
mod lock_free;
mod present;
#[cfg(test)]
mod tests;
mod tuning;
mod variants;

use itertools::Itertools as _;
use plan::backend_spec::{BackendSpec, Topology};
use plan::pattern::Pattern;
use plan::resolved::ResolvedCell;
use plan::{Cell, Load, Plan};
use results::gate::{DEFAULT_GATE, Gate};
use results::run::scenario::choice::{
    ChoiceSettings, ChoiceTest, Deployment, LockFree, NO_DOUBLE_GRANTS, NO_LOCK,
};
use serde_json::{Value, json};
use text::message::message;
use workloads::register::guard::Guard;

use crate::planning;
use crate::planning::choice::lighter::Lighter;
use crate::planning::choice::lock_free::Guards;
use crate::planning::choice::tuning::Tuning;
use crate::planning::choice::variants::Subject;
use crate::planning::derived::timers;
use crate::planning::loads::load_value;
use crate::planning::{drivers, gates, links};
use crate::scenario::Scenario;
use crate::scenario::asked::{Overrides, UnstatedLease};
use crate::scenario::backends::addresses::Environment;
use crate::scenario::editable::Editable;
use crate::scenario::syntax::diagnostic::{Source, ValidationError};

type Planned<T> = Result<T, Vec<ValidationError>>;

/// Plans the choice for the scenario in `source`, or returns its validation errors.
pub(crate) fn plan(source: &Source, environment: Environment<'_>) -> Planned<Plan> {
    let Some(mut file) = Editable::of(source) else {
        return Err(Scenario::parse(&source.file, &source.text, environment).errors);
    };
    succeed_without(input::unsupported_keys(&file))?;
    let has_present = present::add_alternatives(&mut file);
    let has_candidates = file.get("strategies").is_some();
    let lock_free = if has_candidates { LockFree::Listed } else { LockFree::Suggested };
    defaults::add_fixed(&mut file);

    let guards = Guards::of(&file);
    let is_asked = file.names("strategies").contains(&NO_LOCK)
        || !has_candidates && file.names("guards").contains(&Guard::Atomic.name());
    if is_asked || !has_candidates && guards.suffice(&file, environment) {
        guards.add_to(&mut file);
    }

    // A gate may name a fault or a variant, which only the finished plan has.
    let mut written = file.read(environment);
    file.set(&json!({ "gates": [] }));
    let mut outline = file.read(environment);
    outline.unstated_lease = UnstatedLease::OfLibrary;
    outline.errors = std::mem::take(&mut written.errors);
    outline.errors.extend(drivers::errors(&written, environment, |_| false));
    gates::rules(&written, &mut outline.errors);

    let outline = guards.select(planning::without_timers(&outline)?);
    succeed_without(input::unsuitable_cells(&written, &outline))?;
    defaults::add_sized(&mut file, &outline);

    let scenario = Scenario { unstated_lease: UnstatedLease::OfLibrary, ..file.read(environment) };
    let mut plan = guards.select(planning::without_timers(&scenario)?);
    let candidates = plan.cells.iter().flat_map(Cell::resolve).collect_vec();
    let settings = ChoiceSettings {
        candidates: candidates.iter().map(|it| deployment(it, &plan, lock_free)).collect(),
        slo_us: plan.slo_response.map(|slo| slo.as_secs_f64() * 1e6),
        percentile: plan.effective.slo_percentile().name().to_owned(),
        has_gates: false,
        present: candidates
            .first()
            .filter(|_| has_present)
            .map(|it| it.head.strategy_label().to_owned()),
        skipped_gates: Vec::new(),
        rate: plan.cells.first().map_or(0.0, |cell| cell.mean_rate(plan.measure_of(cell))),
    };

    let rules = requirements(&written);
    let gates = rules.iter().filter_map(|rule| Gate::parse(rule).ok()).collect_vec();

    let mut cells = Vec::new();
    for (index, (candidate, deployment)) in candidates.iter().zip(&settings.candidates).enumerate()
    {
        let subject = Subject::of(candidate, deployment, settings.rate, &plan, &gates);
        cells.extend(tests_of(&subject, index, &file, environment)?);
        cells.extend(tuned_tests_of(&subject, index, &file, environment));
    }
    replace_cells(&mut plan, cells);
    add_requirements(&mut plan, &written, settings)?;
    timers::settle(&mut plan);
    Ok(plan)
}

fn succeed_without(errors: Vec<ValidationError>) -> Planned<()> {
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

/// The servers of the lock of `candidate`. One without a lock has its store instead, and takes part for
/// the reason `lock_free`.
fn deployment(candidate: &ResolvedCell, plan: &Plan, lock_free: LockFree) -> Deployment {
    let lock_free = (candidate.head.strategy == NO_LOCK).then_some(lock_free);
    let kind = match lock_free {
        Some(_) => Some(candidate.store()),
        None => candidate.needs.iter().copied().find(|kind| kind.is_lock_server()),
    };
    let spec = kind.and_then(|kind| plan.backends.spec(kind));
    let topology = match &spec {
        Some(BackendSpec::Managed(topology)) => *topology,
        Some(BackendSpec::External(servers)) => {
            let nodes = servers.iter().map(|server| server.address.hosts().count()).sum();
            Topology { nodes, ..Topology::default() }
        }
        None => Topology::default(),
    };

    Deployment {
        strategy: candidate.head.strategy_label().to_owned(),
        backend: kind.map_or_default(|kind| kind.name().to_owned()),
        nodes: topology.nodes,
        sentinels: topology.sentinels.unwrap_or(0),
        is_external: matches!(spec, Some(BackendSpec::External(_))),
        persistence: topology.persistence.map(|mode| mode.name().to_owned()),
        lock_free,
    }
}

/// The cells of all tests of `subject`, which is the strategy at `index` of `file`.
fn tests_of(
    subject: &Subject<'_>,
    index: usize,
    file: &Editable<'_>,
    environment: Environment<'_>,
) -> Planned<Vec<Cell>> {
    let Subject { cell: candidate, deployment, .. } = subject;
    if !candidate.head.applicable {
        let mut cell = candidate.saved.clone();
        cell.head.options.choose = Some(ChoiceTest::Load);
        return Ok(vec![cell]);
    }

    // Each variant states its lease, which the options of the strategy would override.
    let lease_options = Overrides::KEYS.into_iter().chain(candidate.strategy.session_option());
    let mut file = file.clone();
    file.keep_strategy(index, &lease_options.collect_vec());
    file.set(&json!({ "guards": [candidate.guard] }));
    let planned = |tests: Vec<(ChoiceTest, Value)>| -> Planned<Vec<Cell>> {
        let variants: Value = tests.iter().map(|(test, it)| (test.variant(), it.clone())).collect();
        let mut file = file.clone();
        file.set(&json!({ "variants": variants, "controls": false }));
        let own = planning::without_timers(&file.read(environment))?;
        Ok(own
            .cells
            .iter()
            .zip(tests)
            .map(|(cell, (test, _))| as_test(cell, test, &own, deployment))
            .collect())
    };

    // A workload may not work with so few keys, which is no error of the user's scenario.
    let lighter = ChoiceTest::LIGHTER.into_iter().filter_map(|test| {
        let mut variant = subject.variant(test);
        let options = Lighter::of(candidate, test)?.options;
        variant["workloads"] = json!([{ &candidate.saved.workload.name: options }]);
        Some((test, variant)).filter(|it| planned(vec![it.clone()]).is_ok())
    });

    // All are planned together, because the faults decide the links and the agents of every test.
    let mut tests = subject.tests().map(|it| (it, subject.variant(it))).collect_vec();
    if subject.has_rate() {
        tests.extend(lighter);
    }
    let mut cells = planned(tests)?;
    for cell in &mut cells {
        if let Some(lighter) = cell.choice_test().and_then(|test| Lighter::of(candidate, test)) {
            lighten(cell, &lighter);
        }
    }
    Ok(cells)
}

/// The cells that `subject` repeats with other settings if it is ruled out. There are none if it cannot be
/// planned with them, which is no error of the user's scenario.
fn tuned_tests_of(
    subject: &Subject<'_>,
    index: usize,
    file: &Editable<'_>,
    environment: Environment<'_>,
) -> Vec<Cell> {
    let Some(tuning) = Tuning::of(subject) else { return Vec::new() };
    let untuned = subject.deployment;
    let deployment = untuned.tuned();
    let tuned = Subject { deployment: &deployment, lock: tuning.lock, ..subject.clone() };

    let mut file = file.clone();
    if !tuning.servers.is_empty() {
        file.set(&json!({ "backends": { &untuned.backend: { "managed": tuning.servers } } }));
    }
    let mut cells = tests_of(&tuned, index, &file, environment).unwrap_or_default();
    cells.retain(|it| {
        it.head.applicable && tuning.tests.iter().any(|test| it.choice_test() == Some(*test))
    });
    for cell in &mut cells {
        cell.head.options.tuning.clone_from(&tuning.settings);
    }
    cells
}

/// Gives `cell` the `lighter` load, and the time for as many requests as the SLO had before.
fn lighten(cell: &mut Cell, lighter: &Lighter) {
    scale_load(cell, lighter.share);
    if matches!(cell.pattern(), Pattern::Basic(Load::Constant { .. })) {
        cell.measure =
            cell.measure.map(|it| (it * lighter.divisor).min(defaults::MEASURE_MAX).max(it));
    }
}

/// The cell in which `deployment` takes `test`, from the one `planned` in its `own` plan.
fn as_test(planned: &Cell, test: ChoiceTest, own: &Plan, deployment: &Deployment) -> Cell {
    let mut cell = planned.clone();
    cell.head.id = cell.head.id.replacen(planned.head.strategy_label(), &deployment.strategy, 1);
    cell.measure = Some(own.measure_of(planned));
    cell.backends = Some(own.backends.clone());
    cell.head.options.choose = Some(test);

    if test == ChoiceTest::TwiceTheLoad {
        scale_load(&mut cell, test.load_factor());
        cell.history_bytes = cell.history_bytes.saturating_mul(2);
    }
    if test.strikes_servers() && deployment.is_external {
        cell.head.applicable = false;
        cell.head.reason = Some(message!("skipped-external-servers"));
    }
    cell
}

fn scale_load(cell: &mut Cell, factor: f64) {
    let scaled = cell.pattern().times(factor);
    if let Pattern::Basic(load) = &scaled {
        cell.head.options.load = load_value(load);
    }
    cell.set_pattern(scaled);
}

/// Puts `cells`, which have servers of their own, in the place of those of `plan`. The plan keeps
/// only the servers of its controls.
fn replace_cells(plan: &mut Plan, cells: Vec<Cell>) {
    let stores = plan.resolved().map(|cell| cell.store()).collect_vec();
    plan.backends.retain(|kind| stores.contains(&kind));

    let outdated = links::warning(plan);
    plan.cells = cells;
    plan.warnings.retain(|warning| Some(warning) != outdated.as_ref());
    plan.warnings.extend(links::warning(plan));
}

/// The gates of the `written` scenario. If it has none, a second holder rules a lock out.
fn requirements(written: &Scenario) -> Vec<String> {
    let rules = written.gates.iter().flatten().map(|rule| rule.value.clone()).collect_vec();
    if rules.is_empty() { vec![NO_DOUBLE_GRANTS.to_owned()] } else { rules }
}

/// Gives `plan` the gates of the `written` scenario, and its `settings`.
fn add_requirements(
    plan: &mut Plan,
    written: &Scenario,
    mut settings: ChoiceSettings,
) -> Planned<()> {
    succeed_without(input::untestable_gates(written, plan))?;
    plan.gates = requirements(written);
    settings.has_gates = written.gates.as_ref().is_some_and(|rules| !rules.is_empty());

    // Whatever the gates allow, a lock must be correct without faults.
    if !plan.gates.iter().any(|rule| rule == DEFAULT_GATE) {
        plan.gates.push(DEFAULT_GATE.to_owned());
    }
    if settings.candidates.iter().any(|it| it.lock_free.is_some()) {
        plan.gates.push(lock_free::GATE.to_owned());
    }
    plan.effective.keys["gates"] = json!(plan.gates);
    plan.effective.choose = Some(settings);
    Ok(())
}
