//! The plan of an audit. It has one cell for each lock: the contended load that follows the checks.

use anyhow::Result;
use itertools::Itertools as _;
use plan::backend_spec::BackendSpec;
use plan::{Cell, Persistence, Plan, RedisBackend, ReplicatedBackend, period};
use proxy::address::host_and_port;
use results::audit::application::APPLICATION_PROPERTIES;
use results::audit::policy::Acceptance;
use results::audit::{EXPLORE, LOAD};
use results::run::cell::workload::audit_label;
use results::run::scenario::audit::AuditSettings;
use serde_json::json;
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use strategies::lock::Modes;
use strategies::strategy::{BackendKind, Role};
use system::failure::Misuse;

use crate::checks;
use crate::rig::subject::home;
use crate::selection::{matches, selects};

/// The workload that exercises all `modes` of a lock, with its options.
fn workload(modes: Modes) -> (&'static str, serde_json::Value) {
    match modes {
        Modes { permits: true, .. } => ("concurrency-limit", json!({ "limit": 3, "work": "2ms" })),
        Modes { shared: true, .. } => ("read-mostly", json!({ "reads": 0.7, "work": "2ms" })),
        _ => ("lock-only", json!({ "keys": 1, "hold": "2ms" })),
    }
}

/// The scenario keys of the load for the locks of `plan`, or for plain locks.
pub fn load_of(plan: Option<&Plan>) -> String {
    let locks = plan.into_iter().flat_map(|it| &it.cells).flat_map(Cell::resolve);
    let modes =
        locks.map(|it| it.strategy.modes()).chain(plan.is_none().then_some(Modes::EXCLUSIVE));
    let workloads = modes.map(workload).unique_by(|it| it.0).map(|(name, it)| json!({ name: it }));

    // The checks of an application send its requests. This load only has to fit every ceiling.
    let is_application = plan.is_none_or(has_application);
    let load = json!({
        "workloads": workloads.collect_vec(),
        "load": [{ "closed": { "think": if is_application { "1s" } else { "2ms" }, "spread": "jitter" } }],
        "clients": { "agents": 2, "instances": 2, "workers": 4 },
        "lock": { "lease": "10s", "acquire-timeout": "1s" },
        "warmup": "200ms",
        "server-warmup": "0s",
        "measure": "3s",
        "trials": 1,
        "gates": [],
    });
    load.to_string()
}

fn has_application(plan: &Plan) -> bool {
    plan.resolved().any(|cell| cell.application().is_some())
}

/// The ids of the properties that an audit of `plan` can test.
pub fn properties(plan: &Plan) -> Vec<&'static str> {
    if has_application(plan) {
        return APPLICATION_PROPERTIES.iter().map(|it| it.id).collect();
    }
    checks::all().map(|it| it.id.name()).chain([LOAD, EXPLORE]).collect()
}

/// Turns `plan`, whose load is from [`load_of`], into an audit with `settings`.
pub fn convert(plan: &mut Plan, settings: &AuditSettings) -> Result<()> {
    if !plan.effective.stop_on.is_empty() {
        let problem = "`stop-on` does not apply to an audit, whose checks cause timeouts and \
                       errors on purpose; remove it";
        return Err(Misuse(problem.to_owned()).into());
    }

    let ids = properties(plan);
    if let Some(only) = settings.patterns().find(|only| !ids.iter().any(|id| matches(only, id))) {
        let ids = ids.iter().sorted().dedup().join(", ");
        return Err(
            Misuse(format!("no property matches `{only}`; the properties are {ids}")).into()
        );
    }

    check_acceptances(plan, settings, &ids)?;
    plan.effective.audit = Some(settings.clone());
    if has_application(plan) {
        return convert_application(plan, settings);
    }

    check_exploration(settings, &ids)?;
    // The load has a workload for each kind of lock. Each lock keeps the one for its modes.
    plan.cells.retain(|cell| {
        cell.resolve().is_ok_and(|it| workload(it.strategy.modes()).0 == cell.workload.name)
    });
    for cell in &plan.cells {
        admit(plan, cell)?;
    }

    if !selects(settings, LOAD) {
        skip_trials(plan);
    }
    if checks::all().any(|it| it.needs_replicas() && selects(settings, it.id.name())) {
        add_replicas(plan);
    }
    Ok(())
}

/// The checks of an application send all its requests, so no trial follows.
fn convert_application(plan: &mut Plan, settings: &AuditSettings) -> Result<()> {
    plan.cells.retain(|cell| cell.head.applicable);
    skip_trials(plan);

    let problem = if settings.explore.is_some() || settings.thorough {
        "--explore and --thorough are for locks; omit them for an application"
    } else if plan.resolved().any(|cell| cell.application().is_none()) {
        "an application is audited by itself; move the locks to another scenario"
    } else {
        return Ok(());
    };
    Err(Misuse(problem.to_owned()).into())
}

/// Leaves out the load that would follow the checks, and its controls.
fn skip_trials(plan: &mut Plan) {
    let outdated = plan.resolved().filter_map(|cell| period::warning(plan, &cell)).collect_vec();
    plan.warnings.retain(|warning| !outdated.contains(warning));
    plan.trials = 0;
    plan.controls = Vec::new();
}

/// Rejects an entry of `accept` that no finding of `plan`, whose properties are `ids`, can match.
fn check_acceptances(plan: &Plan, settings: &AuditSettings, ids: &[&str]) -> Result<(), Misuse> {
    let labels = plan.cells.iter().map(|cell| audit_label(&cell.head)).unique().collect_vec();
    for Acceptance { property, strategy, .. } in &settings.policy.accept {
        let problem = match strategy {
            _ if !ids.contains(&&**property) => {
                "this audit has no such property; remove it".to_owned()
            }
            Some(name) if !labels.contains(name) => {
                format!("there is no strategy `{name}`; use one of `{}`", labels.join("`, `"))
            }
            _ => continue,
        };
        return Err(Misuse(format!("{}: accept: {property}: {problem}", settings.target)));
    }
    Ok(())
}

/// Rejects a selection among the properties `ids` that contradicts `--explore`.
fn check_exploration(settings: &AuditSettings, ids: &[&str]) -> Result<(), Misuse> {
    let selected = ids.iter().filter(|it| selects(settings, it)).collect_vec();
    let problem = match settings.explore {
        None if selected == [&EXPLORE] => "needs a duration; add `--explore 10m`",
        Some(_) if !selects(settings, EXPLORE) => {
            "does not match --only; remove --only or --explore"
        }
        _ => return Ok(()),
    };
    Err(Misuse(format!("{EXPLORE} {problem}")))
}

/// Rejects a strategy that is not a lock, or whose servers cannot be reached through a plain proxy.
fn admit(plan: &Plan, cell: &Cell) -> Result<()> {
    let role = cell.resolve().map_err(|failure| failure.error)?.entry.role;
    if role != Role::Lock {
        let name = &cell.head.strategy;
        return Err(Misuse(format!("{name} is not a distributed lock, so it has no audit")).into());
    }

    let kind = home(&cell.needs);
    let spec = plan.backends.spec(kind);
    for server in spec.iter().flat_map(BackendSpec::external) {
        let obstacle = if server.ceiling.is_some() {
            "has a ceiling, which the checks would not keep to"
        } else if supports(kind, Capability::Redirects) || host_and_port(&server.address).is_err() {
            "cannot be reached through a proxy, which the checks need"
        } else {
            continue;
        };
        return Err(Misuse(format!(
            "backends.{}: {} {obstacle}; remove the address to audit the lock on managed \
             servers, which take your `binary` and `config`",
            kind.name(),
            server.address
        ))
        .into());
    }
    Ok(())
}

/// Adds a master with a replica, on which the locks of a single managed Redis are tested for
/// failover. It has the configuration of that Redis.
fn add_replicas(plan: &mut Plan) {
    let backends = &mut plan.backends;
    if matches!(backends.redis, Some(RedisBackend::Managed { .. }))
        && backends.spec(BackendKind::RedisReplicated).is_none()
    {
        let persistence = Persistence::None;
        backends.redis_replicated =
            Some(ReplicatedBackend::Managed { replicas: 1, sentinels: 0, persistence });
        if let Some(custom) = backends.custom.get(&BackendKind::Redis).cloned() {
            backends.custom.insert(BackendKind::RedisReplicated, custom);
        }
    }
}
